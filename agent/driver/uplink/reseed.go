package uplink

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// reseed uploads the registers that a hub with a new epoch may have lost. It sends each part only
// after the result of the previous one is stored.
func (l *Loop) reseed(ctx context.Context, client *wire.Client, epoch crdt.Epoch, pact crdt.Pact) error {
	part, active, err := l.config.Store.NextReseed(pact)
	if err != nil {
		return asLocalError(err)
	}
	if !active {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stream, err := client.Reseed(ctx)
	if err != nil {
		return fmt.Errorf("reseed %s: %w", pact, err)
	}
	timeout := time.AfterFunc(idleTimeout, func() { cancel(errResultTimeout) })
	defer timeout.Stop()
	l.updatePact(pact, func(at *PactStatus) { at.Reseeding = true })
	l.config.Log.Warn("the hub has a new epoch; reseeding it with this agent's data", "pact", pact, "epoch", epoch.String())
	backoff := retry.Backoff{Min: deferDelayMin, Max: deferDelayMax}
	for id := uint64(1); active; id++ {
		timeout.Reset(idleTimeout)
		result, err := sendReseedBatch(stream, newReseedBatch(id, pact, epoch, &part))
		timeout.Stop()
		if err != nil {
			return fmt.Errorf("reseed %s: %w", pact, streamError(ctx, err))
		}
		l.recordContact()
		done, err := l.handleReseedResult(pact, epoch, &part, &result)
		if err != nil {
			return err
		}
		if !done {
			retry.Sleep(ctx, max(backoff.Next(), min(result.RetryAfter, retryAfterMax)))
			continue
		}
		backoff.Reset()
		if part, active, err = l.config.Store.NextReseed(pact); err != nil {
			return asLocalError(err)
		}
	}
	l.updatePact(pact, func(at *PactStatus) { at.Reseeding = false })
	return nil
}

// updatePact changes the status of one pact.
func (l *Loop) updatePact(pact crdt.Pact, change func(*PactStatus)) {
	l.updateStatus(func(s *Status) {
		at := s.Pacts[pact]
		change(&at)
		s.Pacts[pact] = at
	})
}

func sendReseedBatch(stream *wire.ReseedClient, part wire.ReseedBatch) (wire.BatchResult, error) {
	if err := stream.Send(part); err != nil && !errors.Is(err, io.EOF) { // after EOF, Recv returns the cause
		return wire.BatchResult{}, err
	}
	result, err := stream.Recv()
	want := len(part.Registers)
	if part.End != nil {
		want++
	}
	if err == nil && (result.Batch != part.ID || len(result.Results) != want) {
		err = fmt.Errorf("the hub answered part %d with %d results, want part %d with %d",
			result.Batch, len(result.Results), part.ID, want)
	}
	return result, err
}

func newReseedBatch(id uint64, pact crdt.Pact, epoch crdt.Epoch, part *feed.ReseedPart) wire.ReseedBatch {
	o := wire.ReseedBatch{ID: id, Pact: pact, Epoch: epoch, Lineage: part.OldLineage, Registers: make([]wire.ReseedRegister, len(part.Registers))}
	for i := range part.Registers {
		o.Registers[i] = wire.ReseedRegister{Op: part.Registers[i].Op, Origin: part.Registers[i].Origin}
	}
	if part.End {
		o.End = &wire.ReseedEnd{After: part.After, Cursors: part.Covered}
	}
	return o
}

// handleReseedResult passes the result of a part to the core. It returns false if the
// part must be sent again.
func (l *Loop) handleReseedResult(pact crdt.Pact, epoch crdt.Epoch, part *feed.ReseedPart, result *wire.BatchResult) (bool, error) {
	ev := event.ReseedAcked{Pact: pact, Epoch: epoch, Next: part.Next}
	for i, r := range result.Results {
		end := i == len(part.Registers)
		switch {
		case r.Outcome == wire.OutcomeApplied && end:
			ev.Done = true
		case r.Outcome == wire.OutcomeApplied:
			ev.Accepted++
		case r.Outcome == wire.OutcomeRefused && end:
			return false, fmt.Errorf("reseed %s: the hub refused the end marker: %w", pact, wire.Errorf(r.Reason, ""))
		case r.Outcome == wire.OutcomeRefused:
			ev.Refused++
			l.config.Log.Error("the hub refused a register during the reseed", "pact", pact, "reason", r.Reason,
				"record", part.Registers[i].Op.Key.Record.String(), "field", part.Registers[i].Op.Key.Field)
		case r.Reason == wire.ReasonLeaderMoved:
			l.nodes.Leader = result.Leader
			return false, errLeaderMoved
		case r.Reason == wire.ReasonEpochChanged:
			return false, errRestart
		default:
			l.updatePact(pact, func(at *PactStatus) { at.Delayed = r.Reason })
			return false, nil
		}
	}
	l.updatePact(pact, func(at *PactStatus) { at.Delayed = "" })
	return true, asLocalError(l.config.Engine.Step(func(now int64) event.Event {
		ev.NowMillis = now
		return ev
	}))
}
