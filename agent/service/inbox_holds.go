package service

import (
	"cmp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// sampleSize is the number of an item's oldest holds from which its values are taken, and maxValues limits those.
	sampleSize = 50
	maxValues  = 10
	// maxSeen limits the records that a tally remembers. Beyond it, each change counts as a record.
	maxSeen = 100_000
	// tallyFraction limits the time for scans of all holds to 1/tallyFraction, unless causes come or go.
	tallyFraction = 50
)

// causeKey has what Hold.Cause depends on.
type causeKey struct {
	system, code, message string
	field                 crdt.Field
	outgoing              bool
}

func (v *inboxView) causeOf(h *model.Hold) string {
	key := causeKey{h.System, h.Code, h.Message, h.CauseField(), h.Outgoing}
	cause, known := v.causes[key]
	if !known {
		if cause = h.Cause(); len(v.causes) < maxSeen {
			v.causes[key] = cause
		}
	}
	return cause
}

// itemOf returns the ID of the item that a hold belongs to.
func (v *inboxView) itemOf(h *model.Hold) string {
	if id := v.brakeItem(h); id != "" {
		return id
	}
	return v.causeOf(h)
}

// brakeItem returns the ID of the item of the brake that has opened h, or "" if no brake of a running system has.
func (e *Env) brakeItem(h *model.Hold) string {
	if kind, braked := h.Brake(); braked {
		if system := e.System(h.System); system != nil {
			return admin.BrakeItemID(kind, system.Name, system.Connection)
		}
	}
	return ""
}

// needsPerson reports whether somebody must act on a hold. d is the last decision on its field.
func (v *inboxView) needsPerson(h *model.Hold, d model.Decision) bool {
	switch _, braked := h.Brake(); {
	case braked: // an acknowledgment does not keep it from being approved
		return !h.Quiet && !d.Skips(h)
	case d.Resolves(h):
		return false
	case h.Quiet:
		return v.lacksValue(v.tx, h) || !h.IsIntended() && health.ListsAsOverdue(v.status.Problems, v.causeOf(h), v.Now().Sub(time.UnixMilli(h.SinceMillis)))
	}
	return true
}

// holdTally counts the holds of one item.
type holdTally struct {
	id                     string
	systems                []string
	records, changes, open int
	// sentDeletes is InboxItem.sent_deletes.
	sentDeletes int
	// oldest has the oldest holds, in order. It may be out of date, and only tells which holds to read.
	oldest []model.Hold
}

func (t *holdTally) addToSample(h *model.Hold) {
	i, _ := slices.BinarySearchFunc(t.oldest, h.SinceMillis+1, func(old model.Hold, at int64) int { return cmp.Compare(old.SinceMillis, at) })
	if i < sampleSize {
		t.oldest = slices.Insert(t.oldest[:min(len(t.oldest), sampleSize-1)], i, model.Hold{
			System: h.System, Record: h.Record, Field: h.Field, SinceMillis: h.SinceMillis,
		})
	}
}

// tallyHolds reads all holds.
func (v *inboxView) tallyHolds() (all []*holdTally, err error) {
	type owner struct {
		id, system, key string
		record          crdt.RecordID
	}
	byID, seen := map[string]*holdTally{}, map[owner]bool{}
	err = waits.EachDecided(v.tx, "", nil, func(h model.Hold, d model.Decision) error {
		open := v.needsPerson(&h, d)
		if !open && !v.all {
			return nil
		}
		id := v.itemOf(&h)
		t := byID[id]
		if t == nil {
			t = &holdTally{id: id}
			byID[id], all = t, append(all, t)
		}
		if h.Code == model.BrakeDeleteOut.Code() && !slices.Contains(t.systems, h.System) {
			sent, err := waits.CountSentDeletes(v.tx, v.Engine.Core(), h.System)
			if err != nil {
				return err
			}
			t.sentDeletes += sent
		}
		of := owner{id: id, system: h.System, key: string(h.Key)} // the hold of a comment names its record only by the key
		if h.Key == "" {
			of.record = h.Record
		}
		if !seen[of] {
			t.records++
		}
		if len(seen) < maxSeen {
			seen[of] = true
		}
		if t.changes++; open {
			t.open++
		}
		t.systems = lists.Add(t.systems, h.System)
		t.addToSample(&h)
		return nil
	})
	return all, err
}

// tallyCache keeps the tallies of the holds that need a person. Every page of the console asks for them, and a
// brake may hold a million records.
type tallyCache struct {
	mu      sync.Mutex
	tallies []*holdTally
	causes  []string // of the alerting holds at the time
	expires time.Time
}

func (c *tallyCache) get(v *inboxView) ([]*holdTally, error) {
	if v.all {
		return v.tallyHolds()
	}
	alerting, err := waits.CountAlertingByCause(v.tx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	began, causes := time.Now(), lists.SortedKeys(alerting)
	if began.Before(c.expires) && slices.Equal(causes, c.causes) {
		return c.tallies, nil
	}
	tallies, err := v.tallyHolds()
	if err != nil {
		return nil, err
	}
	c.tallies, c.causes, c.expires = tallies, causes, began.Add(tallyFraction*time.Since(began))
	return tallies, nil
}

// expire makes the next call read all holds.
func (c *tallyCache) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expires = time.Time{}
}

// holdEntries returns the items of changes and of approvals.
func (v *inboxView) holdEntries(cache *tallyCache) (all []*inboxEntry, err error) {
	tallies, err := cache.get(v)
	if err != nil {
		return nil, err
	}
	for _, t := range tallies {
		sample, err := v.readSample(t)
		if err != nil {
			return nil, err
		}
		if len(sample) == 0 { // they have closed since the scan
			cache.expire()
			continue
		}
		e, err := v.holdEntry(t, sample)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return v.addBrakes(all), nil
}

func (v *inboxView) readSample(t *holdTally) (sample []model.Hold, err error) {
	for _, old := range t.oldest {
		h, held, err := waits.GetHold(v.tx, old.System, old.Record, old.Field)
		if err != nil {
			return nil, err
		}
		if held && v.itemOf(&h) == t.id {
			sample = append(sample, h)
		}
	}
	return sample, nil
}

func (v *inboxView) holdEntry(t *holdTally, sample []model.Hold) (*inboxEntry, error) {
	first := &sample[0]
	e := &inboxEntry{systems: slices.Clone(t.systems), InboxItem: &adminv1.InboxItem{
		Id: t.id, Kind: adminv1.InboxItem_KIND_CHANGE, Severity: adminv1.InboxItem_SEVERITY_ACT, Code: first.Code, Outgoing: first.Outgoing,
		Records: uint32(t.records), Changes: uint32(t.changes), Since: Time(first.SinceMillis), Actions: v.withBoth(first, itemActions(first)),
		ForeignKey: first.Referrer.Name, Grant: first.Referrer.Grant, ReusedIds: first.Reused, SentDeletes: uint32(t.sentDeletes),
	}}
	if first.Referrer.Cascades {
		e.Actions = slices.Insert(e.Actions, len(e.Actions)-1, admin.Always)
	}
	var err error
	if first.IsOfMigration() {
		if e.Actions, err = v.migrationActions(first); err != nil {
			return nil, err
		}
	}
	if t.open == 0 {
		e.Severity, e.Actions = adminv1.InboxItem_SEVERITY_NONE, slices.DeleteFunc(e.Actions, func(a adminv1.InboxAction) bool { return a == admin.Acknowledge && !first.Quiet })
	}
	v.addSystem(e, first.System)
	if e.Example, err = v.describeChange(first); err != nil {
		return nil, err
	}
	e.Message = e.Example.Message
	if _, braked := first.Brake(); braked {
		e.Actions = []adminv1.InboxAction{admin.Retry}
		return e, nil
	}
	if first.Code == model.CodeMigrationReview { // its rows differ in any field
		return e, nil
	}
	if e.Field = e.Example.Field; first.HasVendorReason() {
		e.Reason = e.Message
	}
	return e, v.addValues(e, sample)
}

// addValues adds the values that the holds of a field with a list of values or people wait with.
func (v *inboxView) addValues(e *inboxEntry, sample []model.Hold) error {
	system := v.System(e.System.Name)
	if system == nil || e.Field == nil {
		return nil
	}
	field, _ := system.Pact.Field(crdt.Field(e.Field.Name))
	isPerson := e.Field.Type == string(pact.TypePerson)
	if field == nil || len(field.Choices()) == 0 && !isPerson && e.Code != mapping.CodeUnmapped {
		return nil
	}
	for i := range sample {
		value, err := v.waitingValue(system, &sample[i])
		if err != nil {
			return err
		}
		if value.GetKey() != "" && len(e.Values) < maxValues && !lists.ContainsBy(e.Values, (*adminv1.InboxValue).GetKey, value.Key) {
			e.Values = append(e.Values, value)
		}
	}
	// A received person without a counterpart is written with the email address from the pact, which the system rejects.
	isUnknownUser := isPerson && e.Code == model.CodeInvalid && !e.Outgoing
	isMissing := slices.ContainsFunc(e.Values, func(value *adminv1.InboxValue) bool { return value.Missing != "" })
	if len(e.Values) > 0 && !field.Type.IsSet() && (e.Code == mapping.CodeUnmapped || isUnknownUser || isMissing) {
		e.Actions = slices.Insert(e.Actions, 0, admin.Pair)
	}
	return nil
}

// addBrakes turns the items of the engaged brakes into approvals. A brake needs one even if no change waits at present.
func (v *inboxView) addBrakes(all []*inboxEntry) []*inboxEntry {
	for _, s := range v.status.Systems {
		for _, name := range s.ActiveBrakes {
			kind := model.BrakeKind(name)
			id := admin.BrakeItemID(kind, s.System, s.Connection)
			e := lists.FindBy(all, (*inboxEntry).GetId, id)
			if e == nil {
				p := lists.Find(v.status.Problems, func(p *adminv1.Problem) bool { return admin.ItemIDOf(p) == id })
				e = &inboxEntry{InboxItem: &adminv1.InboxItem{Id: id, Code: kind.Code(), Since: cmp.Or(p.GetSince(), Time(v.Now().UnixMilli()))}}
				v.addSystem(e, s.System)
				all = append(all, e)
			}
			e.Kind, e.Severity, e.Statement = adminv1.InboxItem_KIND_APPROVAL, adminv1.InboxItem_SEVERITY_ACT, e.Statement || slices.Contains(s.Guards, name)
			e.systems, e.Pacts, e.Actions = lists.Add(e.systems, s.System), lists.Add(e.Pacts, s.Pact), []adminv1.InboxAction{admin.Approve, admin.Reject}
			if slices.Contains(s.Guards, name) {
				e.AlwaysSystems = append(e.AlwaysSystems, v.alwaysSystems(s.System, kind)...)
			}
			if system := v.System(s.System); system != nil && system.Capabilities().File {
				if e.File = true; kind == model.BrakeDeleteOut {
					e.AlwaysSystems = lists.Add(e.AlwaysSystems, s.System)
				}
			}
			if len(e.AlwaysSystems) > 0 {
				e.Actions = append(e.Actions, admin.Always)
			}
		}
	}
	for _, s := range v.status.Systems { // the question follows when all missed changes are known
		if s.CheckingRestore {
			id := admin.BrakeItemID(model.BrakeRestored, s.System, s.Connection)
			all = slices.DeleteFunc(all, func(e *inboxEntry) bool { return e.Id == id })
		}
	}
	return all
}

// alwaysSystems returns the systems in which the answer Always turns off the guard of a system. A queue may be drained in any of
// the site's databases, so that answer for deletes covers the same table in all of them.
func (v *inboxView) alwaysSystems(system string, kind model.BrakeKind) []string {
	cfg, all := v.Engine.Core(), []string{system}
	p := cfg.PactOf(system)
	if kind != model.BrakeDeleteOut || p == nil {
		return all
	}
	for _, name := range cfg.SystemNames() {
		if other := cfg.PactOf(name); name != system && cfg.GuardsDeletes(name) && other.Name == p.Name && other.Record == p.Record {
			all = append(all, name)
		}
	}
	return all
}

// itemActions returns the actions that apply to all holds with the cause of h at once.
func itemActions(h *model.Hold) (actions []adminv1.InboxAction) {
	if h.IsOfMigration() {
		return migratedRowActions(h)
	}
	switch h.Code {
	case model.CodeKeyCollision:
		actions = append(actions, admin.Mine, admin.Theirs)
	case model.CodeInitialMismatch:
		return []adminv1.InboxAction{admin.Mine, admin.Theirs, admin.Acknowledge}
	case model.CodePairFailed:
		return []adminv1.InboxAction{admin.Acknowledge}
	case model.CodeExisting:
		actions = append(actions, admin.Match, admin.Copy)
	}
	if h.Code != model.CodeCounterNegative && h.Code != model.CodeEntryKeptElsewhere && !links.IsAbsence(h.Field) { // these only report a state
		if !h.IsDropReport() && !h.IsConflict() && !mayDuplicate(*h) {
			actions = append(actions, admin.Retry)
		}
		if h.IsSkippable() {
			actions = append(actions, admin.Skip)
		}
	}
	return append(actions, admin.Acknowledge)
}

// recordActions returns the actions for one hold.
func recordActions(h *model.Hold) (actions []adminv1.InboxAction) {
	isUncreated := !h.Outgoing && h.Field == "" && h.Key == ""
	switch {
	case mayDuplicate(*h):
		actions = append(actions, admin.Retry)
	case h.Rival != "" && h.Outgoing:
		actions = append(actions, admin.Replace)
	case h.Rival != "":
		actions = append(actions, admin.Merge, admin.Link)
	case h.Code == model.CodeKeyOutOfScope, h.Code == model.CodeLinkUncertain, h.Code == model.CodeExistingUnmatched && isUncreated,
		isUncreated && (h.Code == model.CodeCreateRefused || h.Code == model.CodeLinkUnreadable || h.Code == model.CodeReplaced):
		actions = append(actions, admin.Link)
	}
	return append(actions, itemActions(h)...)
}

// changeID returns InboxRecord.id for a register of a record.
func changeID(system string, record crdt.RecordID, field crdt.Field) string {
	return record.String()[:6] + admin.ItemID(system, record.String(), string(field))
}

// eachHold calls fn for the holds of an item in one system, in the order of their cursors. names is as
// ResolveInboxItemRequest.records.
func (v *inboxView) eachHold(e *inboxEntry, system string, names []string, after []byte, fn func(*model.Hold) error) error {
	return waits.EachDecided(v.tx, system, after, func(h model.Hold, d model.Decision) error {
		if h.Code != e.Code || v.itemOf(&h) != e.Id || !v.all && !v.needsPerson(&h, d) {
			return nil
		}
		selected, err := v.isSelected(&h, names)
		if err != nil || !selected {
			return err
		}
		return fn(&h)
	})
}

func (v *inboxView) isSelected(h *model.Hold, names []string) (bool, error) {
	if len(names) == 0 || slices.Contains(names, changeID(h.System, h.Record, h.Field)) {
		return true, nil
	}
	for _, name := range names {
		if match, err := v.holdIsNamed(v.tx, h, name); err != nil || match {
			return match, err
		}
	}
	return false, nil
}

// brakeRevision returns the revision of an approval, and for each of its systems the time of the newest waiting change.
func (v *inboxView) brakeRevision(e *inboxEntry) (revision string, newestMillis map[string]int64, err error) {
	var digests []string
	newestMillis = map[string]int64{}
	for _, system := range lists.SortedSet(slices.Clone(e.systems)) {
		contents, err := waits.ContentsOf(v.tx, system, e.brakeKind())
		if err != nil {
			return "", nil, err
		}
		digests, newestMillis[system] = append(digests, contents.Digest), contents.NewestMillis
	}
	return admin.ItemID(digests...), newestMillis, nil
}

// timeRevision returns the revision of an item of changes, which is the time of its newest.
func timeRevision(newestMillis int64) string { return strconv.FormatInt(newestMillis, 36) }
