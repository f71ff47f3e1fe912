package wire

import (
	"time"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

func encodeBatch(b Batch) (*syncv1.PublishRequest, error) {
	if err := checkBatch(b.Ops); err != nil {
		return nil, err
	}
	changes, err := encodeOps(b.Pact, b.Ops)
	if err != nil {
		return nil, err
	}
	return &syncv1.PublishRequest{Batch: b.ID, Pact: string(b.Pact), Epoch: uint64(b.Epoch), After: encodeID(b.After), Changes: changes}, nil
}

func decodeBatch(m *syncv1.PublishRequest) (b Batch, err error) {
	b = Batch{ID: m.GetBatch(), Epoch: crdt.Epoch(m.GetEpoch())}
	if b.Pact, err = decodePact(m.GetPact()); err != nil {
		return Batch{}, err
	}
	if b.After, err = decodeID(m.GetAfter()); err != nil {
		return Batch{}, err
	}
	if b.Ops, err = decodeOps(b.Pact, m.GetChanges(), MaxBatchOps); err != nil {
		return Batch{}, Errorf(ReasonOf(err), "batch %d: %w", b.ID, err)
	}
	return b, checkBatch(b.Ops)
}

// checkBatch checks the limits of a batch.
func checkBatch(ops []crdt.Op) error {
	if len(ops) == 0 {
		return Errorf(ReasonMalformed, "batch has no ops")
	}
	if len(ops) > MaxBatchOps {
		return Errorf(ReasonBatchOversize, "%d ops, limit %d", len(ops), MaxBatchOps)
	}
	size := 0
	for i := range ops {
		if n, limit := len(ops[i].Value), ops[i].Key.Field.ValueBytesMax(); n > limit {
			return Errorf(ReasonOpOversize, "op %d: value of %d bytes, limit %d", i, n, limit)
		}
		size += OpBytes(&ops[i])
	}
	if size > MaxBatchBytes {
		return Errorf(ReasonBatchOversize, "%d bytes, limit %d", size, MaxBatchBytes)
	}
	return nil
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
