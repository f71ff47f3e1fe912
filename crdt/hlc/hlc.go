// Package hlc computes hybrid logical clock stamps. A stamp is a pure function of the edit's time
// and its base. Because stamps carry the time of the edit, they increase along the edits of one
// register, but not across all ops of an author.
//
// Within crdt, it may import crdt.
package hlc

import (
	"errors"

	"github.com/entente-sync/entente/crdt"
)

// ErrExhausted means that no stamp is greater than the base.
var ErrExhausted = errors.New("no stamp is greater than the base")

// Next returns the stamp of an edit made at editMillis (Unix milliseconds) on a version with stamp
// after, which is zero if there was none. Edit times are clamped to nowMillis, so that a system's
// clock cannot push stamps into the future. The result is always greater than after, which
// preserves causality regardless of the clocks.
func Next(editMillis, nowMillis int64, after crdt.Stamp) (crdt.Stamp, error) {
	at := crdt.StampOf(min(editMillis, nowMillis), 0)
	if at > after && at != 0 {
		return at, nil
	}
	next, ok := after.Next()
	if !ok || next == crdt.StampMax {
		return 0, ErrExhausted
	}
	return next, nil
}
