package lint

import (
	"log"
	"os"
	"testing"
)

// TestMain runs the tests at the root of the module, so that their messages have the paths of the
// repository.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
