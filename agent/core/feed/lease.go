package feed

import (
	"cmp"
	"maps"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Only one copy of an agent may run. Opening a store starts a new incarnation, which, once it has
// caught up with the feed, writes a lease register in each pact. A copy that has taken a lease and
// then sees a newer incarnation (in the lease, a handshake or a refusal) is superseded: it stops
// until an operator makes it take over. A copy never yields to an older incarnation.
//
// The leases are registers of a pseudo-record, crdt.LeaseRecord. t.Self is this copy's stored identity. Its fields Leased,
// Superseded and LeaseRefused are incarnations, or 0: the incarnation that took the lease, that took over from this copy, and
// whose lease the hub refused.

func leaseKey(t *txn.Txn, name crdt.Pact) crdt.Key {
	return crdt.Key{
		Pact: name, Type: t.Config.Pacts[name].Record, Record: crdt.LeaseRecord(), Field: crdt.LinkField(t.Config.Site, string(t.Config.Agent)),
	}
}

// acquireLease emits the lease of a pact once the feed has caught up, unless this copy already holds the lease. It does not try
// if this copy is superseded, or if the hub has refused the lease of this incarnation.
func acquireLease(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	systems := t.SystemsOf(name)
	feedIsReady := f.CaughtUp && !f.Reseed.Active
	mayLease := t.Self.Superseded == 0 && t.Self.LeaseRefused != t.Self.Incarnation
	pactIsInUse := t.Config.Pacts[name] != nil && len(systems) > 0
	if !feedIsReady || !mayLease || !pactIsInUse {
		return nil
	}
	if !t.Config.Keyring.HasCurrentKeys(name) {
		return nil // ProcessArrivedKeys tries again
	}
	r, err := t.DesiredRegister(leaseKey(t, name))
	if err != nil || ownsLease(t, &r) {
		return err
	}
	leaseValue, err := buildLeaseValue(t, name)
	if err != nil {
		return err
	}
	if err := emitLease(t, name, &r, leaseValue); err != nil || t.Self.Leased == t.Self.Incarnation {
		return err
	}
	t.Self.Leased = t.Self.Incarnation
	return t.SaveIdentity()
}

// ownsLease reports whether this copy wrote the lease r, either under its current incarnation or under the incarnation in which
// it last took a lease.
func ownsLease(t *txn.Txn, r *crdt.Register) bool {
	author := r.Op.Author
	return t.IsOwnAuthor(author) && author.Incarnation == t.Self.Leased || author == t.Author()
}

// emitLease emits a lease op that replaces the version r.
func emitLease(t *txn.Txn, name crdt.Pact, r *crdt.Register, leaseValue value.Value) error {
	return record.Overwrite(t, t.SystemsOf(name)[0], r, plan.PolledOp(leaseKey(t, name), leaseValue))
}

// receiveLease handles a lease from the feed, which may show a newer incarnation of this agent.
func receiveLease(t *txn.Txn, r *crdt.Register) error {
	author := r.Op.Author
	if !t.IsOwnAuthor(author) || author.Incarnation <= t.Self.Incarnation {
		return nil
	}
	if t.Self.Leased != 0 {
		return markSuperseded(t, author.Incarnation)
	}
	return t.RenewIncarnation(author.Incarnation) // the store is stale, or an earlier run had a faster clock
}

// hasClonedOps reports whether a batch has an op of this incarnation that its outbox never
// numbered: the machine was cloned while running, or two copies drew the same nonce. Neither copy
// is newer, so both may stop.
//
// The nonce is the random part of an incarnation's number. The batch is one delivery of the feed.
func hasClonedOps(t *txn.Txn, e *event.FeedBatch) (bool, error) {
	self, newest := t.Author(), crdt.Seq(0)
	for i := range e.Entries {
		if op := &e.Entries[i].Op; op.Author == self && op.Key.Pact == e.Pact {
			newest = max(newest, op.Seq)
		}
	}
	if newest == 0 {
		return false, nil
	}
	st, err := outbox.GetState(t.Tx, e.Pact)
	return st.Author != self || newest > st.Seq, err
}

// markSuperseded stops this copy of the agent, because the copy with the given incarnation has taken over.
func markSuperseded(t *txn.Txn, incarnation uint64) error {
	// The value is at least 1, because 0 means that this copy is not superseded.
	t.Self.Superseded = max(incarnation, 1)
	return t.SaveIdentity()
}

// dropRefusedLease drops a lease op that the hub refused. The agent continues without a lease,
// unless the refusal shows that a clone used the same op ID.
func dropRefusedLease(t *txn.Txn, e outbox.Entry, reason string) error {
	if reason == "seq.reused" && e.Op.Author == t.Author() {
		return markSuperseded(t, t.Self.Incarnation)
	}
	t.Self.LeaseRefused = e.Op.Author.Incarnation
	if err := t.SaveIdentity(); err != nil {
		return err
	}
	return dropFromOutbox(t, e)
}

// An agent tells its partners about paused systems in the value of its lease register. The value is null, or a map with an
// element for each system that has something to announce. The element has the pause's since, until and notice, and the parts of
// the system's Notifier, which says that the system may notify its users of a backfill. It also has the reports of
// a table's migrations, which are the only part that affects syncing.

// AnnouncedPause is a pause that an agent has published. By and Reason are not published.
type AnnouncedPause struct {
	Author crdt.Author
	System string
	*scan.Pause
}

// AnnouncedPauses returns the unexpired pauses in the feed of a pact.
func AnnouncedPauses(tx store.Tx, keys *keyring.Keyring, p *pact.Pact, nowMillis int64) (out []AnnouncedPause, err error) {
	leases, err := localfeed.OfRecord(tx, plan.RegisterKey(p, crdt.LeaseRecord(), ""))
	for i := range leases {
		op := &leases[i].Op
		bySystem, unreadable := keys.Open(op)
		if _, _, lease := op.Key.Field.LinkOf(); !lease || unreadable != nil {
			continue
		}
		for _, system := range bySystem.Keys() {
			pause, _ := bySystem.Get(system)
			since, _ := pause.Get("since")
			until, _ := pause.Get("until")
			notice, _ := pause.Get("notice")
			if notice.AsText() != "" && (until.AsInt() == 0 || until.AsInt() > nowMillis) {
				out = append(out, AnnouncedPause{
					Author: op.Author, System: system,
					Pause: &scan.Pause{SinceMillis: since.AsInt(), UntilMillis: until.AsInt(), Notice: notice.AsText()},
				})
			}
		}
	}
	return out, err
}

// buildLeaseValue returns the value that this agent's lease in a pact should have.
func buildLeaseValue(t *txn.Txn, name crdt.Pact) (value.Value, error) {
	bySystem := map[string]value.Value{}
	for _, system := range t.SystemsOf(name) {
		p, _, err := scan.GetPause(t.Tx, system)
		if err != nil {
			return value.Null(), err
		}
		notifier, parts := intents.LocalNotifier(t.Config, system), map[string]value.Value{}
		if p.Notice != "" {
			parts = map[string]value.Value{"since": value.Int(p.SinceMillis), "until": value.Int(p.UntilMillis), "notice": value.Text(p.Notice)}
		}
		st, err := waits.LoadSystemState(t.Tx, system)
		if err != nil {
			return value.Null(), err
		}
		if reports := model.MigrationReports(st.Schema, cmp.Or(t.Config.Systems[system].Record, t.Config.Pacts[name].Record), t.BindingOf(system)); !reports.IsNull() {
			parts[model.MigrationsPart] = reports
		}
		if maps.Copy(parts, notifier.LeaseParts()); len(parts) > 0 {
			bySystem[system] = value.Map(parts)
		}
	}
	if len(bySystem) == 0 {
		return value.Null(), nil
	}
	return value.Map(bySystem), nil
}

// AnnouncePauses emits the lease of a system's pact again if the lease's value has changed, or if a site has joined that cannot
// open the old value. An agent that does not own the lease yet publishes the value when it acquires the lease.
func AnnouncePauses(t *txn.Txn, system string) error {
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	r, err := t.DesiredRegister(leaseKey(t, p.Name))
	if err != nil || !ownsLease(t, &r) {
		return err
	}
	want, err := buildLeaseValue(t, p.Name)
	if err != nil {
		return err
	}
	old, unreadable := t.Open(&r.Op)
	upToDate := unreadable == nil && old.Equal(want) && !t.Config.Keyring.PredatesMember(&r.Op)
	if upToDate || !t.Config.Keyring.HasCurrentKeys(p.Name) {
		return nil
	}
	return emitLease(t, p.Name, &r, want)
}
