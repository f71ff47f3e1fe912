package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file repeats the links and unlinks that a restore has lost, from the pair keys in the records; see pair_key.go. A link
// becomes a former link of both records, which their next reads adopt. The keys may be read in any order, because the latest
// key of a record wins.

// RestorePair applies the pair key of a record that was just read, if the key is newer than all that the store and the pact have.
// It returns the facts about the record's latest pair. If ready is false, the record must be read again later, and not be synced now.
func RestorePair(t *txn.Txn, system string, rec *connectors.Record) (facts plan.HandLink, ready bool, _ error) {
	if !hasPairKeys(t, system) {
		return facts, true, nil
	}
	own := pairEnd{system, rec.Key}
	latest, err := loadPair(t, own)
	if err != nil {
		return facts, false, err
	}
	if p := decodePair(t, own, rec.PairKey); p.millis > latest.millis && t.Self.IsRecovered() && !rec.Deleted {
		if ready, err := mayRestorePair(t, &p); err != nil || !ready {
			return facts, false, err
		}
		if err := restorePair(t, &p); err != nil {
			return facts, false, err
		}
		latest = p
	}
	if !latest.isUnlinked(own) {
		facts = plan.HandLink{Millis: latest.millis, KeepsTexts: latest.keepsTexts}
	}
	return facts, true, nil
}

// mayRestorePair reports whether the store has the whole feed, and no write is in flight for a link that p may end.
func mayRestorePair(t *txn.Txn, p *pair) (bool, error) {
	feed, err := localfeed.GetFeed(t.Tx, t.PactOf(p.ends[0].system).Name)
	if err != nil || !feed.Ready() || feed.Offset < min(feed.Head, feed.RestoreHead) {
		return false, err
	}
	for _, end := range p.ends {
		ids, err := affectedRecords(t, p, end)
		if err != nil {
			return false, err
		}
		for _, id := range ids {
			if in, err := intents.Load(t, end.system, id); err != nil || in != nil && in.AwaitsDriver() {
				return false, err
			}
		}
	}
	return true, nil
}

// affectedRecords returns the shared record of p, and the record that end is linked to or was unlinked from.
func affectedRecords(t *txn.Txn, p *pair, end pairEnd) ([]crdt.RecordID, error) {
	id, known, err := t.RecordByKey(end.system, end.key)
	if err == nil && !known {
		id, known, err = shadow.UnlinkedFrom(t.Tx, end.system, end.key)
	}
	if !known {
		return []crdt.RecordID{p.record}, err
	}
	return []crdt.RecordID{p.record, id}, err
}

// isInBackup reports whether an earlier run has written one of the link registers of p after the time of p. The pact then has the
// link or the unlink already, or whatever has replaced it.
func isInBackup(t *txn.Txn, p *pair) (bool, error) {
	for _, end := range p.ends {
		ids, err := affectedRecords(t, p, end)
		if err != nil {
			return false, err
		}
		for _, id := range ids {
			r, err := Register(t, end.system, id)
			if err != nil {
				return false, err
			}
			if !r.IsZero() && r.Op.Author != t.Author() && r.Op.Stamp.Millis()+t.Self.AheadMillis > p.millis {
				return true, nil
			}
		}
	}
	return false, nil
}

// restorePair makes the store agree with p, except for an end that has a newer pair.
func restorePair(t *txn.Txn, p *pair) error {
	inBackup, err := isInBackup(t, p)
	if err != nil {
		return err
	}
	var replaced [2]bool
	for i, end := range p.ends {
		latest, err := loadPair(t, end)
		if err != nil {
			return err
		}
		isFollowed := p.follows && i == originalEnd
		if replaced[i] = latest.millis > p.millis && !isFollowed; !replaced[i] && !isFollowed {
			if err := savePair(t, p, i); err != nil {
				return err
			}
		}
	}
	for i := range p.ends {
		switch {
		case inBackup, replaced[i]:
		case p.unlinked[i]:
			err = restoreUnlink(t, p, p.ends[i])
		case replaced[1-i]:
		case p.isEnded(), p.follows && i == originalEnd:
			err = restoreOriginal(t, p, i)
		default:
			err = restoreLink(t, p, i)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreUnlink unlinks an end of p from whatever the store links it to.
func restoreUnlink(t *txn.Txn, p *pair, end pairEnd) error {
	sh, err := t.ShadowByKey(end.system, end.key)
	if err != nil {
		return err
	}
	if sh != nil {
		return repeatUnlink(t, end.system, sh)
	}
	if _, _, err := shadow.DropUnlinked(t.Tx, end.system, end.key); err != nil {
		return err
	}
	// An unlink in the shared record's own link register also prevents a new copy. A newer link may need that register.
	r, err := Register(t, end.system, p.record)
	if err != nil {
		return err
	}
	waiting, err := isClaimed(t, end.system, p.record, end.key)
	if err != nil {
		return err
	}
	if p.follows || !r.IsZero() || waiting {
		return EmitUnlink(t, end.system, UnlinkMarkerID(t, end.system, end.key), end.key)
	}
	return EmitUnlink(t, end.system, p.record, end.key)
}

// repeatUnlink ends the link sh as an operator's unlink does. It does nothing if sh is nil.
func repeatUnlink(t *txn.Txn, system string, sh *shadow.Record) error {
	if sh == nil {
		return nil
	}
	if err := record.MarkUnshared(t, system, sh.ID); err != nil {
		return err
	}
	if _, err := endStaleLink(t, system, sh); err != nil {
		return err
	}
	return EmitUnlink(t, system, sh.ID, sh.Key)
}

// restoreOriginal has the end i of p shared again, if the shared record began with that end and the store has nothing about it.
// Without this, a bug that was shared only for the sake of a follower would not be shared again.
func restoreOriginal(t *txn.Txn, p *pair, i int) error {
	end := p.ends[i]
	ids, err := affectedRecords(t, p, end)
	if err != nil || len(ids) > 1 || !isOriginal(t, end, p.record) {
		return err
	}
	if f, err := storedFormer(t, end.system, end.key); err != nil || f.State != shadow.FormerNone {
		return err
	}
	return awaitLink(t, end, shadow.Former{Record: p.record})
}

// restoreLink has the end i of p linked to the shared record of p. It ends the links that the lost link had replaced.
func restoreLink(t *txn.Txn, p *pair, i int) error {
	end := p.ends[i]
	sh, err := t.ShadowByKey(end.system, end.key)
	if err != nil || sh != nil && sh.Shared() == p.record && sh.IsFollower() == p.follows {
		return err
	}
	if err := repeatUnlink(t, end.system, sh); err != nil {
		return err
	}
	f := shadow.Former{Record: p.record, Copy: i == linkedEnd, Exempt: i == linkedEnd, CutoffMillis: p.cutoffMillis}
	if p.follows {
		f.Follows = shadow.SystemName(t.Config.Site, p.ends[originalEnd].system)
	} else if err := unlinkRivals(t, end, p.record); err != nil {
		return err
	}
	if err := ClearUnlink(t, end.system, end.key); err != nil {
		return err
	}
	return awaitLink(t, end, f)
}

// unlinkRivals unlinks the other records in the system of end that are linked to the shared record id, or wait for that link.
func unlinkRivals(t *txn.Txn, end pairEnd, id crdt.RecordID) error {
	sh, err := t.LoadShadow(end.system, id)
	if err != nil {
		return err
	}
	if err := repeatUnlink(t, end.system, sh); err != nil {
		return err
	}
	waiting, err := shadow.ListUnlinked(t.Tx, end.system, id)
	if err != nil {
		return err
	}
	for _, rival := range waiting {
		f, err := storedFormer(t, end.system, rival.Key)
		if err != nil {
			return err
		}
		if rival.Key == end.key || f.Follows != "" {
			continue
		}
		if _, _, err := shadow.DropUnlinked(t.Tx, end.system, rival.Key); err != nil {
			return err
		}
		if err := EmitUnlink(t, end.system, UnlinkMarkerID(t, end.system, rival.Key), rival.Key); err != nil {
			return err
		}
	}
	return nil
}

// awaitLink stores f as the lost link of end, and queues the read that adopts it.
func awaitLink(t *txn.Txn, end pairEnd, f shadow.Former) error {
	f.State, f.EndedMillis = shadow.FormerLost, t.Now
	lineage := t.Config.Systems[end.system].Lineage
	if err := lineage.ByKey(end.key).Put(t.Tx, f); err != nil {
		return err
	}
	if f.Follows == "" { // a follower does not take the place of a copy
		if err := lineage.ByRecord(f.Record).Put(t.Tx, f); err != nil {
			return err
		}
	}
	if err := shadow.PutUnlinked(t.Tx, end.system, f.Record, shadow.Unlinked{Key: end.key}); err != nil {
		return err
	}
	return waits.EnqueueKey(t, end.system, end.key)
}

// isClaimed reports whether a pair key has shown that the shared record id belongs to another record of the system than key.
func isClaimed(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (bool, error) {
	f, err := t.Config.Systems[system].Lineage.ByRecord(id).Load(t.Tx)
	if err != nil || f.State != shadow.FormerLost {
		return false, err
	}
	waiting, err := shadow.ListUnlinked(t.Tx, system, id)
	return slices.ContainsFunc(waiting, func(u shadow.Unlinked) bool { return u.Key != key }), err
}
