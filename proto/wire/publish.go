package wire

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// Field numbers of PublishRequest.
const (
	opsField          = 5
	sharedBlocksField = 6
)

// encodeBatch encodes a PublishRequest into a pooled buffer.
func encodeBatch(b Batch) (frame, error) {
	size, err := checkBatch(b.Ops)
	if err != nil {
		return nil, err
	}
	m := &syncv1.PublishRequest{Batch: b.ID, Pact: string(b.Pact), Epoch: uint64(b.Epoch), After: encodeID(b.After)}
	out, err := proto.MarshalOptions{}.MarshalAppend((*buffers.Get(size + batchHeadBytes))[:0], m)
	if err != nil {
		return nil, Errorf(ReasonMalformed, "encode batch: %w", err)
	}
	var sharing crdt.ProofSharing
	var blocks [MaxBatchOps]byte
	for i := range b.Ops {
		if b.Ops[i].Key.Pact != b.Pact {
			return nil, Errorf(ReasonOpMalformed, "op %d of a batch of pact %s belongs to pact %s", i, b.Pact, b.Ops[i].Key.Pact)
		}
		out, blocks[i] = appendOp(out, opsField, &b.Ops[i], &sharing)
	}
	return appendBytes(out, sharedBlocksField, unlessAllZero(blocks[:len(b.Ops)])), nil
}

// batchHeadBytes estimates the size of a PublishRequest without its ops.
const batchHeadBytes = 256

// decodeBatch decodes a PublishRequest without retaining its bytes.
func decodeBatch(message frame, names *crdt.Interner) (Batch, error) {
	var m syncv1.PublishRequest
	ops, err := splitRepeated(message, opsField, &m, MaxBatchOps)
	if err != nil {
		return Batch{}, err
	}
	if err := checkBatchCount(len(ops)); err != nil {
		return Batch{}, err
	}
	pact, err := decodePact(m.GetPact())
	if err != nil {
		return Batch{}, err
	}
	after, err := decodeID(m.GetAfter())
	if err != nil {
		return Batch{}, err
	}
	values, err := newValueReader(ops, m.GetSharedProofBlocks())
	if err != nil {
		return Batch{}, err
	}
	memory := batchPool.Get().(*batchMemory)
	memory.ops = slices.Grow(memory.ops[:0], len(ops))[:len(ops)]
	memory.values = slices.Grow(memory.values, values.left)
	values.free = memory.values
	b := Batch{ID: m.GetBatch(), Pact: pact, Epoch: crdt.Epoch(m.GetEpoch()), After: after, Ops: memory.ops, memory: memory}
	s := scanner{pact: pact, names: names}
	for i, op := range ops {
		err := s.op(op, &b.Ops[i])
		if err == nil {
			err = values.restore(&b.Ops[i])
		}
		if err != nil {
			return Batch{}, Errorf(ReasonOf(err), "op %d of batch %d: %w", i, b.ID, err)
		}
	}
	_, err = checkBatch(b.Ops)
	return b, err
}

func checkBatchCount(n int) error {
	if n == 0 {
		return Errorf(ReasonMalformed, "batch has no ops")
	}
	if n > MaxBatchOps {
		return Errorf(ReasonBatchOversize, "%d ops, limit %d", n, MaxBatchOps)
	}
	return nil
}

// checkBatch checks the limits of a batch and returns the sum of OpBytes.
func checkBatch(ops []crdt.Op) (size int, err error) {
	if err := checkBatchCount(len(ops)); err != nil {
		return 0, err
	}
	for i := range ops {
		if n, limit := len(ops[i].Value), ops[i].Key.Field.ValueBytesMax(); n > limit {
			return 0, Errorf(ReasonOpOversize, "op %d: value of %d bytes, limit %d", i, n, limit)
		}
		size += OpBytes(&ops[i])
	}
	if size > MaxBatchBytes {
		return 0, Errorf(ReasonBatchOversize, "%d bytes, limit %d", size, MaxBatchBytes)
	}
	return size, nil
}

func encodeResult(r BatchResult) (*syncv1.PublishResponse, error) {
	m := &syncv1.PublishResponse{
		Batch: r.Batch, TimeMs: r.TimeMillis, RetryAfterMs: ceilMillis(r.RetryAfter), Leader: r.Leader,
	}
	for i, o := range r.Results {
		if o.Outcome < OutcomeApplied || o.Outcome > OutcomeGap {
			return nil, Errorf(ReasonMalformed, "result %d: unknown outcome %d", i, o.Outcome)
		}
		if i > 0 && o == r.Results[i-1].next() {
			m.Results[len(m.Results)-1].Following++
			continue
		}
		m.Results = append(m.Results, &syncv1.OpResult{
			Outcome: syncv1.Outcome(o.Outcome), Reason: string(o.Reason), Offset: uint64(o.Offset),
		})
	}
	return m, nil
}

// next returns the result that continues a run after r.
func (r OpResult) next() OpResult {
	r.Offset++
	return r
}

func decodeResult(m *syncv1.PublishResponse) (BatchResult, error) {
	var count uint64
	for _, o := range m.GetResults() {
		count += 1 + uint64(o.GetFollowing())
	}
	if count > MaxBatchOps+1 { // a reseed has one more, for its end
		return BatchResult{}, Errorf(ReasonMalformed, "%d results, limit %d", count, MaxBatchOps+1)
	}
	if n := len(m.GetLeader()); n > maxHostPortBytes {
		return BatchResult{}, Errorf(ReasonMalformed, "leader address has %d bytes, limit %d", n, maxHostPortBytes)
	}
	r := BatchResult{
		Batch: m.GetBatch(), TimeMillis: m.GetTimeMs(), Leader: m.GetLeader(),
		RetryAfter: time.Duration(m.GetRetryAfterMs()) * time.Millisecond,
		Results:    make([]OpResult, 0, count),
	}
	for i, o := range m.GetResults() {
		outcome, reason := o.GetOutcome(), Reason(o.GetReason())
		if outcome < syncv1.Outcome_OUTCOME_APPLIED || outcome > syncv1.Outcome_OUTCOME_GAP {
			return BatchResult{}, Errorf(ReasonMalformed, "result %d: unknown outcome %d", i, outcome)
		}
		if len(reason) > maxReasonBytes {
			return BatchResult{}, Errorf(ReasonMalformed, "result %d: reason is too long: %d bytes", i, len(reason))
		}
		result := OpResult{Outcome: Outcome(outcome), Reason: reason, Offset: crdt.Offset(o.GetOffset())}
		for range 1 + o.GetFollowing() {
			r.Results, result = append(r.Results, result), result.next()
		}
	}
	return r, nil
}
