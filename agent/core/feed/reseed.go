package feed

import (
	"bytes"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// ReseedPart is one part of the state that an agent uploads to a hub in a new epoch, that is, a hub that was restored from a
// backup or has lost its data. Together, the members have everything that the hub had. The driver sends the results of
// [NextReseedPart] until the hub has acknowledged the last part.
type ReseedPart struct {
	Registers []crdt.Register // as received, from any author
	// OldLineage is the lineage of the epochs in which the registers were received. Only the first
	// part has it.
	OldLineage crdt.Lineage
	// Next is the position after this part. event.ReseedAcked returns it.
	Next []byte
	// End is true for the last part. Only the last part has After and Covered.
	End bool
	// After is the op that precedes the first op in the outbox.
	After crdt.OpID
	// Covered lists the positions up to which the agent has read older epochs.
	Covered []crdt.Position
}

// ReseedOpen reports whether a pact is being reseeded. Meanwhile the agent neither publishes nor
// reads the feed.
func ReseedOpen(tx store.Tx, name crdt.Pact) (bool, error) {
	f, err := localfeed.GetFeed(tx, name)
	return f.Reseed.Active, err
}

// ReseedStatus is the progress of a reseed.
type ReseedStatus struct {
	Open              bool
	Accepted, Refused uint64 // registers that the hub acknowledged in this epoch
	Remaining         uint64 // upper bound of the registers left to send; 0 unless Open
}

// ReseedStatusOf returns the progress of a pact's reseed. While the reseed is open, it scans all
// remaining registers.
func ReseedStatusOf(tx store.Tx, name crdt.Pact) (out ReseedStatus, err error) {
	f, err := localfeed.GetFeed(tx, name)
	if err != nil {
		return out, err
	}
	out = ReseedStatus{Open: f.Reseed.Active, Accepted: f.Reseed.Accepted, Refused: f.Reseed.Refused}
	if out.Open {
		out.Remaining, err = localfeed.Count(tx, name, f.Reseed.Next)
	}
	return out, err
}

// NextReseedPart returns the next part of a reseed. open is false if the pact is not being reseeded.
//
// A part has at most maxRegisters registers, and at most maxBytes as measured by size, but at least one register if any is left.
// Registers that the hub is known to have are skipped. The new epoch's feed is not read during a reseed, so the local feed is as
// it was at the handshake.
func NextReseedPart(tx store.Tx, name crdt.Pact, maxRegisters, maxBytes int, size func(*crdt.Op) int) (part ReseedPart, open bool, err error) {
	f, err := localfeed.GetFeed(tx, name)
	if err != nil || !f.Reseed.Active {
		return part, false, err
	}
	if len(f.Reseed.Next) == 0 {
		part.OldLineage = f.Reseed.PrevLineage
	}
	part.Next, part.End = f.Reseed.Next, true
	at, total := crdt.Position{Epoch: f.Epoch, Offset: f.Reseed.Head}, 0
	err = localfeed.ScanSigned(tx, name, f.Reseed.Next, func(key []byte, r crdt.Register) error {
		// Skip a version that has no position in any feed, or that the hub's backup included.
		if r.Origin.IsZero() || f.Lineage.Covers(at, r.Origin) {
			return nil
		}
		total += size(&r.Op)
		if n := len(part.Registers); n > 0 && (n >= maxRegisters || total > maxBytes) {
			part.Next, part.End = key, false
			return store.ErrStop
		}
		part.Registers = append(part.Registers, r)
		return nil
	})
	if err != nil || !part.End {
		return part, true, err
	}
	// If the hub has refused registers, it does not have all that the agent has read, so the agent claims no coverage.
	if f.Reseed.Refused == 0 {
		part.Covered = f.PastEpochs
	}
	part.After, err = outbox.Predecessor(tx, name)
	return part, true, err
}

// feedForNewEpoch returns the feed state for a new epoch. It opens a reseed if an older epoch was
// read.
//
// RestoreHead is the offset up to which records may exist in a system without a link, or 0 if the store was never restored. An
// offset of the old epoch means nothing in the new epoch, so only the fact that it was not 0 is kept.
func feedForNewEpoch(f *localfeed.Feed, e *event.Handshake) localfeed.Feed {
	covered := f.PastEpochs
	// CompleteThrough is the last head that the agent reached in the old epoch. The local feed is complete only up to there.
	if f.CompleteThrough > 0 {
		covered = append(covered, crdt.Position{Epoch: f.Epoch, Offset: f.CompleteThrough})
	}
	return localfeed.Feed{
		Epoch: e.Epoch, HandledIncarnation: f.HandledIncarnation, RestartMillis: f.RestartMillis, PastEpochs: covered[max(0, len(covered)-localfeed.PastEpochsMax):],
		RestoreHead: min(f.RestoreHead, 1), // records of older epochs may still exist without a link
		Reseed:      localfeed.Reseed{Active: f.Epoch != 0, Head: e.Head, PrevLineage: f.Lineage},
		Keys:        localfeed.KeyCutoff{ClosedVersion: f.Keys.ClosedVersion},
	}
}

// HandleReseedAcked records the hub's acknowledgment of a reseed part.
func HandleReseedAcked(t *txn.Txn, e event.ReseedAcked) error {
	f, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil || f.Epoch != e.Epoch || !f.Reseed.Active || bytes.Compare(e.Next, f.Reseed.Next) < 0 {
		return err // from another epoch, or a duplicate
	}
	f.Reseed.Accepted += uint64(max(e.Accepted, 0))
	f.Reseed.Refused += uint64(max(e.Refused, 0))
	f.Reseed.Next = e.Next
	if e.Done {
		f.Reseed = localfeed.Reseed{Accepted: f.Reseed.Accepted, Refused: f.Reseed.Refused}
		t.RequestPublish(e.Pact, true)
	}
	return localfeed.PutFeed(t.Tx, e.Pact, f)
}
