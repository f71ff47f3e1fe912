package service

import (
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// packBatch converts a batch for sending, except for its lineage.
func packBatch(s *state.FeedBatch) wire.FeedBatch {
	encoded := &wire.EncodedEntries{Changes: s.Changes}
	for _, e := range s.Entries {
		encoded.Add(e.Offset, e.Origin)
	}
	return wire.FeedBatch{Encoded: encoded, Cursor: s.Cursor, Head: s.Head, PactVersion: s.PactVersion, Full: s.Full}
}
