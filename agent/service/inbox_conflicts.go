package service

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// conflictRef names an open conflict, or an overwritten value.
type conflictRef struct {
	// key is that of the conflict record, or of the overwritten register.
	key         crdt.Key
	sinceMillis int64
	overwritten *fields.Overwritten // nil for a conflict
}

func (c *conflictRef) id() string {
	if c.overwritten != nil {
		return changeID(c.overwritten.System+timeRevision(int64(c.overwritten.Number)), c.key.Record, c.key.Field)
	}
	return changeID("", c.key.Record, c.key.Field)
}

// conflictItem returns the ID of the item for the conflicts of a register, or for its values that were overwritten for the reason code.
func conflictItem(code string, p *pact.Pact, register crdt.Key) string {
	return admin.ItemID(code, string(p.Name), string(p.Record), string(p.FieldOf(register)))
}

// conflictEntries returns an item for each field with conflicts. Overwritten values need no decision, and have items
// only if the view has all.
func (v *inboxView) conflictEntries() (all []*inboxEntry, err error) {
	byID := map[string]*inboxEntry{}
	add := func(code string, register crdt.Key, ref conflictRef, mustAct bool) {
		p := v.PactFor(register)
		field := p.FieldOf(register)
		id := conflictItem(code, p, register)
		e := byID[id]
		if e == nil {
			e = &inboxEntry{InboxItem: &adminv1.InboxItem{
				Id: id, Kind: adminv1.InboxItem_KIND_CONFLICT, Severity: adminv1.InboxItem_SEVERITY_NONE, Code: code, Actions: []adminv1.InboxAction{admin.Keep},
			}}
			if v.addPact(e, p.Name); len(p.Views()) > 1 || e.Noun == "" {
				e.Noun = NounOf(p)
			}
			if systems := v.SystemsFor(register); len(systems) > 0 {
				e.Field = describeField(systems[0], field)
			}
			if ref.overwritten != nil {
				e.System = v.describeSystem(ref.overwritten.System)
			}
			byID[id], all = e, append(all, e)
		}
		if e.conflicts = append(e.conflicts, ref); mustAct {
			e.Severity = adminv1.InboxItem_SEVERITY_ACT
		}
	}
	for _, p := range v.Pacts {
		if err := eachUndecided(v.tx, v.Site, p, func(c localfeed.OpenConflict, mustAct bool) {
			if mustAct || v.all {
				add(admin.CodeConflictsOpen, c.Loser, conflictRef{key: c.Key, sinceMillis: c.SinceMillis}, mustAct)
			}
		}); err != nil {
			return nil, err
		}
	}
	for _, system := range v.Systems {
		if !v.all {
			break
		}
		if err := fields.ScanOverwritten(v.tx, system.Name, crdt.RecordID{}, func(o fields.Overwritten) error {
			key := system.RecordKey(o.Record).Sibling(o.Field)
			add(string(o.Reason), key, conflictRef{key: key, sinceMillis: o.AtMillis, overwritten: &o}, false)
			return nil
		}); err != nil {
			return nil, err
		}
	}
	for _, e := range all {
		if err := v.summarizeConflicts(e); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// eachUndecided calls fn for each open conflict of p that has not been decided here. mustAct is false if only another site can decide it.
func eachUndecided(tx store.Tx, site crdt.Site, p *pact.Pact, fn func(c localfeed.OpenConflict, mustAct bool)) error {
	open, err := localfeed.ListConflicts(tx, p.Name)
	if err != nil {
		return err
	}
	for _, c := range open {
		decided, err := isDecided(tx, c.Key, c.Loser)
		if err != nil {
			return err
		}
		if !decided {
			decider := fields.DecidingSite(p.ViewFor(c.Loser.Type), c.Loser.Field, c.LosingSite)
			fn(c, decider == "" || decider == site)
		}
	}
	return nil
}

// isDecided reports whether the op that closes a conflict of register is in the outbox. The conflict stays open until the
// hub has that op, but needs nobody.
func isDecided(tx store.Tx, conflict, register crdt.Key) (bool, error) {
	if pending, err := outbox.Pending(tx, register); err != nil || len(pending) == 0 {
		return false, err
	}
	r, err := localfeed.Register(tx, conflict)
	if err != nil {
		return false, err
	}
	c, ok, err := fields.DecodeConflict(tx, &r)
	return ok && c.Restoring, err
}

func (v *inboxView) summarizeConflicts(e *inboxEntry) (err error) {
	records := map[crdt.RecordID]bool{}
	for _, c := range e.conflicts {
		records[c.key.Record] = true
	}
	oldest := slices.MinFunc(e.conflicts, func(a, b conflictRef) int { return cmp.Compare(a.sinceMillis, b.sinceMillis) })
	e.Records, e.Changes, e.Since = uint32(len(records)), uint32(len(e.conflicts)), Time(oldest.sinceMillis)
	e.Example, err = v.describeChoice(&oldest)
	return err
}

// absorbConflictHolds reports whether held has the holds that wait for the decision of a conflict. The item of that
// conflict then stands for them.
func absorbConflictHolds(conflicts []*inboxEntry, held *inboxEntry) bool {
	if !isConflictHold(held) {
		return false
	}
	e := lists.Find(conflicts, func(e *inboxEntry) bool {
		return e.conflicts[0].overwritten == nil && slices.Equal(e.Pacts, held.Pacts) && e.Field.GetName() == held.Field.GetName()
	})
	if e != nil {
		e.aliases, e.Code, e.Severity = append(e.aliases, held.Id), held.Code, max(e.Severity, held.Severity)
	}
	return e != nil
}

func isConflictHold(held *inboxEntry) bool {
	return held.Code == model.CodeConflictAsk || held.Code == model.CodeConflictMerge
}

// loadConflict returns nil if the conflict record is malformed.
func (v *inboxView) loadConflict(ref *conflictRef) (*adminv1.Conflict, crdt.Key, error) {
	if ref.overwritten != nil {
		c, err := v.describeOverwritten(v.tx, ref.overwritten.System, ref.key, ref.overwritten)
		return c, ref.key, err
	}
	r, err := localfeed.Register(v.tx, ref.key)
	if err != nil {
		return nil, ref.key, err
	}
	decoded, ok, err := fields.DecodeConflict(v.tx, &r)
	if err != nil || !ok {
		return nil, ref.key, err
	}
	c, err := v.describeConflict(v.tx, &decoded)
	return c, decoded.Loser.Key, err
}

// conflictActions returns what this site may do about a conflict.
func conflictActions(c *adminv1.Conflict) (actions []adminv1.InboxAction) {
	if admin.CanKeep(c) {
		actions = append(actions, admin.Keep)
	}
	if c.State == adminv1.Conflict_STATE_OPEN && c.Obstacle == "" && !c.Overruled {
		actions = append(actions, admin.Restore)
	}
	return actions
}

// describeChoice returns the record and the two values of a conflict.
func (v *inboxView) describeChoice(ref *conflictRef) (*adminv1.InboxRecord, error) {
	out := &adminv1.InboxRecord{Id: ref.id(), Since: Time(ref.sinceMillis)}
	c, key, err := v.loadConflict(ref)
	if err != nil || c == nil {
		return out, err
	}
	out.Actions, out.Revision, out.OrderUncertain, out.Message = conflictActions(c), c.Current.Op, c.OrderUncertain, c.Obstacle
	out.Waiting, out.Current = v.describeVersion(c.Loser), v.describeVersion(c.Current)
	if err := v.addAuthors(key, map[string]*adminv1.InboxValue{c.Loser.Op: out.Waiting, c.Current.Op: out.Current}); err != nil {
		return nil, err
	}
	p, systems := v.PactFor(key), v.SystemsFor(key)
	if len(systems) > 0 {
		out.Field = describeField(systems[0], p.FieldOf(key))
		for version, shown := range map[*adminv1.FieldVersion]*adminv1.InboxValue{c.Loser: out.Waiting, c.Current: out.Current} {
			if version.Value.GetChoice() {
				if shown.Text, err = v.choiceText(systems, key, version, shown); err != nil {
					return nil, err
				}
			}
		}
	}
	record := recordKey(p, key.Record)
	entry, err := v.findEntry(p, key.Record)
	if err != nil {
		return nil, err
	}
	if entry != nil {
		record.Record = ParentRecord(v.Keyring(), p, entry)
	}
	return out, v.addRecord(out, record, "")
}

// choiceText returns the words for a version whose value is a choice. These are the words that its user has entered, if the first
// system's word for the shared value would hide the difference.
func (v *inboxView) choiceText(systems []*System, key crdt.Key, version *adminv1.FieldVersion, shown *adminv1.InboxValue) (entered string, err error) {
	choice := value.Text(version.Value.Text)
	origin := lists.Find(systems, func(s *System) bool { return s.Name == shown.Origin })
	if id, invalid := crdt.ParseOpID(version.Op); origin != nil && invalid == nil {
		entered, err = finerChoice(v.tx, origin, key, id, choice)
	}
	return cmp.Or(entered, termIn(systems[0], key.Field, choice), shown.Text), err
}

// addAuthors adds the user and the system of each edit that was made in one of the agent's systems. byOp may have nil values.
func (v *inboxView) addAuthors(key crdt.Key, byOp map[string]*adminv1.InboxValue) error {
	return journal.Scan(v.tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if edit := byOp[l.Op.String()]; edit != nil && l.Kind == journal.Edited && l.System != "" {
			edit.Author, edit.Origin = cmp.Or(edit.Author, l.By), l.System
		}
		return nil
	})
}

// selectConflicts returns the conflicts of an item that names selects; see ResolveInboxItemRequest.records.
func (v *inboxView) selectConflicts(e *inboxEntry, names []string) ([]conflictRef, error) {
	if len(names) == 0 {
		return e.conflicts, nil
	}
	records := map[crdt.RecordID]bool{}
	for _, name := range names {
		found, err := v.FindRecords(v.tx, name, e.Pacts[0])
		if err != nil {
			return nil, err
		}
		for _, key := range found {
			records[key.Record] = true
		}
	}
	return lists.Filter(e.conflicts, func(c conflictRef) bool { return records[c.key.Record] || slices.Contains(names, c.id()) }), nil
}

// conflictRevision identifies a set of conflicts.
func conflictRevision(all []conflictRef) string {
	return admin.ItemID(lists.Map(all, func(c conflictRef) string { return c.key.Record.String() + string(c.key.Field) })...)
}
