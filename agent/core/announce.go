package core

import (
	"bytes"
	"maps"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// An agent announces pauses in the value of its lease register. The value is null, or a map from
// system to {since, until, notice} and the system's Notifier. It has no effect on syncing.

// AnnouncedPause is a pause that an agent has published. By and Reason are not published.
type AnnouncedPause struct {
	Author crdt.Author
	System string
	Pause
}

// AnnouncedPauses returns the unexpired pauses in the feed of a pact.
func AnnouncedPauses(tx store.Tx, p *pact.Pact, nowMillis int64) (out []AnnouncedPause, err error) {
	leases, err := inbox.OfRecord(tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: crdt.LeaseRecord()})
	for i := range leases {
		op := &leases[i].Op
		bySystem, unreadable := crdt.OpenPlain(op.Value)
		if _, _, lease := op.Key.Field.LinkOf(); !lease || unreadable != nil {
			continue
		}
		for _, system := range bySystem.Keys() {
			pause, _ := bySystem.Get(system)
			since, _ := pause.Get("since")
			until, _ := pause.Get("until")
			notice, _ := pause.Get("notice")
			if notice.AsText() != "" && (until.AsInt() == 0 || until.AsInt() > nowMillis) {
				out = append(out, AnnouncedPause{op.Author, system, Pause{SinceMillis: since.AsInt(), UntilMillis: until.AsInt(), Notice: notice.AsText()}})
			}
		}
	}
	return out, err
}

// buildLeaseValue returns the value that this agent's lease in a pact should have.
func (t *step) buildLeaseValue(name crdt.Pact) (value.Value, error) {
	bySystem := tuple{}
	for _, system := range t.systemsOf(name) {
		p, _, err := PauseOf(t.tx, system)
		if err != nil {
			return value.Null(), err
		}
		notifier, parts := localNotifier(t.cfg, system), tuple{}
		if p.Notice != "" {
			parts = tuple{"since": value.Int(p.SinceMillis), "until": value.Int(p.UntilMillis), "notice": value.Text(p.Notice)}
		}
		if maps.Copy(parts, notifier.leaseParts()); len(parts) > 0 {
			bySystem[system] = value.Map(parts)
		}
	}
	if len(bySystem) == 0 {
		return value.Null(), nil
	}
	return value.Map(bySystem), nil
}

// announcePauses emits the lease of a system's pact again if its value has changed. An agent that
// does not own the lease yet publishes the value when it acquires the lease.
func (t *step) announcePauses(system string) error {
	p := t.pactOf(system)
	if p == nil {
		return nil
	}
	r, err := t.desiredRegister(t.leaseKey(p.Name))
	if err != nil || !t.ownsLease(&r) {
		return err
	}
	want, err := t.buildLeaseValue(p.Name)
	if err != nil || bytes.Equal(r.Op.Value, crdt.Plain(want)) {
		return err
	}
	return t.emitLease(p.Name, &r, want)
}
