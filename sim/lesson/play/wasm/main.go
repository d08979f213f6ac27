//go:build wasip1

// Command wasm exposes the packages play and textbook as a WebAssembly reactor module. Its host is
// sim/web/src/engine/reactor.ts.
package main

import (
	"encoding/json"
	"unsafe"

	"hearsay/sim"
	"hearsay/sim/consistency/textbook"
	"hearsay/sim/lesson/play"
)

// buffer is shared with the host. It contains the JSON of a call, which answer replaces with the
// JSON of the result.
var buffer []byte

//go:wasmexport reserve
func reserve(bytes uint32) { buffer = make([]byte, bytes) }

//go:wasmexport address
func address() unsafe.Pointer { return unsafe.Pointer(unsafe.SliceData(buffer)) }

// answer replaces the call in buffer with {value} or {error}, and returns the new length.
//
//go:wasmexport answer
func answer() uint32 {
	value, err := evaluate(buffer)
	result := map[string]any{"value": value}
	if err != nil {
		result = map[string]any{"error": err.Error()}
	}
	buffer = sim.Must(json.Marshal(result))
	return uint32(len(buffer))
}

// evaluate returns the recording for a call {lesson, request}, and the operations and verdicts for
// a call {history}.
func evaluate(encoded []byte) (any, error) {
	var call struct {
		Lesson  *play.Lesson
		Request play.Request
		History string
	}
	if err := json.Unmarshal(encoded, &call); err != nil {
		return nil, err
	}
	if call.Lesson != nil {
		return call.Lesson.Play(call.Request)
	}
	history, err := textbook.Parse(call.History)
	if err != nil {
		return nil, err
	}
	return map[string]any{"history": history, "verdicts": history.Check()}, nil
}

func main() {}
