package pactrows

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Ending describes the syncs and systems that have ended. All fields are required.
type Ending struct {
	Site      crdt.Site // of the agent
	NowMillis int64
	IsOver    func(crdt.Pact) bool
	// IsConfigured reports whether a system still has a binding.
	IsConfigured func(system string) bool
	// KeepTrace is record.KeepTrace.
	KeepTrace func(tx store.Tx, system string, sh *shadow.Record, trace shadow.Trace) error
}

// Retire keeps the links of the pacts that are over as [shadow.Former] links and as traces, which [Erase] leaves. A system that has only
// lost its binding keeps its links, but they get traces too. Retire does so once for each system. The agent must not be running.
func Retire(db store.Store, e Ending) error {
	var due []*retirement
	systemsOf := map[uint32][]string{} // the systems that have had each revision of a binding
	err := db.View(func(tx store.Tx) error {
		return table.BoundSystems.Range().Scan(tx, func(key table.Key, bound *agentv1.BoundSystem) error {
			r := &retirement{Ending: e, system: key.Text(0), pact: crdt.Pact(bound.Pact), lineage: shadow.Lineage(bound.Lineage)}
			if r.lineage == "" || r.lineage.IsAlone() || !e.IsOver(r.pact) && (bound.Source == nil || e.IsConfigured(r.system)) {
				return nil
			}
			due = append(due, r)
			versions, err := journal.ListBindings(tx, r.system)
			for _, v := range versions {
				systemsOf[v.Revision] = append(systemsOf[v.Revision], r.system)
			}
			return err
		})
	})
	for i := 0; err == nil && i < len(due); i++ {
		err = due[i].run(db, systemsOf)
	}
	return err
}

// retirement is the part of Retire for one system.
type retirement struct {
	Ending
	system  string
	pact    crdt.Pact
	lineage shadow.Lineage
}

// run keeps the unlinked records first, because their shared records may have been linked to others since.
func (r *retirement) run(db store.Store, systemsOf map[uint32][]string) error {
	linked, unlinked := shadow.KeyRanges(r.system)
	if !r.IsOver(r.pact) {
		return r.runForBinding(db, systemsOf)
	}
	err := visitRows(db, unlinked, func(tx store.Tx, row table.Key) error {
		key := connectors.Key(row.Text(1))
		id, _, err := shadow.UnlinkedFrom(tx, r.system, key)
		if err != nil {
			return err
		}
		return PutFormer(tx, r.system, key, shadow.Former{Record: id, State: shadow.FormerUnlinked})
	})
	if err != nil {
		return err
	}
	err = visitRows(db, linked, func(tx store.Tx, row table.Key) error {
		return r.keepLink(tx, connectors.Key(row.Text(1)), systemsOf)
	})
	if err != nil {
		return err
	}
	return db.Update(func(tx store.Tx) error {
		return table.BoundSystems.At(r.system).Put(tx, &agentv1.BoundSystem{Pact: string(r.pact), Behind: true})
	})
}

// runForBinding is run for a system whose pact goes on.
func (r *retirement) runForBinding(db store.Store, systemsOf map[uint32][]string) error {
	linked, _ := shadow.KeyRanges(r.system)
	err := visitRows(db, linked, func(tx store.Tx, row table.Key) error {
		sh, life, err := loadLink(tx, r.system, connectors.Key(row.Text(1)))
		if err != nil || sh == nil {
			return err
		}
		return r.keepTrace(tx, sh, r.isCopy(&life, systemsOf))
	})
	if err != nil {
		return err
	}
	return db.Update(func(tx store.Tx) error {
		return table.BoundSystems.At(r.system).Put(tx, &agentv1.BoundSystem{Pact: string(r.pact), Lineage: string(r.lineage), Behind: true})
	})
}

// isCopy reports whether another system has shared the record with the lifecycle register life.
func (r *retirement) isCopy(life *crdt.Register, systemsOf map[uint32][]string) bool {
	origins := systemsOf[life.Op.Binding] // if they are unknown, no system waits for another
	return !life.IsZero() && life.Op.Author.Site != r.Site || len(origins) > 0 && !slices.Contains(origins, r.system)
}

func (r *retirement) keepTrace(tx store.Tx, sh *shadow.Record, isCopy bool) error {
	if sh.State().IsDetached() { // the local record is gone
		return nil
	}
	return r.KeepTrace(tx, r.system, sh, shadow.Trace{Copy: isCopy && !sh.IsFollower(), Retired: true})
}

func (r *retirement) keepLink(tx store.Tx, key connectors.Key, systemsOf map[uint32][]string) error {
	sh, life, err := loadLink(tx, r.system, key)
	if err != nil || sh == nil {
		return err
	}
	at, err := shadow.RowKey(tx, r.system, sh.ID)
	if err != nil {
		return err
	}
	f := shadow.Former{Record: sh.Shared(), State: shadow.FormerPaused, Follows: sh.Follows.System, Created: sh.Created, EndedMillis: r.NowMillis}
	f.Accounts = sh.Accounts.Keys()
	switch state := sh.State(); {
	case state == shadow.Synced:
		f.State, f.Exempt = shadow.FormerSynced, sh.Exempt
	case !state.IsDetached() && !state.IsDeletedElsewhere() && !sh.IsFollower():
		f.State = shadow.FormerExcluded
	}
	if f.Requested, err = shadow.IsSelected(tx, r.system, key); err != nil {
		return err
	}
	f.Copy = sh.IsFollower() || r.isCopy(&life, systemsOf)
	if f.CutoffMillis, err = r.cutoffOf(tx, at, sh); err != nil {
		return err
	}
	if err := r.keepTrace(tx, sh, f.Copy); err != nil {
		return err
	}
	if err := r.addEntries(tx, sh.ID, &f); err != nil {
		return err
	}
	if err := PutFormerKey(tx, r.system, sh, f); err != nil {
		return err
	}
	return PutFormer(tx, r.system, key, f)
}

// addEntries sets f.Originals and f.Copies.
func (r *retirement) addEntries(tx store.Tx, id crdt.RecordID, f *shadow.Former) error {
	f.Originals = map[string]int64{}
	for _, collection := range connectors.StandardCollections() {
		links, err := shadow.EntryLinks(tx, r.system, id, collection)
		if err != nil {
			return err
		}
		for _, e := range links {
			switch {
			case e.Gone:
			case e.Superseded: // a correction follows it, so it must not count as outdated
				f.AddCopy(&shadow.EntryLink{Collection: collection, Key: e.Key})
			case !e.CreatedHere:
				f.AddCopy(&e)
			case collection == connectors.Comments && e.OriginalMillis != 0:
				f.Originals[e.Key] = e.OriginalMillis
			}
		}
	}
	return nil
}

// loadLink returns the shadow of a local record, which is nil if it has none, and the lifecycle register of its shared record.
func loadLink(tx store.Tx, system string, key connectors.Key) (_ *shadow.Record, life crdt.Register, _ error) {
	id, _, err := shadow.ByKey(tx, system, key)
	if err != nil {
		return nil, life, err
	}
	sh, linked, err := localfeed.Shadow(tx, system, id)
	if err != nil || !linked {
		return nil, life, err
	}
	at, err := shadow.RowKey(tx, system, id)
	if err != nil {
		return nil, life, err
	}
	life, err = localfeed.Register(tx, at.Sibling(crdt.FieldLifecycle))
	return sh, life, err
}

// CountReceived returns the number of local records that are linked to a record which another site has shared in a pact. site is the agent's.
func CountReceived(tx store.Tx, site crdt.Site, name crdt.Pact) (n int, err error) {
	systems, err := SystemsOf(tx, name)
	for i := 0; err == nil && i < len(systems); i++ {
		linked, _ := shadow.KeyRanges(systems[i])
		err = tx.Scan(linked, linked, func(row, _ []byte) error {
			sh, life, err := loadLink(tx, systems[i], connectors.Key(table.Key(row).Text(1)))
			if sh != nil && !sh.State().IsDetached() && !life.IsZero() && life.Op.Author.Site != site {
				n++
			}
			return err
		})
	}
	return n, err
}

// cutoffOf returns shadow.Former.CutoffMillis. The keys of the pact are gone, so the time of the register stands for its value.
func (r *retirement) cutoffOf(tx store.Tx, at crdt.Key, sh *shadow.Record) (int64, error) {
	if adopted, err := r.lineage.ByKey(sh.Key).Load(tx); err != nil || adopted.Record == sh.Shared() {
		return adopted.CutoffMillis, err
	}
	cutoff, err := localfeed.Register(tx, at.Sibling(crdt.CutoffField(r.Site, r.system)))
	return cutoff.Op.Stamp.Millis(), err
}

// PutFormer stores the former link of a local record for the sync that replaces that of a system. It does nothing after [Retire].
func PutFormer(tx store.Tx, system string, key connectors.Key, f shadow.Former) error {
	bound, err := table.BoundSystems.At(system).Load(tx)
	if err != nil || bound.Lineage == "" {
		return err
	}
	lineage := shadow.Lineage(bound.Lineage)
	if err := lineage.Alone().ByKey(key).Put(tx, f); err != nil {
		return err
	}
	return lineage.Put(tx, key, f)
}
