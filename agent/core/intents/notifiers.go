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

// A backfill of 5,000 tickets may send 5,000 e-mails if the receiving system cannot suppress its notifications. This file
// estimates their number in advance. Each agent lists such systems in its lease, and [ListNotifiers] collects them from all
// sites.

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
	// Advice tells an administrator how to turn the notifications off; see connectors.Capabilities.QuietAdvice. Advice from
	// another site is untrusted text.
	Advice string

	writes []string // the kinds of writes that notify: notifiesRecords and names of collections
}

// notifiesRecords stands for creates and updates in Notifier.writes.
const notifiesRecords = "records"

// Filter returns the part of c that may cause a notification in the system.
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

// LocalNotifier describes one of the agent's own systems. The result lists no writes if the system can suppress all
// notifications.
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

// LeaseParts returns the map entries that describe n in the agent's lease, or nil if no write causes a notification.
func (n *Notifier) LeaseParts() map[string]value.Value {
	if len(n.writes) == 0 {
		return nil
	}
	return map[string]value.Value{"notifies": connectors.SetOf(n.writes), "advice": value.Text(n.Advice)}
}

// ListNotifiers returns the systems of a pact, at all sites, that cannot suppress all notifications. unknown lists the other
// members that have no lease yet, so that their systems are unknown.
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
		// A lease's field is named like a link register, with the agent in place of the system. Its value is a map by system,
		// with the entries from LeaseParts.
		site, agent, isLease := leases[i].Op.Key.Field.LinkOf()
		systems, err := cfg.Keyring.Open(&leases[i].Op)
		isOwn := site == cfg.Site && agent == string(cfg.Agent)
		if !isLease || err != nil || !p.IsMember(site) || isOwn {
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
