// Package localfeed stores the state that an agent has received from the hub: the position in each
// pact's feed, a log of the signed batches, and for each record a row with the newest version of every register. That
// row also holds the record's shadows and its positions in the outbox. Its functions operate on a [store.Tx] and
// make no sync decisions.
//
// Within agent, it may import keys/keyring, store, shadow, table and wait.
package localfeed

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Feed is the agent's position in one pact's feed. The zero Feed has never connected to a hub.
type Feed struct {
	Epoch crdt.Epoch
	// Offset is the last offset received. Head is the last known end of the feed.
	Offset, Head crdt.Offset
	// MaxHead is the greatest Head in this epoch. A node that lags reports a lesser one.
	MaxHead crdt.Offset
	Lineage crdt.Lineage
	// CaughtUp reports whether the feed has been read to its head since the first connection, the
	// last epoch change, or the last detected restore of this store. No local edits are captured
	// until then.
	CaughtUp bool
	// HandledIncarnation is the newest incarnation of this agent that the hub knew and this store
	// did not, and for which recovery has already run.
	HandledIncarnation uint64
	// RestoreHead is the feed's head when this store was found to be restored from a backup, or 0
	// if it never was. Records from offsets up to it, or from older epochs, may already exist in a
	// system.
	RestoreHead crdt.Offset
	// CompleteThrough is the newest head in this epoch to which the feed was read. The local feed is
	// complete only up to there. The feed omits a version that was replaced, so until the head is
	// reached, the local feed may have neither that version nor its replacement.
	CompleteThrough crdt.Offset
	// PastEpochs holds the final CompleteThrough of older epochs.
	PastEpochs []crdt.Position
	Reseed     Reseed
	// RestartMillis is when the agent last started, or 0 during the first run with this store.
	RestartMillis int64
	// FirstHead is the head at the first handshake since the agent started, or 0 if that was in
	// another epoch. No earlier run has read beyond it.
	FirstHead crdt.Offset
	Keys      KeyCutoff
}

// KeyCutoff records for which of a pact's removed keys the local feed is complete.
type KeyCutoff struct {
	// CaughtUpVersion is the pact's version when the feed was last read to its head in this epoch, and
	// CaughtUpMillis is when that first happened. Both are 0 until then.
	CaughtUpVersion uint32
	CaughtUpMillis  int64
	// ClosedVersion means that keys which were removed up to this version can add no op, not even
	// through a reseed. It is kept across epochs.
	ClosedVersion uint32
}

// PastEpochsMax limits the length of Feed.PastEpochs.
const PastEpochsMax = 64

// Reseed is the progress of uploading the agent's registers to a hub with a new epoch. The new
// epoch's feed is not read while the reseed is active.
type Reseed struct {
	Active      bool
	Next        []byte       // store key at which to resume; empty at the start
	Head        crdt.Offset  // head of the feed at the handshake
	PrevLineage crdt.Lineage // lineage reported by the previous epoch's hub
	// Accepted and Refused count the hub's results for the uploaded registers. They are kept after
	// the reseed ends.
	Accepted, Refused uint64
}

// HeadUnknown is the value of Feed.Head from the agent's start until its first handshake.
const HeadUnknown = crdt.Offset(1) << 62

// HeadKnown reports whether a hub has reported the feed's head since the agent started.
func (f Feed) HeadKnown() bool { return f.Head != HeadUnknown }

// Ready reports whether the pact's records may be read and written. See Feed.CaughtUp.
func (f Feed) Ready() bool { return f.CaughtUp && f.HeadKnown() }

// Complete reports whether the local feed has all that the hub had at Offset, and nothing newer.
func (f Feed) Complete() bool { return f.Ready() && !f.Reseed.Active && f.Offset >= f.MaxHead }

// Cursor returns the position from which to subscribe.
func (f Feed) Cursor() crdt.Position { return crdt.Position{Epoch: f.Epoch, Offset: f.Offset} }

// GetFeed returns the position in a pact's feed, or the zero Feed if none is stored.
func GetFeed(tx store.Tx, pact crdt.Pact) (Feed, error) { return feeds.At(string(pact)).Load(tx) }

// Pacts returns the pacts that have a stored feed.
func Pacts(tx store.Tx) (pacts []crdt.Pact, err error) {
	err = feeds.Range().Keys(tx, func(key table.Key) error {
		pacts = append(pacts, crdt.Pact(key.Text(0)))
		return nil
	})
	return pacts, err
}

// PutFeed stores the position in a pact's feed.
func PutFeed(tx store.Tx, pact crdt.Pact, f Feed) error { return feeds.At(string(pact)).Put(tx, f) }

// Receiver stores registers from the feed of one pact within one transaction. Call Close after the last.
type Receiver struct {
	Usage
	tx   store.Tx
	pact crdt.Pact
	rows map[*crdt.Batch]loggedBatch // the row of the log for the ops of each batch, or for the unsigned ones
}

// NewReceiver returns a Receiver with the stored usage of a pact.
func NewReceiver(tx store.Tx, pact crdt.Pact) (*Receiver, error) {
	usage, err := GetUsage(tx, pact)
	return &Receiver{Usage: usage, tx: tx, pact: pact, rows: map[*crdt.Batch]loggedBatch{}}, err
}

// Close stores the usage.
func (rc *Receiver) Close() error { return PutUsage(rc.tx, rc.pact, rc.Usage) }

// Put is like [Receiver.Put] for a single register.
func Put(tx store.Tx, r *crdt.Register) (changed bool, err error) {
	rec, err := OpenRecord(tx, &r.Op.Key)
	if err != nil {
		return false, err
	}
	rc, err := NewReceiver(tx, r.Op.Key.Pact)
	if err != nil {
		return false, err
	}
	if changed, err = rc.Put(rec, r, new(crdt.Register), 0); err != nil {
		return false, err
	}
	return changed, rc.Close()
}

// Put merges next into its register of r with crdt.Join and reports whether the version changed. It sets old, which must be zero,
// to the previous version. position is that of next in the outbox, or 0. A tombstone, which the caller must have validated,
// erases the record.
func (rc *Receiver) Put(r Record, next, old *crdt.Register, position uint64) (changed bool, err error) {
	key := &next.Op.Key
	if r.Erased() && !key.Field.SurvivesErasure() {
		return false, nil
	}
	if !r.Erased() && key.Field.IsTombstone() {
		if err := r.erase(*key, &rc.Usage); err != nil {
			return false, err
		}
	}
	found, err := r.find(key)
	if err != nil {
		return false, err
	}
	existed, batch := found != nil, position/PageSize
	if existed {
		if err := found.load(r.tx, key, old); err != nil {
			return false, err
		}
	}
	if existed && (crdt.Join(old, next) == old || next.Compare(old) == 0 && next.Origin == old.Origin) {
		return false, nil
	}
	switch changed = !existed || next.Compare(old) != 0; {
	case !changed:
		batch = found.batch
	case position == 0:
		if batch, err = rc.appendToLog(&next.Op); err != nil {
			return false, err
		}
	}
	if err := r.cancelEchoes(key.Pact, func(*version) bool { return true }); err != nil {
		return false, err
	}
	v := r.newVersion(next, batch)
	if err := r.put(key, &v, existed); err != nil {
		return false, err
	}
	if err := r.save(); err != nil || !changed {
		return false, err
	}
	rc.replace(old, next)
	return true, updateIndexes(r.tx, old, next)
}

// updateIndexes is called after the version next has replaced old, which may be zero.
func updateIndexes(tx store.Tx, old, next *crdt.Register) error {
	if err := updateBucket(tx, old, next); err != nil {
		return err
	}
	key := &next.Op.Key
	conflictOf, isConflict := key.Field.ConflictOf()
	if key.Field.IsConflict() && key.Record != crdt.LeaseRecord() {
		if err := indexConflict(tx, next); err != nil {
			return err
		}
	}
	if key.Field == crdt.FieldLifecycle || isConflict && conflictOf == crdt.FieldLifecycle {
		return closeDuplicateLifecycles(tx, key.Sibling(crdt.FieldLifecycle))
	}
	return nil
}

// indexConflict updates the index of open conflict records. A record that cannot be decoded counts
// as open.
func indexConflict(tx store.Tx, r *crdt.Register) error {
	row := table.OpenConflicts.At(keyParts(r.Op.Key)...)
	c, malformed := crdt.DecodeConflict(&r.Op)
	switch {
	case malformed != nil:
		return row.Put(tx, &agentv1.OpenConflict{})
	case c.State == crdt.ConflictResolved:
		return row.Delete(tx)
	}
	return row.Put(tx, &agentv1.OpenConflict{LosingSite: string(c.Loser.Author.Site), SinceMillis: c.Winner.Stamp.Millis()})
}

// CountConflicts returns the number of open conflict records of a pact. It reads one row for each.
func CountConflicts(tx store.Tx, pact crdt.Pact) (int, error) {
	return table.OpenConflicts.Range(string(pact)).Count(tx)
}

// AddChild records that child belongs to parent.
func AddChild(tx store.Tx, pact crdt.Pact, parent, child crdt.RecordID) error {
	return table.Children.At(string(pact), table.ID(parent), table.ID(child)).Put(tx, nil)
}

// Children returns the known children of parent, ordered by ID.
func Children(tx store.Tx, pact crdt.Pact, parent crdt.RecordID) ([]crdt.RecordID, error) {
	return table.Children.Range(string(pact), table.ID(parent)).IDs(tx)
}
