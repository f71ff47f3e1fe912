package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// comment is the ground truth of one comment by a user.
type comment struct {
	place   place
	markers []string // of all its texts, past and present
	// wantAtOrigin is the marker expected in the system where the comment was written, and
	// wantElsewhere the one expected in all others. Empty means that the comment must be absent.
	wantAtOrigin, wantElsewhere string
	// maybeLost is set if the comment disappeared and the agent cannot know that it was deleted.
	// The text in the pact is then expected everywhere, except in its own system after a lost store.
	maybeLost bool
	// keyLost is set while the agent may not know which local comment this is: from a move of the
	// record or a replacement of the agent's store until the next drain.
	keyLost bool
}

// nextCommentText generates a new text for c and updates the ground truth.
func (w *world) nextCommentText(c *comment) (text string, internal bool) {
	if internal = w.rng.IntN(4) == 0; internal {
		c.wantAtOrigin, c.wantElsewhere = w.truth.newSecret(), ""
	} else {
		c.wantAtOrigin = w.truth.newMarker()
		c.wantElsewhere = c.wantAtOrigin
		w.truth.changes++
	}
	c.markers = append(c.markers, c.wantAtOrigin)
	return w.decorate(c.wantAtOrigin), internal
}

func (w *world) addComment(p place) {
	c := &comment{place: p}
	text, internal := w.nextCommentText(c)
	w.truth.comments = append(w.truth.comments, c)
	_, err := p.system.mem.AddComment(userName, p.key, text, internal, time.Time{})
	w.must("comment", err)
	w.logf(p, "user adds comment %s (internal: %v)", c.wantAtOrigin, internal)
}

// editComment changes the text and visibility of a user's comment, or deletes it. If the record has
// no such comment, it adds one.
func (w *world) editComment(p place, rec *connectors.Record) {
	own := userComments(rec)
	if len(own) == 0 {
		w.addComment(p)
		return
	}
	e := oneOf(w, own)
	c := w.truth.comments[slices.IndexFunc(w.truth.comments, func(c *comment) bool { return c.markerIn(e.Body) != "" })]
	var err error
	if w.rng.IntN(3) == 0 {
		c.wantAtOrigin, c.wantElsewhere = "", ""
		c.maybeLost = c.maybeLost || c.keyLost && !p.hasEntryLink(e.Key)
		err = p.system.mem.DeleteEntry(p.key, connectors.Comments, e.Key)
	} else {
		text, internal := w.nextCommentText(c)
		err = p.system.mem.UpdateEntry(p.key, connectors.Comments, connectors.EntryInput{Key: e.Key, Body: text, Internal: internal})
	}
	w.must("edit comment", err)
	w.logf(p, "user changes comment %s to %q", c.markerIn(e.Body), c.wantAtOrigin)
}

// userComments returns the comments of rec that the agent did not write.
func userComments(rec *connectors.Record) []connectors.Entry {
	return slices.DeleteFunc(slices.Clone(rec.Comments()), func(e connectors.Entry) bool { return e.Author.Self })
}

// markerIn returns the marker of c that body contains, or "".
func (c *comment) markerIn(body string) string {
	for _, id := range c.markers {
		if strings.Contains(body, id) {
			return id
		}
	}
	return ""
}

// markersIn returns the concatenation of all markers of c in the comments of rec.
func (c *comment) markersIn(rec *connectors.Record) (ids string) {
	for i := range rec.Comments() {
		ids += c.markerIn(rec.Comments()[i].Body)
	}
	return ids
}

// publishedComment returns the child record of c and the marker of its text in the pact. The marker
// is empty if the comment was never published or was withdrawn.
func (f *finalState) publishedComment(c *comment) (child crdt.RecordID, id string) {
	for key, r := range f.registers {
		if key.Field != pact.FieldEntry {
			continue
		}
		v, _ := f.open(r.Op) // null has no body
		text := c.markerIn(bodyOf(v))
		if text == "" {
			continue
		}
		if !child.IsZero() {
			f.fail("comments exactly once", f.traceFilter(f.ids[c.place], c.markers...), "comment %v appears twice in the pact", c.markers)
		}
		child = key.Record
		if lifecycle := f.registers[key.Sibling(crdt.FieldLifecycle)]; lifecycle != nil {
			if l, err := crdt.DecodeLifecycle(lifecycle.Op.Value); err == nil && !l.Deleted {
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

// checkComments checks that a public comment appears once in every system, in the right record and
// with its newest text, that an internal one appears only where it was written, and that a deleted
// one appears nowhere.
func (f *finalState) checkComments() {
	all := map[*system][]connectors.Record{}
	for _, sys := range f.systems {
		for _, p := range f.allRecords(sys) {
			rec, _ := sys.mem.Get(p.key)
			all[sys] = append(all[sys], rec)
		}
	}
	for _, c := range f.truth.comments {
		id, known := f.ids[c.place]
		atOrigin, elsewhere := f.expectedTexts(c)
		for _, sys := range f.systems {
			key, want, observed, inLinkedRecord := f.links[sys][id], elsewhere, "", ""
			if sys == c.place.system {
				want = atOrigin
			} else if f.unlinkedPlace == (place{sys, key}) {
				continue // an unlinked record gets no writes
			}
			for i := range all[sys] {
				if observed += c.markersIn(&all[sys][i]); all[sys][i].Key == key {
					inLinkedRecord = c.markersIn(&all[sys][i])
				}
			}
			stoppedSyncing := f.deleted[id] || f.truth.deleted[c.place] || f.truth.deleted[place{sys, key}] || !known || id == f.mergeSource || f.isNeverCopied(sys, id)
			if observed == want && inLinkedRecord == want || stoppedSyncing && (observed == want || observed == marker(value.Text(observed))) {
				continue // a record that no longer syncs may keep an old public text
			}
			if observed == "" && f.isDeletedAndUnshared(c) {
				continue // a system that had no copy yet gets none
			}
			f.fail("comments exactly once", f.traceFilter(id, c.place.system.recordName(c.place.key)),
				"comment %v of %s is %q in %s, want %q", c.markers, c.place.system.recordName(c.place.key), observed, sys, want)
		}
	}
}

// expectedTexts returns the markers of c expected in its own system and in all others.
func (f *finalState) expectedTexts(c *comment) (atOrigin, elsewhere string) {
	child, published := f.publishedComment(c)
	_, braked := f.holds[c.place.system][sharedField{child, "comments"}]
	switch {
	case braked && c.wantElsewhere == "": // the delete brake holds the withdrawal, so the published text stays
		return c.wantAtOrigin, published
	case c.maybeLost && published != "" && f.isUnshared(c.place.system, child): // a new store has not found the original, and adds no copy of it
		return c.wantAtOrigin, published
	case c.maybeLost && (published != "" || child.IsZero() || len(c.markers) > 1): // but the pact may withdraw an unedited comment only if its user deleted it
		return published, published
	}
	return c.wantAtOrigin, c.wantElsewhere
}

// isDeletedAndUnshared reports whether the author has deleted c, and its agent, which had lost its store, has told the other
// systems only that the original is missing.
func (f *finalState) isDeletedAndUnshared(c *comment) bool {
	child, _ := f.publishedComment(c)
	return c.maybeLost && c.wantAtOrigin == "" && f.isUnshared(c.place.system, child)
}

// isUnshared reports whether sys has told the other systems that it no longer has the original of the child record id.
func (f *finalState) isUnshared(sys *system, id crdt.RecordID) bool {
	for key, r := range f.registers {
		if key.Record == id && key.Field == crdt.UnsharedField(sys.agent.site(), sys.name) {
			v, _ := f.open(r.Op)
			return v.AsBool()
		}
	}
	return false
}

// isWithdrawn reports whether the child record id is a comment that its author in sys deleted or
// made internal.
func (f *finalState) isWithdrawn(sys *system, id crdt.RecordID) bool {
	return slices.ContainsFunc(f.truth.comments, func(c *comment) bool {
		child, _ := f.publishedComment(c)
		return child == id && c.place.system == sys && (c.wantElsewhere == "" || f.truth.deleted[c.place] || f.ids[c.place] == f.mergeSource)
	})
}

// markKeysLost is called when a record moves or its agent's store is replaced. If a comment is
// deleted before the agent has matched it again, the agent cannot distinguish deletion from loss.
func (w *world) markKeysLost(p place) {
	rec, _ := p.system.mem.Get(p.key)
	rec.SetEntries(connectors.Comments, userComments(&rec))
	for _, c := range w.truth.comments {
		if c.place == p {
			c.keyLost, c.maybeLost = true, c.maybeLost || c.markersIn(&rec) == ""
		}
	}
}

// markAllKeysLost calls markKeysLost for all records of the agent.
func (a *agent) markAllKeysLost() {
	for _, sys := range a.systems {
		for _, key := range sys.mem.Keys() {
			a.w.markKeysLost(place{sys, key})
		}
	}
}

// clearKeysLost records that the agents have had time to match all comments again.
func (t *groundTruth) clearKeysLost() {
	for _, c := range t.comments {
		c.keyLost = false
	}
}

// hasEntryLink reports whether the agent has linked the comment with the given local key.
func (p place) hasEntryLink(key string) (found bool) {
	p.system.agent.view(func(tx store.Tx) error {
		id, linked, err := shadow.ByKey(tx, p.system.name, p.key)
		if err != nil || !linked {
			return err
		}
		entryLinks, err := shadow.EntryLinks(tx, p.system.name, id, connectors.Comments)
		_, found = entryLinks[key]
		return err
	})
	return found
}
