package lesson

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/lesson/play"
)

// playEdited plays a setting of a built-in lesson, or its last question, after some replacements in
// its file. They are pairs of an old and a new text.
func playEdited(t *testing.T, id, setting string, edits ...string) (*Lesson, *play.Recording) {
	t.Helper()
	text := find(t, id).Text()
	for i := 0; i < len(edits); i += 2 {
		if !strings.Contains(text, edits[i]) {
			t.Fatalf("%s lacks %q", id, edits[i])
		}
		text = strings.ReplaceAll(text, edits[i], edits[i+1])
	}
	l, err := compile(id, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return l, mustPlay(t, l, play.Request{Seed: 1, Setting: setting, Check: setting == "check"})
}

// Each case removes a cause that an explanation names, or makes a change that it describes.
func TestExplanationsOfQuorumsNameTrueCauses(t *testing.T) {
	const (
		slowOregon = `{at: 0s, do: net.delay, link: "us-east-1 -> us-west-1", by: 200ms}`
		laterPage  = "{at: 25ms, who: Ann, node: ap-northeast-1, do: put, key: page, value: later}"
		newPage    = "{at: 20ms, who: Ann, node: us-east-1, do: put, key: page, value: new}"
		frankfurt  = "  - {at: 0s, do: proc.crash, on: eu-central-1, abrupt: true, when: {scene: check}}\n"
		check      = "variant: {r: 3, scene: check}"
		kenReads   = "{after: 50ms, who: Ken, node: eu-central-1"
	)
	withFault := func(fault string) []string { return []string{"faults:\n", "faults:\n  - " + fault + "\n"} }
	for _, c := range []struct {
		claim, lesson, setting string
		edits                  []string
		want                   string // the result of the last step
	}{
		{"the slow links keep the page from Ken's two nodes", "enough-replicas", "w3-r2", []string{"by: 200ms", "by: 1ms", "after: 10ms", "after: 30ms"}, "new"},
		{"the sets overlap whichever nodes respond first", "enough-replicas", "w3-r3", withFault(slowOregon), "new"},
		{"Ken goes by the timestamp", "enough-replicas", "w3-r3", []string{newPage, newPage + "\n    - " + strings.Replace(laterPage, "Ann", "Ken", 1)}, "later"},
		{"the sets meet in Oregon only by luck", "enough-replicas", "w2-r3", withFault(slowOregon), "old"},
		{"one dead node stops all reads with R = 5", "enough-replicas", "check", []string{frankfurt, "", check, "variant: {r: 5, scene: check}"}, "error"},
		{"a third dead node stops every request", "enough-replicas", "check", withFault("{at: 0s, do: proc.crash, on: seoul-1}"), "error"},

		{"Ann was still waiting", "new-then-old", "quorum", []string{"after: 50ms", "at: 400ms"}, "new"},
		{"Ken's nodes did not include Virginia", "new-then-old", "quorum", []string{kenReads, "{after: 50ms, who: Ken, node: us-east-1"}, "new"},
		{"Frankfurt's clock is fast", "new-then-old", "check", []string{"by: 200ms", "by: 1ms"}, "second"},
		{"Virginia had not received the first write", "new-then-old", "check", []string{"after: 10ms", "after: 30ms"}, "second"},
		{"a writer must first read", "new-then-old", "check", []string{"quorum-write-back", "abd"}, "second"},
	} {
		_, r := playEdited(t, c.lesson, c.setting, c.edits...)
		if !r.Confirms(play.Choice{Outcomes: []string{c.want}}) {
			t.Errorf("%s: %s Want %q, if %s.", c.lesson, r.Operations[len(r.Operations)-1].Text, c.want, c.claim)
		}
	}
}

func TestAnyTwoOfFiveNodesMayBeDown(t *testing.T) {
	nodes := find(t, "enough-replicas").Nodes
	for i, a := range nodes {
		for _, b := range nodes[:i] {
			_, r := playEdited(t, "enough-replicas", "check", "on: us-west-1", "on:  "+a.ID, "on: eu-central-1", "on:  "+b.ID)
			if failure := r.Breach("availability"); failure != nil || r.Outcomes[0] != "new" {
				t.Errorf("without %s and %s, Ken gets %q, and the first failure is %+v", a.Name, b.Name, r.Outcomes, failure)
			}
		}
	}
}

func TestAQuorumOfAllWaitsForTheSlowestNode(t *testing.T) {
	for setting, operation := range map[string]int{"w5-r1": 1, "w1-r5": 2} {
		took := func(edits ...string) play.Millis {
			_, r := playEdited(t, "enough-replicas", setting, edits...)
			return r.Operations[operation].Returned - r.Operations[operation].Invoked
		}
		if slow, fast := took(), took("by: 200ms", "by: 1ms"); fast >= slow {
			t.Errorf("%s waits %v with the slow links, and %v without", setting, slow, fast)
		}
	}
	_, r := playEdited(t, "enough-replicas", "check", "variant: {r: 3, scene: check}", "variant: {w: 5, scene: check}")
	if write := r.Operations[1]; write.Outcome == "ok" {
		t.Errorf("with W = 5 and dead nodes: %s", write.Text)
	}
}

func TestBenWritesBackOnlyBecauseHisResponsesDiffer(t *testing.T) {
	l, r := playEdited(t, "new-then-old", "write-back", "by: 250ms", "by: 1ms")
	if got, want := votes(l, r.Operations[2]), "R Virginia, R Ireland"; got != want {
		t.Errorf("with equal responses, Ben has the votes %q, want %q", got, want)
	}
}

func TestTheLastExplanationHasTheTimestampsOfItsRun(t *testing.T) {
	l, r := playEdited(t, "new-then-old", "check")
	const frankfurtIsAhead = 200
	for i, ahead := range []play.Millis{frankfurtIsAhead, 0} {
		write := r.Operations[i+1]
		if want := fmt.Sprintf("“%s” with %v", write.Value, write.Invoked+ahead); !strings.Contains(l.Check.Explanation, want) {
			t.Errorf("the explanation lacks %q: %s", want, l.Check.Explanation)
		}
	}
}
