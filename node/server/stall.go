package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"
)

// A node whose disk is stalled still serves reads, but cannot record in its store
// that it is running. After a restart it would believe that it was off, and obey
// a recovery that was made meanwhile. The server therefore notes the time in a
// file that it never syncs. Such a write reaches only the operating system's
// cache, where it survives the process, although not a loss of power.

// stallFile has a wall time until which the node ran, as eight bytes. It is zero
// unless a commit has hung since the node started.
const stallFile = "stalled-until"

const (
	// stallCheck is how often the server looks for a commit that hangs.
	stallCheck = time.Second
	// stallNoticed is how long a step must have run to count as hanging.
	stallNoticed = 100 * time.Millisecond
)

// A stallNote is the open stallFile. It is overwritten in place, because creating
// or extending a file may have to wait for the disk.
type stallNote struct{ file *os.File }

// openStallNote opens or creates the note in dir, and returns the time in it.
func openStallNote(dir string) (note *stallNote, wall int64, err error) {
	file, err := os.OpenFile(filepath.Join(dir, stallFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, 0, err
	}
	if err := binary.Read(file, binary.BigEndian, &wall); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, 0, errors.Join(fmt.Errorf("read %s: %w", file.Name(), err), file.Close())
	}
	return &stallNote{file: file}, wall, nil
}

func (n *stallNote) set(wall int64) error {
	return binary.Write(io.NewOffsetWriter(n.file, 0), binary.BigEndian, wall)
}

// noteStalls keeps the note ahead of the clock while a commit hangs, until the
// node stops. The node's first step must have been committed, because that
// records the downtime for which the previous note was needed.
func (s *Server) noteStalls() {
	err := s.stallNote.set(0)
	for tick := time.Tick(stallCheck); err == nil; {
		select {
		case <-s.life.stopped.Done():
			return
		case <-tick:
		}
		if s.loop.stepDuration() >= stallNoticed {
			v := s.View()
			wall := v.Wall()
			v.Close()
			err = s.stallNote.set(wall + int64(stallCheck))
		}
	}
	s.log.Warn("cannot record that the node runs while its disk is stalled", zap.Error(err))
}
