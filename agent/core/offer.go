package core

import (
	"bytes"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// ReseedPart is a piece of what an agent brings to a hub of another epoch: one
// that was restored from a backup, or lost everything and began anew. The members
// together hold all that it had.
type ReseedPart struct {
	Registers []crdt.Register // as they were read, whoever wrote them
	// OldLineage is the ancestry of the epochs that they were read in; with the first
	// part.
	OldLineage crdt.Lineage
	// Next names the place after this part; an Offered carries it.
	Next []byte
	// End: nothing follows. After is the op before the first that is to be
	// published; Held is how far older epochs were read.
	End     bool
	After   crdt.OpID
	Covered []crdt.Position
}

// ReseedOpen reports whether a pact's offer is open: nothing is published or read
// meanwhile.
func ReseedOpen(tx store.Tx, name crdt.Pact) (bool, error) {
	f, err := inbox.GetFeed(tx, name)
	return f.Reseed.Active, err
}

// ReseedStatus is how far an offer is.
type ReseedStatus struct {
	Open              bool
	Accepted, Refused uint64 // registers that the hub answered in this epoch
	Remaining         uint64 // that may be offered yet, at most; 0 if it is not open
}

// ReseedStatusOf returns how far a pact's offer is. While it is open that takes as long
// as reading everything that is left.
func ReseedStatusOf(tx store.Tx, name crdt.Pact) (out ReseedStatus, err error) {
	f, err := inbox.GetFeed(tx, name)
	if err != nil {
		return out, err
	}
	out = ReseedStatus{Open: f.Reseed.Active, Accepted: f.Reseed.Accepted, Refused: f.Reseed.Refused}
	if out.Open {
		out.Remaining, err = inbox.Count(tx, name, f.Reseed.Next)
	}
	return out, err
}

// NextReseedPart returns the next part of an open offer, at most max registers of at
// most bytesMax by size, but at least one if there is any. What the hub is known to
// have is left out. Nothing of the new epoch was read since it was greeted, so what
// is held is what was held then.
func NextReseedPart(tx store.Tx, name crdt.Pact, maxRegisters, maxBytes int, size func(*crdt.Op) int) (part ReseedPart, open bool, err error) {
	f, err := inbox.GetFeed(tx, name)
	if err != nil || !f.Reseed.Active {
		return part, false, err
	}
	if len(f.Reseed.Next) == 0 {
		part.OldLineage = f.Reseed.PrevLineage
	}
	part.Next, part.End = f.Reseed.Next, true
	at, total := crdt.Position{Epoch: f.Epoch, Offset: f.Reseed.Head}, 0
	err = inbox.Scan(tx, name, f.Reseed.Next, func(key []byte, r crdt.Register) error {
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
	if f.Reseed.Refused == 0 { // else it is not all there
		part.Covered = f.PastEpochs
	}
	part.After, err = outbox.Predecessor(tx, name)
	return part, true, err
}

// feedForNewEpoch is the place in the feed of a new epoch. What was read of the old one is
// to be offered.
func feedForNewEpoch(f *inbox.Feed, e *Handshake) inbox.Feed {
	covered := f.PastEpochs
	if f.CompleteThrough > 0 {
		covered = append(covered, crdt.Position{Epoch: f.Epoch, Offset: f.CompleteThrough})
	}
	return inbox.Feed{
		Epoch: e.Epoch, HandledIncarnation: f.HandledIncarnation, RestartMillis: f.RestartMillis, PastEpochs: covered[max(0, len(covered)-inbox.PastEpochsMax):],
		RestoreHead: min(f.RestoreHead, 1), // it goes on, of what older epochs had
		Reseed:      inbox.Reseed{Active: f.Epoch != 0, Head: e.Head, PrevLineage: f.Lineage},
	}
}

// handleReseedAck takes the hub's answer to a part in.
func (s *step) handleReseedAck(e ReseedAcked) error {
	f, err := inbox.GetFeed(s.tx, e.Pact)
	if err != nil || f.Epoch != e.Epoch || !f.Reseed.Active || bytes.Compare(e.Next, f.Reseed.Next) < 0 {
		return err // of another life, or known
	}
	f.Reseed.Accepted += uint64(max(e.Accepted, 0))
	f.Reseed.Refused += uint64(max(e.Refused, 0))
	f.Reseed.Next = e.Next
	if e.Done {
		f.Reseed = inbox.Reseed{Accepted: f.Reseed.Accepted, Refused: f.Reseed.Refused}
		s.requestPublish(e.Pact, true)
	}
	return inbox.PutFeed(s.tx, e.Pact, f)
}
