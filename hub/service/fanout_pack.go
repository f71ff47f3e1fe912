package service

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// sendBatch sends one batch. lineage is nil unless it changed.
func sendBatch(s *state.FeedBatch, lineage crdt.Lineage, send func(wire.FeedBatch) error) error {
	entries := make([]wire.Entry, len(s.Versions))
	for i := range s.Versions {
		v := &s.Versions[i]
		entries[i] = wire.Entry{Offset: v.Offset, Register: crdt.DecodedRegister(&v.Op, v.Origin)}
	}
	return send(wire.FeedBatch{Entries: entries, Cursor: s.Cursor, Head: s.Head, PactVersion: s.PactVersion, Lineage: lineage, Full: s.Full})
}
