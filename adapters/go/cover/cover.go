// Package cover writes the counters of a program built with -cover -covermode=atomic twice a second, since a node
// ends by SIGKILL. Import it for its effect:
//
//	import _ "whitewater/adapters/cover"
//
// It does nothing unless Whitewater measures the program's code coverage.
package cover

import (
	"os"
	"path/filepath"
	"runtime/coverage"
	"time"
)

const interval = 500 * time.Millisecond

func init() {
	if folder := os.Getenv("WHITEWATER_COUNTERS"); folder != "" {
		go keepWriting(folder)
	}
}

func keepWriting(folder string) {
	writer := writer{folder: folder}
	// The first pauses are shorter, for a process that lives only briefly.
	for pause := interval / 8; ; pause = min(2*pause, interval) {
		time.Sleep(pause)
		// It fails until all packages are initialized, and while a fault has taken the descriptors.
		if err := writer.write(); err != nil {
			_ = os.WriteFile(filepath.Join(folder, "complaint.txt"), []byte(err.Error()), 0o644)
		}
	}
}

type writer struct {
	folder string
	// The folder of this process. Its ID is no name for that, since a restart may get the same.
	own string
}

// Go writes each file under another name first, and the older ones go only afterwards. So a kill leaves a whole one.
func (w *writer) write() (err error) {
	if w.own == "" {
		if err = coverage.WriteMetaDir(w.folder); err != nil {
			return err
		}
		if w.own, err = os.MkdirTemp(w.folder, "process-"); err != nil {
			return err
		}
	}
	older, err := os.ReadDir(w.own)
	if err != nil {
		return err
	}
	if err = coverage.WriteCountersDir(w.own); err != nil {
		return err
	}
	// The name has the time, and under a clock fault the new file may have replaced an older one.
	if all, err := os.ReadDir(w.own); err != nil || len(all) == len(older) {
		return err
	}
	for _, file := range older {
		_ = os.Remove(filepath.Join(w.own, file.Name()))
	}
	return nil
}
