package wire

import (
	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

func encodeReseed(b ReseedBatch) (*syncv1.ReseedRequest, error) {
	if err := checkReseed(&b); err != nil {
		return nil, err
	}
	m := &syncv1.ReseedRequest{
		Batch: b.ID, Pact: string(b.Pact), Epoch: uint64(b.Epoch),
		Registers: make([]*syncv1.ReseedRegister, len(b.Registers)), Lineage: encodeLineage(b.Lineage), End: encodeReseedEnd(b.End),
	}
	ops := make([]crdt.Op, len(b.Registers))
	for i := range b.Registers {
		r := &b.Registers[i]
		ops[i], m.Registers[i] = r.Op, &syncv1.ReseedRegister{Origin: encodePosition(r.Origin), ReadAt: encodePosition(r.ReadAt)}
	}
	var err error
	m.Changes, err = encodeOps(b.Pact, ops)
	return m, err
}

func decodeReseed(m *syncv1.ReseedRequest) (ReseedBatch, error) {
	if n := len(m.GetRegisters()); n > MaxBatchOps {
		return ReseedBatch{}, Errorf(ReasonBatchOversize, "%d registers, limit %d", n, MaxBatchOps)
	}
	if n := len(m.GetLineage()); n > MaxLineage {
		return ReseedBatch{}, Errorf(ReasonMalformed, "%d forks, limit %d", n, MaxLineage)
	}
	pact, err := decodePact(m.GetPact())
	if err != nil {
		return ReseedBatch{}, err
	}
	b := ReseedBatch{
		ID: m.GetBatch(), Pact: pact, Epoch: crdt.Epoch(m.GetEpoch()),
		Registers: make([]ReseedRegister, len(m.GetRegisters())), Lineage: decodeLineage(m.GetLineage()),
	}
	ops, err := decodeOps(pact, m.GetChanges(), MaxBatchOps)
	if err != nil {
		return ReseedBatch{}, Errorf(ReasonOf(err), "reseed batch %d: %w", b.ID, err)
	}
	if len(ops) != len(b.Registers) {
		return ReseedBatch{}, Errorf(ReasonMalformed, "reseed batch %d has %d ops and %d origins", b.ID, len(ops), len(b.Registers))
	}
	for i, r := range m.GetRegisters() {
		b.Registers[i] = ReseedRegister{
			Op: ops[i], Origin: decodePosition(r.GetOrigin()), ReadAt: decodePosition(r.GetReadAt()),
		}
	}
	if b.End, err = decodeReseedEnd(m.GetEnd()); err != nil {
		return ReseedBatch{}, err
	}
	return b, checkReseed(&b)
}

// checkReseed validates a batch on both the sending and the receiving side. Every register that was
// read from a feed has an origin, so one is required.
func checkReseed(b *ReseedBatch) error {
	if len(b.Registers) == 0 && b.End == nil {
		return Errorf(ReasonMalformed, "reseed batch has neither registers nor an end")
	}
	if n := len(b.Registers); n > MaxBatchOps {
		return Errorf(ReasonBatchOversize, "%d registers, limit %d", n, MaxBatchOps)
	}
	size := 0
	for i := range b.Registers {
		r := &b.Registers[i]
		if n, limit := len(r.Op.Value), r.Op.Key.Field.ValueBytesMax(); n > limit {
			return Errorf(ReasonOpOversize, "register %d: value of %d bytes, limit %d", i, n, limit)
		}
		if r.Origin.Epoch == 0 || r.Origin.Offset == 0 {
			return Errorf(ReasonOpMalformed, "register %d has invalid origin %s", i, r.Origin)
		}
		size += OpBytes(&r.Op)
	}
	if size > MaxBatchBytes {
		return Errorf(ReasonBatchOversize, "%d bytes, limit %d", size, MaxBatchBytes)
	}
	if n := len(b.Lineage); n > MaxLineage {
		return Errorf(ReasonMalformed, "%d forks, limit %d", n, MaxLineage)
	}
	if e := b.End; e != nil && len(e.Cursors) > MaxReseedCursors {
		return Errorf(ReasonMalformed, "reseed end has %d cursors, limit %d", len(e.Cursors), MaxReseedCursors)
	}
	return nil
}

func encodeReseedEnd(e *ReseedEnd) *syncv1.ReseedEnd {
	if e == nil {
		return nil
	}
	m := &syncv1.ReseedEnd{After: encodeID(e.After)}
	for _, p := range e.Cursors {
		m.Cursors = append(m.Cursors, &syncv1.Position{Epoch: uint64(p.Epoch), Offset: uint64(p.Offset)})
	}
	return m
}

func decodeReseedEnd(m *syncv1.ReseedEnd) (*ReseedEnd, error) {
	if m == nil {
		return nil, nil
	}
	if n := len(m.GetCursors()); n > MaxReseedCursors {
		return nil, Errorf(ReasonMalformed, "reseed end has %d cursors, limit %d", n, MaxReseedCursors)
	}
	after, err := decodeID(m.GetAfter())
	if err != nil {
		return nil, err
	}
	e := &ReseedEnd{After: after}
	for _, p := range m.GetCursors() {
		e.Cursors = append(e.Cursors, decodePosition(p))
	}
	return e, nil
}

func encodeReseedResult(r BatchResult) (*syncv1.ReseedResponse, error) {
	m, err := encodeResult(r)
	if err != nil {
		return nil, err
	}
	return &syncv1.ReseedResponse{
		Batch: m.GetBatch(), Results: m.GetResults(), TimeMs: m.GetTimeMs(),
		RetryAfterMs: m.GetRetryAfterMs(), Leader: m.GetLeader(),
	}, nil
}

func decodeReseedResult(m *syncv1.ReseedResponse) (BatchResult, error) {
	return decodeResult(&syncv1.PublishResponse{
		Batch: m.GetBatch(), Results: m.GetResults(), TimeMs: m.GetTimeMs(),
		RetryAfterMs: m.GetRetryAfterMs(), Leader: m.GetLeader(),
	})
}
