package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/refs"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/driver/retry"
	"github.com/entente-sync/entente/agent/lookup"
	"github.com/entente-sync/entente/agent/notes"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// syncCheckInterval is how often Sync checks the store for the outcome.
const syncCheckInterval = 50 * time.Millisecond

// Sync implements admin.Agent.
func (a *Agent) Sync(ctx context.Context, r admin.SyncRequest) (admin.SyncResult, error) {
	s, err := a.systemToSync(r.System)
	if err != nil {
		return admin.SyncResult{}, err
	}
	rec, err := a.lookUp(ctx, s, r.Record)
	if err != nil {
		return admin.SyncResult{}, err
	}
	out := admin.SyncResult{System: s.Name, Pact: string(s.Binding.Pact()), Key: string(rec.Key), Number: cmp.Or(rec.Number, string(rec.Key))}
	var before *shadow.Record
	err = a.store.View(func(tx store.Tx) (err error) {
		if before, err = linkedShadow(tx, s.Name, rec.Key); err != nil {
			return err
		}
		out.Reason, err = a.whyNotShared(tx, s.Name, rec, before)
		return err
	})
	if err != nil {
		return out, err
	}
	if out.Reason != "" { // no request is stored, so that the record is not shared unexpectedly later
		out.State = admin.SyncNotShared
		return out, nil
	}
	if err := a.engine.Step(func(now int64) event.Event { return event.SyncRequested{NowMillis: now, System: s.Name, Key: rec.Key} }); err != nil {
		return out, err
	}
	a.config.Log.Info("audit: sync of one record requested", "system", s.Name, "key", out.Key, "by", r.By, "reason", r.Reason)
	if before != nil {
		if err := a.systems[s.Name].notes.Refresh(before.ID); err != nil {
			return out, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.WaitMillis)*time.Millisecond)
	defer cancel()
	for {
		if err := a.store.View(func(tx store.Tx) error { return a.syncProgress(tx, s, &out) }); err != nil {
			return out, err
		}
		if out.State != admin.SyncPending || !retry.Sleep(ctx, syncCheckInterval) {
			break
		}
	}
	if out.State == admin.SyncShared && before != nil && before.Scope == shadow.InScope {
		out.State = admin.SyncRefreshed
	}
	return out, a.store.View(func(tx store.Tx) error { return a.describeSynced(tx, s, &out) })
}

// systemToSync never chooses among several systems: each may share with another company.
func (a *Agent) systemToSync(name string) (*System, error) {
	var names []string
	for i := range a.config.Systems {
		s := &a.config.Systems[i]
		if s.Name == name || name == "" && len(a.config.Systems) == 1 {
			return s, nil
		}
		names = append(names, s.Name)
	}
	return nil, fmt.Errorf("%w: set --system to one of: %s", admin.ErrInvalid, strings.Join(names, ", "))
}

// linkedShadow returns nil if the key is not linked.
func linkedShadow(tx store.Tx, system string, key connectors.Key) (*shadow.Record, error) {
	id, linked, err := shadow.ByKey(tx, system, key)
	if err != nil {
		return nil, err
	}
	if !linked {
		return nil, nil
	}
	sh, _, err := shadow.Get(tx, system, id)
	return sh, err
}

// whyNotShared returns the reason why a request cannot sync a record, or "". sh may be nil.
func (a *Agent) whyNotShared(tx store.Tx, system string, rec *connectors.Record, sh *shadow.Record) (string, error) {
	_, paused, err := pauses.Get(tx, system)
	if err != nil {
		return "", err
	}
	_, apart, err := refs.UnlinkedFrom(tx, system, rec.Key)
	if err != nil {
		return "", err
	}
	b, _ := a.forSystem(system, a.binding(system))
	matches, problem := b.Enters(b.WithNumberAndURL(rec).Fields)
	switch {
	case paused:
		return "the system is paused; run entente agent resume, then try again", nil
	case b.IsRestricted(rec):
		return "it is restricted in its system; lift the restriction, or set share_restricted in " + b.File(), nil
	case sh != nil && sh.Scope != shadow.OutOfScope:
		return "", nil
	case sh == nil && apart:
		return "it was unlinked or excluded; run entente record link to link it", nil
	case problem != nil:
		return fmt.Sprintf("the match in %s fails for it: %s", b.File(), problem.Message), nil
	case !matches:
		return fmt.Sprintf("it does not satisfy the match in %s; change the record or the match", b.File()), nil
	case sh == nil && !sendsContent(b):
		return fmt.Sprintf("%s sends no field", b.File()), nil
	}
	return "", nil
}

func sendsContent(b *binding.Binding) bool {
	return slices.ContainsFunc(b.Fields(), func(f crdt.Field) bool { return b.Sends(f) && !b.UsesNumberOrURL(f) })
}

// syncProgress sets the state and the reason of out.
func (a *Agent) syncProgress(tx store.Tx, s *System, out *admin.SyncResult) error {
	key := connectors.Key(out.Key)
	reading, err := queue.ReadPending(tx, s.Name, key)
	if err != nil {
		return err
	}
	sh, err := linkedShadow(tx, s.Name, key)
	if err != nil {
		return err
	}
	var writing bool
	var unsent []outbox.Entry
	if sh != nil {
		if writing, err = intents.WriteOpen(tx, s.Name, sh.ID); err != nil {
			return err
		}
		if unsent, err = outbox.PendingOf(tx, a.recordKey(s, sh.ID)); err != nil {
			return err
		}
	}
	switch {
	case (reading || len(unsent) > 0) && !a.uplink.Status().Connected:
		out.State, out.Reason = admin.SyncPending, "the hub is unreachable; the agent continues when it is back"
	case reading || writing || len(unsent) > 0:
		out.State, out.Reason = admin.SyncPending, "the agent is still working on it; see entente status"
	case sh == nil:
		out.State, out.Reason = admin.SyncNotShared, "it is held; see entente holds"
	case sh.Detached || sh.Scope == shadow.DeletedElsewhere:
		out.State, out.Reason = admin.SyncNotShared, "it was deleted here or at another site; see entente record trace"
	case sh.Scope != shadow.InScope:
		out.State, out.Reason = admin.SyncNotShared, "it no longer satisfies the binding's match, or is restricted"
	default:
		out.State, out.Reason = admin.SyncShared, ""
	}
	return nil
}

func (a *Agent) recordKey(s *System, id crdt.RecordID) crdt.Key {
	return crdt.Key{Pact: s.Binding.Pact(), Type: a.pact(s.Binding.Pact()).Record, Record: id}
}

// describeSynced adds the record's holds and partners to out.
func (a *Agent) describeSynced(tx store.Tx, s *System, out *admin.SyncResult) error {
	err := holds.Each(tx, s.Name, nil, func(h holds.Hold) error {
		if string(h.Key) != out.Key || h.Quiet && !h.Outgoing {
			return nil
		}
		hold, err := a.hold(tx, &h)
		out.Holds = append(out.Holds, hold)
		return err
	})
	if err != nil {
		return err
	}
	id, _, err := shadow.ByKey(tx, s.Name, connectors.Key(out.Key))
	if err != nil {
		return err
	}
	numbers, err := pipeline.NumbersOf(tx, a.recordKey(s, id))
	for _, n := range numbers {
		if link, ok := notes.LinkOf(n); ok && (n.Site != a.config.Site || n.System != s.Name) {
			out.Partners = append(out.Partners, admin.Partner{Title: link.Title(), URL: link.URL})
		}
	}
	return err
}

// lookUp reads the record of a system that has a number or a key.
func (a *Agent) lookUp(ctx context.Context, s *System, name string) (*connectors.Record, error) {
	var known []connectors.Key
	err := a.store.View(func(tx store.Tx) error {
		places, err := a.findByNumber(tx, name)
		if err != nil {
			return err
		}
		for _, at := range places {
			sh, linked, err := shadow.Get(tx, s.Name, at.record)
			if err != nil {
				return err
			}
			if linked {
				known = append(known, sh.Key)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	rec, err := lookup.Record(ctx, a.systems[s.Name].source, name, known, a.binding(s.Name).Selection())
	switch {
	case errors.Is(err, lookup.ErrNotFound), errors.Is(err, lookup.ErrTooMany):
		return nil, &adminhttp.Error{
			Status: http.StatusNotFound, Code: "record.unknown", Message: fmt.Sprintf("%q in system %s: %s", name, s.Name, err),
			Next:   "check the number and the binding's scope, or give the record's key",
			Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
		}
	case err != nil:
		return nil, &adminhttp.Error{
			Status: http.StatusServiceUnavailable, Code: "link.read_failed",
			Message: fmt.Sprintf("cannot read %q from system %s: %s", name, s.Name, model.FaultOf(err).Message),
			Next:    "entente doctor; then try again", Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	return rec, nil
}
