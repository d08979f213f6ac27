package live

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// Real nodes get what a scenario describes, or Check says that they do not.
func TestScenarioReachesRealNodes(t *testing.T) {
	for _, tt := range []struct{ text, faults, refused, differs, matrix string }{
		{text: "network: {matrix_rtt_ms: {fra-nyc: 200}}", matrix: "fra,nyc,200,"},
		{text: "network: {geo: {floor: 100ms}, jitter: {median: 50%, tail: {p: 1%}}}", matrix: "fra,nyc,300,", differs: "jitter"},
		{text: "network: {intra_region: {p50: 10ms}}", differs: "intra_region"},
		{text: "network: {loss: {p: 10%}}", faults: "net.loss p=10%"},
		{text: "network: {loss: {p: 10%}, transport: datagram}", faults: "net.loss", refused: "TCP", differs: "TCP"},
		{text: "machines: {clock_error: 10ms}", faults: "clock.step"},
		{text: "machines: {disk_latency: 10ms}", differs: "disk_latency"},
		{text: "faults: [{do: net.drop, p: 10%}]", refused: "net.drop"},
		{text: "faults: [{do: proc.wipe, on: fra, init: true}]", refused: "init"},
	} {
		f := sim.Must(scenario.Parse([]byte("scenario: v1\nname: x\ntopology: {regions: [fra, nyc, {id: tokyo, nodes: 2}]}\n" + tt.text)))
		cfg := sim.Must(f.Case(nil, 1)).Config.Complete()
		check := func(what string, got []string, want string) {
			if !strings.Contains(fmt.Sprint(got), want) || (want == "" && got != nil) {
				t.Errorf("%s: the %s are %q, want %q", tt.text, what, got, want)
			}
		}
		var faults []string
		for _, f := range backgroundFaults(cfg, time.Second) {
			faults = append(faults, f.String())
		}
		support := Check(cfg, Setup{})
		check("faults", faults, tt.faults)
		check("refusals", support.Refused, tt.refused)
		check("differences", support.Differs, tt.differs)
		if got := string(wanMatrix(cfg)); !strings.Contains(got, tt.matrix) {
			t.Errorf("%s: the matrix is\n%swant %s", tt.text, got, tt.matrix)
		}
	}
}

// A plan can set any field of Tuning, and real nodes must not ignore one silently.
func TestNoTuningIsIgnored(t *testing.T) {
	for field := range reflect.TypeFor[sim.Tuning]().Fields() {
		cfg := caseOf(t, "").Config.Complete()
		before := Check(cfg, Setup{})
		switch value := reflect.ValueOf(&cfg.Tuning).Elem().FieldByIndex(field.Index); {
		case value.CanInt():
			value.SetInt(1)
		case value.CanUint():
			value.SetUint(1)
		default:
			value.SetBool(true)
		}
		if reflect.DeepEqual(Check(cfg, Setup{}), before) {
			t.Errorf("Check does not mention Tuning.%s", field.Name)
		}
	}
}

func TestLossAffectsEachLinkBetweenRegionsOnce(t *testing.T) {
	cfg := caseOf(t, "network: {loss: {p: 10%}}").Config.Complete()
	var got [3][3]int // by sender and receiver, of which the last is in another region
	for _, f := range backgroundFaults(cfg, time.Second) {
		for _, from := range f.From {
			for _, to := range f.To {
				got[from][to]++
			}
		}
	}
	if want := [3][3]int{{0, 0, 1}, {0, 0, 1}, {1, 1, 0}}; got != want {
		t.Errorf("the links have %v faults, want %v", got, want)
	}
}

func TestRunningClusterRefusesLastingHarm(t *testing.T) {
	const wipe, step = "{at: %ds, for: 5s, do: proc.wipe, on: %s}", "{at: %ds, for: 5s, do: clock.step, by: %s, on: %s}"
	for faults, want := range map[string]string{
		fmt.Sprintf(wipe, 1, "us-east"):                                "",
		fmt.Sprintf(wipe+", "+wipe, 1, "us-east", 20, "eu-west"):       "losing 2 of its 3 disks",
		fmt.Sprintf(step, 1, "1h", "all"):                              "all clocks ahead",
		fmt.Sprintf(step, 1, "1h", "all_but(tokyo)"):                   "",
		fmt.Sprintf(step, 1, "-1h", "all"):                             "",
		fmt.Sprintf(step, 1, "1m", "all"):                              "",
		fmt.Sprintf(step+", "+step, 1, "40s", "all", 2, "40s", "all"):  "all clocks ahead",
		fmt.Sprintf(step+", "+step, 1, "40s", "all", 20, "40s", "all"): "",
	} {
		f := sim.Must(scenario.Parse([]byte("scenario: v1\nname: x\ntopology: {regions: [us-east, eu-west, tokyo]}\nfaults: [" + faults + "]")))
		cfg := sim.Must(f.Case(nil, 1)).Config
		if got := strings.Join(Check(cfg, Setup{Running: true}).Refused, "; "); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s is refused with %q, want %q", faults, got, want)
		}
		if refused := Check(cfg, Setup{}).Refused; refused != nil {
			t.Errorf("nodes of its own refuse %s with %q", faults, refused)
		}
	}
}
