package intents

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// WriteCount counts the writes that copy records to one system.
type WriteCount struct{ Records, Comments, Worklogs, Attachments uint64 }

// Add adds the counts of other records.
func (c *WriteCount) Add(o WriteCount) {
	c.Records += o.Records
	c.Comments += o.Comments
	c.Worklogs += o.Worklogs
	c.Attachments += o.Attachments
}

// Total returns the number of all writes.
func (c WriteCount) Total() uint64 { return c.Records + c.Comments + c.Worklogs + c.Attachments }

// AddEntry counts one entry of a collection.
func (c *WriteCount) AddEntry(name connectors.Collection) {
	switch name {
	case connectors.Comments:
		c.Comments++
	case connectors.Worklogs:
		c.Worklogs++
	case connectors.Attachments:
		c.Attachments++
	}
}

// OutgoingWrites counts the writes that copy a local record to another system.
func OutgoingWrites(b model.Binding, rec *connectors.Record) WriteCount {
	count := WriteCount{Records: 1}
	for _, rule := range b.Collections() {
		for _, e := range rec.Children[rule.Collection()] {
			if sends, problem := rule.Sends(e); sends && problem == nil {
				count.AddEntry(rule.Collection())
			}
		}
	}
	return count
}

// Notifier is a system that may notify its users of a backfill.
type Notifier struct {
	Site   crdt.Site
	System string
	// Advice is connectors.Capabilities.QuietAdvice. That of another site is untrusted text.
	Advice string

	writes []string // notifiesRecords and names of collections
}

// notifiesRecords stands for creates and updates in Notifier.writes.
const notifiesRecords = "records"

// Filter returns the writes that may cause a notification.
func (n *Notifier) Filter(c WriteCount) WriteCount {
	keep := func(name string, count uint64) uint64 {
		if slices.Contains(n.writes, name) {
			return count
		}
		return 0
	}
	return WriteCount{
		Records: keep(notifiesRecords, c.Records), Comments: keep(string(connectors.Comments), c.Comments),
		Worklogs: keep(string(connectors.Worklogs), c.Worklogs), Attachments: keep(string(connectors.Attachments), c.Attachments),
	}
}

// LocalNotifier describes one of the agent's systems. It has no writes if all are quiet.
func LocalNotifier(cfg *model.Config, system string) Notifier {
	sys := cfg.Systems[system]
	n := Notifier{Site: cfg.Site, System: system, Advice: sys.Capabilities.QuietAdvice}
	if !sys.Capabilities.Quiet && slices.ContainsFunc(sys.Binding.Fields(), sys.Binding.Receives) {
		n.writes = append(n.writes, notifiesRecords)
	}
	for _, rule := range sys.Binding.Collections() {
		if c := sys.Capabilities.Collections[rule.Collection()]; rule.Receives() && c.Add && !c.Quiet {
			n.writes = append(n.writes, string(rule.Collection()))
		}
	}
	return n
}

// LeaseParts returns the members that describe n in a lease, or nil if it has no writes.
func (n *Notifier) LeaseParts() map[string]value.Value {
	if len(n.writes) == 0 {
		return nil
	}
	return map[string]value.Value{"notifies": connectors.SetOf(n.writes), "advice": value.Text(n.Advice)}
}

// ListNotifiers returns the systems of a pact that cannot suppress all notifications, and the
// other members that have no lease yet, whose systems are unknown.
func ListNotifiers(tx store.Tx, cfg *model.Config, name crdt.Pact) (found []Notifier, unknown []crdt.Site, err error) {
	p := cfg.Pacts[name]
	if p == nil {
		return nil, nil, nil
	}
	for _, system := range cfg.SystemNames() {
		if n := LocalNotifier(cfg, system); cfg.Systems[system].Binding.Pact() == name && len(n.writes) > 0 {
			found = append(found, n)
		}
	}
	leases, err := localfeed.OfRecord(tx, plan.RegisterKey(p, crdt.LeaseRecord(), ""))
	if err != nil {
		return nil, nil, err
	}
	known := map[crdt.Site]bool{cfg.Site: true}
	for i := range leases {
		site, agent, isLease := leases[i].Op.Key.Field.LinkOf()
		systems, err := cfg.Keyring.Open(&leases[i].Op)
		if !isLease || err != nil || !p.IsMember(site) || site == cfg.Site && agent == string(cfg.Agent) {
			continue
		}
		known[site] = true
		for _, system := range systems.Keys() {
			parts, _ := systems.Get(system)
			advice, _ := parts.Get("advice")
			if writes, ok := parts.Get("notifies"); ok {
				found = append(found, Notifier{Site: site, System: system, Advice: advice.AsText(), writes: connectors.Elements(writes)})
			}
		}
	}
	return found, lists.Without(p.Members, func(site crdt.Site) bool { return known[site] }), nil
}
