package core

import (
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// Unguarded lists the fields of an update that the system would overwrite without a trace
// if a user edited them after the read that the update was planned from.
type Unguarded struct {
	// Fields holds their values in that read.
	Fields map[string]value.Value
	// ReadAt is its Record.ReadAt.
	ReadAt time.Time
}

// unguardedFields returns the unguarded fields of w, or nil if the system guards all of them.
func (rc *recordCtx) unguardedFields(w *connectors.Write) *Unguarded {
	var u *Unguarded
	for name := range w.Fields {
		if read, ok := rc.rec.Fields[name]; ok && !rc.sys.Capabilities.Guards(name) {
			if u == nil {
				u = &Unguarded{Fields: map[string]value.Value{}, ReadAt: rc.rec.ReadAt}
			}
			u.Fields[name] = read
		}
	}
	return u
}
