package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Neighbors is what a new binding must fit in with: the agent's other bindings, and its site's other agents.
type Neighbors struct {
	// Agent is the agent's name, or "" if its file has none.
	Agent crdt.AgentName
	// Bindings are the agent's readable bindings, sorted by system name.
	Bindings []*binding.Header
	// PactAgents are the agents of all members in the pact, if the agent has it.
	PactAgents []*adminv1.PactAgent
	// Pacts are the agent's active pacts.
	Pacts []*pact.Pact
	// Ended are the pacts of Bindings that have ended, or that the agent has left. Their bindings sync nothing.
	Ended  []crdt.Pact
	Owners binding.Owners
}

// Neighbors reads the neighbors of a new binding for a pact. It ignores invalid bindings, and takes
// an agent without usable credentials to have no pacts.
func (s *System) Neighbors(name crdt.Pact) (Neighbors, error) {
	files, err := ReadAgentFiles(s.AgentFile)
	if err != nil {
		return Neighbors{}, err
	}
	out := Neighbors{Agent: files.Agent, Bindings: files.Bindings, Owners: files.Owners}
	service, err := openPacts(s.AgentFile)
	if service != nil {
		_, out.PactAgents = service.Terms(name)
		out.Pacts, _ = service.Active()
		out.Ended = lists.Filter(lists.Map(out.Bindings, (*binding.Header).Pact), service.IsOver)
	}
	return out, err
}

// openPacts reads the pacts of the agent whose file is at path. The result is nil if the agent has no
// usable credentials.
func openPacts(path string) (*pacts.Service, error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	in := r.decodeKeys()
	creds, err := in.loadCredentials(r)
	if r.keyErr != nil {
		return nil, r.Err()
	}
	if err != nil {
		return nil, nil //nolint:nilerr // bindings can be written before the agent has joined a hub
	}
	return pacts.Open(pacts.Config{Dir: r.Path(in.Dir), Identity: creds.Identity(), AtRest: r.key()})
}

// ChainWarnings returns a warning for each binding that syncs the same local records as h with another
// pact, or that competes with h for new records. spec is the connector of h. Only the first scope key is compared, which names the project, queue
// or table. A binding that shares only the key of its records gets no warning and causes none. withinCompany is a result
// of binding.Owners.WithinCompany.
func ChainWarnings(spec connectors.Spec, h *binding.Header, bindings []*binding.Header, withinCompany map[crdt.Pact]bool) (warnings []*adminv1.Phrase) {
	for _, b := range bindings {
		if h.Connection() == b.Connection() && h.CompetesWith(b) {
			warnings = append(warnings, phrase.Format("%s is another project of this system in the same sync. The two do not copy each other's records. "+
				"A partner's new record is created in only one: that whose condition for sharing it meets, or else %s. "+
				"To choose, give each a condition for receiving", phrase.System(b.System()), phrase.System(min(h.System(), b.System()))))
		}
		if !SharesRecords(spec, h, b) || PassesThrough(h, b, withinCompany) {
			continue
		}
		if text := describeNeighbors(h, b); text != nil {
			warnings = append(warnings, text)
		}
	}
	return warnings
}

// PassesThrough is binding.Neighbor.PassesThrough for two bindings of the same records.
func PassesThrough(h, other *binding.Header, withinCompany map[crdt.Pact]bool) bool {
	return binding.Neighbor{Header: other, Partners: binding.CountPartners(withinCompany, h.Pact(), other.Pact())}.PassesThrough(h)
}

// describeNeighbors returns what a user may not expect of two bindings of the same records, or nil.
func describeNeighbors(h, other *binding.Header) *adminv1.Phrase {
	var text *adminv1.Phrase
	if h.HasSameMatch(other) {
		text = phrase.Format(" Both have the same label or condition, so each record that you share GOES TO BOTH; to choose between them, give one another label.")
	}
	for _, way := range [][2]*binding.Header{{other, h}, {h, other}} {
		if from, to := way[0], way[1]; from.Withholds(to) {
			text = phrase.Format("%s What arrives through %s does not go on to %s, unless the rules of %s pass it on.",
				text, phrase.Sync(from.Pact()), phrase.Sync(to.Pact()), phrase.System(from.System()))
		}
	}
	if text == nil {
		return nil
	}
	return phrase.Format("%s syncs the same records in %s.%s", phrase.System(other.System()), phrase.Sync(other.Pact()), text)
}

// SharesRecords reports whether two bindings of one connection sync the same local records with different pacts.
// spec is their connector.
func SharesRecords(spec connectors.Spec, h, other *binding.Header) bool {
	n, ok := neighborOf(spec, h, other)
	return ok && n.Apart == "" && h.Connection() == other.Connection() && !h.KeyOnly() && !other.KeyOnly()
}

// FindUnseparable returns one of others whose partner the agent could not keep apart from the partner of h, or nil.
func FindUnseparable(spec connectors.Spec, h *binding.Header, others []*binding.Header, withinCompany map[crdt.Pact]bool) *binding.Header {
	return lists.Find(others, func(other *binding.Header) bool {
		return SharesRecords(spec, h, other) && binding.IsUnseparable(spec, h, other, withinCompany)
	})
}

// FindDuplicate returns one of bindings that syncs the same connection, object and scope as h with the same
// record type of the same pact, or nil. Each of two such bindings would copy the other's records into the
// system again, whatever their match. spec is the connector of h, and p its pact, or nil if that is not active.
func FindDuplicate(spec connectors.Spec, h *binding.Header, bindings []*binding.Header, p *pact.Pact) *binding.Header {
	p = cmp.Or(p, &pact.Pact{})
	for _, b := range bindings {
		if h.Pact() == b.Pact() && h.RecordIn(p) == b.RecordIn(p) && h.Connection() == b.Connection() &&
			sameObject(spec, h, b) && sharesScope(h.Scope(), b.Scope()) && sharesScope(b.Scope(), h.Scope()) {
			return b
		}
	}
	return nil
}

// DuplicateAdvice is the remedy for a result of FindDuplicate.
const DuplicateAdvice = "keep one binding for this pact, and give each partner that must not see the other's records a pact of its own"

// sharesScope reports whether no key of mine excludes the records of theirs. A missing query selects all
// records, but another missing key may stand for a default.
func sharesScope(mine, theirs map[string]string) bool {
	for key, value := range mine {
		if binding.IsQueryKey(key) {
			if theirs[key] != "" && theirs[key] != value {
				return false
			}
		} else if value != theirs[key] && (theirs[key] == "" || !overlap(value, theirs[key])) {
			return false
		}
	}
	return true
}

func sameObject(spec connectors.Spec, h, other *binding.Header) bool {
	defaultObject := ""
	if len(spec.Objects) > 0 {
		defaultObject = spec.Objects[0]
	}
	return cmp.Or(h.Object(), defaultObject) == cmp.Or(other.Object(), defaultObject)
}

// checkDuplicates adds a finding for each binding that is a duplicate of another, or names one that does not exist, and
// for a ring of syncs.
func (r *reader) checkDuplicates(in *agentFile, bindings map[string]bindingRef, active []*pact.Pact, rt Runtime) {
	var earlier []*binding.Header
	systems := lists.SortedKeys(bindings)
	for _, system := range systems {
		h := bindings[system].Header
		p := lists.Find(active, func(p *pact.Pact) bool { return p.Name == h.Pact() })
		if same := FindDuplicate(rt.Specs[in.Connections[h.Connection()].Connector], h, earlier, p); same != nil {
			r.Findings = append(r.Findings, h.Finding("config.duplicate", "/system", DuplicateAdvice,
				fmt.Sprintf("%s already syncs the same records with pact %s, so each record would be copied into the system again", same.File(), h.Pact())))
		}
		earlier, r.Findings = append(earlier, h), append(r.Findings, h.CheckSyncWith(systems)...)
	}
	specOf := func(h *binding.Header) connectors.Spec { return rt.Specs[in.Connections[h.Connection()].Connector] }
	if ring := FindRing(earlier, active, r.owners(), specOf); ring != nil {
		r.Findings = append(r.Findings, ring.At.Finding("config.duplicate", "/system", ring.Advice(), ring.String()))
	}
}

// neighborOf reports whether other binds the same object as h to another pact, if both use one system.
func neighborOf(spec connectors.Spec, h, other *binding.Header) (binding.Neighbor, bool) {
	n := binding.Neighbor{Header: other}
	if h.Pact() == other.Pact() || !sameObject(spec, h, other) {
		return n, false
	}
	keys := options.Describe(spec.Scope)
	if len(keys) == 0 || binding.IsQueryKey(keys[0].Name) {
		return n, true
	}
	covers := spec.Covers
	if covers == nil {
		covers = func(scope map[string]string) string { return scope[keys[0].Name] }
	}
	if !overlap(covers(h.Scope()), covers(other.Scope())) {
		n.Apart = keys[0].Name
	}
	return n, true
}

// overlap reports whether two lists of a scope have an element in common. An empty list means all.
func overlap(mine, theirs string) bool {
	return mine == "" || theirs == "" || slices.ContainsFunc(strings.Split(mine, ","), func(a string) bool {
		return slices.ContainsFunc(strings.Split(theirs, ","), func(b string) bool { return strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b)) })
	})
}

// setNeighbors sets the neighbors of each system of a valid agent, and returns its warnings, by name. Two
// connections with the same URL count as one.
func setNeighbors(in *agentFile, systems []agent.System, active []*pact.Pact, owners binding.Owners, rt Runtime) map[string][]string {
	warnings := map[string][]string{}
	withinCompany := owners.WithinCompany(lists.Map(systems, func(s agent.System) *binding.Header { return s.Header }), active)
	for i := range systems {
		s := &systems[i]
		mine := in.Connections[s.Connection]
		spec, table := rt.Specs[mine.Connector], s.Header.Scope()["table"]
		for j := range systems {
			other := &systems[j]
			if other.Header.Pact() == s.Header.Pact() && other.Header.Scope()["table"] != table {
				continue
			}
			theirs := in.Connections[other.Connection]
			if s.Connection != other.Connection && (mine.URL == "" || mine.address() != theirs.address()) {
				continue
			}
			if n, ok := neighborOf(spec, s.Header, other.Header); ok {
				s.Neighbors = append(s.Neighbors, n)
			}
			if more := ChainWarnings(spec, s.Header, []*binding.Header{other.Header}, withinCompany); len(more) > 0 {
				warnings[s.Name] = append(warnings[s.Name], lists.Map(more, phrase.Text)...)
			}
		}
	}
	return warnings
}

// owners returns the key owner of each connection.
func (r *reader) owners() binding.Owners {
	owners := binding.Owners{}
	for _, c := range r.Doc.Node("/connections").Entries() {
		owners[c.Key] = crdt.Site(r.text(yamlfile.Join("/connections", c.Key) + "/owner"))
	}
	return owners
}
