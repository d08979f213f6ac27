package lesson

import (
	"testing"

	"hearsay/sim/lesson/play"
)

func TestBookmarkAddsToTheModel(t *testing.T) {
	const saoPaulo = 4 // is cut off from 2 s to 7 s
	write := play.Action{Do: "put", At: 4600, Node: virginia, Key: "page", Value: "five", Bookmark: true}
	read := play.Action{Do: "get", At: 4700, Node: saoPaulo, Key: "page", Bookmark: true}
	for _, tt := range []struct {
		name, setting string
		actions       []play.Action
		wantServed    bool
	}{
		{"an empty bookmark asks for nothing", "eventual", []play.Action{read}, true},
		{"a read waits for the write in its bookmark", "eventual", []play.Action{write, read}, false},
		{"a read keeps its limit on staleness", "bounded-staleness", []play.Action{read}, false},
		{"a write still waits for all nodes", "all", []play.Action{write}, false},
	} {
		r := mustPlay(t, find(t, "sandbox"), play.Request{Seed: 1, Setting: tt.setting, Actions: tt.actions})
		if op := r.Operations[len(r.Operations)-1]; (op.Outcome == "ok") != tt.wantServed {
			t.Errorf("%s, but: %s", tt.name, op.Text)
		}
	}
}
