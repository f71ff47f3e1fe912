package core

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A lost, a damaged and a stale store recover in the same way. The record has a link but no
// shadow (generation 0), and each field that differs from the pact is decided by the record's
// checkpoint and the system's history.

// discardStaleShadow drops a record's field shadows, and its open field write, if they date from
// before the store was restored from a backup.
func (t *step) discardStaleShadow(rc *recordCtx) error {
	if rc.shadow.Generation == 0 || rc.shadow.Generation >= t.self.Generation {
		return nil
	}
	unchanged := rc.rec.Revision != "" && rc.rec.Revision == rc.shadow.Revision
	for f, sh := range rc.shadow.Fields { // in any order
		switch {
		case !isCounter(rc.pact, visibleField(f)):
			delete(rc.shadow.Fields, f)
		case !unchanged:
			rc.shadow.Fields[f] = shadow.Field{Version: sh.Version} // releasing a hold needs the version
		}
	}
	rc.shadow.Generation = 0
	t.markShadowDirty(rc.system, rc.shadow)
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() && !in.isEntryWrite() && !in.appliesDelete() {
		if err := t.deleteIntent(rc.system, in); err != nil {
			return err
		}
	}
	if err := t.unlinkMissingCopies(rc); err != nil {
		return err
	}
	return t.expandSets(rc, rc.shadow.ID)
}

// unlinkMissingCopies unlinks the copies of entries that the system no longer has. The agent may
// have deleted them itself, so they are written again if their originals exist.
func (t *step) unlinkMissingCopies(rc *recordCtx) error {
	for _, rule := range rc.sys.Binding.Collections() {
		collection := rule.Collection()
		if !rc.sys.Capabilities.Collections[collection].Complete || slices.Contains(rc.rec.Partial, collection) {
			continue
		}
		entryLinks, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, collection)
		if err != nil {
			return err
		}
		for _, observed := range rc.rec.Children[collection] {
			delete(entryLinks, observed.Key)
		}
		for _, key := range slices.Sorted(maps.Keys(entryLinks)) {
			link := entryLinks[key]
			if t.budgetExhausted() || link.Gone || link.ObservedDigest == "" || t.isLocalOriginal(rc, &link) {
				continue
			}
			t.usedBytes += opOverheadBytes
			if err := shadow.UnlinkEntry(t.tx, rc.system, rc.shadow.ID, &link); err != nil {
				return err
			}
		}
	}
	return nil
}

// recoverField decides whether a field without a shadow is outdated or was edited, and
// captures the edit. It returns false if neither the checkpoint nor the history has evidence.
func (t *step) recoverField(rc *recordCtx, f crdt.Field, observed tuple, val value.Value, want *crdt.Register, when editTime) (decided bool, err error) {
	saved, err := t.savedCheckpoint(rc)
	if err != nil {
		return false, err
	}
	was, known := saved.field(f)
	if was.stamp > want.Op.Stamp {
		return false, nil // the hub refused or lost that version
	}
	edited := known && was.shown != shortHash(digest(observed))
	sawWant := known && was.isReadBackOf(&want.Op)
	if locals := rc.sys.Binding.Locals(f); historyCovers(&rc.sys.Capabilities, locals) {
		mark := ""
		if known {
			mark = saved.mark
		}
		h := t.historySince(rc, locals, mark)
		if h.wrote {
			known, edited = true, h.edited
		} else if _, element := f.ElementOf(); element && !h.edited {
			edited = false // only the system's normalized form of it was forgotten
		}
		for i := range h.later {
			// The state at the checkpoint is known by its version, not by its value.
			if i > 0 || h.wrote || !known {
				sawWant = sawWant || rc.mapsTo(f, initialValues(h.later[i:], locals, observed), want)
			}
		}
		if !known && sawWant {
			known, edited = true, true
		}
	}
	if !known {
		return false, nil
	}
	if !edited {
		return true, t.restoreShadowField(rc, f, observed, was, want)
	}
	var base shadow.Version
	if sawWant && !want.IsZero() {
		if base, err = t.shadowVersionOf(want); err != nil {
			return false, err
		}
	}
	return true, t.captureEdit(rc, f, observed, val, editBase{version: base}, when)
}

// restoreShadowField rebuilds the shadow of a field that no user edited. Unless the field has the
// value of want, reconcile then writes that. If it has this agent's losing edit of an open
// conflict, the pact's conflict policy applies to that edit again.
func (t *step) restoreShadowField(rc *recordCtx, f crdt.Field, observed tuple, was checkpointField, want *crdt.Register) error {
	if was.shown != shortHash(digest(observed)) {
		t.setShadowField(rc, f, observed, shadow.Version{})
		return t.closeCaptureHold(rc, f, false)
	}
	if was.isReadBackOf(&want.Op) {
		if err := t.adoptRegister(rc, f, observed, want); err != nil {
			return err
		}
		return t.closeCaptureHold(rc, f, false)
	}
	open, err := ConflictsOf(t.tx, rc.key(f))
	if err != nil {
		return err
	}
	t.setShadowField(rc, f, observed, shadow.Version{})
	field, ok := rc.pact.Field(f)
	for i := range open {
		if loser := &open[i].Loser; ok && open[i].State == crdt.ConflictOpen && t.isOwnAuthor(loser.Author) && was.isReadBackOf(loser) {
			t.setShadowField(rc, f, observed, shadow.Version{ID: loser.ID(), Stamp: loser.Stamp, Origin: loser.Base.Origin})
			return t.recordDefendedEdit(rc, field, loser.ID(), shadow.Version{})
		}
	}
	return t.closeCaptureHold(rc, f, false)
}

// recoverRespellings restores, for a rebuilt record, which local set items are normalized forms of
// shared elements. Otherwise an element that was removed elsewhere would look like a new one.
func (t *step) recoverRespellings(u *expandedBinding, rc *recordCtx) error {
	if rc.shadow == nil || rc.shadow.Generation != 0 {
		return nil
	}
	saved, err := t.savedCheckpoint(rc)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(u.sets)) {
		for _, observed := range u.sets[name].items {
			local := shortHash(string(name) + "/" + observed)
			for _, r := range saved.respelled {
				if r.local == local {
					e := u.ensureElement(crdt.ElementField(rc.pact.Name, name, r.text))
					e.text, e.oldItems = r.text, append(e.oldItems, observed)
				}
			}
		}
	}
	return nil
}

// savedCheckpoint returns the record's checkpoint, which may be empty, and caches it in v.
func (t *step) savedCheckpoint(rc *recordCtx) (*checkpoint, error) {
	if rc.checkpoint != nil {
		return rc.checkpoint, nil
	}
	_, saved, err := t.loadCheckpoint(rc)
	if err != nil {
		return nil, err
	}
	if saved == nil {
		saved = &checkpoint{}
	}
	rc.checkpoint = saved
	return saved, nil
}

// recoverSeen adds to seen the versions that a deleted record had according to its checkpoint.
func (t *step) recoverSeen(rc *recordCtx, seen map[crdt.Field]crdt.Base) error {
	if rc.shadow.Generation >= t.self.Generation {
		return nil
	}
	saved, err := t.savedCheckpoint(rc)
	if err != nil {
		return err
	}
	registers, err := inbox.OfRecord(t.tx, rc.key(""))
	if err != nil {
		return err
	}
	for i := range registers {
		r := &registers[i]
		f := r.Op.Key.Field
		was, _ := saved.field(f)
		ownCount := visibleField(f) != f && t.isOwnAuthor(r.Op.Author) && len(t.systemsOf(rc.pact.Name)) == 1
		if was.isReadBackOf(&r.Op) || ownCount {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
	return nil
}

// replayForgottenWrites updates the shadow with own writes that the history shows and this store
// does not know. The hub cannot detect a stale store if the agent only applied changes after the
// copy was taken. Without this, a user who set a field back would look like no change at all.
func (t *step) replayForgottenWrites(rc *recordCtx, open *intent) error {
	if rc.released || len(rc.rec.History) == 0 || lastMark(rc.rec.History) == rc.shadow.HistoryID {
		return nil
	}
	for _, f := range rc.sys.Binding.Fields() {
		locals, sh := rc.sys.Binding.Locals(f), rc.shadow.Fields[f]
		observed, complete := tupleOf(rc.rec.Fields, locals)
		if sh.Observed == nil || !complete || isCounter(rc.pact, f) || !historyCovers(&rc.sys.Capabilities, locals) {
			continue
		}
		if open != nil {
			if _, writing := open.Fields[f]; writing {
				continue
			}
		}
		h := t.historySince(rc, locals, rc.shadow.HistoryID)
		written := initialValues(h.later, locals, observed)
		if !h.wrote || h.created || len(h.later) == 0 || equalTuple(written, sh.Observed) {
			continue
		}
		want, err := t.desiredRegister(rc.key(f))
		if err != nil {
			return err
		}
		if rc.mapsTo(f, written, &want) {
			if sh.Version, err = t.shadowVersionOf(&want); err != nil {
				return err
			}
		}
		rc.shadow.Fields[f] = shadow.Field{Observed: written, Version: sh.Version, WroteMillis: millis(h.wroteAt)}
		t.markShadowDirty(rc.system, rc.shadow)
	}
	return nil
}

// fieldHistory summarizes the history of one field.
type fieldHistory struct {
	wrote   bool // the agent's account set the field
	created bool // it did so only by creating the record
	wroteAt time.Time
	// later holds the changes after that write, or all changes if there was none.
	later []connectors.Change
	// edited is set if one of them is more than an automation's reaction to the write.
	edited bool
}

// historySince summarizes the changes of locals after the history entry mark. If mark is
// empty or unknown, it begins with the record's creation.
func (t *step) historySince(rc *recordCtx, locals []string, mark string) fieldHistory {
	start := 0
	if mark != "" {
		start = 1 + slices.IndexFunc(rc.rec.History, func(c connectors.Change) bool { return c.ID == mark })
	}
	var h fieldHistory
	if start == 0 && rc.rec.CreatedBy.Self {
		h = fieldHistory{wrote: true, created: true, wroteAt: rc.rec.Created}
	}
	for i, c := range rc.rec.History[start:] {
		switch {
		case !slices.Contains(locals, c.Field):
		case c.Actor.Self:
			h = fieldHistory{wrote: true, wroteAt: c.At}
		default:
			reaction := h.wrote && c.Actor.Automation && c.At.Sub(h.wroteAt) <= t.cfg.EchoWindowOrDefault() &&
				(normalizeText(c.Old).Equal(normalizeText(c.New)) || followsOwnWrite(rc.rec, start+i))
			h.later, h.edited = append(h.later, c), h.edited || !reaction
		}
	}
	return h
}

// mapsTo reports whether local values of f map to the value of r.
func (rc *recordCtx) mapsTo(f crdt.Field, local tuple, r *crdt.Register) bool {
	wanted, ok := readableValue(rc.pact, r)
	if !ok {
		return false
	}
	val, problem := rc.sys.Binding.Get(f, local)
	return problem == nil && val.Equal(wanted)
}
