package agent

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminhttp"
	"github.com/entente-sync/entente/proto/pact"
)

// Conflicts implements admin.Agent.
func (a *Agent) Conflicts(asked admin.ConflictsAsked) ([]admin.Conflict, error) {
	out := []admin.Conflict{}
	err := a.store.View(func(tx store.Tx) error {
		all, err := a.conflictsAsked(tx, &asked)
		if err != nil {
			return err
		}
		for i := range all {
			if asked.Field != "" && asked.Field != string(all[i].Loser.Key.Field) {
				continue
			}
			one, err := a.conflict(tx, &all[i])
			if err != nil {
				return err
			}
			if asked.Record != "" { // a list would read the journal of each record
				if err := namePersons(tx, all[i].Loser.Key, &one); err != nil {
					return err
				}
			}
			out = append(out, one)
		}
		if len(out) == 0 && asked.Record != "" && asked.Field != "" {
			return a.hasField(tx, asked.Record, asked.Field)
		}
		return nil
	})
	return out, err
}

// hasField refuses a field that no record of a name has: an empty list would say that all is well.
func (a *Agent) hasField(tx store.Tx, record, field string) error {
	found, err := a.find(tx, record)
	if err != nil {
		return err
	}
	for _, at := range found {
		if _, err = fieldOf(a.pact(at.pact), record, field); err == nil {
			break
		}
	}
	return err
}

// conflictsAsked returns the conflicts of the pacts, or of one record. Those of a record
// are read from that record: a pact's list is bounded, and may end before it.
func (a *Agent) conflictsAsked(tx store.Tx, asked *admin.ConflictsAsked) (out []conflicts.Conflict, err error) {
	if asked.Record == "" {
		for _, p := range a.config.Pacts {
			if asked.Pact != "" && asked.Pact != string(p.Name) {
				continue
			}
			some, err := conflicts.List(tx, p.Name, asked.All)
			if err != nil {
				return nil, err
			}
			out = append(out, some...)
		}
		return out, nil
	}
	found, err := a.find(tx, asked.Record)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, unknownRecord(asked.Record)
	}
	for _, at := range found {
		if asked.Pact != "" && asked.Pact != string(at.pact) {
			continue
		}
		for _, typ := range typesOf(a.pact(at.pact)) {
			some, err := conflicts.OfRegister(tx, crdt.Key{Pact: at.pact, Type: typ, Record: at.record})
			if err != nil {
				return nil, err
			}
			out = append(out, some...)
		}
	}
	return slices.DeleteFunc(out, func(c conflicts.Conflict) bool { return !asked.All && c.State != crdt.ConflictOpen }), nil
}

// typesOf lists what an id may name in a pact: a record, or an entry of one of its logs.
func typesOf(p *pact.Pact) []crdt.Type {
	types := []crdt.Type{p.Record}
	for i := range p.Fields {
		if f := &p.Fields[i]; f.Type.IsCollection() {
			types = append(types, p.EntriesType(f.Name))
		}
	}
	return types
}

func (a *Agent) conflict(tx store.Tx, c *conflicts.Conflict) (admin.Conflict, error) {
	key := c.Loser.Key
	out := admin.Conflict{
		Here: string(a.config.Site), Pact: string(key.Pact), Record: key.Record.String(), Field: string(key.Field), State: c.State.String(),
		Lost: versionOf(c.Loser.ID(), c.Loser.Stamp, c.Loser.Value), Won: versionOf(c.Winner.ID, c.Winner.Stamp, nil),
		Current: versionOf(c.Current.Op.ID(), c.Current.Op.Stamp, c.Current.Op.Value),
	}
	if c.Current.Op.ID() == c.Winner.ID {
		out.Won = out.Current
	}
	switch {
	case c.State == crdt.ConflictResolved:
		by := versionOf(c.Resolver.ID, c.Resolver.Stamp, nil)
		if c.Current.Op.ID() == c.Resolver.ID {
			by = out.Current
		}
		out.Answered = &by
	case c.Restoring:
		out.State = "restoring"
	}
	field, ok := a.pact(key.Pact).Field(key.Field)
	if ok && out.State == crdt.ConflictOpen.String() && (field.Conflict == pact.PolicyAsk || field.Conflict == pact.PolicyMerge) {
		out.Asks = out.Lost.Site
	}
	for _, v := range []*admin.Version{&out.Lost, &out.Won, &out.Current} { // Answered is one of them, or has no value
		if err := a.nameLink(tx, key.Pact, key.Field, v.Value); err != nil {
			return out, err
		}
	}
	var err error
	if out.OrderUncertain, err = orderUncertain(tx, c); err != nil {
		return out, err
	}
	out.Keys, err = a.keys(tx, key)
	return out, err
}

// namePersons says who made the versions of a conflict, where the journal knows.
func namePersons(tx store.Tx, key crdt.Key, c *admin.Conflict) error {
	return journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		for _, v := range []*admin.Version{&c.Lost, &c.Won, &c.Current, c.Answered} {
			if v != nil && v.Person == "" && l.By != "" && v.Op == l.Op.String() {
				v.Person = l.By
			}
		}
		return nil
	})
}

// orderUncertain reports whether each of the two edits may have been the first. Of a winner
// that was replaced only the journal has the evidence; without it, its stamp counts as exact.
func orderUncertain(tx store.Tx, c *conflicts.Conflict) (uncertain bool, err error) {
	var won crdt.Evidence
	if c.Current.Op.ID() == c.Winner.ID {
		won = c.Current.Op.Evidence
	} else {
		err = journal.Scan(tx, c.Loser.Key.Pact, c.Loser.Key.Record, 0, func(l journal.Line) error {
			if l.Op != c.Winner.ID || l.Evidence.Class == 0 {
				return nil
			}
			won = l.Evidence
			return store.ErrStop
		})
	}
	return earliestMillis(c.Winner.Stamp, won) <= c.Loser.Stamp.Millis() &&
		earliestMillis(c.Loser.Stamp, c.Loser.Evidence) <= c.Winner.Stamp.Millis(), err
}

// earliestMillis is the first time at which an edit may have been made.
func earliestMillis(stamp crdt.Stamp, e crdt.Evidence) int64 {
	if e.Class == crdt.EvidencePoll && e.UncertaintyMillis == 0 {
		return 0 // nothing is known but when it was found
	}
	return stamp.Millis() - int64(e.UncertaintyMillis)
}

func versionOf(id crdt.OpID, stamp crdt.Stamp, envelope []byte) admin.Version {
	v := admin.Version{Op: id.String(), Site: string(id.Author.Site), Agent: string(id.Author.Agent), At: time.UnixMilli(stamp.Millis()).UTC()}
	if len(envelope) > 0 {
		if plain, err := crdt.OpenPlain(envelope); err == nil {
			text := showValue(plain)
			v.Value = &text
		}
	}
	return v
}

// place is a record in a pact.
type place struct {
	pact   crdt.Pact
	record crdt.RecordID
}

// find returns the records that a name may mean: a record id in any pact, or a
// local key in any system.
func (a *Agent) find(tx store.Tx, name string) (out []place, err error) {
	if id, err := crdt.ParseRecordID(name); err == nil {
		for _, p := range a.config.Pacts {
			out = append(out, place{p.Name, id})
		}
		return out, nil
	}
	seen := map[place]bool{}
	for _, s := range a.config.Systems {
		id, ok, err := shadow.ByKey(tx, s.Name, connectors.Key(name))
		if err != nil {
			return nil, err
		}
		if at := (place{s.Binding.Pact(), id}); ok && !seen[at] {
			seen[at] = true
			out = append(out, at)
		}
	}
	if len(out) > 0 {
		return out, nil
	}
	return a.findByNumber(tx, name)
}

// one returns the record that a name means, within a pact if that is given.
func (a *Agent) one(name, pact string) (place, error) {
	var found []place
	err := a.store.View(func(tx store.Tx) (err error) {
		found, err = a.find(tx, name)
		return err
	})
	if err != nil {
		return place{}, err
	}
	var fits []place
	for _, at := range found {
		if pact == "" || pact == string(at.pact) {
			fits = append(fits, at)
		}
	}
	switch len(fits) {
	case 1:
		return fits[0], nil
	case 0:
		return place{}, unknownRecord(name)
	}
	return place{}, &adminhttp.Error{
		Status: http.StatusConflict, Code: "record.ambiguous", Message: fmt.Sprintf("%d records here are called %q", len(fits), name),
		Next:   "name the record by its id, or add --pact",
		Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
	}
}

func unknownRecord(name string) error {
	return &adminhttp.Error{
		Status: http.StatusNotFound, Code: "record.unknown", Message: fmt.Sprintf("no record here is called %q", name),
		Next:   "entente conflicts ls shows record ids and local keys",
		Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
	}
}

// Restore implements admin.Agent.
func (a *Agent) Restore(r admin.Restore) (admin.Restoration, error) {
	op, err := crdt.ParseOpID(r.Op)
	if err != nil {
		return admin.Restoration{}, fmt.Errorf("%w: %w", admin.ErrInvalid, err)
	}
	field, err := crdt.ParseField(r.Field)
	if err != nil {
		return admin.Restoration{}, fmt.Errorf("%w: %w", admin.ErrInvalid, err)
	}
	at, err := a.one(r.Record, r.Pact)
	if err != nil {
		return admin.Restoration{}, err
	}
	answer, err := a.ask(func(now int64) event.Event {
		return event.RestoreCommand{NowMillis: now, Pact: at.pact, Record: at.record, Field: field, Op: op}
	})
	if err != nil {
		return admin.Restoration{}, err
	}
	if answer.Refusal.Code != "" {
		return admin.Restoration{}, refusal(answer.Refusal, "field", "entente conflicts show "+r.Record)
	}
	a.config.Log.Info("audit: a lost value is put back", "pact", string(at.pact), "record", at.record.String(),
		"field", r.Field, "lost", r.Op, "op", answer.Op.String(), "already", answer.AlreadyDone, "by", r.By, "reason", r.Reason)
	return admin.Restoration{
		Pact: string(at.pact), Record: at.record.String(), Field: r.Field, Op: answer.Op.String(), Already: answer.AlreadyDone,
	}, nil
}

// ask steps a person's word and returns what became of it.
func (a *Agent) ask(build func(now int64) event.Event) (effect.CommandResult, error) {
	effects, err := a.engine.StepWithEffects(build)
	for _, e := range effects {
		if answer, ok := e.(effect.CommandResult); ok {
			return answer, err
		}
	}
	return effect.CommandResult{}, err
}

// refusal makes an error of a refusal; next is what to type.
func refusal(r effect.Refusal, scope, next string) error {
	e := &adminhttp.Error{
		Status: http.StatusConflict, Code: r.Code, Message: r.Message, Next: next,
		Impact: adminhttp.Impact{Scope: scope, Who: "you", Retried: "no", Lost: "no, the lost value is kept"},
	}
	if r.Code == pact.ReasonWriter {
		e.Who, e.Next = "partner", "ask a site that may write the field to restore it there"
	}
	if r.Temporary {
		e.Status, e.Next, e.Who = http.StatusServiceUnavailable, "try again in a moment; entente status shows what waits", "nobody needs to"
	}
	return e
}

// showValue is a value for people: a text as it stands, and the record that a link
// names by its id.
func showValue(v value.Value) string {
	if v.Kind() == value.KindText {
		return v.AsText()
	}
	if b := v.AsBytes(); len(b) == len(crdt.RecordID{}) {
		return crdt.RecordID(b).String()
	}
	return v.String()
}
