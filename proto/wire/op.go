package wire

import (
	"errors"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// encodeOps returns the encoding of ops, which must belong to pact.
func encodeOps(pact crdt.Pact, ops []crdt.Op) ([]byte, error) {
	size := 0
	for i := range ops {
		if ops[i].Key.Pact != pact {
			return nil, Errorf(ReasonOpMalformed, "op %d of a batch of pact %s belongs to pact %s", i, pact, ops[i].Key.Pact)
		}
		size += OpBytes(&ops[i]) - opOverheadBytes
	}
	return crdt.AppendChanges(make([]byte, 0, size), ops), nil
}

// decodeOps decodes at most limit ops of pact. Their batches alias changes.
func decodeOps(pact crdt.Pact, changes []byte, limit int) ([]crdt.Op, error) {
	return appendOps(make([]crdt.Op, 0, min(limit, len(changes)/typicalOpBytes+1)), pact, changes, limit)
}

// appendOps is like decodeOps, but uses the memory of buffer, which must be empty.
func appendOps(buffer []crdt.Op, pact crdt.Pact, changes []byte, limit int) ([]crdt.Op, error) {
	ops, err := crdt.DecodeChangesUpTo(buffer, changes, limit)
	switch {
	case errors.Is(err, crdt.ErrTooMany):
		return nil, Errorf(ReasonBatchOversize, "too many ops, limit %d", limit)
	case errors.Is(err, crdt.ErrOversize):
		return nil, Errorf(ReasonOpOversize, "%w", err)
	case errors.Is(err, crdt.ErrNewer):
		return nil, Errorf(ReasonVersionNewer, "%w", err)
	case err != nil:
		return nil, Errorf(ReasonOpMalformed, "%w", err)
	}
	for i := range ops {
		switch o := &ops[i]; {
		case o.Key.Pact != pact:
			return nil, Errorf(ReasonOpMalformed, "op %d belongs to pact %q instead of %s", i, o.Key.Pact, pact)
		case o.Key.Type == "", o.Key.Field == "":
			return nil, Errorf(ReasonOpMalformed, "op %d has no type or field", i)
		case o.Evidence.Class > crdt.EvidenceReaction:
			return nil, Errorf(ReasonOpMalformed, "op %d: unknown evidence class %d", i, o.Evidence.Class)
		}
	}
	return ops, nil
}

// typicalOpBytes is a low estimate of the size of an encrypted op in a change.
const typicalOpBytes = 100

func encodeAuthor(a crdt.Author) *syncv1.Author {
	if a.IsZero() {
		return nil
	}
	return &syncv1.Author{Site: string(a.Site), Agent: string(a.Agent), Incarnation: a.Incarnation}
}

func decodeAuthor(m *syncv1.Author) (crdt.Author, error) {
	if len(m.GetSite()) > crdt.NameBytesMax || len(m.GetAgent()) > crdt.NameBytesMax {
		return crdt.Author{}, Errorf(ReasonOpMalformed, "author's names of %d and %d bytes, limit %d",
			len(m.GetSite()), len(m.GetAgent()), crdt.NameBytesMax)
	}
	return crdt.Author{
		Site: crdt.Site(m.GetSite()), Agent: crdt.AgentName(m.GetAgent()), Incarnation: m.GetIncarnation(),
	}, nil
}

func encodeID(id crdt.OpID) *syncv1.OpID {
	if id.IsZero() {
		return nil
	}
	return &syncv1.OpID{Author: encodeAuthor(id.Author), Seq: uint64(id.Seq)}
}

func decodeID(m *syncv1.OpID) (crdt.OpID, error) {
	author, err := decodeAuthor(m.GetAuthor())
	if err != nil {
		return crdt.OpID{}, err
	}
	return crdt.OpID{Author: author, Seq: crdt.Seq(m.GetSeq())}, nil
}

func encodePosition(p crdt.Position) *syncv1.Position {
	if p.IsZero() {
		return nil
	}
	return &syncv1.Position{Epoch: uint64(p.Epoch), Offset: uint64(p.Offset)}
}

func decodePosition(m *syncv1.Position) crdt.Position {
	return crdt.Position{Epoch: crdt.Epoch(m.GetEpoch()), Offset: crdt.Offset(m.GetOffset())}
}

func decodePact(s string) (crdt.Pact, error) {
	p, err := crdt.ParsePact(s)
	if err != nil {
		return "", Errorf(ReasonMalformed, "%w", err)
	}
	return p, nil
}
