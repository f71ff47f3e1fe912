package fanout

import (
	"sync"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// packs keep their memory: subscribers take turns with them, and one that waits for
// its feed to grow holds none.
var packs = sync.Pool{New: func() any { return new(wire.PackedEntries) }}

// pass sends one slice. news is the lineage if the subscriber was not told it yet.
// Nobody reads an op on its way: the subscriber hashes it, and the node's own pages
// were checked when they were read.
func pass(s *state.FeedBatch, news crdt.Lineage, send func(wire.FeedBatch) error) error {
	p := packs.Get().(*wire.PackedEntries)
	defer packs.Put(p)
	p.Reset()
	for i := range s.Versions {
		v := &s.Versions[i]
		p.Add(v.Offset, v.Origin, v.Op)
	}
	return send(wire.FeedBatch{Packed: p, Cursor: s.Cursor, Head: s.Head, PactVersion: s.PactVersion, Lineage: news})
}
