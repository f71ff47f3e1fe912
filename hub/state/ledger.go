package state

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// LedgerState is a pact's ledger and what the hub records about it. It is immutable.
type LedgerState struct {
	*ledger.Ledger
	// Erased is set once the pact's data is deleted. The ledger stays, and keeps the name in use.
	Erased bool

	creator crdt.Site // the site whose quota the ledger counts against
	// invitedIn is the epoch in which an invitation created the ledger. It is 0 if the first version
	// arrived complete, as it does at a rebuilt hub.
	invitedIn crdt.Epoch
	charges   map[crdt.Site]int // bytes that each calling site has added

	// Derived by finish.
	bytes  int // of all entries
	digest [sha256.Size]byte
	expiry int64 // of the invitation that expires first, or math.MaxInt64
}

// Bytes returns the size of the ledger's entries.
func (s *LedgerState) Bytes() int { return s.bytes }

// finish sets the derived fields of a new or changed state. No site stays charged for more than the
// whole ledger, which shrinks when proposals and invitations are dropped.
func (s *LedgerState) finish(entries []ledger.Entry) {
	s.bytes, s.expiry, s.charges = entryBytes(entries), math.MaxInt64, maps.Clone(s.charges)
	for site, n := range s.charges {
		s.charges[site] = min(n, s.bytes)
	}
	for _, inv := range s.Invitations {
		s.expiry = min(s.expiry, inv.ExpiresMillis)
	}
	s.digest = sha256.Sum256(s.encode(entries))
}

func entryBytes(entries []ledger.Entry) (n int) {
	for _, e := range entries {
		n += len(e)
	}
	return n
}

// Ledgers is the set of all ledgers. It is immutable; Apply replaces it.
type Ledgers struct {
	byName map[crdt.Pact]*LedgerState
	expiry int64 // the earliest of all ledgers
	erased int
	bySite func() map[crdt.Site][]crdt.Pact // computed at the first call
}

func newLedgers(byName map[crdt.Pact]*LedgerState) *Ledgers {
	ls := &Ledgers{byName: byName, expiry: math.MaxInt64}
	for _, s := range byName {
		ls.expiry = min(ls.expiry, s.expiry)
		if s.Erased {
			ls.erased++
		}
	}
	ls.bySite = sync.OnceValue(ls.indexSites)
	return ls
}

// NamesOf returns the sorted names of the ledgers in which a version, a proposal or an invitation names
// a site. The site has no view of any other ledger, and has written no op in its pact. The result must
// not be modified.
func (ls *Ledgers) NamesOf(site crdt.Site) []crdt.Pact { return ls.bySite()[site] }

func (ls *Ledgers) indexSites() map[crdt.Site][]crdt.Pact {
	bySite := map[crdt.Site][]crdt.Pact{}
	for _, name := range ls.Names() {
		add := func(sites ...crdt.Site) {
			for _, site := range sites {
				if names := bySite[site]; len(names) == 0 || names[len(names)-1] != name {
					bySite[site] = append(names, name)
				}
			}
		}
		s := ls.Get(name)
		for _, v := range slices.Concat(s.Versions, s.Proposals) {
			add(v.Pact.Members...)
		}
		for _, inv := range s.Invitations {
			add(inv.Site, inv.Signer.Site)
		}
	}
	return bySite
}

// Get returns the ledger of a pact, or nil.
func (ls *Ledgers) Get(name crdt.Pact) *LedgerState { return ls.byName[name] }

// Names returns the sorted names of all ledgers, including those that have no version yet.
func (ls *Ledgers) Names() []crdt.Pact { return lists.SortedKeys(ls.byName) }

// NumErased returns the number of erased pacts. It never decreases within an epoch.
func (ls *Ledgers) NumErased() int { return ls.erased }

// with returns ls with another state for a pact, or without the pact if s is nil.
func (ls *Ledgers) with(name crdt.Pact, s *LedgerState) *Ledgers {
	byName := make(map[crdt.Pact]*LedgerState, len(ls.byName)+1)
	maps.Copy(byName, ls.byName)
	if byName[name] = s; s == nil {
		delete(byName, name)
	}
	return newLedgers(byName)
}

// encode returns the stored form of the ledger.
func (s *LedgerState) encode(entries []ledger.Entry) []byte {
	b := make([]byte, 0, s.bytes+4*len(entries)+256)
	b = command.AppendFixed64(command.AppendBytes(append(b, boolByte(s.Erased)), s.creator), uint64(s.invitedIn))
	b = binary.AppendUvarint(b, uint64(len(s.charges)))
	for _, site := range lists.SortedKeys(s.charges) {
		b = binary.AppendUvarint(command.AppendBytes(b, site), uint64(s.charges[site]))
	}
	for _, e := range entries {
		b = command.AppendBytes(b, e)
	}
	return b
}

func decodeLedger(name crdt.Pact, b []byte) (*LedgerState, error) {
	r := command.NewReader(b)
	s := &LedgerState{
		Erased: r.Bool(), creator: crdt.Site(r.String(crdt.NameBytesMax)), invitedIn: crdt.Epoch(r.Fixed64()),
		charges: map[crdt.Site]int{},
	}
	for range r.Uvarint(uint64(r.Len())) {
		site := crdt.Site(r.String(crdt.NameBytesMax))
		s.charges[site] = int(r.Uvarint(math.MaxInt32))
	}
	var entries []ledger.Entry
	for r.Ok() && r.Len() > 0 {
		entries = append(entries, r.Bytes(ledger.MaxEntryBytes))
	}
	if !r.Done() {
		return nil, fmt.Errorf("%w: the ledger of pact %s is malformed", ErrDamaged, name)
	}
	var err error
	if s.Ledger, err = ledger.Load(name, entries); errors.Is(err, pact.ErrRemovedSetting) {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	s.finish(s.Entries())
	return s, nil
}
