package links

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles adoption: linking two tickets again that were linked before, so that neither is copied a second time. The
// original is the ticket that was shared, and the copy is the ticket that the agent created for it. [LoadAdoption] starts from
// a local record, and [LoadAdoptable] from a shared record.
//
// A former link is what the agent knows of such an earlier link. A sync, in this file, is one pact from its start to its end. A
// former link has one of two sources:
//
//   - An earlier sync or an import has stored the link under the system's lineage. The lineage identifies where a system's
//     records are and whom they sync with, whatever the sync is named.
//   - A restore has lost the link. The copy's correlation key then gives the record ID, which was derived from the original's
//     local key. The local key cannot be computed from the ID, so the first listing indexes the copies by ID, and a sweep then
//     finds their originals. The correlation key may also be from an ended sync, whose copy this sync had adopted or would have
//     adopted. A link that a person has made is found by its pair key instead; see pair_restore.go.
//
// A sync with a partner loses no link in a restore, because the partner reseeds the hub.
//
// A restore, in this file, means that the agent's store was lost or put back from a backup. The lineage of a sync "is alone"
// while the sync has no other side yet. A former link's state says how it ended: FormerSynced while syncing, FormerExcluded
// while restricted or out of scope, FormerPaused after a delete, FormerUnlinked by an operator, and FormerLost by a restore.

// sameType returns all of the agent's systems that sync the same record type in the same pact as system, including system
// itself.
func sameType(t *txn.Txn, system string) []string {
	p := t.PactOf(system)
	return t.SystemsFor(p.Name, p.Record)
}

// storedFormer returns the former link that is stored for a local key. It returns none for the copy of a record that was erased
// in this sync, because the erasure has stored that former link only for the next sync.
func storedFormer(t *txn.Txn, system string, key connectors.Key) (none shadow.Former, err error) {
	if erased, err := txn.ErasedRecordOf(t, system, key); err != nil || !erased.IsZero() {
		return none, err
	}
	return t.Config.Systems[system].Lineage.ByKey(key).Load(t.Tx)
}

// FormerLink returns the former link of an unlinked local record, as far as the local key alone can show it. The state of the
// result is FormerNone if there is no former link.
func FormerLink(t *txn.Txn, system string, key connectors.Key) (none shadow.Former, err error) {
	lineage, p := t.Config.Systems[system].Lineage, t.PactOf(system)
	if lineage == "" {
		return none, nil
	}
	f, err := storedFormer(t, system, key)
	switch {
	// The stored link is the answer as it is, unless both sides are this site's systems and there is no key. An operator's
	// unlink always stands, and so does a link that a pair key has shown.
	case err != nil, !isKeylessWithinSite(p, lineage), f.State == shadow.FormerUnlinked, f.State == shadow.FormerLost:
		return f, err
	case f.State != shadow.FormerNone:
		return withOtherSide(t, system, f)
	// The store was never lost or restored, so no link can have been lost.
	case !t.Self.IsRecovered():
		return none, nil
	}
	return lostLink(t, system, key)
}

// isKeylessWithinSite reports whether a sync has no key and no partner, and already has its other side, which must then be
// another system of this site.
func isKeylessWithinSite(p *pact.Pact, lineage shadow.Lineage) bool {
	return len(p.Key) == 0 && len(p.Members) <= 1 && !lineage.IsAlone()
}

// lostLink returns the link that a restore has lost, if the local record key is an original. It computes the record IDs that
// the original would have in this sync and in each ended sync. The link is found if another system has indexed exactly one
// unlinked copy under one of those IDs.
func lostLink(t *txn.Txn, system string, key connectors.Key) (none shadow.Former, _ error) {
	p, ids := t.PactOf(system), []crdt.RecordID{t.RecordID(system, key)}
	for i := range t.Config.Ended {
		id, _ := t.CorrelatedID(p, t.EndedCorrelation(&t.Config.Ended[i], p, system, key))
		ids = append(ids, id)
	}
	for _, id := range ids {
		if replaced, err := isClaimed(t, system, id, key); err != nil || replaced {
			return shadow.Former{Record: id, State: shadow.FormerUnlinked}, err
		}
		for _, other := range sameType(t, system) {
			if copies, err := shadow.ListUnlinked(t.Tx, other, id); err != nil || len(copies) == 1 && other != system {
				return shadow.Former{Record: id, State: shadow.FormerLost, EndedMillis: t.Now}, err
			}
		}
	}
	return none, nil
}

// adoptedID returns the record ID for the copy rc.Rec. That is usually named, the ID that its correlation key gives in this
// pact. If the key is from an ended sync, and this pact has adopted the record under the ID that it had there, it returns that
// ID.
func adoptedID(t *txn.Txn, rc *plan.Context, named crdt.RecordID) (crdt.RecordID, error) {
	for i := range t.Config.Ended {
		id := t.EndedCorrelatedID(&t.Config.Ended[i], rc.Pact, rc.Rec.Correlation)
		if life, err := t.Life(rc.Pact, id); err != nil || !life.IsZero() {
			return id, err
		}
	}
	return named, nil
}

// withOtherSide checks the former link f against the sync's other systems, so that an original is not shared unasked if its
// copy was deleted or unlinked. It usually returns f if another system had the record too. If f belongs to an original, and all
// its copies had ended as FormerPaused, FormerUnlinked or FormerLost, it returns f in the state FormerPaused. If no other
// system had the record, it returns no link.
func withOtherSide(t *txn.Txn, system string, f shadow.Former) (result shadow.Former, _ error) {
	for _, other := range sameType(t, system) {
		theirs, known, err := t.Config.Systems[other].Lineage.ByRecord(f.Record).Get(t.Tx)
		switch {
		case err != nil:
			return result, err
		case !known, other == system:
		// The local record is itself a copy, or its copy was neither deleted nor unlinked.
		case f.Copy, theirs.State == shadow.FormerSynced, theirs.State == shadow.FormerExcluded, theirs.State == shadow.FormerNone:
			return f, nil
		default:
			result = f
			result.State = shadow.FormerPaused
		}
	}
	return result, nil
}

// LoadAdoption sets the facts about the former link of the unlinked record rc.Rec.
func LoadAdoption(t *txn.Txn, rc *plan.Context, facts *plan.LocalFacts) error {
	if rc.Sys.Lineage == "" {
		return nil
	}
	f, err := FormerLink(t, rc.System, rc.Rec.Key)
	if err != nil {
		return err
	}
	// A different time of creation means that a newer record has reused the local key.
	if f.State != shadow.FormerNone && (f.Created == 0 || f.Created == model.Millis(rc.Rec.Created)) {
		if facts.Adoption, facts.Undecided = f, rc.Sys.Lineage.IsAlone(); f.State == shadow.FormerLost {
			facts.Undecided, err = isIndexingCopies(t, rc.System) // a pair key that is still unread may show a newer link
		}
		return err
	}
	// started is the start of this run of the agent, on the system's clock and with a margin for that clock's error. A record
	// that was created later cannot have lost its link in a restore.
	started := time.UnixMilli(plan.IncarnationMillis(t.Self.Incarnation)).Add(rc.ClockAhead + plan.MinClockCorrection)
	if !isKeylessWithinSite(rc.Pact, rc.Sys.Lineage) || !t.Self.IsRecovered() || rc.Rec.Created.After(started) {
		return nil
	}
	return loadLostCopy(t, rc, facts)
}

// loadLostCopy is LoadAdoption for a record that is older than the restore of a sync without a partner.
func loadLostCopy(t *txn.Txn, rc *plan.Context, facts *plan.LocalFacts) (err error) {
	if facts.Undecided, err = isIndexingCopies(t, rc.System); err != nil {
		return err
	}
	named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation)
	// A record that the agent's account has not created is no copy. A user may have cloned a copy with its correlation key.
	if !ok || !rc.Rec.CreatedBy.Self {
		return nil
	}
	for _, n := range rc.Origin.Links {
		// The record is a copy that the agent has created for the other sync n.
		if p := t.PactOf(n.System); p != nil && t.Correlation(p, n.ID) == rc.Rec.Correlation {
			return nil
		}
	}
	if named, err = adoptedID(t, rc, named); err != nil {
		return err
	}
	if replaced, err := isClaimed(t, rc.System, named, rc.Rec.Key); err != nil || replaced {
		facts.Adoption, facts.Undecided = shadow.Former{Record: named, State: shadow.FormerUnlinked}, false
		return err
	}
	indexed, _, err := shadow.NaturalIDOfUnlinked(t.Tx, rc.System, rc.Rec.Key)
	// Once the first listing has been read, only a copy that it has indexed under this ID counts as lost.
	if err != nil || !facts.Undecided && indexed != named {
		return err
	}
	// If the record has a link register, its link is not lost.
	link, err := Register(t, rc.System, named)
	if link.IsZero() {
		facts.Adoption = shadow.Former{Record: named, State: shadow.FormerLost, Copy: true, Exempt: true, EndedMillis: t.Now}
	}
	return err
}

// isIndexingCopies reports whether a system of the sync is still reading its first listing after a lost store.
func isIndexingCopies(t *txn.Txn, system string) (bool, error) {
	for _, name := range sameType(t, system) {
		times, err := intents.LoadBackfillTimes(t, name)
		if err != nil {
			return false, err
		}
		st, err := waits.LoadSystemState(t.Tx, name)
		// ConnectedMillis is 0 if the store replaces a lost store. advanceKeyless checks for the end of the first listing, and
		// runs only for a guarded system: a system that has no key, and must choose between copying and linking.
		if err != nil || times.ConnectedMillis == 0 && !st.InitialScanDone && t.IsGuarded(name) {
			return true, err
		}
	}
	return false, nil
}

// SetSeeking stores whether the systems of a sync need a sweep to find the originals of former links; see [plan.SeekOriginals].
func SetSeeking(t *txn.Txn, system string, seeks bool) error {
	for _, name := range sameType(t, system) {
		if err := waits.UpdateSystemState(t, name, func(st *waits.SystemState) { st.SeeksOriginals = seeks }); err != nil {
			return err
		}
	}
	return nil
}

// EndSeeking returns the systems in which the caller must now start the sweep for originals, and stores that they no longer
// need it. It returns nil if no sweep is needed, if the sync has no other side yet, or while the copies are still being
// indexed.
func EndSeeking(t *txn.Txn, system string) ([]string, error) {
	if st, err := waits.LoadSystemState(t.Tx, system); err != nil || !st.SeeksOriginals || t.Config.Systems[system].Lineage.IsAlone() {
		return nil, err
	}
	if indexing, err := isIndexingCopies(t, system); err != nil || indexing {
		return nil, err
	}
	return sameType(t, system), SetSeeking(t, system, false)
}

// LoadAdoptable sets the facts about the former link of a shared record that has no local record. life is its lifecycle
// register.
func LoadAdoptable(t *txn.Txn, rc *plan.Context, life *crdt.Register, facts *plan.SharedFacts) error {
	id := life.Op.Key.Record
	switch {
	case rc.Sys.Lineage == "":
		return nil
	case facts.HasKey:
		return loadFormerRow(t, rc, life, facts)
	}
	f, err := rc.Sys.Lineage.ByRecord(id).Load(t.Tx)
	if facts.Former = f.State; err == nil && f.State != shadow.FormerNone {
		facts.Scanned, err = pollInitialScan(t, rc.System)
	}
	if err == nil {
		facts.Adoptable, err = shadow.ListUnlinked(t.Tx, rc.System, id)
	}
	if err != nil || f.State != shadow.FormerNone || !t.Self.IsRecovered() || len(rc.Pact.Members) > 1 {
		return err
	}
	if indexing, err := isIndexingCopies(t, rc.System); err != nil {
		return err
	} else if indexing && (len(t.Config.Ended) > 0 || life.Op.Author != t.Author()) {
		// The create must wait for the index, because no search finds a pair key, or the correlation key of an ended sync.
		facts.Former, facts.Scanned = shadow.FormerLost, false
		return nil
	}
	facts.LostCopy, err = findLostCopy(t, rc, life)
	return err
}

// titleField is the field by which a lost copy is indexed in addition. The title can still hint at the copy when its
// correlation key matches no original, as after the original's system was renamed.
const titleField crdt.Field = "title"

// titlePrefix precedes the local key in an entry of the index by title.
const titlePrefix = "\x00"

func titleID(t *txn.Txn, system string, title value.Value) crdt.RecordID {
	return t.DeriveID("title", system, "", model.NormalizeText(title).AsText(), crdt.RecordID{})
}

// AwaitAdoption indexes the unlinked record rc.Rec under the shared record of its former link f; see [plan.AwaitAdoption]. A
// copy whose link a restore has lost is also indexed by its title.
func AwaitAdoption(t *txn.Txn, rc *plan.Context, f *shadow.Former) error {
	if err := shadow.PutUnlinked(t.Tx, rc.System, f.Record, shadow.Unlinked{Key: rc.Rec.Key}); err != nil {
		return err
	}
	if f.State != shadow.FormerLost || !f.Copy || !slices.Contains(rc.Sys.Binding.Fields(), titleField) {
		return nil
	}
	title, ok := model.PactValue(rc.Sys.Binding, titleField, rc.Rec.Fields)
	if !ok || title.AsText() == "" {
		return nil
	}
	return shadow.PutUnlinked(t.Tx, rc.System, titleID(t, rc.System, title), shadow.Unlinked{Key: titlePrefix + rc.Rec.Key})
}

// findLostCopy returns the key of a lost copy that is still unlinked and has the same title as a shared record, or "". life is
// the shared record's lifecycle register. See plan.SharedFacts.LostCopy.
func findLostCopy(t *txn.Txn, rc *plan.Context, life *crdt.Register) (connectors.Key, error) {
	r, err := t.DesiredRegister(life.Op.Key.Sibling(titleField))
	if err != nil || r.IsZero() {
		return "", err
	}
	title, _ := txn.ReadableValue(t, rc.Pact, &r)
	copies, err := shadow.ListUnlinked(t.Tx, rc.System, titleID(t, rc.System, title))
	if err != nil {
		return "", err
	}
	for _, c := range copies {
		key := connectors.Key(strings.TrimPrefix(string(c.Key), titlePrefix))
		if _, unlinked, err := shadow.NaturalIDOfUnlinked(t.Tx, rc.System, key); err != nil || unlinked {
			return key, err
		}
	}
	return "", nil
}

// loadFormerRow is LoadAdoptable for a row. With a primary key, only a row that was shared during a first load can have a
// former link. The first load is the sharing of the rows that a table had before the sync began. A row that was inserted later
// has merely reused the key.
func loadFormerRow(t *txn.Txn, rc *plan.Context, life *crdt.Register, facts *plan.SharedFacts) error {
	loads, err := earlier(t, rc.System, &announcement{})
	// A system announces the start and the end of its first load in one register. The row may be part of the load if the load
	// is still running, if the feed has not delivered the announcement, or if the row precedes the end in the feed.
	mayBePartOfLoad := func(a announcement) bool {
		sharedBeforeEnd := life.Origin.Epoch == a.origin.Epoch && life.Origin.Offset < a.origin.Offset
		return a.loading || a.origin.IsZero() || sharedBeforeEnd
	}
	if err != nil || rc.Pact.PrimaryKey && !slices.ContainsFunc(loads, mayBePartOfLoad) {
		return err
	}
	values, _, err := record.KeyValues(t, rc.Pact, life.Op.Key.Record, t.DesiredRegister)
	if err != nil || len(values) == 0 {
		return err
	}
	facts.FormerKey = rowKey(rc.Sys.Binding, rc.Pact, values)
	f, err := storedFormer(t, rc.System, facts.FormerKey)
	if facts.Former = f.State; err != nil || rc.Pact.PrimaryKey {
		return err
	}
	return loadFormerKey(t, rc, life, values, facts)
}

// FinishAdoption indexes a newly linked follower under the record that it follows. A follower is a further ticket that only
// receives that record's status and comments. For any other record, it enqueues the former copies that have waited for the
// shared record. See [plan.FinishAdoption].
func FinishAdoption(t *txn.Txn, system string, sh *shadow.Record) error {
	if sh.IsFollower() {
		return shadow.IndexFollower(t.Tx, system, sh)
	}
	waiting, err := shadow.ListUnlinked(t.Tx, system, sh.ID)
	for i := 0; err == nil && i < len(waiting); i++ {
		err = waits.EnqueueKey(t, system, waiting[i].Key)
	}
	return err
}

// replaceFormer ends the former links of the shared record id and of the local record key, because this sync has now linked or
// unlinked them.
func replaceFormer(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	lineage := t.Config.Systems[system].Lineage
	if lineage == "" || lineage.IsAlone() {
		return nil
	}
	for _, row := range []table.Row[shadow.Former]{lineage.ByKey(key), lineage.ByRecord(id)} {
		f, err := row.Load(t.Tx)
		if err == nil && f.State != shadow.FormerNone {
			f.State = shadow.FormerNone
			err = row.Put(t.Tx, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
