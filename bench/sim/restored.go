package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// restored puts a system back to a backup, which no listing tells. People elsewhere work all
// the while; its own go on once it was read again. Then a person discards or releases what
// it shows.
func (f *final) restored(d *desk) {
	backup := d.sys.Snapshot()
	f.storm(nil)
	before, truth, pact := d.records(), f.truth.clone(), f.atRest()
	f.trace.logf(f.nowMillis, "%s goes back to a backup", d)
	d.sys.Restore(backup)
	for i, now := range d.records() {
		p := place{d, now.Key}
		f.truth.moved[p] += now.Fields[d.words.stock].AsInt() - before[i].Fields[d.words.stock].AsInt()
		f.truth.private[p] = now.Fields[d.words.private].AsText()
	}
	// A touch would be a person's edit of the old state: see the limits in agent/DESIGN.md.
	d.plan.faults = slices.DeleteFunc(d.plan.faults, func(m memory.Fault) bool { return m.Kind == memory.Touch })
	f.overnight(d)
	f.storm(nil)
	discard := f.rng.IntN(2) == 0
	f.trace.logf(f.nowMillis, "%s goes back to work: discard %v", d, discard)
	for i, now := range d.records() {
		p := place{d, now.Key}
		held := d.holds(f.ids[p], model.BrakeRestored.Code())
		if held {
			f.judgeFields(p, &before[i], &now, truth, discard)
		}
		pact.judgeComments(p, &now, truth, held, discard)
	}
	d.agent.step(event.ResolveBrakeCommand{NowMillis: d.agent.clock(), System: d.name, Kind: model.BrakeRestored, Discard: discard})
	f.storm(d)
	f.storm(nil)
	f.overnight(d) // listings skip what has a number that was given out before
	f.judge()
}

// judgeFields tells the truth what a word on a restored record means. Discarded, all that was
// done in it since the restore is given up; released, the difference from was to now is an edit.
func (f *final) judgeFields(p place, was, now *connectors.Record, before *truth, discard bool) {
	t := f.truth
	gone := was
	if discard {
		gone, t.moved[p] = now, before.moved[p]
	}
	for _, name := range p.desk.texts() {
		if marker(was.Fields[name]) != marker(now.Fields[name]) {
			t.seen[marker(gone.Fields[name])] = true
			t.again[saying{p.desk.agent, marker(now.Fields[name])}] = !discard
		}
	}
	for i, g := range t.tags {
		had, has := g.in(p.desk, was), g.in(p.desk, now)
		switch {
		case had == has:
		case discard && had:
			g.taken = append(slices.DeleteFunc(g.taken, func(at place) bool { return at == p }), before.tags[i].taken...)
		case had, discard:
			g.taken = append(g.taken, p)
		case len(g.taken) > 0:
			g.taken, t.again[saying{p.desk.agent, g.id}] = nil, true
		}
	}
}

// judgeComments is judgeFields of comments; f is the pact before the restore. What the system
// lost comes back with either word.
func (f *final) judgeComments(p place, now *connectors.Record, before *truth, held, discard bool) {
	for i, old := range before.comments {
		c := f.truth.comments[i]
		if c.place != p {
			continue
		}
		child, said := f.said(c)
		switch c.home = c.shown(now); {
		case c.home == "" && !held:
			c.abroad = ""
		case c.home == "":
			c.home, c.abroad = old.abroad, old.abroad
		case marker(value.Text(c.home)) == "": // internal
			c.abroad = ""
		case held && discard && !child.IsZero():
			c.abroad = said
		default:
			c.abroad = c.home
		}
	}
}

// in reports whether a record of d shows the label.
func (t *tag) in(d *desk, rec *connectors.Record) bool {
	return strings.Contains(fmt.Sprint(rec.Fields[d.words.labels]), t.id)
}

// records returns what a system shows.
func (d *desk) records() (all []connectors.Record) {
	for _, key := range d.sys.Keys() {
		rec, _ := d.sys.Get(key)
		all = append(all, rec)
	}
	return all
}

// clone copies what a restore may take back: movements, labels and comments.
func (t *truth) clone() *truth {
	out := &truth{moved: maps.Clone(t.moved)}
	for _, g := range t.tags {
		out.tags = append(out.tags, &tag{taken: slices.Clone(g.taken)})
	}
	for _, c := range t.comments {
		out.comments = append(out.comments, &comment{abroad: c.abroad, unread: c.unread})
	}
	return out
}
