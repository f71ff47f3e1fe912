package links

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file decides which system shares its existing records first: the records that it had before the sync began. Sharing them
// is the system's first load. Each system announces its first load in a register, and the announcement that reaches the hub
// first wins. A table with a primary key reads no row until its turn has come; see [MayRead] and advanceTable.
//
// The announcements are registers of crdt.LeaseRecord, a pseudo-record that belongs to no user. A table has its turn when it is
// in model.PhaseFirst. Tables form a cycle if their foreign keys lead from each of them to the others. A record type precedes
// another type if no chain of references leads back, so it is outside that type's cycle.

const (
	// maxTurnWait limits how long a table waits for another site or table that makes no progress. Rows that two
	// sites then share at once are still linked, at a higher cost.
	maxTurnWait = 10 * time.Minute
	// minLoadProgress is the number of feed entries within maxTurnWait that shows a running load.
	minLoadProgress = 1000
)

// An announcement is the content of a crdt.LoadField. The zero value stands for an unwritten register.
type announcement struct {
	// site is the site that has made the announcement.
	site crdt.Site
	// origin is the announcement's position in the feed. It is zero until the feed has delivered the announcement.
	origin crdt.Position
	stamp  crdt.Stamp
	// loading is true until the system has finished its first load.
	loading bool
	// choice is a setting that the other side may follow. With a primary key it is OnInitialSync, which says whose values win
	// if two rows differ. Otherwise it is OnExisting, which says whether existing records are copied or linked.
	choice string
	// linkBy lists the fields by which the system's binding links existing records.
	linkBy []string
}

// loadKey returns the key of the register that has a system's announcement.
func loadKey(t *txn.Txn, system string) crdt.Key {
	return plan.RegisterKey(t.PactOf(system), crdt.LeaseRecord(), crdt.LoadField(t.Config.Site, system))
}

// readAnnouncement returns the announcement in the register key. The load of a site that is no longer a member counts as
// finished.
func readAnnouncement(t *txn.Txn, key crdt.Key) (a announcement, err error) {
	r, err := t.DesiredRegister(key)
	if err != nil || r.IsZero() {
		return a, err
	}
	a.site, a.origin, a.stamp = r.Op.Author.Site, r.Origin, r.Op.Stamp
	if v, unreadable := t.Open(&r.Op); unreadable == nil {
		loading, _ := v.Get("loading")
		choice, _ := v.Get("choice")
		linkBy, _ := v.Get("link_by")
		a.loading, a.choice, a.linkBy = loading.AsBool(), choice.AsText(), model.TextsOf(linkBy)
	} else {
		// An announcement counts as loading while the key to decrypt it has yet to arrive. An announcement from before this
		// site joined counts as finished.
		a.loading = t.LacksKey(&r) && !t.Config.Keyring.IsWithheld(&r.Op)
	}
	a.loading = a.loading && t.Config.Pacts[key.Pact].IsMember(a.site)
	return a, nil
}

func ownAnnouncement(t *txn.Txn, system string) (announcement, error) {
	return readAnnouncement(t, loadKey(t, system))
}

// earlier returns the announcements of the other systems that go before own, the system's own announcement. If both systems are
// still loading, the order in the feed decides. Any other announcement counts as earlier, so a zero announcement as the
// argument selects all announcements.
func earlier(t *txn.Txn, system string, own *announcement) (all []announcement, err error) {
	key := loadKey(t, system)
	names, err := localfeed.FieldsOf(t.Tx, key, func(f crdt.Field) bool {
		site, other, ok := f.LoadOf()
		// A peer is another project of the same binding. It has no copies of this system's records, so it does not count.
		isPeer := site == t.Config.Site && slices.Contains(t.Config.Systems[system].Peers, other)
		return ok && f != key.Field && !isPeer
	})
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		a, err := readAnnouncement(t, key.Sibling(name))
		if err != nil {
			return nil, err
		}
		if !a.loading || !own.loading || a.origin.Epoch != own.origin.Epoch || a.origin.Offset < own.origin.Offset {
			all = append(all, a)
		}
	}
	return all, nil
}

// announce emits a system's announcement, unless the system already has an announcement. It returns the announcement as it was
// before the call, so the result is zero when the announcement is new.
func announce(t *txn.Txn, system string) (announcement, error) {
	own, err := ownAnnouncement(t, system)
	if err != nil {
		return own, err
	}
	st, err := loadExisting(t, system)
	if err != nil {
		return own, err
	}
	if own.site != "" && st.GetAnnouncedMillis() != 0 {
		return own, nil
	}
	if own.site == "" {
		if last := st.GetAnnouncedMillis(); last <= t.Now && t.Now < last+t.Config.MaxRetryDelay().Milliseconds() {
			// The announcement was emitted recently and is gone, so the hub has refused it. A later call tries again.
			return own, nil
		}
		if err := emitAnnouncement(t, system, true); err != nil {
			return own, err
		}
	}
	return own, update(t, system, func(st *state) { st.AnnouncedMillis = t.Now })
}

// emitAnnouncement publishes that a system's first load is about to begin or, if loading is false, has ended.
func emitAnnouncement(t *txn.Txn, system string, loading bool) error {
	sys := t.Config.Systems[system]
	choice := string(sys.OnExisting)
	if t.PactOf(system).PrimaryKey {
		choice = string(sys.OnInitialSync)
	}
	linkBy := lists.Map(lists.Strings(sys.LinkBy), value.Text)
	v := value.Map(map[string]value.Value{"loading": value.Bool(loading), "choice": value.Text(choice), "link_by": value.List(linkBy...)})
	return record.EmitAfter(t, system, plan.PolledOp(loadKey(t, system), v))
}

// finishIfShared ends the first load of a system once its first listing is read and its existing records are shared. It reports
// whether the load has ended.
func finishIfShared(t *txn.Txn, system string) (finished bool, err error) {
	if scanned, err := pollInitialScan(t, system); err != nil || !scanned {
		return false, err
	}
	// These are the waiting lists of the local records that have yet to be shared or linked.
	if open, err := has(t, system, model.ExistingWaiting, model.ExistingReleased, model.ExistingIndexed); err != nil || open {
		return false, err
	}
	own, err := ownAnnouncement(t, system)
	if err != nil {
		return false, err
	}
	if own.loading {
		if err := emitAnnouncement(t, system, false); err != nil {
			return false, err
		}
	}
	// Ask for another step, in which the tables that refer to this table can go on.
	t.WakeAt(t.Now)
	return true, update(t, system, func(st *state) { st.Finished = true })
}

// MayRead reports whether a system may process its records. A table must first have its links restored. That is needed after a
// lost or stale store, and is done when the table's generation equals the agent's. A system with a primary key must also wait
// for its turn. Any other system may always read.
func MayRead(t *txn.Txn, system string) (bool, error) {
	if t.Config.Systems[system].Capabilities.Table {
		if st, err := waits.LoadSystemState(t.Tx, system); err != nil || st.Generation != t.Self.Generation {
			return false, err
		}
	}
	if !t.PactOf(system).PrimaryKey {
		return true, nil
	}
	return hasTurn(t, system)
}

// hasTurn reports whether a table has been given its turn, or has already finished its first load.
func hasTurn(t *txn.Txn, system string) (bool, error) {
	st, err := loadExisting(t, system)
	return st.GetFinished() || phaseOf(st) == model.PhaseFirst, err
}

// advanceTable is [AdvanceExisting] for a table with a primary key. It gives the table its turn when awaitTurn allows that, or
// when the feed has shown no running load for maxTurnWait. It also ends the table's first load when all existing rows are
// shared.
func advanceTable(t *txn.Txn, system string, st *state) error {
	if finished, err := finishIfShared(t, system); err != nil || finished || phaseOf(st) == model.PhaseFirst {
		return err
	}
	feed, err := localfeed.GetFeed(t.Tx, t.PactOf(system).Name)
	if err != nil {
		return err
	}
	since, offset := st.GetWaitingMillis(), uint64(feed.Offset)
	// The wait starts anew if it has not begun, if the clock was set back, or if the feed has grown enough to show a running
	// load.
	if since == 0 || since > t.Now || offset >= st.GetWaitingOffset()+minLoadProgress {
		since = t.Now
		if err := update(t, system, func(st *state) { st.WaitingMillis, st.WaitingOffset = since, offset }); err != nil {
			return err
		}
	}
	if deadline := since + maxTurnWait.Milliseconds(); t.Now < deadline {
		if waits, err := awaitTurn(t, system); err != nil || waits {
			t.WakeAt(deadline)
			return err
		}
	}
	// Ask for another step, in which the other tables of this table's cycle can go on.
	t.WakeAt(t.Now)
	return update(t, system, func(st *state) { st.Phase = string(model.PhaseFirst) })
}

// firstOfCycle returns the table that goes first among system and the tables that form a cycle of foreign keys with it. That is
// the table whose record type has the smallest name.
func firstOfCycle(t *txn.Txn, system string) string {
	p, cycle := t.PactOf(system), []string{system}
	first, smallest := system, p.Record
	for next := 0; next < len(cycle); next++ {
		for to, target := range t.Config.Systems[cycle[next]].KeyTargets {
			if p.Precedes(to) {
				continue
			}
			if cycle = lists.Add(cycle, target); to < smallest {
				first, smallest = target, to
			}
		}
	}
	return first
}

// awaitTurn reports whether a table must still wait before it reads its rows. The table waits for three things, in this order:
//
//  1. The tables that it refers to, outside its cycle of foreign keys, have finished their first loads.
//  2. The first table of its cycle has its turn. The rows of a cycle wait for the listings of the cycle's other tables, so two
//     sites that each had the turn for one of the tables would wait for each other.
//  3. The hub has ordered the table's announcement, which awaitTurn emits at this point, and no earlier system is still
//     loading.
func awaitTurn(t *txn.Txn, system string) (bool, error) {
	p, targets := t.PactOf(system), t.Config.Systems[system].KeyTargets
	for i := range p.Fields {
		if to := p.Fields[i].To; targets[to] != "" && p.Precedes(to) {
			if st, err := loadExisting(t, targets[to]); err != nil || !st.GetFinished() {
				return true, err
			}
		}
	}
	if first := firstOfCycle(t, system); first != system {
		if ok, err := hasTurn(t, first); err != nil || !ok {
			return true, err
		}
	}
	own, err := announce(t, system)
	if err != nil || own.origin.IsZero() {
		return true, err
	}
	others, err := earlier(t, system, &own)
	for _, a := range others {
		if a.loading && own.loading {
			return true, err
		}
	}
	return false, err
}

// InitialSyncPolicy returns the policy for the existing rows of a table that differ from the shared rows. A table without a
// policy of its own mirrors the policy of its only partner, so that it does not matter which site goes first. For example, if
// the partner's local rows win, the pact's rows win here. The result is "" if neither side has such a policy.
func InitialSyncPolicy(t *txn.Txn, system string) (model.InitialSyncPolicy, error) {
	if own := t.Config.Systems[system].OnInitialSync; own != "" {
		return own, nil
	}
	partner, err := onlyPartner(t, system)
	return map[model.InitialSyncPolicy]model.InitialSyncPolicy{
		model.InitialSyncLocal: model.InitialSyncPact, model.InitialSyncPact: model.InitialSyncLocal, model.InitialSyncNewest: model.InitialSyncNewest,
	}[model.InitialSyncPolicy(partner.choice)], err
}

// onlyPartner returns the announcement of the only other system in the pact. It returns zero if the pact has more than two
// sites, or if the number of other systems with an announcement is not exactly one.
func onlyPartner(t *txn.Txn, system string) (a announcement, err error) {
	others, err := earlier(t, system, &a)
	if err != nil || len(others) != 1 || len(t.PactOf(system).Members) > 2 {
		return a, err
	}
	return others[0], nil
}
