package containers

import (
	"strings"
	"testing"

	"hearsay/node/fault"
	"hearsay/sim"
)

func TestNotes(t *testing.T) {
	a, b := []int{0}, []int{1}
	var l log
	l.addFault(&activeFault{Fault: sim.Fault{Spec: fault.NetCut{}, From: a, To: b}, counter: "there"}, 0)
	l.addFault(&activeFault{Fault: sim.Fault{Spec: fault.DiskFull{}, On: a}}, 0)
	l.addFault(&activeFault{Fault: sim.Fault{Spec: fault.ProcPause{}, On: a}}, 0)
	l.addPackets(map[string]uint64{"there": 3})
	l.addPackets(map[string]uint64{"there": 4})
	want := "real faults: net.cut (nftables stopped 7 packets), proc.pause (docker pause)\n" +
		"emulated by the nodes: disk.full, the delays between regions\na real one-way partition stalls TCP in both directions"
	if got := strings.Join(l.notes(), "\n"); !strings.HasPrefix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	l.addFault(&activeFault{Fault: sim.Fault{Spec: fault.NetCut{}, From: b, To: a}, counter: "back"}, 0)
	got := strings.Join(l.notes(), "\n")
	if strings.Contains(got, "one-way") {
		t.Errorf("with cuts in both directions, got\n%s\nwant no one-way partition", got)
	}
	if want := "but none for 1 of 2 faults"; !strings.Contains(got, want) {
		t.Errorf("with a cut that stopped no packet, got\n%s\nwant %q", got, want)
	}
}
