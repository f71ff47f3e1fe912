package core

import (
	"crypto/sha256"
	"math"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file shows what a sync would do, before it has started. It runs the real core, and plays the parts of the
// driver and the hub.

// dryRunTime is how far the clock of DryRunSync advances at most. It covers the time for which a new file waits for its comment.
const dryRunTime = model.FileWait + time.Minute

// DryRunSystems stands in for the systems in [DryRunSync].
type DryRunSystems interface {
	// List returns the records that the agent is to find by itself.
	List(system string) []connectors.Item
	// Read returns a record with the effects of the writes so far.
	Read(system string, key connectors.Key) (connectors.Record, error)
	// Write pretends to perform a write. It returns the record as it would be afterward.
	Write(w *effect.Write) (connectors.Receipt, *connectors.Record)
}

// DryRunSync starts a new agent on the empty store tx, passes it the listing of each system and then the requests, and steps until
// nothing is left to do. cfg has one pact. DryRunSync plays a hub that accepts every op, and returns those ops.
//
// No file is downloaded. A failed read ends the run with its error, unless the record was merely not found.
func DryRunSync(tx store.Tx, cfg *model.Config, systems DryRunSystems, startMillis int64, requests ...event.Event) ([]crdt.Op, error) {
	now, wake, names := startMillis, int64(math.MaxInt64), cfg.SystemNames()
	events := []event.Event{event.Opened{NowMillis: now}, event.Handshake{NowMillis: now, Pact: cfg.PactOf(names[0]).Name, Epoch: 1}}
	for _, system := range names {
		events = append(events, event.Listed{NowMillis: now, System: system, Items: systems.List(system)})
	}
	hub := dryRunHub{tx: tx}
	for events = append(events, requests...); len(events) > 0; events = events[1:] {
		effects, err := Step(tx, cfg, events[0])
		if err != nil {
			return nil, err
		}
		for _, eff := range effects {
			var answers []event.Event
			switch e := eff.(type) {
			case effect.Wake:
				// Each Woken advances the clock by at least a second, so that the run ends.
				wake = min(wake, max(e.AtMillis, now+time.Second.Milliseconds()))
			case effect.Publish:
				answers, err = hub.accept(e.Pact, now)
			default:
				answers, err = answerCall(systems, e, now)
			}
			if err != nil {
				return nil, err
			}
			events = append(events, answers...)
		}
		// If this was the last event, the clock jumps to the next time at which the core has asked to be woken.
		if len(events) == 1 && wake <= startMillis+dryRunTime.Milliseconds() {
			events, now, wake = append(events, event.Woken{NowMillis: wake}), wake, math.MaxInt64
		}
	}
	return hub.ops, nil
}

// answerCall returns the event that a driver would send for an effect, if any.
func answerCall(systems DryRunSystems, eff effect.Effect, now int64) ([]event.Event, error) {
	switch e := eff.(type) {
	case effect.Read:
		rec, err := systems.Read(e.System, e.Key)
		if connectors.ClassOf(err) == connectors.ClassNotFound {
			return []event.Event{event.ReadFailed{NowMillis: now, System: e.System, Key: e.Key, Fault: *model.FaultOf(err)}}, nil
		}
		return []event.Event{event.Observed{NowMillis: now, System: e.System, Record: rec}}, err
	case effect.Write:
		receipt, rec := systems.Write(&e)
		return []event.Event{event.Written{NowMillis: now, System: e.System, Intent: e.Intent, Receipt: receipt, Record: rec}}, nil
	case effect.ReadAttachment:
		rec, err := systems.Read(e.System, e.Key)
		read := event.AttachmentRead{NowMillis: now, System: e.System, Key: e.Key, Attachment: e.Attachment, Sum: sha256.Sum256([]byte(e.Attachment))}
		for _, file := range rec.Attachments() {
			if file.Key == e.Attachment {
				read.Bytes = file.Bytes
			}
		}
		return []event.Event{read}, err
	case effect.FetchAttachment:
		return []event.Event{event.AttachmentFetched{NowMillis: now, System: e.System, Entry: e.Entry, Parent: e.Parent}}, nil
	}
	return nil, nil
}

// dryRunHub is the hub of a single agent, which cannot have conflicts.
type dryRunHub struct {
	tx   store.Tx
	ops  []crdt.Op
	next uint64 // the position in the outbox that follows ops
}

// accept accepts the outbox's new ops. It returns the events that a hub would cause: their acknowledgment, and a batch of the
// feed that has them.
func (h *dryRunHub) accept(name crdt.Pact, now int64) ([]event.Event, error) {
	entries, err := outbox.Unacked(h.tx, name, h.next, math.MaxInt)
	if len(entries) == 0 {
		return nil, err
	}
	acked, feed := event.Acked{NowMillis: now, Pact: name, Epoch: 1}, event.FeedBatch{NowMillis: now, Pact: name}
	for _, e := range entries {
		h.ops, h.next = append(h.ops, e.Op), e.Position+1
		feed.Head = crdt.Offset(len(h.ops))
		feed.Cursor = crdt.Position{Epoch: 1, Offset: feed.Head}
		feed.Entries = append(feed.Entries, crdt.NewRegister(e.Op, feed.Cursor))
		acked.Results = append(acked.Results, event.OpResult{Op: e.Op.ID(), Outcome: event.OutcomeApplied, Offset: feed.Head})
	}
	return []event.Event{acked, feed}, nil
}
