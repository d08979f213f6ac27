package lint

import "testing"

// atRoot runs the rest of a test at the root of the module, so that its messages have the paths of
// the repository.
//
// TestMain must not do that for all tests. The test cache would miss the change of directory, look
// for the files in the wrong place, and repeat a pass after any change to them.
func atRoot(t *testing.T) { t.Chdir("../../..") }
