package core

import (
	"bytes"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// OfferPart is a piece of what an agent brings to a hub of another epoch: one
// that was restored from a backup, or lost everything and began anew. The members
// together hold all that it had.
type OfferPart struct {
	Registers []crdt.Register // as they were read, whoever wrote them
	// Older is the ancestry of the epochs that they were read in; with the first
	// part.
	Older crdt.Lineage
	// Next names the place after this part; an Offered carries it.
	Next []byte
	// End: nothing follows. After is the op before the first that is to be
	// published; Held is how far older epochs were read.
	End   bool
	After crdt.OpID
	Held  []crdt.Position
}

// Offering reports whether a pact's offer is open: nothing is published or read
// meanwhile.
func Offering(tx store.Tx, name crdt.Pact) (bool, error) {
	f, err := inbox.GetFeed(tx, name)
	return f.Reseed.Active, err
}

// OfferStatus is how far an offer is.
type OfferStatus struct {
	Open           bool
	Taken, Refused uint64 // registers that the hub answered in this epoch
	Left           uint64 // that may be offered yet, at most; 0 if it is not open
}

// OfferOf returns how far a pact's offer is. While it is open that takes as long
// as reading everything that is left.
func OfferOf(tx store.Tx, name crdt.Pact) (out OfferStatus, err error) {
	f, err := inbox.GetFeed(tx, name)
	if err != nil {
		return out, err
	}
	out = OfferStatus{Open: f.Reseed.Active, Taken: f.Reseed.Accepted, Refused: f.Reseed.Refused}
	if out.Open {
		out.Left, err = inbox.Count(tx, name, f.Reseed.Next)
	}
	return out, err
}

// NextOffer returns the next part of an open offer, at most max registers of at
// most bytesMax by size, but at least one if there is any. What the hub is known to
// have is left out. Nothing of the new epoch was read since it was greeted, so what
// is held is what was held then.
func NextOffer(tx store.Tx, name crdt.Pact, most, bytesMax int, size func(*crdt.Op) int) (part OfferPart, open bool, err error) {
	f, err := inbox.GetFeed(tx, name)
	if err != nil || !f.Reseed.Active {
		return part, false, err
	}
	if len(f.Reseed.Next) == 0 {
		part.Older = f.Reseed.PrevLineage
	}
	part.Next, part.End = f.Reseed.Next, true
	at, total := crdt.Position{Epoch: f.Epoch, Offset: f.Reseed.Head}, 0
	err = inbox.Scan(tx, name, f.Reseed.Next, func(key []byte, r crdt.Register) error {
		if r.Origin.IsZero() || f.Lineage.Covers(at, r.Origin) {
			return nil
		}
		total += size(&r.Op)
		if n := len(part.Registers); n > 0 && (n >= most || total > bytesMax) {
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
		part.Held = f.PastEpochs
	}
	part.After, err = outbox.Predecessor(tx, name)
	return part, true, err
}

// afresh is the place in the feed of a new epoch. What was read of the old one is
// to be offered.
func afresh(f *inbox.Feed, e *Handshake) inbox.Feed {
	held := f.PastEpochs
	if f.CompleteThrough > 0 {
		held = append(held, crdt.Position{Epoch: f.Epoch, Offset: f.CompleteThrough})
	}
	return inbox.Feed{
		Epoch: e.Epoch, HandledIncarnation: f.HandledIncarnation, RestartMillis: f.RestartMillis, PastEpochs: held[max(0, len(held)-inbox.PastEpochsMax):],
		RestoreHead: min(f.RestoreHead, 1), // it goes on, of what older epochs had
		Reseed:      inbox.Reseed{Active: f.Epoch != 0, Head: e.Head, PrevLineage: f.Lineage},
	}
}

// offered takes the hub's answer to a part in.
func (s *step) offered(e ReseedAcked) error {
	f, err := inbox.GetFeed(s.tx, e.Pact)
	if err != nil || f.Epoch != e.Epoch || !f.Reseed.Active || bytes.Compare(e.Next, f.Reseed.Next) < 0 {
		return err // of another life, or known
	}
	f.Reseed.Accepted += uint64(max(e.Accepted, 0))
	f.Reseed.Refused += uint64(max(e.Refused, 0))
	f.Reseed.Next = e.Next
	if e.Done {
		f.Reseed = inbox.Reseed{Accepted: f.Reseed.Accepted, Refused: f.Reseed.Refused}
		s.send(e.Pact, true)
	}
	return inbox.PutFeed(s.tx, e.Pact, f)
}
