package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// comment is one comment by a person.
type comment struct {
	place place
	ids   []string // of all texts that it ever had
	// home is the text that its own system is to show, abroad the one that all others are
	// to show; "" for none.
	home, abroad string
	// unread: it vanished, maybe unread. What the pact has of it stands everywhere.
	unread bool
	// adrift: it was there when its record moved or its agent's disk went, and no rest came since.
	adrift bool
}

// drawRevises draws, from chances of its own, whether people change and delete their
// comments: in one world of ten, and in every other one that has a sequel.
func drawRevises(seed uint64, p *plan) bool {
	n := chance(seed, 1<<45).IntN(10)
	return n == 0 || p.sequel != "" && n < 5
}

// word gives a comment its next text.
func (w *world) word(c *comment) (text string, internal bool) {
	if internal = w.rng.IntN(4) == 0; internal {
		c.home, c.abroad = w.truth.secret(), ""
	} else {
		c.home = w.truth.mark()
		c.abroad = c.home
		w.truth.acts++
	}
	c.ids = append(c.ids, c.home)
	return w.text(c.home), internal
}

func (w *world) comment(p place) {
	c := &comment{place: p}
	text, internal := w.word(c)
	w.truth.comments = append(w.truth.comments, c)
	if _, err := p.desk.sys.AddComment(jane, p.key, text, internal, time.Time{}); err != nil {
		w.fail("world", nil, "comment: %v", err)
	}
	w.logf(p, "somebody comments %s, internal %v", c.home, internal)
}

// revise changes a comment that was written in a record, also whom it is for, or deletes
// it. Where there is none it writes one.
func (w *world) revise(p place, rec *connectors.Record) {
	own := originals(rec)
	if len(own) == 0 {
		w.comment(p)
		return
	}
	e := own[w.rng.IntN(len(own))]
	c := w.truth.comments[slices.IndexFunc(w.truth.comments, func(c *comment) bool { return c.in(e.Body) != "" })]
	var err error
	if w.rng.IntN(3) == 0 {
		c.home, c.abroad = "", ""
		c.unread = c.unread || c.adrift && !p.tied(e.Key)
		err = p.desk.sys.DeleteEntry(p.key, connectors.Comments, e.Key)
	} else {
		text, internal := w.word(c)
		err = p.desk.sys.UpdateEntry(p.key, connectors.Comments, connectors.EntryInput{Key: e.Key, Body: text, Internal: internal})
	}
	if err != nil {
		w.fail("world", nil, "revise: %v", err)
	}
	w.logf(p, "somebody makes comment %s into %q", c.in(e.Body), c.home)
}

// originals are the comments that people wrote in a record.
func originals(rec *connectors.Record) []connectors.Entry {
	return slices.DeleteFunc(slices.Clone(rec.Comments()), func(e connectors.Entry) bool { return e.Author.Self })
}

// in returns which text of the comment a body is, "" for none.
func (c *comment) in(body string) string {
	for _, id := range c.ids {
		if strings.Contains(body, id) {
			return id
		}
	}
	return ""
}

// shown returns the texts of the comment in a record, joined.
func (c *comment) shown(rec *connectors.Record) (ids string) {
	for i := range rec.Comments() {
		ids += c.in(rec.Comments()[i].Body)
	}
	return ids
}

// said returns the child record of a comment, and its text in the pact: "" if it was
// never said, or taken back.
func (f *final) said(c *comment) (child crdt.RecordID, id string) {
	for key, r := range f.registers {
		if key.Field != pact.FieldEntry {
			continue
		}
		v, _ := crdt.OpenPlain(r.Op.Value) // null has no body
		text := c.in(bodyOf(v))
		if text == "" {
			continue
		}
		if !child.IsZero() {
			f.fail("6 comments exactly once", f.names(f.ids[c.place], c.ids...), "comment %v is twice in the pact", c.ids)
		}
		child = key.Record
		if life := f.registers[key.Sibling(crdt.FieldLifecycle)]; life != nil {
			if l, err := crdt.DecodeLifecycle(life.Op.Value); err == nil && !l.Deleted {
				id = text
			}
		}
	}
	return child, id
}

func bodyOf(entry value.Value) string {
	body, _ := entry.Get("body")
	return body.AsText()
}

// spoken checks every comment: a public one is once in every system, in its record and with
// its newest text, an internal one at home only, a deleted one nowhere.
func (f *final) spoken() {
	all := map[*desk][]connectors.Record{}
	for _, d := range f.desks {
		for _, p := range f.everywhere(d) {
			rec, _ := d.sys.Get(p.key)
			all[d] = append(all[d], rec)
		}
	}
	for _, c := range f.truth.comments {
		id, known := f.ids[c.place]
		home, abroad := f.due(c)
		for _, d := range f.desks {
			key, want, shown, here := f.links[d][id], abroad, "", ""
			if d == c.place.desk {
				want = home
			} else if f.apart == (place{d, key}) {
				continue // its copies stay as they were: nobody writes there
			}
			for i := range all[d] {
				if shown += c.shown(&all[d][i]); all[d][i].Key == key {
					here = c.shown(&all[d][i])
				}
			}
			stopped := f.deleted[id] || f.truth.deleted[c.place] || f.truth.deleted[place{d, key}] || !known || id == f.follower
			if shown == want && here == want || stopped && (shown == want || shown == marker(value.Text(shown))) {
				continue // where nothing travels any more, one public text of it may stay
			}
			f.fail("6 comments exactly once", f.names(id, c.place.desk.at(c.place.key)),
				"comment %v of %s is %q in %s, want %q", c.ids, c.place.desk.at(c.place.key), shown, d, want)
		}
	}
}

// due returns which text of a comment its own system is to show, and which all others.
func (f *final) due(c *comment) (home, abroad string) {
	child, said := f.said(c)
	_, braked := f.holds[c.place.desk][heldAt{child, "comments"}]
	switch {
	case braked && c.abroad == "": // a person is asked whether it is taken back
		return c.home, said
	case c.unread && (said != "" || child.IsZero() || len(c.ids) > 1): // else nobody may have taken it back
		return said, said
	}
	return c.home, c.abroad
}

// takenBack reports whether a child record is a comment that its author in d deleted, or
// made internal.
func (f *final) takenBack(d *desk, id crdt.RecordID) bool {
	return slices.ContainsFunc(f.truth.comments, func(c *comment) bool {
		child, _ := f.said(c)
		return child == id && c.place.desk == d && (c.abroad == "" || f.truth.deleted[c.place] || f.ids[c.place] == f.follower)
	})
}

// unread is the moment at which a record moves or its agent's disk goes. Of a comment that is gone
// by then, or before the agent has found it again, nobody can tell whether it was deleted or lost.
func (w *world) unread(p place) {
	rec, _ := p.desk.sys.Get(p.key)
	rec.SetEntries(connectors.Comments, originals(&rec))
	for _, c := range w.truth.comments {
		if c.place == p {
			c.adrift, c.unread = true, c.unread || c.shown(&rec) == ""
		}
	}
}

// forgotten is unread of all records of an agent.
func (a *agent) forgotten() {
	for _, d := range a.desks {
		for _, key := range d.sys.Keys() {
			a.w.unread(place{d, key})
		}
	}
}

// found ends the time that agents have to find comments again.
func (t *truth) found() {
	for _, c := range t.comments {
		c.adrift = false
	}
}

// tied reports whether the agent knows a comment of the record by its local key.
func (p place) tied(key string) (tied bool) {
	p.desk.agent.view(func(tx store.Tx) error {
		id, linked, err := shadow.ByKey(tx, p.desk.name, p.key)
		if err != nil || !linked {
			return err
		}
		ties, err := shadow.EntryLinks(tx, p.desk.name, id, connectors.Comments)
		_, tied = ties[key]
		return err
	})
	return tied
}
