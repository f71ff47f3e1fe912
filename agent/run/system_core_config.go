package run

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// refusalGracePolls is for how many polls a refused write is retried before it alerts: a minute at most.
const refusalGracePolls = 12

// SetKeyring replaces the keyring, which must be for the same versions of the pacts. New ops are
// sealed with its current keys, and received values that waited for its keys are processed.
func (set *Systems) SetKeyring(k *keyring.Keyring) {
	set.keyring.Store(k)
	set.Reconfigure()
}

// HandOverKeys makes an agent that is about to be replaced seal only with the current keys of next. If
// none fits, a step that would seal an op fails with keyring.ErrRetired. That stops the agent and, like
// a crash, loses nothing.
func (set *Systems) HandOverKeys(next *keyring.Keyring) {
	set.keyring.Store(set.keyring.Load().WithKeysOf(next))
	set.Reconfigure()
}

// Drain makes the core start no further work.
func (set *Systems) Drain() {
	set.draining.Store(true)
	set.Reconfigure()
}

// IsDraining reports whether Drain has been called.
func (set *Systems) IsDraining() bool { return set.draining.Load() }

// Keyring returns the current keyring.
func (set *Systems) Keyring() *keyring.Keyring { return set.keyring.Load() }

// Reconfigure passes the current bindings and schemas to the core.
func (set *Systems) Reconfigure() {
	set.configureMu.Lock()
	defer set.configureMu.Unlock()
	set.drivers.Engine.Configure(set.CoreConfig(nil))
	set.drivers.Wake(set.config.Now().UnixMilli()) // work may have become possible in any system
}

// reconfigureDelay, times the number of systems, lets the tables that load their schemas together share one new configuration.
const reconfigureDelay = 500 * time.Microsecond

// reconfigureSystem passes the schema of one system to the core, and starts the work that has waited for it.
func reconfigureSystem(set *Systems, s *System) error {
	s.isOutdated.Store(true)
	time.Sleep(time.Duration(len(set.Running)) * reconfigureDelay)
	set.configureMu.Lock()
	if s.isOutdated.Load() {
		next, all := *set.drivers.Engine.Core(), indexBindings(set)
		next.Systems = maps.Clone(next.Systems)
		for name, other := range set.Running {
			if other.isOutdated.Swap(false) {
				next.Systems[name] = coreSystem(set, other, other.Binding, all)
			}
		}
		set.drivers.Engine.Configure(&next)
	}
	set.configureMu.Unlock()
	return set.drivers.Engine.Step(func(now int64) event.Event { return event.Woken{NowMillis: now, System: s.Name} })
}

// CoreConfig returns a new configuration for the core. A candidate that is not nil
// replaces the active binding of its system.
func (set *Systems) CoreConfig(candidate *binding.Binding) *model.Config {
	c := set.config
	out := &model.Config{
		Site: c.Site, Agent: c.Name, JournalRetention: c.JournalRetention, JournalBytes: c.JournalBytes, MemberStoredBytes: c.MemberStoredBytes,
		Systems: map[string]model.System{}, Pacts: map[crdt.Pact]*pact.Pact{},
		Keyring: set.keyring.Load(), Seed: c.Recovery.Seed, Draining: set.draining.Load(),
		AttestationInterval: c.AttestationInterval, Ended: c.Hooks.Ended,
	}
	for _, p := range c.Pacts {
		out.Pacts[p.Name] = p
	}
	all := indexBindings(set)
	for name, s := range set.Running {
		b := s.Binding
		if candidate != nil && candidate.System() == name {
			b = candidate
		}
		out.Systems[name] = coreSystem(set, s, b, all)
	}
	return out
}

// bindingIndex has the bindings on which the configuration of each system depends.
type bindingIndex struct {
	active []*binding.Binding
	byType map[crdt.Type][]*binding.Header
	tables map[string]bool // whether each configured system is a table
	owners binding.Owners
	// withinCompany and otherOwners have the results of binding.Owners.WithinCompany and OthersIn.
	withinCompany map[crdt.Pact]bool
	otherOwners   map[crdt.Pact][]crdt.Site
}

func indexBindings(set *Systems) bindingIndex {
	all := bindingIndex{
		active: set.activeBindings(), byType: set.configuredByType(false), tables: map[string]bool{},
		owners: ownersOf(set), otherOwners: map[crdt.Pact][]crdt.Site{},
	}
	for _, c := range set.Configured {
		all.tables[c.Name] = c.Object != nil && c.Object.Capabilities().Table
	}
	headers := headersOf(set)
	all.withinCompany = all.owners.WithinCompany(headers, set.config.Pacts)
	for _, p := range set.config.Pacts {
		all.otherOwners[p.Name] = all.owners.OthersIn(headers, p.Name)
	}
	return all
}

// companyOf returns model.System.Company for a binding of the site.
func (all bindingIndex) companyOf(h *binding.Header, site crdt.Site) crdt.Site {
	if len(all.otherOwners[h.Pact()]) == 0 {
		return ""
	}
	return cmp.Or(all.owners.Other(h.Connection()), site)
}

// isAmongTables returns model.System.AmongTables for the binding b of the pact's view p. If this agent has no other
// system for the records, they go to another agent. Only a pact with primary keys then shows that they go to a table.
func (all bindingIndex) isAmongTables(b *binding.Binding, p *pact.Pact) bool {
	others := lists.Filter(all.byType[b.Record()], func(h *binding.Header) bool { return h.Pact() == b.Pact() && h.System() != b.System() })
	if len(others) == 0 {
		return p.PrimaryKey
	}
	return !slices.ContainsFunc(others, func(h *binding.Header) bool { return !all.tables[h.System()] })
}

// hasReplica returns model.System.HasReplica.
func (all bindingIndex) hasReplica(b *binding.Binding) bool {
	return slices.ContainsFunc(all.byType[b.Record()], func(h *binding.Header) bool {
		return h.Pact() == b.Pact() && h.System() != b.System() && binding.RestoresEdits(h)
	})
}

// coreSystem returns the core's configuration of a system with the binding b.
func coreSystem(set *Systems, s *System, b *binding.Binding, all bindingIndex) model.System {
	c := set.config
	b, schema := s.WithSchema(b)
	caps := s.Capabilities()
	var columns *connectors.Columns
	if schema != nil {
		caps.Audience, columns = connectors.AudienceOf(caps, *schema), schema.Columns
	}
	bound := set.neighborsOf(s, all)
	b = binding.WithoutSharingLabels(b, bound)
	limits := map[model.BrakeKind]int{}
	for kind, limit := range b.Brakes() {
		limits[model.BrakeKind(kind)] = limit
	}
	targets, _ := b.Targets(all.active) // checked by stopUnresolved, or for a candidate by its plan
	var neighbors []model.Neighbor
	for _, n := range bound {
		if n.Apart == "" || caps.Has(connectors.Comments) { // only a ticket keeps its key in a move
			neighbors = append(neighbors, coreNeighbor(n, b, s.Pact))
		}
	}
	var excludes func(map[string]value.Value) bool
	if schema != nil { // otherwise the match would see markup
		excludes = b.Excludes
	}
	peers := peersOf(b, all.byType[b.Record()], c.Connections)
	var intake model.Intake
	if binding.HasIntake(b) || len(peers) > 0 || caps.Has(connectors.Comments) { // a ticket system may have had routes
		intake = binding.NewIntake(b, len(peers) > 0)
	}
	onExisting, linkBy := binding.OnExisting(b)
	_, mirrored := s.Source.(*systemio.Mirror)
	_, writable := s.Object.(connectors.Sink)
	var lineage shadow.Lineage
	if s.AwaitStart && len(s.Pact.Key) == 0 { // pairs that are linked before the start need the lineage that it has afterward
		lineage = set.sourceOf(s, addressesOf(set.config.Connections), set.configuredByType(true)).Lineage
	} else if s.hasFormerLinks || len(s.Pact.Key) == 0 { // this saves a table two lookups for each row
		lineage = s.source.Lineage
	}
	return model.System{
		Title: titleOf(s.config), IntroField: binding.IntroField(b, caps.Audience),
		NotesEdits: b.Notes().Edits && binding.TakesNotes(caps, b.Notes()),
		NotesEnds:  caps.Has(connectors.Comments) && (b.Notes().Links || b.SendsOnly()), // a system that only sends has no settings for notes
		IdlePoll:   s.IdlePoll, WriteOnly: mirrored, Intake: intake, Peers: peers, Lineage: lineage, Source: s.source, HasTraces: s.hasTraces,
		KeyTargets: binding.KeyTargets(b, all.active), OnExisting: onExisting, LinkBy: linkBy,
		Record: b.Record(), Targets: targets, Siblings: b.Siblings(all.active), Neighbors: neighbors, LinkOnly: b.LinkOnly(),
		Capabilities: caps, Concurrency: s.config.Concurrency, AmbiguousWait: s.config.AmbiguousWait,
		RefusalGrace:  refusalGracePolls * min(s.config.Poll, spec.DefaultPoll),
		SweepInterval: s.config.Sweep, BackfillBefore: s.config.BackfillBefore, Filter: newJobFilter(b), SchemaPending: schema == nil,
		Binding: b, Brakes: limits, OnInitialSync: model.InitialSyncPolicy(b.OnInitialSync(c.Site)), OnDelete: b.OnDelete(), OnAutomation: b.OnAutomation(),
		KeepOutOfScope: binding.KeepsOutOfScope(b), ShareNumber: b.SharesNumber(), Manual: b.Manual(), Excludes: excludes,
		Seeds: binding.Seeds(b), OffSale: offSaleOf(b, s.Pact), OnlyNew: binding.SharesOnlyNew(&b.Header),
		HasMatch: b.Match() != "", ReadOnly: !writable || binding.IsOnlyRead(b, &caps),
		ChildrenFollow: binding.SharesChildren(b), HideRequester: binding.HidesRequester(b),
		Commands: notes.TakesCommands(caps, b.Notes()), LinkFrom: b.Notes().LinkFrom, CommentMark: binding.CommentMark(b), Derived: binding.Derived(b),
		Role: b.Role(), Addressees: addresseesOf(set, b, neighbors, all), KeepsDeletes: !b.SendsDeletes(),
		AmongTables: all.isAmongTables(b, s.Pact), WithinCompany: all.withinCompany[b.Pact()], Company: all.companyOf(&b.Header, c.Site),
		RestoresEdits: binding.RestoresEdits(&b.Header), RestoresDeletes: binding.RestoresDeletes(&b.Header) && caps.Table,
		HasReplica: all.hasReplica(b), Columns: columns, Retyped: retypedFields(s.Pact, b, columns),
	}
}

// coreNeighbor returns how a neighbor's changes are treated by the binding b of the pact p.
func coreNeighbor(n binding.Neighbor, b *binding.Binding, p *pact.Pact) model.Neighbor {
	out := model.Neighbor{System: n.System(), Pact: n.Pact(), Role: n.Role(), Apart: n.Apart != ""}
	if out.Passes = n.PassesTo(&b.Header) || n.PassesThrough(&b.Header); out.Passes {
		return out
	}
	// A ticket's template says what stays behind, and nobody expects one partner to get the edits of another.
	isTicket := p.Record == builtin.Ticket || p.HasType(func(t pact.FieldType) bool { return t == pact.TypeComments })
	out.KeptApart, out.Undecided = n.IsKeptApart(&b.Header), n.Withholds(&b.Header) && !isTicket && n.Partners < 2
	return out
}

// titleOf returns model.System.Title.
func titleOf(s *spec.System) string {
	return names.Product(s.Connector.Setup.IsGeneric || s.Connector.Name == "", s.Connector.Title, s.BindingHeader().Connection())
}

// neighborsOf returns the current bindings of a system's neighbors. One that does not run yet counts too,
// because it will share the records that match when it starts.
func (set *Systems) neighborsOf(s *System, index bindingIndex) (all []binding.Neighbor) {
	for _, n := range s.config.Neighbors {
		if running := set.Running[n.System()]; running != nil {
			n.Header = &running.Binding.Header
		}
		n.Partners = binding.CountPartners(index.withinCompany, n.Pact(), s.Pact.Name)
		n.ToOtherOwner = len(index.otherOwners[s.Pact.Name]) > 0
		all = append(all, n)
	}
	return all
}

// addresseesOf returns model.System.Addressees. Only a desk has any, because no internal text is meant for a customer.
func addresseesOf(set *Systems, b *binding.Binding, neighbors []model.Neighbor, index bindingIndex) []string {
	if b.Role() != model.RoleDesk || !b.Notes().Commands {
		return nil
	}
	p := set.config.Pact(b.Pact())
	all := append([]string{string(p.Name)}, lists.Strings(index.otherOwners[p.Name])...)
	for _, site := range p.Members {
		if site != set.config.Site {
			all = append(all, string(site))
		}
	}
	for _, other := range set.Configured {
		if len(p.Members) > 1 || other.BindingHeader().Pact() != p.Name || other.Name == b.System() {
			continue
		}
		name, _, _ := strings.Cut(other.Name, model.RouteSeparator)
		all = append(all, strings.ToLower(name))
		// The name of a product stands only for one of the company's own systems, and a system with that very name comes first.
		title := strings.ToLower(titleOf(&other))
		isTaken := slices.ContainsFunc(set.Configured, func(s spec.System) bool { return s.Name == title && s.Connection != b.Connection() })
		if index.owners.Other(other.Connection) == "" && !isTaken {
			all = append(all, title)
		}
	}
	if !slices.ContainsFunc(neighbors, func(n model.Neighbor) bool { return n.Role == model.RoleDesk && !n.Apart }) {
		all = append(all, "")
	}
	return all
}

// configuredByType returns the current bindings of all systems, by record type. Unless waiting is set, it omits a system
// whose setup is not finished, because that has no records and gets none.
func (set *Systems) configuredByType(waiting bool) map[crdt.Type][]*binding.Header {
	byType := map[crdt.Type][]*binding.Header{}
	for _, c := range set.Configured {
		h := c.BindingHeader()
		if running := set.Running[c.Name]; running != nil {
			h = &running.Binding.Header
		}
		p := set.config.Pact(h.Pact())
		if waiting && isDraft(set, &c) {
			p = draftTerms(set, h.Pact())
		}
		if p != nil && (waiting || !c.AwaitStart) {
			byType[h.RecordIn(p)] = append(byType[h.RecordIn(p)], h)
		}
	}
	return byType
}

// loadSources sets the source of each running system.
func (set *Systems) loadSources(tx store.Tx) (err error) {
	addresses, byType := addressesOf(set.config.Connections), set.configuredByType(false)
	for _, s := range set.Running {
		s.source = set.sourceOf(s, addresses, byType)
		if s.hasFormerLinks, err = s.source.Lineage.HasLinks(tx); err != nil {
			return err
		}
		if s.source.Account == "" {
			continue
		}
		if s.hasTraces, err = s.source.Account.HasOrigins(tx); err != nil {
			return err
		}
	}
	return nil
}

// sourceOf returns model.System.Source. The other sides of a sync are its partners or, without any, the addresses of its other systems.
// Their projects do not count, so that a route makes no difference.
func (set *Systems) sourceOf(s *System, addresses map[string]string, byType map[crdt.Type][]*binding.Header) shadow.Source {
	b := s.Binding
	others := set.config.Keyring.PartnerKeys(b.Pact())
	if len(others) == 0 {
		peers := peersOf(b, byType[b.Record()], set.config.Connections)
		for _, h := range byType[b.Record()] {
			if h.Pact() == b.Pact() && h.System() != b.System() && !slices.Contains(peers, h.System()) {
				others = append(others, addresses[h.Connection()])
			}
		}
	}
	var scope string // the first key names the project, queue or table; a new sync may have other settings
	if keys := options.Describe(s.config.Connector.Scope); len(keys) > 0 && !binding.IsQueryKey(keys[0].Name) {
		scope = b.Scope()[keys[0].Name]
	}
	account := []any{b.Connector(), cmp.Or(addresses[b.Connection()], b.Connection()), b.Object()}
	source := shadow.Source{
		Lineage: shadow.NewLineage(fmt.Sprintf("%q", slices.Concat(account, []any{scope, b.Record()})), others),
		Pact:    b.Pact(), PactID: fmt.Sprintf("%s/%.8x", b.Pact(), set.config.Keyring.PactID(b.Pact())),
		Role: string(b.Role()), PassTo: lists.Strings(b.PassTo()),
		Partners: lists.Strings(lists.Without(slices.Concat(s.Pact.Members, s.Pact.Former), func(site crdt.Site) bool { return site == set.config.Site })),
	}
	source.Partners = append(source.Partners, lists.Strings(ownersOf(set).OthersIn(byType[b.Record()], b.Pact()))...)
	if s.Capabilities().Table { // each table has its own keys
		account = append(account, scope)
	}
	if !b.KeyOnly() { // otherwise it has nothing to pass on
		source.Account = shadow.NewAccount(fmt.Sprintf("%q", account))
	}
	return source
}

// FormerPairs returns the shared records whose pairs a waiting system continues once its sync has started, if they match. It also returns
// the former links of some local records that are among those. Until a partner has joined, those are the pairs with any earlier partner.
func (set *Systems) FormerPairs(system string, keys []connectors.Key) (ids map[crdt.RecordID]bool, links map[connectors.Key]shadow.Former, err error) {
	s := cmp.Or(set.Running[system], draftSystem(set, system))
	if s == nil {
		return nil, nil, nil
	}
	lineage := set.sourceOf(s, addressesOf(set.config.Connections), set.configuredByType(true)).Lineage
	if len(s.Pact.Key) > 0 { // the records are linked by their keys
		return nil, nil, nil
	}
	links = map[connectors.Key]shadow.Former{}
	err = set.store.View(func(tx store.Tx) (err error) {
		for _, key := range keys {
			if f, err := lineage.ByKey(key).Load(tx); err != nil {
				return err
			} else if f.Continues(s.Binding.Manual()) {
				links[key] = f
			}
		}
		ids, err = lineage.Continuing(tx, s.Binding.Manual())
		return err
	})
	return ids, links, err
}

// draftTerms returns the terms of a pact that is not active, or nil.
func draftTerms(set *Systems, name crdt.Pact) *pact.Pact {
	if set.config.Hooks.Terms == nil {
		return nil
	}
	terms, _ := set.config.Hooks.Terms(name)
	return terms
}

// draftSystem returns a system of a draft with its binding and its pact, and nothing else. It returns nil if that has an error.
func draftSystem(set *Systems, name string) *System {
	c := lists.Find(set.Configured, func(c spec.System) bool { return c.Name == name && isDraft(set, &c) })
	if c.Name == "" || c.IsDeferred() {
		return nil
	}
	terms := draftTerms(set, c.BindingHeader().Pact())
	if terms == nil {
		return nil
	}
	s := &System{config: &c}
	if s.Binding, _ = c.FileBinding([]*pact.Pact{terms}); s.Binding == nil {
		return nil
	}
	s.Pact, s.Capabilities = terms.ViewFor(s.Binding.Record()), c.Capabilities
	return s
}

// addressesOf returns the address of each connection, by name.
func addressesOf(connections []spec.Connection) map[string]string {
	addresses := map[string]string{}
	for _, c := range connections {
		addresses[c.Name] = strings.TrimRight(c.Address, "/")
	}
	return addresses
}

// peersOf returns model.System.Peers for the binding b, from the bindings of its record type. Two connections with the
// same address count as one account.
func peersOf(b *binding.Binding, sameType []*binding.Header, connections []spec.Connection) (peers []string) {
	addresses := addressesOf(connections)
	for _, h := range sameType {
		address := addresses[b.Connection()]
		sameAccount := h.Connection() == b.Connection() || address != "" && address == addresses[h.Connection()] && h.Connector() == b.Connector()
		if sameAccount && b.IsPeer(h) {
			peers = append(peers, h.System())
		}
	}
	slices.Sort(peers)
	return peers
}

// newJobFilter returns an evaluator of job filters that caches the last compiled filter.
func newJobFilter(b *binding.Binding) model.Filter {
	var compiledSource string
	var compiled *binding.Filter
	return func(source string, local map[string]value.Value) (bool, *model.Problem) {
		if compiled == nil || compiledSource != source {
			f, err := binding.NewFilter(source)
			if err != nil {
				return false, &model.Problem{Code: "job.filter", Message: err.Error()}
			}
			compiledSource, compiled = source, f
		}
		return compiled.Passes(b, local)
	}
}

// offSaleOf returns model.System.OffSale. view has the record type of b.
func offSaleOf(b *binding.Binding, view *pact.Pact) *model.OffSale {
	field, v, whole, ok := builtin.OffSale(view)
	if !ok || !b.SendsDeletes() {
		return nil
	}
	if !b.Sends(field) {
		field = ""
	}
	return &model.OffSale{Field: field, Value: v, Whole: whole}
}
