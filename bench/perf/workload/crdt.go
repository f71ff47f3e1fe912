package workload

import "github.com/entente-sync/entente/crdt"

// Author returns the author of a writer's ops.
func Author(writer int) crdt.Author {
	return crdt.Author{Site: crdt.Site(Sites()[writer]), Agent: "main", Incarnation: 1}
}

// CRDT converts op to the form that Sealer.Seal takes. Its base names no origin, as when an agent
// replaces a version that it has not yet read back, so that ops can be signed before earlier ones are
// acked.
func (s Shape) CRDT(op Op, author crdt.Author) crdt.Op {
	out := crdt.Op{
		Key:   crdt.Key{Pact: Pact, Type: Type, Record: s.Record(op.Register), Field: crdt.Field(s.Field(op.Register))},
		Stamp: crdt.Stamp(op.Stamp), Author: author, Seq: crdt.Seq(op.Seq), PactVersion: 1, Binding: 1,
		Evidence: crdt.Evidence{Class: crdt.EvidenceHistory}, Value: op.Value,
	}
	if op.Pred > 0 {
		out.Base = crdt.Base{Pred: crdt.OpID{Author: author, Seq: crdt.Seq(op.Pred)}}
	}
	return out
}
