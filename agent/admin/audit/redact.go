package audit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Redact replaces the reason and the details of each event with the results of redact, which must be no longer than its argument.
// It keeps every event with its time, actor and action, because the log must show who has changed what. It returns the number
// of changed events, and of those whose actor redact would change. With dryRun it only counts.
//
// A line is overwritten in place and padded with spaces, so other writers can append meanwhile, and page tokens stay valid.
func (l *Log) Redact(redact func(string) string, dryRun bool) (changed, actors int, err error) {
	f, err := os.OpenFile(l.path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, 0, nil
	}
	if err != nil {
		return 0, 0, fmt.Errorf("open the audit log: %w", err)
	}
	defer f.Close() // Sync reports write errors
	var failed error
	err = scanForward(f, 0, func(b []byte, offset int64) bool {
		old := b[:len(b)-1]
		next, isActor := redactLine(old, redact)
		if isActor {
			actors++
		}
		if next == nil {
			return true
		}
		if changed++; len(next) > len(old) {
			failed = fmt.Errorf("the line at byte %d was not written by Entente; edit it by hand", offset)
		} else if !dryRun {
			_, failed = f.WriteAt(append(next, bytes.Repeat([]byte(" "), len(old)-len(next))...), offset)
		}
		return failed == nil
	})
	if err = errors.Join(err, failed); err == nil && changed > 0 && !dryRun {
		err = f.Sync()
	}
	if err != nil {
		return 0, 0, fmt.Errorf("change the audit log %s: %w", l.path, err)
	}
	return changed, actors, nil
}

// redactLine returns the replacement of a line, or nil if it needs none.
func redactLine(old []byte, redact func(string) string) (next []byte, isActor bool) {
	changed := false
	edit := func(text string) string {
		redacted := redact(text)
		changed = changed || redacted != text
		return redacted
	}
	var e line
	if json.Unmarshal(old, &e) != nil { // a crash has cut it short
		next = []byte(edit(string(old)))
	} else {
		e.Reason = edit(e.Reason)
		for key, text := range e.Details {
			e.Details[key] = edit(text)
		}
		next, _ = json.Marshal(e) // it was just decoded
	}
	if !changed {
		next = nil
	}
	return next, redact(e.By) != e.By
}
