package links

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file makes a row wait for the targets of its foreign keys, as an order waits for its customer. [NewTarget] finds the
// target that a local row waits for before it is sent. [MissingKeyTarget] and [OutdatedKeyTargets] find the targets that a
// shared row waits for before it is written.
//
// Each site assigns primary keys by itself, so several shared records may have one key. The first of them is the key's owner,
// and the others are rivals; see [Owner]. A key is represented by its natural ID, a hash of its value.
//
// The target's type precedes the row's type (pact.Pact.Precedes) if no chain of references leads back. Otherwise the two tables
// are in a cycle. A link is detached if its row was deleted. A system is LinkOnly if the agent never creates rows in it.

const (
	// maxCycleSearch limits the records that the search for a cycle visits.
	maxCycleSearch = 100
	// firstListing stands for a system's first listing, in place of the time at which a listing must have started.
	firstListing = 1
)

// A target is the row that a foreign key names.
type target struct {
	plan.ForeignKey
	// natural is the natural ID of the row's primary key.
	natural crdt.RecordID
}

// isLinked reports whether the target's system has linked a row with the key of g, and returns the key's owner. If the key has
// an owner, only the owner's link counts. Otherwise the link of any rival counts whose row is not deleted.
func isLinked(t *txn.Txn, g target) (linked bool, owner crdt.RecordID, err error) {
	owner, rivals, err := Owner(t, t.PactOf(g.System), g.natural)
	if err != nil {
		return false, owner, err
	}
	if !owner.IsZero() {
		rivals = []crdt.RecordID{owner}
	}
	for _, id := range rivals {
		if sh, err := t.LoadShadow(g.System, id); err != nil || sh != nil && (id == owner || !sh.State().IsDetached()) {
			return err == nil, owner, err
		}
	}
	return false, owner, nil
}

// isNewValue reports whether the local row in rc is unlinked, or its field f was edited. A field that the shadow lacks was not edited.
func isNewValue(rc *plan.Context, f crdt.Field) bool {
	if rc.Shadow == nil {
		return true
	}
	was := rc.Shadow.Field(f).Observed
	return was != "" && !was.Matches(rc.Rec.Fields, rc.Locals(f))
}

// newTargets returns the targets of the foreign keys of the local row in rc, other than the row itself. For a linked row, it
// returns only the targets of the foreign keys that were edited.
func newTargets(t *txn.Txn, rc *plan.Context) (all []target) {
	for _, k := range plan.ForeignKeys(&t.Env, rc.System) {
		if !isNewValue(rc, k.Field.Name) {
			continue
		}
		natural, ok := k.LocalTarget(&t.Env, rc.System, rc.Rec.Fields)
		if !ok {
			continue
		}
		if k.System == rc.System {
			if own, _ := localNaturalKey(t, rc); own == natural {
				continue
			}
		}
		all = append(all, target{k, natural})
	}
	return all
}

// awaitLocalTarget reports whether the local row in rc must wait for the target g. It waits if the target's row is held, or
// until a listing of the target's table is processed that started at or after sinceMillis. brief is true in the second case.
func awaitLocalTarget(t *txn.Txn, rc *plan.Context, g target, sinceMillis int64) (waiting, brief bool, err error) {
	if linked, _, err := isLinked(t, g); err != nil || linked {
		return false, false, err
	}
	// These are the unlinked rows with the target's key that the agent has read. A row that is out of scope will not be shared,
	// so nothing waits for it.
	rows, err := shadow.ListUnlinked(t.Tx, g.System, g.natural)
	if err != nil {
		return false, false, err
	}
	for _, row := range rows {
		h, held, err := waits.LoadHold(t, g.System, t.RecordID(g.System, row.Key), "")
		if err != nil || row.OutOfScope {
			return false, false, err
		}
		// A target in a cycle that waits for a reference may be waiting for this very row, so its hold does not count.
		if held && (h.Code != model.CodeRefWaiting || rc.Pact.Precedes(g.Field.To)) {
			return true, false, nil
		}
	}
	listed, err := pollListing(t, g.System, sinceMillis)
	return !listed, true, err
}

// pollListing reports whether the agent has processed a listing of a system that started at or after sinceMillis, which may be
// firstListing.
func pollListing(t *txn.Txn, system string, sinceMillis int64) (bool, error) {
	if sinceMillis == firstListing {
		return pollInitialScan(t, system)
	}
	return waits.PollListingProcessed(t, system, sinceMillis)
}

// AdvanceForeignKeys enqueues the rows that have waited for a listing of a system, once that listing is processed.
func AdvanceForeignKeys(t *txn.Txn, system string) error {
	if doubted, err := advanceDoubt(t, system); err != nil || doubted {
		return err
	}
	// AwaitedMillis is the earliest start of a listing for which a row waits, or 0 if no row waits.
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.AwaitedMillis == 0 {
		return err
	}
	if listed, err := pollListing(t, system, min(st.AwaitedMillis, t.Now)); err != nil || !listed {
		return err
	}
	if more, err := refs.WakeAfterListing(t, system); err != nil || more {
		return err
	}
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.AwaitedMillis = 0 })
}

// WakeForeignKeys enqueues the rows and records that wait for the linked row in rc.
func WakeForeignKeys(t *txn.Txn, rc *plan.Context) error {
	if !refs.IsKeyTarget(t, rc.System) {
		return nil
	}
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return nil
	}
	if more, err := refs.WakeByID(t, rc.System, natural); err != nil || !more {
		return err
	}
	// The next read of the row wakes the remaining records.
	return waits.EnqueueKey(t, rc.System, rc.Rec.Key)
}

// WakeByLink enqueues the records that have waited for another site to link the record of key.
func WakeByLink(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsForKey(key) {
		for more := refs.IsKeyTarget(t, system); more; {
			var err error
			if more, err = refs.WakeByID(t, system, key.Record); err != nil {
				return err
			}
		}
	}
	return nil
}

// sharedTarget returns the target of a foreign key of the shared record id, and the version of that field. ok is
// false if the field is empty or not written to the system.
func sharedTarget(t *txn.Txn, system string, id crdt.RecordID, k plan.ForeignKey) (g target, r crdt.Register, ok bool, err error) {
	p := t.PactOf(system)
	if r, err = t.DesiredRegister(plan.RegisterKey(p, id, k.Field.Name)); err != nil {
		return g, r, false, err
	}
	v, ok := txn.ReadableValue(t, p, &r)
	if !ok || v.IsNull() || !t.BindingOf(system).Receives(k.Field.Name) {
		return g, r, false, nil
	}
	return target{k, t.NaturalID(t.PactOf(k.System), []value.Value{v})}, r, true, nil
}

// A blocker is a shared record that another shared record waits for, because it is the target of a foreign key.
type blocker struct {
	system string
	id     crdt.RecordID
	// natural is the natural ID of the blocker's primary key.
	natural crdt.RecordID
	// disputed is true if the site that set the foreign key has not linked the blocker, but has shared a rival. The
	// foreign key then names a different row at that site than it would name here.
	disputed bool
	// reason describes the blocker in the message of the hold.
	reason string
}

// findBlocker returns the shared record that the foreign key k of the shared record id waits for, or nil. That is the owner of
// the key, if the owner has yet to be created here or is disputed.
func findBlocker(t *txn.Txn, system string, id crdt.RecordID, k plan.ForeignKey) (*blocker, error) {
	g, r, ok, err := sharedTarget(t, system, id, k)
	if err != nil || !ok {
		return nil, err
	}
	p := t.PactOf(k.System)
	owner, rivals, err := Owner(t, p, g.natural)
	if err != nil || owner.IsZero() || owner == id {
		return nil, err
	}
	sh, err := t.LoadShadow(k.System, owner)
	if err != nil {
		return nil, err
	}
	if sh == nil && !t.Config.Systems[k.System].LinkOnly {
		return &blocker{k.System, owner, g.natural, false, "a row of system " + k.System + " that is created first, or waits in the inbox"}, nil
	}
	// Look for a dispute: the partner that set the foreign key has shared a rival, and has not linked the owner.
	site := r.Op.Author.Site
	for _, rival := range rivals {
		life, err := t.LifeID(p, rival)
		if err != nil {
			return nil, err
		}
		if life.Author.Site != site || site == t.Config.Site {
			continue
		}
		linked, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(p, owner, ""), func(f crdt.Field) bool {
			by, _, ok := f.LinkOf()
			return ok && by == site
		})
		if err != nil || len(linked) > 0 {
			return nil, err
		}
		return &blocker{k.System, owner, g.natural, true, "a key of system " + k.System + " under which " + string(site) + " has or had another row"}, nil
	}
	return nil, nil
}

// leadsTo reports whether the create of b waits, directly or through other rows, for the create of the record goal. visited has
// the records seen so far.
func leadsTo(t *txn.Txn, b *blocker, goal crdt.RecordID, visited *[]crdt.RecordID) (bool, error) {
	// The search ends at the goal, at a disputed blocker, at its limit, or at a record that it has already seen.
	if b.id == goal || b.disputed || len(*visited) == maxCycleSearch || slices.Contains(*visited, b.id) {
		return b.id == goal, nil
	}
	*visited = append(*visited, b.id)
	for _, k := range plan.ForeignKeys(&t.Env, b.system) {
		if t.PactOf(b.system).Precedes(k.Field.To) {
			continue
		}
		next, err := findBlocker(t, b.system, b.id, k)
		if err != nil {
			return false, err
		}
		if next == nil {
			continue
		}
		if found, err := leadsTo(t, next, goal, visited); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// NewTarget returns the target that the local row in rc must wait for, or nil. That is the target of a new or edited foreign
// key, if the target is held or has not been read. A target that a whole listing does not show is missing, and delays nothing.
//
// old is the row's current hold. existing is true if the row is older than the sync.
func NewTarget(t *txn.Txn, rc *plan.Context, old *model.Hold, existing bool) (*plan.Dependency, error) {
	since := t.Now
	switch {
	case existing:
		since = firstListing
	case old.Code == model.CodeRefWaiting:
		// The row already waits, and keeps its time. Otherwise every read would ask for a still newer listing.
		since = old.SinceMillis
	}
	edited := lists.Filter(pointersOf(t, rc.System), func(k pointer) bool {
		v, ok := model.PactValue(t.BindingOf(rc.System), k.field.Name, rc.Rec.Fields)
		return ok && !v.IsNull() && isNewValue(rc, k.field.Name)
	})
	if d, err := awaitFirstDoubted(t, edited); err != nil || d != nil {
		return d, err
	}
	for _, g := range newTargets(t, rc) {
		waiting, brief, err := awaitLocalTarget(t, rc, g, since)
		if err != nil {
			return nil, err
		}
		if !waiting {
			continue
		}
		d := g.dependency("a row of system " + g.System + " that is synced first, or waits in the inbox")
		if brief {
			d.ListingMillis = since
		}
		return d, nil
	}
	return nil, nil
}

// dependency returns the wait for g to be linked. reason describes g in the message of the hold.
func (g target) dependency(reason string) *plan.Dependency {
	return &plan.Dependency{Field: g.Field.Name, Reason: reason, Underway: true, Until: []wait.Until{plan.SharedPlace(g.System, g.natural).Until(wait.Linked)}}
}

// AwaitListing makes a row wait for a listing of its target's table; see [plan.AwaitListing]. [AdvanceForeignKeys] ends the
// wait.
func AwaitListing(t *txn.Txn, a plan.AwaitListing) error {
	if err := refs.Await(t, wait.Until{Owner: a.System, Event: wait.Listed}, a.Referrer); err != nil {
		return err
	}
	return waits.UpdateSystemState(t, a.System, func(st *waits.SystemState) {
		st.AwaitedMillis = min(cmp.Or(st.AwaitedMillis, a.SinceMillis), a.SinceMillis)
	})
}

// dependency returns the wait of the foreign key k for b.
func (b *blocker) dependency(k plan.ForeignKey) *plan.Dependency {
	d := target{k, b.natural}.dependency(b.reason)
	// The dispute also ends when the other site links the blocker; see WakeByLink.
	if b.disputed {
		d.Until = append(d.Until, plan.SharedPlace(b.system, b.id).Until(wait.Linked))
	}
	return d
}

// MissingKeyTarget returns the first target that the shared record id must wait for, or nil. That is the target of a foreign
// key which is shared but not linked here, or is disputed. Rows of a cycle do not wait for each other.
//
// If onlyDisputed is set, it returns only a disputed target, whose key names another row at the site that set the foreign key.
func MissingKeyTarget(t *txn.Txn, rc *plan.Context, id crdt.RecordID, onlyDisputed bool) (*plan.Dependency, error) {
	if d, err := awaitFirstDoubted(t, pointersOf(t, rc.System)); err != nil || d != nil {
		return d, err
	}
	for _, k := range plan.ForeignKeys(&t.Env, rc.System) {
		b, err := findBlocker(t, rc.System, id, k)
		if err != nil {
			return nil, err
		}
		if b == nil || onlyDisputed && !b.disputed {
			continue
		}
		// A target of a preceding type cannot be in a cycle with the row, so it needs no search.
		if onlyDisputed || rc.Pact.Precedes(k.Field.To) {
			return b.dependency(k), nil
		}
		if cyclic, err := leadsTo(t, b, id, new([]crdt.RecordID)); err != nil || !cyclic {
			return b.dependency(k), err
		}
	}
	return nil, nil
}

// OutdatedKeyTargets returns the targets that keep new values of foreign keys and references from being written to the linked row
// in rc.
func OutdatedKeyTargets(t *txn.Txn, rc *plan.Context) (all map[crdt.Field]*plan.Dependency, err error) {
	all = map[crdt.Field]*plan.Dependency{}
	for _, k := range pointersOf(t, rc.System) {
		want, err := txn.DesiredID(t, rc.Key(k.field.Name))
		if err != nil {
			return nil, err
		}
		// The row already has the pact's version of this field.
		if want == rc.Shadow.Field(k.field.Name).Version.ID {
			continue
		}
		if d, err := awaitDoubted(t, k); err != nil {
			return nil, err
		} else if d != nil {
			all[k.field.Name] = d
			continue
		}
		if !k.field.IsForeignKey() {
			continue
		}
		key := plan.ForeignKey{Field: k.field, System: k.system}
		if b, err := findBlocker(t, rc.System, rc.Shadow.ID, key); err != nil {
			return nil, err
		} else if b != nil {
			all[k.field.Name] = b.dependency(key)
		}
	}
	return all, nil
}

// ExplainRefusal sets facts.MissingKeys and facts.KeyRequired for the intent in, a create that the system has refused.
// MissingKeys gets the create's foreign keys whose targets are not linked here. KeyRequired is true if the row must not be
// created without one of those foreign keys.
func ExplainRefusal(t *txn.Txn, system string, in *plan.Intent, facts *plan.RefusedReferences) error {
	for _, k := range plan.ForeignKeys(&t.Env, system) {
		g, _, ok, err := sharedTarget(t, system, in.Record, k)
		if err != nil {
			return err
		}
		if !ok || !in.Fields.Has(k.Field.Name) {
			continue
		}
		if linked, owner, err := isLinked(t, g); err != nil {
			return err
		} else if !linked && owner != in.Record {
			// A dead target, which is deleted or no longer shared, is not on its way, so a row that is created without the
			// foreign key would stay wrong.
			dead, err := isDead(t, g)
			if err != nil {
				return err
			}
			facts.MissingKeys = append(facts.MissingKeys, *g.dependency(""))
			isNotNull := k.Field.Column != nil && k.Field.Column.NotNull
			facts.KeyRequired = facts.KeyRequired || dead || k.Field.Required || isNotNull
		}
	}
	return nil
}

// isDead reports whether shared records have the key of g, and all of them are deleted or no longer shared.
func isDead(t *txn.Txn, g target) (bool, error) {
	owner, former, err := Owner(t, t.PactOf(g.System), g.natural)
	return owner.IsZero() && len(former) > 0, err
}

// DeadTargets returns the foreign keys of the row in rc whose targets were shared, but are now deleted or no longer shared.
func DeadTargets(t *txn.Txn, rc *plan.Context) (dead []crdt.Field, err error) {
	for _, k := range plan.ForeignKeys(&t.Env, rc.System) {
		natural, ok := k.LocalTarget(&t.Env, rc.System, rc.Rec.Fields)
		if !ok {
			continue
		}
		if gone, err := isDead(t, target{k, natural}); err != nil {
			return nil, err
		} else if gone {
			dead = append(dead, k.Field.Name)
		}
	}
	return dead, nil
}
