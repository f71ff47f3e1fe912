package fanout

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// sendBatch sends one batch. lineage is nil unless it changed.
func sendBatch(s *state.FeedBatch, lineage crdt.Lineage, send func(wire.FeedBatch) error) error {
	versions, err := s.Decode()
	if err != nil {
		return err
	}
	entries := make([]wire.Entry, len(versions))
	for i, v := range versions {
		entries[i] = wire.Entry{Offset: v.Offset, Register: v.Register}
	}
	return send(wire.FeedBatch{Entries: entries, Cursor: s.Cursor, Head: s.Head, PactVersion: s.PactVersion, Lineage: lineage, Full: s.Full})
}
