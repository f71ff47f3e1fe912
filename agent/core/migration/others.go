package migration

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds out how far the other systems are with a migration.

// report is the report of one system.
type report struct {
	model.MigrationReport
	site crdt.Site
	name string // of the site, the agent and the system; it orders equal turns
	// checking is true for a system of this agent that has yet to take its turn. sending is true for one that sends its values.
	checking, sending bool
}

// others describes the other systems that sync the field of one migration.
type others struct {
	self    report
	reports []report
	// missing is true if a system of this agent or a partner has never reported such a migration.
	missing bool
	// paired is true if another system of this agent is in the same migration.
	paired bool
}

func listOthers(t *txn.Txn, system string, m *model.Migration) (*others, error) {
	p := t.PactOf(system)
	nameOf := func(site crdt.Site, agent, system string) string { return string(site) + "/" + agent + "/" + system }
	own := func(system string, m *model.Migration) report {
		return report{
			MigrationReport: model.ReportOf(m, t.BindingOf(system)), site: t.Config.Site, name: nameOf(t.Config.Site, string(t.Config.Agent), system),
			checking: m.Phase == agentv1.Migration_PHASE_CHECKING, sending: m.Phase == agentv1.Migration_PHASE_SENDING,
		}
	}
	o := &others{self: own(system, m)}
	for _, name := range t.SystemsFor(p.Name, p.Record) {
		if name == system || !isBound(t, name, m) {
			continue
		}
		st, err := waits.LoadSystemState(t.Tx, name)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(st.Schema.GetMigrations(), func(other *model.Migration) bool { return other.Field == m.Field })
		if i < 0 {
			o.missing = true
			continue
		}
		other := st.Schema.Migrations[i]
		o.reports, o.paired = append(o.reports, own(name, other)), o.paired || other.Phase != agentv1.Migration_PHASE_DONE
	}
	leases, err := localfeed.OfRecord(t.Tx, plan.RegisterKey(t.Config.Pacts[p.Name], crdt.LeaseRecord(), ""))
	if err != nil {
		return nil, err
	}
	for i := range leases {
		site, agent, isLease := leases[i].Op.Key.Field.LinkOf()
		systems, unreadable := t.Open(&leases[i].Op)
		if !isLease || unreadable != nil || !p.IsMember(site) || site == t.Config.Site && agent == string(t.Config.Agent) {
			continue
		}
		for _, name := range systems.Keys() {
			parts, _ := systems.Get(name)
			reports, _ := parts.Get(model.MigrationsPart)
			if r, ok := model.FindMigrationReport(reports, p.Record, m.Field); ok {
				o.reports = append(o.reports, report{MigrationReport: r, site: site, name: nameOf(site, agent, name)})
			}
		}
	}
	o.missing = o.missing || len(o.reports) == 0 || slices.ContainsFunc(p.Members, func(site crdt.Site) bool {
		return site != t.Config.Site && !lists.ContainsBy(o.reports, func(r report) crdt.Site { return r.site }, site)
	})
	return o, nil
}

// lastTurn returns the highest turn that any system has taken, including that of m.
func (o *others) lastTurn(m *model.Migration) uint64 {
	last := max(m.Turn, m.Answered)
	for _, r := range o.reports {
		last = max(last, r.Turn, r.Answered)
	}
	return last
}

// letSend reports whether all other systems are waiting, and m has the last turn among the systems that can send.
func (o *others) letSend(m *model.Migration) bool {
	return o.self.Sends && !o.missing && !slices.ContainsFunc(o.reports, func(r report) bool {
		return r.Turn == 0 || r.Sends && cmp.Or(cmp.Compare(r.Turn, m.Turn), cmp.Compare(r.name, o.self.name)) > 0
	})
}

// anyWaits reports whether another system has a turn.
func (o *others) anyWaits() bool {
	return slices.ContainsFunc(o.reports, func(r report) bool { return r.Turn != 0 })
}

// awaitsOwn reports whether another system of this agent is about to take its turn, or is sending.
func (o *others) awaitsOwn() bool {
	return slices.ContainsFunc(o.reports, func(r report) bool { return r.checking || r.sending })
}

// haveMigratedToInteger reports whether another system has finished a migration that has left its column without fractions.
func (o *others) haveMigratedToInteger() bool {
	return slices.ContainsFunc(o.reports, func(r report) bool { return r.Integer && r.Turn == 0 && !r.checking })
}
