package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// The past is known from two logs. A system's history has its own edits in its own
// words, those that were held or never mapped too. The hub's has what others said, and
// stands in where a system keeps none. Each edit is put through the rules of both
// bindings by itself: what would have followed from another verdict is not known.

// past is the replay of one record.
type past struct {
	*Request
	into   *Comparison
	rec    *connectors.Record
	linked bool
}

// replay compares the edits of a record since r.Since.
func (r *Request) replay(ctx context.Context, into *Comparison, rec *connectors.Record) error {
	p := past{Request: r, into: into, rec: rec}
	var standing []crdt.Register
	if err := r.Store.View(func(tx store.Tx) error {
		id, linked, err := shadow.ByKey(tx, r.System, rec.Key)
		if p.linked = linked; linked {
			standing, err = txn.RegistersOf(tx, r.pact(), id)
		}
		return err
	}); err != nil {
		return err
	}
	since := r.Since.Add(poller.ClockOffset(r.Connector))
	p.history(since)
	p.entries(since)
	for i := range standing {
		versions := []crdt.Op{standing[i].Op}
		key := versions[0].Key
		if key.Field.Reserved() || versions[0].Stamp.Time().Before(r.Since) {
			continue
		}
		if r.Log != nil {
			var err error
			if versions, err = r.Log(ctx, key); err != nil {
				return err
			}
		}
		for k := range versions {
			p.version(&versions[k])
		}
	}
	return nil
}

// compare has both bindings judge one edit.
func (p past) compare(f crdt.Field, at time.Time, judge func(model.System) Verdict) {
	p.into.add(Edit{Key: p.rec.Key, Field: f, AtMillis: at.UnixMilli(), Now: judge(p.Now.Systems[p.System]), Draft: judge(p.Draft.Systems[p.System])})
}

// history walks the system's own changes, newest first, back to the record's creation.
func (p past) history(since time.Time) {
	local := map[string]value.Value{}
	maps.Copy(local, p.rec.Fields)
	edited := func(at time.Time, changed func(local string) bool) {
		for _, field := range p.pact().Fields {
			p.compare(field.Name, at, func(s model.System) Verdict {
				if !slices.ContainsFunc(s.Binding.Locals(field.Name), changed) {
					return Verdict{}
				}
				return p.sent(&s, field.Name, local)
			})
		}
	}
	for _, h := range slices.Backward(p.rec.History) {
		if h.At.Before(since) {
			return
		}
		if local[h.Field] = h.New; !h.Actor.Self {
			edited(h.At, func(name string) bool { return name == h.Field })
		}
		local[h.Field] = h.Old
	}
	if !p.rec.Created.Before(since) && !p.rec.CreatedBy.Self {
		edited(p.rec.Created, func(name string) bool { return p.recorded(name) && !local[name].IsNull() })
	}
}

// recorded reports whether the system's history has the changes of a local field.
func (p past) recorded(local string) bool {
	c := p.Now.Systems[p.System].Capabilities
	return c.History && (c.HistoryFields == nil || slices.Contains(c.HistoryFields, local))
}

// entries compares what people added to the logs of the record.
func (p past) entries(since time.Time) {
	for _, field := range p.pact().Fields {
		some := cmp.Or(logRule(p.Draft.Systems[p.System].Binding, field.Name), logRule(p.Now.Systems[p.System].Binding, field.Name))
		if some == nil {
			continue
		}
		for _, e := range p.rec.Children[some.Collection()] {
			if e.Author.Self || e.At.Before(since) {
				continue
			}
			p.compare(field.Name, e.At, func(s model.System) Verdict {
				rule := logRule(s.Binding, field.Name)
				if rule == nil || !p.shared(&s, p.rec.Fields) {
					return Verdict{}
				}
				if sends, problem := rule.Sends(e); sends || problem != nil {
					return verdict(journal.Edited, value.Text(cmp.Or(rule.Text(e.Body, e.Format), e.Name)), problem)
				}
				return Verdict{}
			})
		}
	}
}

// version compares one version from the hub's log.
func (p past) version(op *crdt.Op) {
	field, known := p.pact().Field(p.pact().FieldOf(op.Key))
	v, err := crdt.OpenPlain(op.Value)
	if !known || err != nil || op.Stamp.Time().Before(p.Since) {
		return
	}
	if field.Type.IsSet() && !v.IsNull() {
		v = value.List(v)
	}
	if op.Author.Site != p.Now.Site || op.Author.Agent != p.Now.Agent {
		p.compare(field.Name, op.Stamp.Time(), func(s model.System) Verdict { return p.written(&s, field, op.Author.Site, v) })
		return
	}
	b := p.Now.Systems[p.System].Binding
	if locals := b.Locals(field.Name); len(locals) == 0 || verbatim(field, v) || slices.ContainsFunc(locals, p.recorded) {
		return
	}
	if shown, problem := b.Put(field.Name, v, p.rec.Fields); problem == nil {
		local := map[string]value.Value{}
		maps.Copy(local, p.rec.Fields)
		maps.Copy(local, shown)
		p.compare(field.Name, op.Stamp.Time(), func(s model.System) Verdict { return p.sent(&s, field.Name, local) })
	}
}

// verbatim reports whether no rule has a say in what a version becomes.
func verbatim(field *pact.Field, v value.Value) bool {
	return field.Type.IsRef() || field.Type == pact.TypeCounter || field.Type.IsSet() && v.IsNull()
}

// written is what becomes of a value that another site said.
func (p past) written(s *model.System, field *pact.Field, from crdt.Site, v value.Value) Verdict {
	switch rule := logRule(s.Binding, field.Name); {
	case !p.shared(s, p.rec.Fields):
		return Verdict{}
	case rule != nil && rule.Receives():
		author, _ := v.Get("author")
		name, _ := author.Get("name")
		at, _ := v.Get("at")
		return verdict(journal.Writing, value.Text(rule.Body(name.AsText(), from, at.AsTime(), dryrun.EntryText(v))), nil)
	case rule != nil || !s.Binding.Receives(field.Name):
		return Verdict{}
	case verbatim(field, v):
		return verdict(journal.Writing, v, nil)
	}
	writes, problem := s.Binding.Put(field.Name, v, nil)
	return verdict(journal.Writing, value.Map(writes), problem)
}

// sent is what becomes of a field that was edited to show local.
func (p past) sent(s *model.System, f crdt.Field, local map[string]value.Value) Verdict {
	if !s.Binding.Sends(f) || !p.shared(s, local) {
		return Verdict{}
	}
	then := *p.rec
	then.Fields = local
	v, problem := s.Binding.Get(f, s.Binding.WithNumberAndURL(&then).Fields)
	return verdict(journal.Edited, v, problem)
}

// shared reports whether a record that shows local takes part under a binding.
func (p past) shared(s *model.System, local map[string]value.Value) bool {
	if s.Binding.IsRestricted(p.rec) {
		return false
	}
	then := *p.rec
	then.Fields = local
	in, _ := s.Binding.InScope(s.Binding.WithNumberAndURL(&then).Fields)
	return in || p.rec.CreatedBy.Self || p.linked && s.KeepOutOfScope
}

func verdict(what journal.Kind, v value.Value, problem *model.Problem) Verdict {
	if problem != nil && !problem.Clear {
		return Verdict{What: journal.Held, Code: problem.Code}
	}
	return Verdict{What: what, Value: v}
}

// logRule returns the rule of a log, nil if b has none.
func logRule(b model.Binding, f crdt.Field) model.CollectionRule {
	for _, rule := range b.Collections() {
		if rule.Field() == f {
			return rule
		}
	}
	return nil
}
