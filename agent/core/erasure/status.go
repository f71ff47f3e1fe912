package erasure

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file tells how far the erasure of a record has come, at this agent and at the other agents. An erasure removes a
// record's data from the hub and from every agent's store. An operator asks for it, or else it is an expiry, which follows
// automatically some time after a delete.

// Report is an agent's statement of how far it has come with one erasure. The zero Report means that the agent has not
// reported.
type Report struct {
	// Purged is true if the agent's files no longer have any of the record's data.
	Purged bool
	// Copies is the state of the least finished copy, where a copy is a local record that was linked to the erased record.
	Copies model.CopyState
	// AtMillis is the time of the report, on the reporting agent's clock.
	AtMillis int64
}

// IsComplete reports whether nothing is left to do at that agent.
func (r Report) IsComplete() bool { return r.Purged && !r.Copies.IsOpen() }

func (r Report) value() value.Value {
	return value.List(value.Bool(r.Purged), value.Int(int64(r.Copies)))
}

// report returns this agent's current report, without a time.
func (e *erasure) report() Report {
	r := Report{Purged: e.Purged, Copies: model.NoCopy}
	for _, c := range e.Copies {
		// A less finished state has a greater value.
		r.Copies = max(r.Copies, stateOf(c))
	}
	return r
}

// ReportOf returns the report of an agent about key's record, or zero if the local feed has no valid report.
func ReportOf(tx store.Tx, cfg *model.Config, key crdt.Key, site crdt.Site, agent crdt.AgentName) (Report, error) {
	r, err := localfeed.Register(tx, key.Sibling(crdt.ErasureReportField(site, agent)))
	if err != nil {
		return Report{}, err
	}
	v, _ := cfg.Keyring.Open(&r.Op)
	isPair := v.Kind() == value.KindList && v.Len() == 2
	if !isPair || v.At(1).AsInt() < int64(model.NoCopy) || v.At(1).AsInt() > int64(model.CopyTask) {
		return Report{}, nil
	}
	return Report{Purged: v.At(0).AsBool(), Copies: model.CopyState(v.At(1).AsInt()), AtMillis: r.Op.Stamp.Millis()}, nil
}

// Status describes the erasure of one record.
type Status struct {
	Record crdt.Key
	// By is the site that has asked for the erasure first.
	By crdt.Site
	// AtMillis is the time of that site's tombstone.
	AtMillis int64
	// Accepted is true if the hub has accepted a tombstone, and the feed has delivered it.
	Accepted bool
	// Open has the copies in this agent's systems that are neither deleted nor kept.
	Open []*agentv1.ErasedCopy
}

// List returns the erasures that operators have asked for in a pact, ordered by type and ID.
func List(tx store.Tx, cfg *model.Config, name crdt.Pact) (all []Status, err error) {
	t := txn.New(tx, cfg, 0)
	err = table.Erasures.Range(string(name)).Keys(tx, func(k table.Key) error {
		if isEntry(k.Register()) {
			return nil
		}
		e, err := load(tx, k.Register())
		if err != nil {
			return err
		}
		own, err := t.DesiredRegister(ownTombstone(t, e.key))
		if err != nil {
			return err
		}
		tombstones := slices.DeleteFunc(append(e.tombstones, own), func(r crdt.Register) bool { return r.IsZero() })
		// Expiries are left out. So is an erasure whose tombstone the hub has refused, because isExpiry is true without
		// tombstones.
		if !isExpiry(t, tombstones) {
			first := tombstones[0]
			open := slices.DeleteFunc(e.Copies, func(c *localCopy) bool { return !stateOf(c).IsOpen() })
			all = append(all, Status{e.key, first.Op.Author.Site, first.Op.Stamp.Millis(), len(e.tombstones) > 0, open})
		}
		return nil
	})
	return all, err
}
