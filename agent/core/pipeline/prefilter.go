package pipeline

import (
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// A listing may name thousands of tickets of which a sync shares only a few. This file saves the reads of the other tickets, by
// judging the summary that the listing has of each ticket.
//
// A summary here is the few fields that a listing shows of a record, and not the summary of an attestation.

// NeedsNoRead reports whether the summary of a listed record shows that a read would change nothing. Two things must hold. First,
// the record is not to be shared: it does not match the binding, is shared only on request, or was last changed before notBefore.
// Second, the agent has no other business with the record, such as a link or a hold.
//
// The result is false in case of doubt. NeedsNoRead never admits a record. Only plan.Admit does, after a read.
func NeedsNoRead(t *txn.Txn, system string, item connectors.Item, notBefore time.Time) (bool, error) {
	sys, s := t.Config.Systems[system], item.Summary
	if s == nil || item.Deleted != nil {
		return false, nil
	}
	if p := t.PactOf(system); p == nil || len(p.Key) > 0 {
		// With a natural key every record must be read, so that it enters the index of natural keys. That index keeps the agent from
		// creating a second record with the same key.
		return false, nil
	}
	old := !s.Updated.IsZero() && s.Updated.Before(notBefore)
	isExcluded := func() bool { return sys.Excludes != nil && sys.Excludes(s.Fields) }
	if !old && !sys.Manual && !isExcluded() {
		return false, nil
	}
	if own, err := mayBeOwnCopy(t, system, s); err != nil || own {
		return false, err
	}
	// A subtask may be shared because its parent is, even if it does not match the binding itself.
	if follows, err := refs.MayFollow(t, system, item.Key, s.Fields); err != nil || follows {
		return false, err
	}
	known, err := isKnownKey(t, system, item.Key)
	return !known && err == nil, err
}

// mayBeOwnCopy reports whether the agent may have created a record without learning its key. Such a record is synced even if it
// does not match the binding.
func mayBeOwnCopy(t *txn.Txn, system string, s *connectors.Summary) (bool, error) {
	// The summary shows that the agent has not created the record: it has another creator, or lacks a correlation key.
	if s.Foreign {
		return false, nil
	}
	// The agent's account may be a person's account. That person's tickets from before the system was first connected are not
	// copies. The agent can trust its time of connection only once it has the feed, because the store may replace a lost store.
	feed, err := localfeed.GetFeed(t.Tx, t.PactOf(system).Name)
	if err != nil {
		return false, err
	}
	times, err := intents.LoadBackfillTimes(t, system)
	if err != nil {
		return false, err
	}
	const clockMargin = 24 * time.Hour
	earlier := !s.Updated.IsZero() && s.Updated.Add(clockMargin).UnixMilli() < times.GetConnectedMillis()
	return !earlier || !feed.Ready(), nil
}

// isKnownKey reports whether the store has anything about a local record that a read may have to update.
func isKnownKey(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	for _, name := range append([]string{system}, t.Config.Systems[system].Peers...) {
		// A peer is another project of the same binding, from which the record may have moved.
		if _, linked, err := t.RecordByKey(name, key); err != nil || linked {
			return linked, err
		}
	}
	if queued, err := waits.ReadPending(t.Tx, system, key); err != nil || queued {
		return queued, err
	}
	if _, held, err := waits.LoadHold(t, system, t.RecordID(system, key), ""); err != nil || held {
		return held, err
	}
	if selected, err := shadow.IsSelected(t.Tx, system, key); err != nil || selected {
		return selected, err
	}
	if erased, err := txn.ErasedRecordOf(t, system, key); err != nil || !erased.IsZero() {
		return true, err
	}
	if f, err := links.FormerLink(t, system, key); err != nil || f.State != shadow.FormerNone {
		return true, err
	}
	// A record is awaited if another record refers to it, and waits for it to be shared.
	return refs.IsAwaited(t, system, key)
}

// SelectForBackfill stores that a backfill has selected an old unlinked record, so that it is shared despite its age. The selection
// outlasts the job, because a brake may hold the record for longer. A record that is shared only on request is not selected, and
// neither is a trial record, which was made to test the sync.
func SelectForBackfill(t *txn.Txn, system string, rec *connectors.Record) error {
	sys := t.Config.Systems[system]
	needsMark := func() bool { return sys.PredatesBackfill(rec) && !sys.Manual && !rec.IsTrial() }
	if _, linked, err := t.RecordByKey(system, rec.Key); err != nil || linked || !needsMark() {
		return err
	}
	return shadow.Select(t.Tx, system, rec.Key)
}
