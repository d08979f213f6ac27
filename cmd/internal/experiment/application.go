package experiment

import (
	"encoding/json"
	"io"
	"strconv"

	"hearsay/sim/application"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/jsonl"
	"hearsay/store"
)

// ApplicationFile is the name of the application's history in a report's data directory.
const ApplicationFile = "application.jsonl"

// writeApplicationHistory writes the history of an application in the format that 'hearsay sim check'
// reads. The proxy records no values, so the version of each write stands in for its value.
func writeApplicationHistory(to io.Writer, app *application.Result) error {
	outcomes := [...]string{consistency.OK: jsonl.OK, consistency.Fail: jsonl.Fail, consistency.Info: jsonl.Unknown}
	out := json.NewEncoder(to)
	for i := range app.History {
		r := &app.History[i]
		node := app.Nodes[r.Machine]
		op := jsonl.Op{
			Op: string(r.Op), Key: r.Name(), Start: int64(r.Invoked), End: int64(r.Returned), Outcome: outcomes[r.Outcome],
			Session: jsonl.Text(r.Session), Expires: r.Expires, Node: jsonl.Text(node.Name), Region: jsonl.Text(node.Region), Error: r.Error,
		}
		if r.Version != (store.Version{}) {
			op.Version = jsonl.Text(r.Version.String())
		}
		switch {
		case r.Op == application.Put, r.Found:
			op.Value = json.RawMessage(strconv.Quote(string(op.Version)))
		case r.Op == application.Get:
			op.Value = json.RawMessage("null")
		}
		if err := out.Encode(op); err != nil {
			return err
		}
	}
	return nil
}
