package links

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file recovers the links of a table after the agent's store was lost or restored from a backup. A table with a log, which
// is the database's own list of its changes, publishes no shadow digests. Its database keeps a position instead, which says how
// far the feed was written to the table, and how far the table's log was read. The position also lists the unsettled records,
// for which that is not true, such as held records. [CurrentPosition] computes the position.
//
// A lost or stale store recovers in three steps:
//
//  1. The driver loads the position from the database; see [HandlePositionLoaded].
//  2. [AdvanceRecovery] restores the implied links, which follow from a row's key and have no link register. It queues a read
//     of every linked row.
//  3. Each read is compared with the position; see [plan.Planner.ShadowDigest]. [EndRecovery] follows the last read.

const (
	// maxUnsettled limits the records that a position lists. With more unsettled records, the database keeps its
	// previous position.
	maxUnsettled = 4000
	// fewTables is the number of tables in a pact that may each read maxUnsettled ops of the outbox for their
	// positions.
	fewTables = 32
	// maxRecoveredPerStep limits the records of one step of a recovery.
	maxRecoveredPerStep = 250
)

// CurrentPosition returns the position that the database of a table is to store now. The result has no encoded position while
// the table is recovering, has a write in doubt, or has too many unsettled records.
func CurrentPosition(t *txn.Txn, system string) (out model.Position, err error) {
	p := t.PactOf(system)
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || p == nil {
		return out, err
	}
	// A table that has kept a position before may still have to load it, so it is settled only in the store's generation.
	// Settled means that the result stays accurate until the table or its records change.
	if !t.KeepsPosition(system) {
		return model.Position{Settled: st.Generation == t.Self.Generation}, nil
	}
	feed, err := localfeed.GetFeed(t.Tx, p.Name)
	isRecovering := st.Generation != t.Self.Generation || st.RecoveryMillis != 0
	if err != nil || !feed.Ready() || feed.Reseed.Active || isRecovering {
		return out, err
	}
	// There is no position either while the table's rows are being compared after a restore.
	if checking, err := waits.IsCheckingRestore(t, system); err != nil || checking {
		return out, err
	}
	open, err := intents.List(t.Tx, system)
	if err != nil {
		return out, err
	}
	var ids []crdt.RecordID
	for _, in := range open {
		if in.Ambiguous() {
			return out, nil
		}
		ids = append(ids, in.Record)
	}
	// No write is in doubt, so the store knows the outcome of every write that has ended.
	out.Resolved = true
	unsettled, busy, err := listUnsettled(t, system)
	// ListedMillis is 0 until the table has been listed once.
	if err != nil || busy || st.ListedMillis == 0 {
		return out, err
	}
	pactID := t.Config.Keyring.PactID(p.Name)
	position := &agentv1.TablePosition{
		Pact: pactID[:], System: system, Binding: t.BindingOf(system).Revision(), Cursor: st.Cursor, Feed: table.EncodePosition(feed.Cursor()),
	}
	ids = append(ids, unsettled...)
	slices.SortFunc(ids, model.CompareIDs)
	for _, id := range slices.Compact(ids) {
		linked, err := localfeed.HasShadow(t.Tx, system, id)
		if err != nil {
			return out, err
		}
		if linked {
			position.Unsettled = append(position.Unsettled, id[:])
		} else {
			position.Unlinked = append(position.Unlinked, id[:])
		}
	}
	out.Settled = len(ids) == 0
	out.Encoded, err = proto.Marshal(position)
	return out, err
}

// listUnsettled returns the records of a system that are queued or held, wait for an encryption key, or have unacknowledged
// ops. busy is true if there are too many such records, or if they cannot be listed now.
func listUnsettled(t *txn.Txn, system string) (ids []crdt.RecordID, busy bool, err error) {
	p := t.PactOf(system)
	if keys, err := localfeed.CountKeyWaits(t.Tx, p.Name); err != nil || keys.CatchUp > 0 {
		return nil, true, err
	}
	// Each table reads the whole outbox, so the tables of a pact with many tables wait until the outbox is short.
	if st, err := outbox.GetState(t.Tx, p.Name); err != nil || len(p.Related) > fewTables && st.Len*uint64(len(p.Related)) > fewTables*maxUnsettled {
		return nil, true, err
	}
	// These shared records wait for the decision whether existing records are copied or linked, and are in no queue.
	if parked, err := has(t, system, model.ExistingIncoming); err != nil || parked {
		return nil, true, err
	}
	if ids, busy, err = waits.SharedRecords(t.Tx, system, maxUnsettled); err != nil || busy {
		return nil, true, err
	}
	err = waits.EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if ids = append(ids, h.Record); len(ids) > maxUnsettled {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return nil, true, err
	}
	sealed, err := localfeed.ListKeyWaits(t.Tx, p.Name, "", maxUnsettled)
	if err != nil {
		return nil, true, err
	}
	for _, w := range sealed {
		ids = append(ids, w.Register.Record)
	}
	unsent, err := outbox.Unacked(t.Tx, p.Name, 0, maxUnsettled)
	for i := range unsent {
		if key := &unsent[i].Op.Key; key.Type == p.Record && key.Record != crdt.LeaseRecord() {
			ids = append(ids, key.Record)
		}
	}
	// A list that has reached its limit may be incomplete.
	return ids, len(ids) > maxUnsettled || max(len(sealed), len(unsent)) == maxUnsettled, err
}

// RecoveryOf returns whether a table is recovering. Once the table's position is loaded, the result also has the position's
// cursor.
func RecoveryOf(t *txn.Txn, system string) (r model.Recovery, err error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	// RecoveryMillis is the time at which links were last restored, and is 0 once the recovery has ended.
	if err != nil || st.RecoveryMillis == 0 {
		return r, err
	}
	saved, err := record.LoadRecovery(t, system)
	return model.Recovery{Active: true, Loaded: saved != nil, Since: saved.GetPosition().GetCursor()}, err
}

// HandlePositionLoaded stores the position that a recovery waits for. A position that is missing or belongs to another sync
// counts as the start of the feed.
func HandlePositionLoaded(t *txn.Txn, e event.PositionLoaded) error {
	p := t.PactOf(e.System)
	if r, err := RecoveryOf(t, e.System); err != nil || p == nil || !r.Active || r.Loaded {
		return err
	}
	position, pactID := new(agentv1.TablePosition), t.Config.Keyring.PactID(p.Name)
	if proto.Unmarshal(e.Position, position) != nil || !bytes.Equal(position.Pact, pactID[:]) || position.System != e.System {
		position = nil
	}
	return record.SaveRecovery(t, e.System, &agentv1.TableRecovery{Generation: t.Self.Generation, Position: position, LastMark: e.LastMark})
}

// AdvanceRecovery restores the links of a table if the store is new or stale. If the table has implied links, it also publishes
// the table link, the single link register that stands for all of them. ready is true if the system may go on syncing. The feed
// must be caught up.
func AdvanceRecovery(t *txn.Txn, system string) (ready bool, err error) {
	if !t.Config.Systems[system].Capabilities.Table {
		return true, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	implies := mayImplyLinks(t, system)
	if err != nil || st.Generation == t.Self.Generation && st.ImpliesLinks == implies {
		return err == nil, err
	}
	link, err := Register(t, system, crdt.TableRecord())
	if err != nil {
		return false, err
	}
	// implied is true if an earlier run has published the table link, whereas implies says whether links are implied from now
	// on. A table has links to restore if they were implied, or if it keeps a position and a stale store still has links.
	if _, implied := t.OpenLink(&link); st.Generation != t.Self.Generation {
		linked, _, err := shadow.Count(t.Tx, system)
		if err != nil {
			return false, err
		}
		if implied || linked > 0 && t.KeepsPosition(system) {
			if done, err := restoreLinks(t, system, implied); err != nil || !done {
				return false, err
			}
		}
	}
	// If another agent of this site has written the table link, this agent must not overwrite it, and so implies no links.
	if implies = implies && !t.IsOfOtherAgent(&link); implies {
		if err := emitNoKey(t, system, crdt.TableRecord()); err != nil {
			return false, err
		}
	}
	return true, waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.Generation, st.ImpliesLinks = t.Self.Generation, implies })
}

// restoreLinks does the next batch of step 2 of a recovery; see the top of this file. done is true if no records are left.
// implied is true if the table has implied links.
func restoreLinks(t *txn.Txn, system string, implied bool) (done bool, err error) {
	if err := waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.RecoveryMillis = t.Now }); err != nil {
		return false, err
	}
	r, err := record.LoadRecovery(t, system)
	if err != nil || r == nil {
		return false, err
	}
	p := t.PactOf(system)
	ids, err := localfeed.RecordIDs(t.Tx, p.Name, p.Record, r.After, maxRecoveredPerStep)
	if err != nil || len(ids) == 0 {
		return err == nil, err
	}
	for _, id := range ids {
		sh, err := t.LoadShadow(system, id)
		if err == nil && sh == nil && implied {
			sh, err = restoreImplied(t, system, id, r.Position)
		}
		if err == nil && sh != nil {
			err = waits.EnqueueKey(t, system, sh.Key)
		}
		if err != nil {
			return false, err
		}
	}
	r.After = ids[len(ids)-1][:]
	t.WakeAt(t.Now)
	return false, record.SaveRecovery(t, system, r)
}

// restoreImplied restores the implied link of a shared record that certainly had its row, and returns the new shadow. at is the
// loaded position. It returns nil for any other shared record. Such a record is later matched by its key, so that a different
// row with that key is not merged with it.
func restoreImplied(t *txn.Txn, system string, id crdt.RecordID, at *agentv1.TablePosition) (*shadow.Record, error) {
	if link, err := Register(t, system, id); err != nil || !link.IsZero() {
		return nil, err
	}
	key, own, err := deriveKey(t, system, id)
	if err != nil || key == "" {
		return nil, err
	}
	if had, err := hadRow(t, system, id, own, at); err != nil || !had {
		return nil, err
	}
	if _, taken, err := t.RecordByKey(system, key); err != nil || taken {
		return nil, err
	}
	// Generation 0 says that the shadow's fields have yet to be recovered.
	return Link(t, system, id, key, 0)
}

// hadRow reports whether a table had the row of a shared record at the position at, or later. It is false if the table is known
// to have applied the record's delete. The argument own is true if the record's ID shows that this table has shared the record.
func hadRow(t *txn.Txn, system string, id crdt.RecordID, own bool, at *agentv1.TablePosition) (bool, error) {
	p := t.PactOf(system)
	life, err := t.Life(p, id)
	if err != nil || life.IsZero() || plan.IsListed(at.GetUnlinked(), id) {
		return false, err
	}
	if plan.IsListed(at.GetUnsettled(), id) {
		return true, nil
	}
	feed, err := localfeed.GetFeed(t.Tx, p.Name)
	lifeApplied := plan.WasApplied(&t.Env, &feed, system, &life, at)
	if err != nil || !plan.IsValidDelete(&life) {
		// A lifecycle without a base is the op that first shared the record, and no undelete.
		isFirstSharedHere := own && life.Op.Base == crdt.Base{}
		return lifeApplied || isFirstSharedHere, err
	}
	// The record is deleted in the pact. Its lifecycle no longer shows when it was shared, but its first key field does.
	first, err := t.DesiredRegister(plan.RegisterKey(p, id, p.Key[0]))
	if err != nil || lifeApplied {
		return false, err
	}
	created := plan.WasApplied(&t.Env, &feed, system, &first, at)
	return created || own, err
}

// IsPresumed reports whether the link of a row was restored from a position alone, and no read has confirmed it. If such a row
// is missing, it may never have been created.
func IsPresumed(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	sh, err := t.ShadowByKey(system, key)
	if err != nil || sh == nil || sh.Generation != 0 {
		return false, err
	}
	if link, err := Register(t, system, sh.ID); err != nil || !link.IsZero() {
		return false, err
	}
	life, err := t.Life(t.PactOf(system), sh.ID)
	return !plan.CameFrom(&t.Env, system, &life.Op), err
}

// EndRecovery ends the recovery of a table once all its rows are read. beganMillis is the time at which the search for linked
// rows that the table no longer has began. A search that began before the links were restored does not count.
func EndRecovery(t *txn.Txn, system string, beganMillis int64) error {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	awaitsReads := st.RecoveryMillis != 0 && st.Generation == t.Self.Generation // The recovery is in step 3.
	beganTooEarly := beganMillis < min(st.RecoveryMillis, t.Now)
	if !awaitsReads || beganTooEarly || st.ListedMillis == 0 {
		return nil
	}
	if unread, err := waits.HasUnreadLinked(t, system); err != nil || unread {
		return err
	}
	if unread, err := waits.HasUnreadUnlinked(t, system); err != nil || unread {
		return err
	}
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.RecoveryMillis = 0 })
}

// IsRecovering reports whether a table may still have rows whose links are not restored.
func IsRecovering(t *txn.Txn, system string) (bool, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	return st.RecoveryMillis != 0 || t.KeepsPosition(system) && st.Generation != t.Self.Generation, err
}
