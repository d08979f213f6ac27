package validity

import "hearsay/sim/internal/scenariotest"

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
	replayCase   = scenariotest.ReplayCase
)
