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
func (s *step) discardStaleShadow(v *recordCtx) error {
	if v.shadow.Generation == 0 || v.shadow.Generation >= s.self.Generation {
		return nil
	}
	unchanged := v.rec.Revision != "" && v.rec.Revision == v.shadow.Revision
	for f, sh := range v.shadow.Fields { // in any order
		switch {
		case !isCounter(v.pact, visibleField(f)):
			delete(v.shadow.Fields, f)
		case !unchanged:
			v.shadow.Fields[f] = shadow.Field{Version: sh.Version} // releasing a hold needs the version
		}
	}
	v.shadow.Generation = 0
	s.markShadowDirty(v.system, v.shadow)
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() && !in.isEntryWrite() && !in.appliesDelete() {
		if err := s.deleteIntent(v.system, in); err != nil {
			return err
		}
	}
	if err := s.unlinkMissingCopies(v); err != nil {
		return err
	}
	return s.expandSets(v, v.shadow.ID)
}

// unlinkMissingCopies unlinks the copies of entries that the system no longer has. The agent may
// have deleted them itself, so they are written again if their originals exist.
func (s *step) unlinkMissingCopies(v *recordCtx) error {
	for _, rule := range v.sys.Binding.Collections() {
		collection := rule.Collection()
		if !v.sys.Capabilities.Collections[collection].Complete || slices.Contains(v.rec.Partial, collection) {
			continue
		}
		entryLinks, err := shadow.EntryLinks(s.tx, v.system, v.shadow.ID, collection)
		if err != nil {
			return err
		}
		for _, observed := range v.rec.Children[collection] {
			delete(entryLinks, observed.Key)
		}
		for _, key := range slices.Sorted(maps.Keys(entryLinks)) {
			link := entryLinks[key]
			if s.budgetExhausted() || link.Gone || link.ObservedDigest == "" || s.isLocalOriginal(v, &link) {
				continue
			}
			s.usedBytes += opOverheadBytes
			if err := shadow.UnlinkEntry(s.tx, v.system, v.shadow.ID, &link); err != nil {
				return err
			}
		}
	}
	return nil
}

// recoverField decides whether a field without a shadow is outdated or was edited, and
// captures the edit. It returns false if neither the checkpoint nor the history has evidence.
func (s *step) recoverField(v *recordCtx, f crdt.Field, observed tuple, val value.Value, want *crdt.Register, when editTime) (decided bool, err error) {
	saved, err := s.savedCheckpoint(v)
	if err != nil {
		return false, err
	}
	was, known := saved.field(f)
	if was.stamp > want.Op.Stamp {
		return false, nil // the hub refused or lost that version
	}
	edited := known && was.shown != shortHash(digest(observed))
	sawWant := known && was.isReadBackOf(&want.Op)
	if locals := v.sys.Binding.Locals(f); historyCovers(&v.sys.Capabilities, locals) {
		mark := ""
		if known {
			mark = saved.mark
		}
		h := s.historySince(v, locals, mark)
		if h.wrote {
			known, edited = true, h.edited
		} else if _, element := f.ElementOf(); element && !h.edited {
			edited = false // only the system's normalized form of it was forgotten
		}
		for i := range h.later {
			// The state at the checkpoint is known by its version, not by its value.
			if i > 0 || h.wrote || !known {
				sawWant = sawWant || v.mapsTo(f, initialValues(h.later[i:], locals, observed), want)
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
		return true, s.restoreShadowField(v, f, observed, was, want)
	}
	var base shadow.Version
	if sawWant && !want.IsZero() {
		if base, err = s.shadowVersionOf(want); err != nil {
			return false, err
		}
	}
	return true, s.captureEdit(v, f, observed, val, editBase{version: base}, when)
}

// restoreShadowField rebuilds the shadow of a field that no user edited. Unless the field has the
// value of want, reconcile then writes that. If it has this agent's losing edit of an open
// conflict, the pact's conflict policy applies to that edit again.
func (s *step) restoreShadowField(v *recordCtx, f crdt.Field, observed tuple, was checkpointField, want *crdt.Register) error {
	if was.shown != shortHash(digest(observed)) {
		s.setShadowField(v, f, observed, shadow.Version{})
		return s.closeCaptureHold(v, f, false)
	}
	if was.isReadBackOf(&want.Op) {
		if err := s.adoptRegister(v, f, observed, want); err != nil {
			return err
		}
		return s.closeCaptureHold(v, f, false)
	}
	conflicts, err := ConflictsOf(s.tx, v.key(f))
	if err != nil {
		return err
	}
	s.setShadowField(v, f, observed, shadow.Version{})
	field, ok := v.pact.Field(f)
	for i := range conflicts {
		if loser := &conflicts[i].Loser; ok && conflicts[i].State == crdt.ConflictOpen && s.isOwnAuthor(loser.Author) && was.isReadBackOf(loser) {
			s.setShadowField(v, f, observed, shadow.Version{ID: loser.ID(), Stamp: loser.Stamp, Origin: loser.Base.Origin})
			return s.recordDefendedEdit(v, field, loser.ID(), shadow.Version{})
		}
	}
	return s.closeCaptureHold(v, f, false)
}

// recoverRespellings restores, for a rebuilt record, which local set items are normalized forms of
// shared elements. Otherwise an element that was removed elsewhere would look like a new one.
func (s *step) recoverRespellings(u *expandedBinding, v *recordCtx) error {
	if v.shadow == nil || v.shadow.Generation != 0 {
		return nil
	}
	saved, err := s.savedCheckpoint(v)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(u.sets)) {
		for _, observed := range u.sets[name].items {
			local := shortHash(string(name) + "/" + observed)
			for _, r := range saved.respelled {
				if r.local == local {
					e := u.ensureElement(crdt.ElementField(v.pact.Name, name, r.text))
					e.text, e.oldItems = r.text, append(e.oldItems, observed)
				}
			}
		}
	}
	return nil
}

// savedCheckpoint returns the record's checkpoint, which may be empty, and caches it in v.
func (s *step) savedCheckpoint(v *recordCtx) (*checkpoint, error) {
	if v.checkpoint != nil {
		return v.checkpoint, nil
	}
	_, saved, err := s.loadCheckpoint(v)
	if err != nil {
		return nil, err
	}
	if saved == nil {
		saved = &checkpoint{}
	}
	v.checkpoint = saved
	return saved, nil
}

// recoverSeen adds to seen the versions that a deleted record had according to its checkpoint.
func (s *step) recoverSeen(v *recordCtx, seen map[crdt.Field]crdt.Base) error {
	if v.shadow.Generation >= s.self.Generation {
		return nil
	}
	saved, err := s.savedCheckpoint(v)
	if err != nil {
		return err
	}
	registers, err := inbox.OfRecord(s.tx, v.key(""))
	if err != nil {
		return err
	}
	for i := range registers {
		r := &registers[i]
		f := r.Op.Key.Field
		was, _ := saved.field(f)
		ownCount := visibleField(f) != f && s.isOwnAuthor(r.Op.Author) && len(s.systemsOf(v.pact.Name)) == 1
		if was.isReadBackOf(&r.Op) || ownCount {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
	return nil
}

// replayForgottenWrites updates the shadow with own writes that the history shows and this store
// does not know. The hub cannot detect a stale store if the agent only applied changes after the
// copy was taken. Without this, a user who set a field back would look like no change at all.
func (s *step) replayForgottenWrites(v *recordCtx, open *intent) error {
	if v.released || len(v.rec.History) == 0 || lastMark(v.rec.History) == v.shadow.HistoryID {
		return nil
	}
	for _, f := range v.sys.Binding.Fields() {
		locals, sh := v.sys.Binding.Locals(f), v.shadow.Fields[f]
		observed, complete := tupleOf(v.rec.Fields, locals)
		if sh.Observed == nil || !complete || isCounter(v.pact, f) || !historyCovers(&v.sys.Capabilities, locals) {
			continue
		}
		if open != nil {
			if _, writing := open.Fields[f]; writing {
				continue
			}
		}
		h := s.historySince(v, locals, v.shadow.HistoryID)
		written := initialValues(h.later, locals, observed)
		if !h.wrote || h.created || len(h.later) == 0 || equalTuple(written, sh.Observed) {
			continue
		}
		want, err := s.desiredRegister(v.key(f))
		if err != nil {
			return err
		}
		if v.mapsTo(f, written, &want) {
			if sh.Version, err = s.shadowVersionOf(&want); err != nil {
				return err
			}
		}
		v.shadow.Fields[f] = shadow.Field{Observed: written, Version: sh.Version, WroteMillis: millis(h.wroteAt)}
		s.markShadowDirty(v.system, v.shadow)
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
func (s *step) historySince(v *recordCtx, locals []string, mark string) fieldHistory {
	start := 0
	if mark != "" {
		start = 1 + slices.IndexFunc(v.rec.History, func(c connectors.Change) bool { return c.ID == mark })
	}
	var h fieldHistory
	if start == 0 && v.rec.CreatedBy.Self {
		h = fieldHistory{wrote: true, created: true, wroteAt: v.rec.Created}
	}
	for i, c := range v.rec.History[start:] {
		switch {
		case !slices.Contains(locals, c.Field):
		case c.Actor.Self:
			h = fieldHistory{wrote: true, wroteAt: c.At}
		default:
			reaction := h.wrote && c.Actor.Automation && c.At.Sub(h.wroteAt) <= s.cfg.echoWindow() &&
				(normalizeText(c.Old).Equal(normalizeText(c.New)) || followsOwnWrite(v.rec, start+i))
			h.later, h.edited = append(h.later, c), h.edited || !reaction
		}
	}
	return h
}

// mapsTo reports whether local values of f map to the value of r.
func (v *recordCtx) mapsTo(f crdt.Field, local tuple, r *crdt.Register) bool {
	wanted, ok := readableValue(v.pact, r)
	if !ok {
		return false
	}
	val, problem := v.sys.Binding.Get(f, local)
	return problem == nil && val.Equal(wanted)
}
