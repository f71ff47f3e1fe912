package agent

import (
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// Causes implements admin.Agent.
func (a *Agent) Causes() ([]admin.Cause, error) {
	out := []admin.Cause{}
	err := a.store.View(func(tx store.Tx) error {
		causes, err := holds.Groups(tx)
		if err != nil {
			return err
		}
		for i := range causes {
			c := &causes[i]
			example, err := a.hold(tx, &c.Example)
			if err != nil {
				return err
			}
			out = append(out, admin.Cause{
				Here: string(a.config.Site), System: c.System, Pact: string(a.pactOf(c.System)), Code: c.Code, Field: string(c.Field),
				Stops: stops(c.Outgoing), Holds: c.Holds, Waiting: c.Holds - c.Quiet - c.Resolved,
				Oldest: time.UnixMilli(c.OldestMillis).UTC(), Example: example,
			})
		}
		return nil
	})
	return out, err
}

func stops(outgoing bool) string {
	if outgoing {
		return "out"
	}
	return "in"
}

func (a *Agent) hold(tx store.Tx, h *holds.Hold) (admin.Hold, error) {
	out := admin.Hold{
		System: h.System, Pact: string(a.pactOf(h.System)), Record: h.Record.String(),
		Key: string(h.Key), Field: string(h.Field), Code: h.Code, Message: h.Message,
		Since: time.UnixMilli(h.SinceMillis).UTC(), Keep: h.Quiet, Stops: stops(h.Outgoing),
	}
	number, err := holds.LocalNumber(tx, h)
	if err != nil {
		return out, err
	}
	out.Number = number
	p := a.pact(a.pactOf(h.System))
	if _, ok := h.Field.ElementOf(); ok && p != nil {
		r, err := inbox.Register(tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: h.Record, Field: h.Field})
		if err != nil {
			return out, err
		}
		if v, err := crdt.OpenPlain(r.Op.Value); err == nil {
			out.Element = v.AsText()
		}
	}
	word, ok, err := holds.ResolutionOf(tx, h)
	if err == nil && ok {
		out.Word = &admin.HoldWord{Verb: "ack", At: time.UnixMilli(word.AtMillis).UTC(), By: word.By, Reason: word.Reason}
		if word.Skip {
			out.Word.Verb = "skip"
		}
	}
	return out, err
}

// Holds implements admin.Agent.
func (a *Agent) Holds() ([]admin.Hold, error) { return a.HoldsOf(admin.HoldsPicked{}) }

// HoldsOf implements admin.Agent.
func (a *Agent) HoldsOf(pick admin.HoldsPicked) ([]admin.Hold, error) {
	out := []admin.Hold{}
	err := a.store.View(func(tx store.Tx) error {
		held, err := a.picked(tx, pick, nil)
		if err != nil {
			return err
		}
		if len(held) == 0 && pick.Record != "" {
			return a.hasRecord(tx, pick.Record)
		}
		for i := range held {
			one, err := a.hold(tx, &held[i])
			if err != nil {
				return err
			}
			out = append(out, one)
		}
		return nil
	})
	return out, err
}

// hasRecord refuses the name of a record that is neither held nor tied here: an empty list
// would say that all is well.
func (a *Agent) hasRecord(tx store.Tx, name string) error {
	if held, err := a.picked(tx, admin.HoldsPicked{Record: name}, nil); err != nil || len(held) > 0 {
		return err
	}
	found, err := a.find(tx, name)
	if err != nil {
		return err
	}
	for _, at := range found {
		if keys, err := a.keys(tx, crdt.Key{Pact: at.pact, Type: a.pact(at.pact).Record, Record: at.record}); err != nil || len(keys) > 0 {
			return err
		}
	}
	return unknownRecord(name)
}

// picked returns the holds that fit behind a place, at most core.HoldsMax.
func (a *Agent) picked(tx store.Tx, pick admin.HoldsPicked, after []byte) (out []holds.Hold, err error) {
	err = holds.Each(tx, pick.System, after, func(h holds.Hold) error {
		if pick.Code != "" && pick.Code != h.Code || pick.Field != "" && pick.Field != string(h.Field) {
			return nil
		}
		if pick.Record != "" && pick.Record != h.Record.String() && pick.Record != string(h.Key) {
			number, err := holds.LocalNumber(tx, &h)
			if err != nil {
				return err
			}
			if pick.Record != number {
				return nil
			}
		}
		if out = append(out, h); len(out) == holds.ListMax {
			return store.ErrStop
		}
		return nil
	})
	return out, err
}

// HandleHolds implements admin.Agent. Each hold is handled in a step of its own:
// one that is mended meanwhile is none of this call's.
func (a *Agent) HandleHolds(v admin.HoldVerb) (done admin.HoldsHandled, err error) {
	if v.Verb != "retry" && v.Verb != "skip" && v.Verb != "ack" {
		return done, fmt.Errorf("%w: no verb %q (known: retry, skip, ack)", admin.ErrInvalid, v.Verb)
	}
	after, err := hex.DecodeString(v.After)
	if err != nil {
		return done, fmt.Errorf("%w: after: %w", admin.ErrInvalid, err)
	}
	var held []holds.Hold
	err = a.store.View(func(tx store.Tx) (err error) {
		held, err = a.picked(tx, v.Pick, after)
		return err
	})
	if err != nil {
		return done, err
	}
	if len(held) == holds.ListMax {
		done.Next = hex.EncodeToString(held[len(held)-1].Cursor())
	}
	if len(held) == 0 && v.After == "" {
		return done, &adminhttp.Error{
			Status: http.StatusNotFound, Code: "hold.unknown", Message: "nothing that fits is held here; it may have been mended",
			Next: "entente holds ls", Impact: adminhttp.Impact{Scope: "agent", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	mayDuplicate := func(h holds.Hold) bool { return h.Code == "link.unreadable" && h.Outgoing }
	if v.Verb == "retry" && v.Pick.Record == "" && slices.ContainsFunc(held, mayDuplicate) {
		return done, &adminhttp.Error{
			Status: http.StatusConflict, Code: "link.unreadable",
			Message: "these records may exist at the partner already, and a retry would create them a second time",
			Next:    "start the agent on an empty directory with its recovery_key, or retry each record that you know to be new with --record",
			Impact:  adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	done.Picked = len(held)
	if v.DryRun {
		return done, nil
	}
	var why effect.Refusal
	for i := range held {
		refused, err := a.handle(&held[i], &v)
		if err != nil {
			return done, err
		}
		if refused.Code != "" {
			why = refused
			done.Refused++
		} else {
			done.Done++
		}
	}
	a.config.Log.Info("audit: a word on holds", "verb", v.Verb, "picked", done.Picked, "done", done.Done,
		"system", v.Pick.System, "code", v.Pick.Code, "field", v.Pick.Field, "by", v.By, "reason", v.Reason)
	if done.Done == 0 && done.Refused > 0 && v.Verb == "retry" {
		return done, mergedRefusal(why)
	}
	if done.Done == 0 && why.Temporary {
		return done, refusal(why, "field", "")
	}
	if done.Done == 0 && done.Refused > 0 {
		return done, &adminhttp.Error{
			Status: http.StatusConflict, Code: "hold.not_skippable", Message: "whole records are held, which cannot be skipped",
			Next:   "mend the cause and type entente holds retry, or entente holds ack to be asked no more",
			Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no, queued"},
		}
	}
	return done, nil
}

func (a *Agent) handle(h *holds.Hold, v *admin.HoldVerb) (refused effect.Refusal, err error) {
	if v.Verb == "retry" {
		if h.IsMerged() && !a.gone(h) {
			return effect.Refusal{Code: h.Code, Message: fmt.Sprintf("record %q was merged, and system %s does not say that it is gone", h.Key, h.System)}, nil
		}
		return refused, a.engine.Step(func(now int64) event.Event {
			return event.ReleaseHoldCommand{NowMillis: now, System: h.System, Record: h.Record, Field: h.Field}
		})
	}
	answer, err := a.ask(func(now int64) event.Event {
		return event.ResolveHoldCommand{
			NowMillis: now, System: h.System, Record: h.Record, Field: h.Field, Skip: v.Verb == "skip", By: v.By, Reason: v.Reason,
		}
	})
	return answer.Refusal, err
}

// gone reports whether the system says that the local record of a hold is no more.
func (a *Agent) gone(h *holds.Hold) bool {
	s := a.systems[h.System]
	if s == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), askSystemMax)
	defer cancel()
	rec, err := connectors.ReadOne(ctx, s.source, h.Key, connectors.Selection{})
	if err != nil {
		return connectors.ClassOf(err) == connectors.ClassNotFound
	}
	return rec.Deleted
}

func mergedRefusal(r effect.Refusal) error {
	return &adminhttp.Error{
		Status: http.StatusConflict, Code: r.Code, Message: r.Message,
		Next:   "delete it and try again; or close it, and type entente holds ack --code " + r.Code,
		Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
	}
}

// Release implements admin.Agent.
func (a *Agent) Release(r admin.Release) error {
	record, err := crdt.ParseRecordID(r.Record)
	if err != nil {
		return fmt.Errorf("%w: %w", admin.ErrInvalid, err)
	}
	if a.systems[r.System] == nil {
		return fmt.Errorf("%w: no system %q", admin.ErrInvalid, r.System)
	}
	var h holds.Hold
	var held bool
	err = a.store.View(func(tx store.Tx) (err error) {
		h, held, err = holds.Get(tx, r.System, record, crdt.Field(r.Field))
		return err
	})
	if err != nil || !held {
		return err
	}
	refused, err := a.handle(&h, &admin.HoldVerb{Verb: "retry"})
	if refused.Code != "" {
		return mergedRefusal(refused)
	}
	return err
}
