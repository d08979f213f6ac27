package project

import (
	"os"
	"sync"
)

// A Watcher notices changes of files by polling, which also works in containers and on shared
// folders. The zero value is ready, and safe for concurrent use.
type Watcher struct {
	files sync.Map // path to state
}

// A state is zero for an absent file.
type state struct{ modified, size int64 }

func stateOf(file string) state {
	info, err := os.Stat(file)
	if err != nil {
		return state{}
	}
	return state{info.ModTime().UnixNano(), info.Size()}
}

// Add watches a file or folder, which may be absent. Call it before reading, or a change may be missed.
func (w *Watcher) Add(file string) { w.files.LoadOrStore(file, stateOf(file)) }

// Changed reports whether a file has changed since it was added.
func (w *Watcher) Changed() bool {
	for file, old := range w.files.Range {
		if stateOf(file.(string)) != old {
			return true
		}
	}
	return false
}
