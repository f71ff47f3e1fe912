package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file decides when a record gets a pair key; see pair_key.go.

// NotePair has pair keys written for the linked record rec, unless its link has keys already or needs none. A link needs none if
// it connects an original with the copy that the agent has created for it, and was never unlinked. Deciding this after each read
// covers every way in which a link can be made.
func NotePair(t *txn.Txn, system string, rec *connectors.Record, sh *shadow.Record) error {
	if !hasPairKeys(t, system) || sh.State() != shadow.Synced {
		return nil
	}
	own := pairEnd{system, sh.Key}
	latest, err := loadPair(t, own)
	if err != nil {
		return err
	}
	if latest.millis == 0 && (isOriginal(t, own, sh.ID) || isCreatedCopy(t, system, rec, sh.ID)) {
		return nil
	}
	if latest.record == sh.Shared() && !latest.isUnlinked(own) {
		return nil
	}
	// After a restore, the other record may have a key that shows a newer link.
	if waiting, err := IsRebuildingElsewhere(t, system, sh.Shared()); err != nil || waiting {
		return err
	}
	p, err := pairOf(t, system, sh)
	if err != nil || p.millis == 0 {
		return err
	}
	if !p.follows {
		if err := writePairKey(t, &p, originalEnd); err != nil {
			return err
		}
	}
	return writePairKey(t, &p, linkedEnd)
}

// NoteUnlink has a pair key written that records the unlink of sh. Call it before the link ends. The other record gets that key
// only in place of an earlier key.
func NoteUnlink(t *txn.Txn, system string, sh *shadow.Record) error {
	if !hasPairKeys(t, system) {
		return nil
	}
	p, err := pairOf(t, system, sh)
	if err != nil || p.millis == 0 {
		return err
	}
	own := slices.Index(p.ends[:], pairEnd{system, sh.Key})
	p.unlinked[own] = true
	theirs, err := loadPair(t, p.ends[1-own])
	if err != nil {
		return err
	}
	if theirs.millis != 0 && !p.follows {
		if err := writePairKey(t, &p, 1-own); err != nil {
			return err
		}
	}
	return writePairKey(t, &p, own)
}

// pairOf describes the link sh as of now. It returns the zero pair if no other system has the shared record.
func pairOf(t *txn.Txn, system string, sh *shadow.Record) (none pair, _ error) {
	p := pair{record: sh.Shared(), follows: sh.IsFollower(), millis: t.Now}
	var shadows [2]*shadow.Record
	p.ends[linkedEnd], shadows[linkedEnd] = pairEnd{system, sh.Key}, sh
	for _, other := range sameType(t, system) {
		if other == system || p.follows && shadow.SystemName(t.Config.Site, other) != sh.Follows.System {
			continue
		}
		theirs, err := t.LoadShadow(other, p.record)
		if err != nil {
			return none, err
		}
		// Among several systems, the system with the original is preferred.
		if theirs != nil && (shadows[originalEnd] == nil || isOriginal(t, pairEnd{other, theirs.Key}, p.record)) {
			p.ends[originalEnd], shadows[originalEnd] = pairEnd{other, theirs.Key}, theirs
		}
	}
	if shadows[originalEnd] == nil {
		return none, nil
	}
	for i, end := range p.ends {
		latest, err := loadPair(t, end)
		if err != nil {
			return none, err
		}
		p.millis = max(p.millis, latest.millis+1) // the clock may have been set back
		if p.follows {
			continue
		}
		cutoff, err := cutoffOf(t, end.system, p.record)
		if err != nil {
			return none, err
		}
		p.cutoffMillis, p.keepsTexts = max(p.cutoffMillis, cutoff), p.keepsTexts || hasKeptText(t.PactOf(system), shadows[i])
	}
	if isOriginal(t, p.ends[linkedEnd], sh.ID) {
		slices.Reverse(p.ends[:])
	}
	return p, nil
}

// cutoffOf returns the time up to which another tool had synced the entries of a record, or 0.
func cutoffOf(t *txn.Txn, system string, id crdt.RecordID) (int64, error) {
	r, err := t.DesiredRegister(plan.RegisterKey(t.PactOf(system), id, crdt.CutoffField(t.Config.Site, system)))
	if err != nil || r.IsZero() {
		return 0, err
	}
	switch list, _ := t.Open(&r.Op); {
	case list.Kind() != value.KindList || list.Len() == 0:
		return 0, nil
	case list.Len() > 1 && list.At(1).Kind() == value.KindBytes: // it lists the entries up to the time of the pairing
		return r.Op.Stamp.Millis() + t.Self.AheadMillis, nil
	default:
		return list.At(0).AsInt(), nil
	}
}

// hasKeptText reports whether a local text stands for a shared text that it has never had.
func hasKeptText(p *pact.Pact, sh *shadow.Record) bool {
	return slices.ContainsFunc(sh.Fields.Keys(), func(f crdt.Field) bool {
		return plan.IsText(p, f) && sh.Field(f).Unshared == shadow.UnsharedInitial && !sh.Field(f).Version.ID.IsZero()
	})
}

// isOriginal reports whether the ID of a shared record follows from a local key, in this sync or in an ended sync.
func isOriginal(t *txn.Txn, end pairEnd, id crdt.RecordID) bool {
	p := t.PactOf(end.system)
	return t.RecordID(end.system, end.key) == id || slices.ContainsFunc(t.Config.Ended, func(ended model.EndedPact) bool {
		return namesRecord(t, p, t.EndedCorrelation(&ended, p, end.system, end.key), id)
	})
}

// isCreatedCopy reports whether the agent has created rec for the shared record id. Without correlation keys, the account decides.
func isCreatedCopy(t *txn.Txn, system string, rec *connectors.Record, id crdt.RecordID) bool {
	return rec.CreatedBy.Self && (!t.Config.Systems[system].Capabilities.Correlation || namesRecord(t, t.PactOf(system), rec.Correlation, id))
}

// namesRecord reports whether a correlation key stands for id, in the pact p or in an ended pact.
func namesRecord(t *txn.Txn, p *pact.Pact, correlation string, id crdt.RecordID) bool {
	return t.Correlation(p, id) == correlation || slices.ContainsFunc(t.Config.Ended, func(ended model.EndedPact) bool {
		return t.EndedCorrelatedID(&ended, p, correlation) == id
	})
}

// olderLinksBatch is the number of links that one step of ReadOlderLinks visits.
const olderLinksBatch = 256

// ReadOlderLinks queues one read of each linked record that is not an original, once in the life of a store. [NotePair] thus sees
// the links from before pair keys existed. Each call handles one batch.
func ReadOlderLinks(t *txn.Txn, system string) error {
	if !hasPairKeys(t, system) {
		return nil
	}
	row := pairRow(pairEnd{system: system}, "") // its Digest is the last key that was visited
	progress, err := row.Load(t.Tx)
	if err != nil || progress.GetOutcome() == agentv1.NoteOutcome_NOTE_OUTCOME_SHOWN {
		return err
	}
	var keys []connectors.Key
	err = shadow.Keys(t.Tx, system, new(connectors.Key(progress.GetDigest())), func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == olderLinksBatch {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		id, _, err := t.RecordByKey(system, key)
		if err == nil && !isOriginal(t, pairEnd{system, key}, id) {
			err = waits.EnqueueRevision(t, system, key, "", false, model.CauseOther)
		}
		if err != nil {
			return err
		}
	}
	if len(keys) < olderLinksBatch {
		return row.Put(t.Tx, &agentv1.NoteTask{Outcome: agentv1.NoteOutcome_NOTE_OUTCOME_SHOWN})
	}
	t.WakeAt(t.Now)
	return row.Put(t.Tx, &agentv1.NoteTask{Digest: string(keys[len(keys)-1]), Outcome: agentv1.NoteOutcome_NOTE_OUTCOME_SKIPPED})
}
