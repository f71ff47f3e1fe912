package links

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A follower is a further local ticket that receives the status and comments of a shared record, and sends nothing. For
// example, several customers' tickets may follow one bug.
//
// A follower is linked to a placeholder record, which has no lifecycle register and so is created nowhere. It has a link
// register, a shadow, holds and intents like any linked record. Only its values come from elsewhere: from the record that it
// follows.

// FollowerID returns the ID of the placeholder for a local record that follows the record id.
func FollowerID(t *txn.Txn, system string, key connectors.Key, id crdt.RecordID) crdt.RecordID {
	return txn.DeriveID(t, "follower", system, key, id.String())
}

// Follow makes a newly linked record a follower of f. If f is zero, the record is no follower. The caller must publish the link
// afterward, with [Emit].
func Follow(t *txn.Txn, system string, sh *shadow.Record, f shadow.Followed) error {
	if sh.Follows = f; !sh.IsFollower() {
		return nil
	}
	t.MarkShadowDirty(system, sh)
	return shadow.IndexFollower(t.Tx, system, sh)
}

// EnqueueFollowers enqueues a read of each follower of key's record.
func EnqueueFollowers(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsForKey(key) {
		ids, err := shadow.Followers(t.Tx, system, key.Record)
		if err != nil {
			return err
		}
		for _, id := range ids {
			if err := waits.EnqueueIfLinked(t, system, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// Unfollow ends a link as if an operator had unlinked the record, and adds reason to the journal. The record is usually a
// follower. No write of the record may be in flight.
func Unfollow(t *txn.Txn, system string, sh *shadow.Record, reason string) error {
	in, err := intents.Load(t, system, sh.ID)
	if err == nil && in != nil {
		err = intents.Delete(t, system, in)
	}
	if err != nil {
		return err
	}
	t.AddJournalLine(t.PactOf(system).Name, sh.ID, journal.Line{Kind: journal.Unlinked, System: system, Note: string(sh.Key) + " is no longer linked: " + reason})
	if err := UnlinkKeepingEntries(t, system, sh); err != nil {
		return err
	}
	return EmitUnlink(t, system, sh.ID, sh.Key)
}
