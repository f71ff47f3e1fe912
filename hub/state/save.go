package state

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Meta summarizes a state. All other rows are verified against it.
type Meta struct {
	// Index is the last applied log index, or 0.
	Index uint64
	Hub   command.HubID // zero before Bootstrap
	Epoch crdt.Epoch
	// Pacts has the digest of every pact and ledger, sorted by name.
	Pacts []command.PactDigest
	// AuditIndex and AuditPacts were recorded by the latest Audit.
	AuditIndex uint64
	AuditPacts []command.PactDigest
	// MembershipDigest is zero while the membership is empty.
	MembershipDigest [sha256.Size]byte
	// ClockMillis is the latest leader time in the log while any pact keeps history, and otherwise 0.
	ClockMillis int64
	// Erasures counts the entries that have erased data of a record, or have carried data of an erased one.
	Erasures uint64
}

// dirty tracks the parts in memory that changed since the last Save.
type dirty struct {
	pacts      map[crdt.Pact]struct{}
	authors    []dirtyAuthor
	membership bool
	ledgers    []crdt.Pact // may have duplicates
}

type dirtyAuthor struct {
	pact   crdt.Pact
	author *author
}

func (d *dirty) markPact(name crdt.Pact) {
	if d.pacts == nil {
		d.pacts = map[crdt.Pact]struct{}{}
	}
	d.pacts[name] = struct{}{}
}

func (d *dirty) markAuthor(p *pactState, a *author) {
	if !a.dirty {
		a.dirty = true
		d.authors = append(d.authors, dirtyAuthor{p.pact.Name, a})
	}
}

// Save writes the parts of the state that are in memory to the store, and returns the applied index.
// Until the next Apply, the store then has a complete state. After an error the Machine must not be used.
func (m *Machine) Save() (index uint64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.index, m.save()
}

func (m *Machine) save() error {
	if m.applyErr != nil {
		return m.applyErr
	}
	b := m.merger.batch
	if m.dirty.membership {
		b.rows = append(b.rows, membershipRow(m.membership))
	}
	for _, name := range lists.SortedSet(m.dirty.ledgers) {
		b.writeLedger(name, m.ledgers.Get(name))
	}
	for name := range m.dirty.pacts { // the order of rows has no effect
		if p := m.pacts[name]; p != nil {
			b.writePact(p)
		}
	}
	for _, d := range m.dirty.authors {
		b.rows, d.author.dirty = append(b.rows, authorRow(d.pact, d.author)), false
	}
	b.rows = append(b.rows, metaRow(&Meta{
		Index: m.index, Hub: m.hub, Epoch: m.epoch, Pacts: m.digests(), AuditIndex: m.auditIndex, AuditPacts: m.auditPacts,
		MembershipDigest: m.membership.sum(), ClockMillis: m.clock, Erasures: m.erasures,
	}))
	m.dirty, m.applyErr = dirty{}, b.end()
	return m.applyErr
}

// ledgerPartBytes limits a row of a ledger, so that it fits the store's limits.
const ledgerPartBytes = 64 << 10

// writeLedger replaces the rows of a ledger. s is nil if the ledger was deleted.
func (b *batch) writeLedger(name crdt.Pact, s *LedgerState) {
	var parts uint64
	if s != nil {
		for part := range slices.Chunk(s.encode(s.Entries()), ledgerPartBytes) {
			b.rows = append(b.rows, newRow(numberKey(kindLedger, name, parts), part))
			parts++
		}
	}
	b.ok(b.read().Scan(pactKey(kindLedger, name), numberKey(kindLedger, name, parts), func(key, _ []byte) error {
		b.rows = append(b.rows, Row{Key: bytes.Clone(key)})
		return nil
	}))
}

func (b *batch) writePact(p *pactState) {
	for start, f := range p.unsavedMaps {
		b.setRow(p, &f.stored, numberKey(kindFeedMap, p.pact.Name, start), f.append)
	}
	p.unsavedMaps = map[crdt.Offset]*feedMap{}
	b.rows = append(b.rows, pactRow(p))
}

// SwitchStore moves the Machine to another store. It calls open while no entry is applied and no view is
// opened. The result must have the same rows as the current store, except for those that Verify omits.
func (m *Machine) SwitchStore(open func() (Store, error)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	store, err := open()
	if err != nil {
		return err
	}
	m.setStore(store)
	return nil
}

// Adopt makes a state from a backup that of the given hub, which may be another one. It keeps only the
// part of the membership that is valid after a restore.
func (m *Machine) Adopt(hub command.HubID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hub = hub
	m.setMembership(m.membership.AfterRestore())
}
