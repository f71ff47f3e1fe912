package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/refs"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// tie is a person's word about which records are one thing.
type tie struct {
	at     place
	system *System
	other  string // local key, or record id
	event  func(now int64) event.Event
	record *connectors.Record // the local one, as it is now; nil for none
	ahead  time.Duration
}

// Tie implements admin.Agent.
func (a *Agent) Tie(ctx context.Context, asked admin.TieAsked) (admin.Tie, error) {
	t, err := a.tieOf(ctx, &asked)
	if err != nil {
		return admin.Tie{}, err
	}
	out := admin.Tie{
		Here: string(a.config.Site), Verb: asked.Verb, Pact: string(t.at.pact), System: t.system.Name,
		Record: t.at.record.String(), Other: t.other, State: "planned", Changes: []admin.TieChange{},
	}
	var will core.DryRunResult
	err = a.store.View(func(tx store.Tx) (err error) {
		will, err = core.DryRunCommand(tx, a.coreWith("", nil), t.event(a.config.Now().UnixMilli()), t.system.Name, t.record, t.ahead)
		return err
	})
	if err != nil {
		return out, err
	}
	if will.Result.Refusal.Code != "" {
		return out, tieRefusal(will.Result.Refusal)
	}
	out.Already, out.Changes = will.Result.AlreadyDone, changesOf(t.system.Name, &will)
	if err := a.nameLinks(t.at.pact, func(one func(string, *string)) {
		for i := range out.Changes {
			one(out.Changes[i].Field, &out.Changes[i].Value)
		}
	}); err != nil {
		return out, err
	}
	sum := sha256.Sum256(fmt.Append(nil, asked.Verb, t.at, t.system.Name, t.other, out.Changes))
	out.Hash = hex.EncodeToString(sum[:8])
	if asked.Apply == "" || out.Already {
		return out, nil
	}
	if asked.Apply != out.Hash {
		out.State = "stale"
		return out, nil
	}
	answer, err := a.ask(t.event)
	if err != nil {
		return out, err
	}
	if answer.Refusal.Code != "" {
		return out, tieRefusal(answer.Refusal)
	}
	out.State = "done"
	a.config.Log.Info("audit: records are tied or told apart", "verb", asked.Verb, "pact", out.Pact, "system", out.System, "record", out.Record,
		"other", out.Other, "by", asked.By, "reason", asked.Reason)
	return out, nil
}

// changesOf lists the fields that would be said or written.
func changesOf(system string, will *core.DryRunResult) []admin.TieChange {
	out := []admin.TieChange{}
	for i := range will.Ops {
		op := &will.Ops[i]
		if v, err := crdt.OpenPlain(op.Value); err == nil && !op.Key.Field.Reserved() {
			out = append(out, admin.TieChange{Where: "pact", Field: string(op.Key.Field), Value: showValue(v)})
		}
	}
	for _, w := range will.Writes {
		for _, name := range slices.Sorted(maps.Keys(w.Fields)) {
			out = append(out, admin.TieChange{Where: system, Field: name, Value: showValue(w.Fields[name])})
		}
	}
	return out
}

// tieOf finds what is named.
func (a *Agent) tieOf(ctx context.Context, asked *admin.TieAsked) (*tie, error) {
	at, err := a.named(asked, asked.Record, asked.Pact)
	if err != nil {
		return nil, err
	}
	t := &tie{at: at, other: asked.Other}
	for i := range a.config.Systems {
		s := &a.config.Systems[i]
		if s.Binding.Pact() != at.pact || asked.System != "" && asked.System != s.Name {
			continue
		}
		if t.system != nil {
			return nil, fmt.Errorf("%w: the pact has several systems here: add --system", admin.ErrInvalid)
		}
		t.system = s
	}
	if t.system == nil {
		return nil, fmt.Errorf("%w: no such system here is bound to pact %s", admin.ErrInvalid, at.pact)
	}
	switch asked.Verb {
	case "link", "unlink":
		return t, a.linkOf(ctx, t, asked.Verb == "unlink")
	case "merge", "split":
		two, err := a.named(asked, asked.Other, string(at.pact))
		if err != nil {
			return nil, err
		}
		t.other = two.record.String()
		t.event = func(now int64) event.Event {
			return event.MergeCommand{NowMillis: now, Pact: at.pact, First: at.record, Second: two.record, Unmerge: asked.Verb == "split"}
		}
		return t, nil
	}
	return nil, fmt.Errorf("%w: verb %q", admin.ErrInvalid, asked.Verb)
}

// named returns the record that a name means. For the verbs that undo, a local key still
// names the record that it was told apart from: an undo takes the words of what it undoes.
func (a *Agent) named(asked *admin.TieAsked, name, pact string) (place, error) {
	var former []place
	err := a.store.View(func(tx store.Tx) error {
		if found, err := a.find(tx, name); err != nil || len(found) > 0 || asked.Verb != "link" && asked.Verb != "split" {
			return err
		}
		for _, s := range a.config.Systems {
			id, ok, err := refs.UnlinkedFrom(tx, s.Name, connectors.Key(name))
			if err != nil {
				return err
			}
			if ok && (pact == "" || pact == string(s.Binding.Pact())) && (asked.System == "" || asked.System == s.Name) {
				former = append(former, place{s.Binding.Pact(), id})
			}
		}
		return nil
	})
	switch {
	case err != nil:
		return place{}, err
	case len(former) == 1:
		return former[0], nil
	}
	return a.one(name, pact)
}

// linkOf reads the local record that is to be tied, which must be there.
func (a *Agent) linkOf(ctx context.Context, t *tie, apart bool) error {
	t.event = func(now int64) event.Event {
		return event.LinkCommand{NowMillis: now, System: t.system.Name, Record: t.at.record, Key: connectors.Key(t.other), Unlink: apart}
	}
	if apart {
		return nil
	}
	rec, err := connectors.ReadOne(ctx, a.systems[t.system.Name].source, connectors.Key(t.other), connectors.Selection{})
	if class := connectors.ClassOf(err); err != nil && class != connectors.ClassNotFound && class != connectors.ClassInvalid {
		return &adminhttp.Error{
			Status: http.StatusServiceUnavailable, Code: "link.read_failed", Message: fmt.Sprintf("record %q of system %s cannot be read: %s", t.other, t.system.Name, class),
			Next: "entente doctor; then try again", Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	if err != nil || rec.Deleted {
		return tieRefusal(effect.Refusal{Code: "link.unknown_local", Message: fmt.Sprintf("system %s does not show a record %q", t.system.Name, t.other)})
	}
	t.record = &rec
	if c, ok := t.system.Object.(connectors.Clocked); ok {
		t.ahead, _ = c.ClockOffset()
	}
	return nil
}

func tieRefusal(r effect.Refusal) error {
	e := &adminhttp.Error{
		Status: http.StatusConflict, Code: r.Code, Message: r.Message, Next: "entente record trace RECORD shows what the record is tied to",
		Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
	}
	if r.Temporary {
		e.Status, e.Next, e.Who = http.StatusServiceUnavailable, "try again in a moment", "nobody needs to"
	}
	return e
}
