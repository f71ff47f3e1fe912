package core

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// When a user merges one local record into another, the survivor, the pact keeps both records. The
// survivor's collections then contain the entries of both: entries that the merge carried over are
// not exported again, and new entries of the merged record are written to the survivor. This
// differs from a MergeCommand, which merges two shared records.

const (
	tableSurvivor = '>' // system, merged record -> survivor
	tableMergedIn = '<' // system, survivor, merged record -> nothing
)

const survivorVersion = 1

// recordMerge notes that a record was merged into the one with the local key into. It
// returns the survivor, or zero if that is not synced.
func (t *step) recordMerge(system string, merged *shadow.Record, into connectors.Key) (crdt.RecordID, error) {
	var none crdt.RecordID
	if err := t.forgetMerge(system, merged.ID); err != nil {
		return none, err
	}
	id, _, err := t.recordByKey(system, into)
	if err != nil {
		return none, err
	}
	survivor, err := t.loadShadow(system, id)
	if err != nil {
		return none, err
	}
	h, _, err := t.loadHold(system, id, "")
	if err != nil {
		return none, err
	}
	if !isSynced(survivor) || id == merged.ID || h.Code == codeNotFound || h.Code == codeDenied {
		return none, nil
	}
	in, err := t.loadIntent(system, merged.ID)
	if err != nil {
		return none, err
	}
	// No read can confirm this write. If it added an entry, matchOwnEntry finds that in the
	// survivor.
	if in != nil && !in.awaitsDriver() {
		if err := t.deleteIntent(system, in); err != nil {
			return none, err
		}
	}
	if err := t.putMerge(system, merged.ID, id); err != nil {
		return none, err
	}
	return id, t.enqueueNow(system, keyItem(into))
}

// putMerge stores the survivor of a merged record.
func (t *step) putMerge(system string, merged, survivor crdt.RecordID) error {
	if err := t.forgetMerge(system, merged); err != nil {
		return err
	}
	w := pack.NewWriter(survivorVersion)
	w.Record(survivor)
	return errors.Join(
		t.tx.Set(pack.Key(tableSurvivor, system, string(merged[:])), w.Bytes()),
		t.tx.Set(pack.Key(tableMergedIn, system, string(survivor[:]), string(merged[:])), []byte{survivorVersion}))
}

// restoreMerge gives a rebuilt store the merge that its own absence register reports. It
// must be known before the survivor is read, or the copies there would count as new.
func (t *step) restoreMerge(system string, r *crdt.Register) error {
	a, _ := decodeAbsence(r)
	if r.Op.Author == t.author() || a.survivor.IsZero() || a.survivor == r.Op.Key.Record {
		return nil
	}
	return t.putMerge(system, r.Op.Key.Record, a.survivor)
}

// forgetMerge removes the note that a record was merged, if there is one.
func (t *step) forgetMerge(system string, id crdt.RecordID) error {
	survivor, err := t.survivorOf(system, id)
	if err != nil {
		return err
	}
	if survivor == id {
		return nil
	}
	return errors.Join(
		t.tx.Delete(pack.Key(tableSurvivor, system, string(id[:]))),
		t.tx.Delete(pack.Key(tableMergedIn, system, string(survivor[:]), string(id[:]))))
}

// survivorOf returns the record that id was merged into, or id itself.
func (t *step) survivorOf(system string, id crdt.RecordID) (crdt.RecordID, error) {
	b, ok, err := t.tx.Get(pack.Key(tableSurvivor, system, string(id[:])))
	if err != nil {
		return id, err
	}
	if !ok {
		return id, nil
	}
	r := pack.NewReader(b, survivorVersion)
	survivor := r.Record()
	return survivor, r.Close("survivor")
}

// currentKey returns the local key under which a record's entries are found now.
func (t *step) currentKey(system string, sh *shadow.Record) (connectors.Key, error) {
	id, err := t.survivorOf(system, sh.ID)
	if err != nil {
		return "", err
	}
	survivor, err := t.loadShadow(system, id)
	if !isSynced(survivor) {
		return sh.Key, err
	}
	return survivor.Key, err
}

// mergedInto returns the records that were merged into a survivor.
func (t *step) mergedInto(system string, survivor crdt.RecordID) (ids []crdt.RecordID, err error) {
	err = t.tx.Scan(pack.Key(tableMergedIn, system, string(survivor[:])), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		if len(parts[2]) != len(survivor) {
			return fmt.Errorf("merged record: %w", pack.ErrCorrupt)
		}
		ids = append(ids, crdt.RecordID([]byte(parts[2])))
		return nil
	})
	return ids, err
}

// rereadMergedInto queues a read of the records that were merged into one that stopped
// syncing. The reads find their new survivor, or that there is none.
func (t *step) rereadMergedInto(system string, survivor crdt.RecordID) error {
	ids, err := t.mergedInto(system, survivor)
	if err != nil {
		return err
	}
	for _, id := range ids {
		sh, err := t.loadShadow(system, id)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		if err := errors.Join(t.forgetMerge(system, id), t.enqueueNow(system, keyItem(sh.Key))); err != nil {
			return err
		}
	}
	return nil
}

// stopSyncing ends the absence holds and the merges of a record that is deleted, unlinked or out of
// scope.
func (t *step) stopSyncing(system string, id crdt.RecordID) error {
	return errors.Join(t.closeAbsenceHolds(system, id), t.forgetMerge(system, id), t.rereadMergedInto(system, id))
}

// ownsEntry reports whether an entry with the given parent belongs in v's collections.
func (t *step) ownsEntry(rc *recordCtx, parent []byte) (bool, error) {
	if len(parent) != len(rc.shadow.ID) {
		return false, nil
	}
	if crdt.RecordID(parent) == rc.shadow.ID {
		return true, nil
	}
	survivor, err := t.survivorOf(rc.system, crdt.RecordID(parent))
	return survivor == rc.shadow.ID, err
}

// mergedEntries returns the entries of the records that were merged into v's.
func (t *step) mergedEntries(rc *recordCtx, rule CollectionRule) ([]entry, error) {
	ids, err := t.mergedInto(rc.system, rc.shadow.ID)
	if err != nil {
		return nil, err
	}
	var out []entry
	for _, id := range ids {
		from := &recordCtx{system: rc.system, sys: rc.sys, pact: rc.pact, shadow: &shadow.Record{ID: id}}
		children, err := inbox.Children(t.tx, rc.pact.Name, id)
		if err != nil {
			return nil, err
		}
		for _, child := range children {
			e, ok, err := t.loadEntry(from, rule, child)
			if err != nil {
				return nil, err
			}
			old, err := t.beforeCutoff(from, child, e.atMillis)
			if err != nil {
				return nil, err
			}
			if ok && !old {
				out = append(out, e)
			}
		}
	}
	return out, nil
}

// skipCarriedEntry reports whether a merge carried c into v's record after it was synced
// as part of the merged record. An entry that was not synced yet is new to the survivor.
func (t *step) skipCarriedEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry) (bool, error) {
	if c.MergedFrom == "" {
		return false, nil
	}
	id, _, err := t.recordByKey(rc.system, c.MergedFrom)
	if err != nil {
		return false, err
	}
	sh, err := t.loadShadow(rc.system, id)
	if err != nil {
		return false, err
	}
	child := t.childIDOf(rc, l, c)
	if sh != nil {
		if err := t.discoverMerge(rc.system, sh); err != nil {
			return false, err
		}
		if linked, err := shadow.HasEntryLink(t.tx, rc.system, id, l.rule.Collection(), c.Key); err != nil || linked {
			return true, err
		}
		from := &recordCtx{system: rc.system, sys: rc.sys, pact: rc.pact, shadow: sh}
		if old, err := t.beforeCutoff(from, child, millis(c.At)-rc.clockAhead.Milliseconds()); err != nil || old {
			return true, err
		}
	}
	if c.Author.Self { // a copy, which is never exported
		_, err := t.matchOwnEntry(rc, l, c)
		return true, err
	}
	r, err := t.desiredRegister(rc.childKey(l.rule.Field(), child, pact.FieldEntry))
	if err != nil {
		return false, err
	}
	parent, exported := entryParent(rc.pact, &r)
	if !exported || parent == rc.shadow.ID {
		return false, nil
	}
	if _, linked, err := shadow.EntryLinkOf(t.tx, rc.system, parent, child); err != nil || linked {
		return true, err
	}
	// The entry link was lost with a store. Without it, the entry would be written back as a copy.
	t.usedBytes += opOverheadBytes
	return true, shadow.PutEntryLink(t.tx, rc.system, parent, &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: child, AtMillis: millis(c.At), CreatedHere: true})
}

// discoverMerge queues a read of a record whose entries appear in another, unless the
// merge is known. A system need not list a merged record as changed.
func (t *step) discoverMerge(system string, sh *shadow.Record) error {
	survivor, err := t.survivorOf(system, sh.ID)
	if err != nil {
		return err
	}
	if survivor != sh.ID || !isSynced(sh) {
		return nil
	}
	return errors.Join(t.wakeMissing(system, sh.Key), t.enqueueNow(system, keyItem(sh.Key)))
}
