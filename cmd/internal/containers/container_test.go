package containers

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestOnlyKilledContainersAreStarted(t *testing.T) {
	for state, wantErr := range map[string]string{
		`{"Status": "running", "OOMKilled": true}`:                 "",
		`{"Status": "exited", "ExitCode": 137}`:                    "",
		`{"Status": "exited", "ExitCode": 137, "OOMKilled": true}`: "ran out of memory",
		`{"Status": "exited", "ExitCode": 0}`:                      "no running container",
	} {
		var all []inspection
		text := `[{"State": ` + state + `, "HostConfig": {"PortBindings": {"8703/tcp": [{"HostPort": "8721"}]}}}]`
		if err := json.Unmarshal([]byte(text), &all); err != nil {
			t.Fatal(err)
		}
		_, err := publishers(all, []string{"8721"})
		switch {
		case wantErr == "" && err != nil:
			t.Errorf("%s: %v", state, err)
		case !strings.Contains(fmt.Sprint(err), wantErr):
			t.Errorf("%s: error = %v, want %q", state, err, wantErr)
		}
	}
}
