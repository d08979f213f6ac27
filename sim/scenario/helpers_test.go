package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/internal/scenariotest"
)

const (
	small        = scenariotest.Small
	pair         = scenariotest.Pair
	far          = scenariotest.Far
	threeRegions = scenariotest.ThreeRegions
	logHeader    = scenariotest.LogHeader
)

var (
	parse        = scenariotest.Parse
	mustCase     = scenariotest.MustCase
	firstCase    = scenariotest.FirstCase
	runCase      = scenariotest.RunCase
	run          = scenariotest.Run
	wantCode     = scenariotest.WantCode
	mustHold     = scenariotest.MustHold
	wantVerdicts = scenariotest.WantVerdicts
	measured     = scenariotest.Measured
	near         = scenariotest.Near
	writeLog     = scenariotest.WriteLog
	replayCase   = scenariotest.ReplayCase
)

// variedBookmark gives a scenario one variant without bookmarks and one with them. It has two
// lines.
const variedBookmark = `vary: {bookmark: [none, read-your-writes]}
workload: {session: {bookmark: "${bookmark}"}}
`

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v, want one with %q", err, want)
	}
}
