package transport

import (
	"testing"

	"hearsay/gossip"
)

// A full send queue breaks the stream, so it must hold all that the engine may have in flight: the
// window, an eighth more for small writes, and the batch that was sent while there was still room.
func TestWindowFitsIntoSendQueue(t *testing.T) {
	engine := gossip.DefaultConfig()
	inFlight := engine.MaxWindow*9/8 + engine.MaxBatchBytes
	if queue := (Config{}).withDefaults().QueueBytes; inFlight > queue {
		t.Errorf("%d bytes may be in flight, but the send queue holds only %d", inFlight, queue)
	}
}
