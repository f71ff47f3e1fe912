package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// terms are what the members of a world agreed besides the common pact, and what
// each keeps to itself.
type terms struct {
	policy pact.Policy // on conflicts of titles and descriptions; "" leaves them to time
	// endings say by system what becomes of records that acme deleted; none asks.
	endings []model.DeletePolicy
	leaves  bool // people take records out of the match of their binding for a time
	links   bool // people say which record belongs to which
}

// drawTerms draws from chances of its own, so that the rest of a world is the same
// with them or without.
func drawTerms(seed uint64, p *plan) (t terms) {
	t.links = chance(seed, 1<<35).IntN(6) == 0
	rng := chance(seed, 1<<33)
	if rng.IntN(3) > 0 {
		return t
	}
	t.policy = []pact.Policy{"", pact.Prefer("acme"), pact.Prefer("globex"), pact.PolicyAsk, pact.PolicyMerge}[rng.IntN(5)]
	if t.policy == pact.PolicyMerge && slices.ContainsFunc(p.desks, func(d deskPlan) bool { return len(d.lossy) > 0 }) {
		t.policy = pact.PolicyAsk // a system that cuts texts may cut off what was merged in
	}
	t.leaves = rng.IntN(2) == 0
	for range p.desks {
		t.endings = append(t.endings, []model.DeletePolicy{
			{}, {Ignore: true}, {Delete: true}, {Comment: "deleted elsewhere"}, {Comment: "closed elsewhere", Set: map[string]value.Value{}},
		}[rng.IntN(5)])
	}
	return t
}

// String names the terms in words.
func (t terms) String() string {
	out := ""
	if t.policy != "" {
		out += "; conflicts: " + string(t.policy)
	}
	if t.leaves {
		out += "; records leave and return"
	}
	if t.links {
		out += "; records belong to each other"
	}
	for i, e := range t.endings {
		if e.Ignore || e.Delete || e.Comment != "" {
			out += fmt.Sprintf("; on delete %d: ignore %v, delete %v, close %v", i, e.Ignore, e.Delete, e.Set != nil)
		}
	}
	return out
}

// under returns what is agreed with a policy on conflicts of texts.
func (a *agreed) under(policy pact.Policy) *agreed {
	if policy == "" {
		return a
	}
	p := *a.pact
	p.Fields = slices.Clone(p.Fields)
	for i := range p.Fields {
		if name := p.Fields[i].Name; name == "title" || name == "description" {
			p.Fields[i].Conflict = policy
		}
	}
	return &agreed{pact: &p, document: p.Encode(), second: a.second, bindings: a.bindings}
}

// ending is what a system does with what was deleted elsewhere.
func (d *desk) ending() model.DeletePolicy {
	t := &d.w.plan.terms
	i := slices.Index(d.w.desks, d)
	if i < 0 || i >= len(t.endings) {
		return model.DeletePolicy{}
	}
	e := t.endings[i]
	if e.Set != nil {
		e.Set = map[string]value.Value{d.words.status: d.words.statuses[len(d.words.statuses)-1]}
	}
	return e
}

// audience is the local field that the bindings' match reads.
const audience = "audience"

// leave takes a record out of the match, or back in.
func (w *world) leave(p place, rec *connectors.Record) {
	v := value.Text("staff")
	if rec.Fields[audience].Equal(v) {
		v = value.Null()
	}
	if err := p.desk.sys.Edit(jane, p.key, map[string]value.Value{audience: v}, time.Time{}); err != nil {
		w.fail("world", nil, "edit: %v", err)
	}
	w.logf(p, "somebody makes it for %s", v)
}

// gather brings every record back into the match, so that at the end all is shared.
func (w *world) gather() {
	for _, d := range w.desks {
		for _, key := range d.sys.Keys() {
			if rec, _ := d.sys.Get(key); !rec.Fields[audience].IsNull() {
				w.leave(place{d, key}, &rec)
			}
		}
	}
}

// spared checks every record that an agent deleted in a system: the pact has it as
// deleted, and nobody had edited it there unseen by whoever deleted it.
func (f *final) spared() {
	seen := map[string]bool{"": true}
	for id := range f.truth.seen {
		seen[id] = true
	}
	for _, e := range slices.Backward(f.truth.edits) {
		if seen[e.id] {
			seen[e.saw] = true
		}
	}
	for _, d := range f.desks {
		for n := 1; ; n++ {
			key := connectors.Key(fmt.Sprint(n))
			rec, exists := d.sys.Get(key)
			if !exists {
				break
			}
			if !rec.Deleted || f.truth.deleted[place{d, key}] || f.truth.left[place{d, key}] || f.isLateDuplicate(d, &rec) {
				continue
			}
			if !d.ending().Delete {
				f.fail("15 delete safety", []string{d.at(key)}, "%s was deleted by its agent, which may not", d.at(key))
			}
			for _, e := range f.truth.edits {
				if e.place == (place{d, key}) && !seen[e.id] && !f.truth.excused[e.id] {
					f.fail("15 delete safety", f.names(f.standsFor(d, key), d.at(key), e.id), "%s was deleted with edit %s, which nobody elsewhere had seen", d.at(key), e.id)
				}
			}
		}
	}
}

// alone notes the edits in records that live on in a system alone: they were deleted
// elsewhere, follow another or were unlinked, and what people write in them is for nobody else.
func (f *final) alone(d *desk, fine map[string]bool) {
	d.agent.view(func(tx store.Tx) error {
		for _, key := range d.sys.Keys() {
			id := f.ids[place{d, key}]
			sh, ok, err := shadow.Get(tx, d.name, id)
			if err != nil {
				return err
			}
			if ended := ok && sh.State().IsDeletedElsewhere() && f.deleted[id]; !ended && id != f.follower && f.apart != (place{d, key}) {
				continue
			}
			rec, _ := d.sys.Get(key)
			for _, name := range d.texts() {
				for _, m := range markers(rec.Fields[name]) {
					fine[m] = true
				}
			}
		}
		return nil
	})
}

// markers are the names of all edits whose text is in v.
func markers(v value.Value) (out []string) {
	for text := v.AsText(); ; {
		m := marker(value.Text(text))
		if m == "" {
			return out
		}
		out = append(out, m)
		for i := range text { // go on behind it
			if len(text)-i >= len(m) && text[i:i+len(m)] == m {
				text = text[i+len(m):]
				break
			}
		}
	}
}
