package scenario

import (
	"testing"
	"time"
)

func TestReadableTimes(t *testing.T) {
	const says = "shows write 1 of us-east-1/1767225600238175129.0000000000/35c4c3ec, version 1767225607500000000.0000000002@b-1/1767225604996900428.0000000000/80eced1a, and W is 1767225606000000000.0000000000, was 0000000000000000000.0000000000"
	if got, want := ReadableTimes(says, 5*time.Second), "shows write 1 of us-east-1, version 2.5000s@b-1, and W is 1.0000s, was never"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
