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
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Neighbors is what a new binding must fit in with: the agent's other bindings, and its site's other agents.
type Neighbors struct {
	// Agent is the agent's name, or "" if its file has none.
	Agent crdt.AgentName
	// Bindings are the agent's readable bindings, sorted by system name.
	Bindings []*binding.Header
	// PactAgents are the agents of all members in the pact, if the agent has it.
	PactAgents []*adminv1.PactAgent
}

// Neighbors reads the neighbors of a new binding for a pact. It ignores invalid bindings, and takes
// an agent without usable credentials to have no pacts.
func (s *System) Neighbors(name crdt.Pact) (Neighbors, error) {
	files, err := ReadAgentFiles(s.agentFile)
	if err != nil {
		return Neighbors{}, err
	}
	out := Neighbors{Agent: files.Agent, Bindings: files.Bindings}
	service, err := openPacts(s.agentFile)
	if service != nil {
		_, out.PactAgents = service.Terms(name)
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
	if err != nil {
		return nil, nil //nolint:nilerr // bindings can be written before the agent has joined a hub
	}
	return pacts.Open(pacts.Config{Dir: r.path(in.Dir), Identity: creds.Identity()})
}

// Coverage names the local records that a binding syncs, and its pact.
type Coverage struct {
	Pact       crdt.Pact
	Connection string
	Object     string // "" for the connector's default
	Scope      map[string]string
	KeyOnly    bool // see binding.Header.KeyOnly
}

// CoverageOf returns the coverage of a binding.
func CoverageOf(b *binding.Header) Coverage {
	return Coverage{Pact: b.Pact(), Connection: b.Connection(), Object: b.Object(), Scope: b.Scope(), KeyOnly: b.KeyOnly()}
}

// ChainWarnings returns a warning for each binding that syncs the same local records as c with
// another pact, so that data passes from one pact to the other. spec is the connector of c. Only
// the first scope key is compared, which names the project, queue or table; match is not evaluated.
// A binding that shares only the key of its records gets no warning and causes none.
func (c Coverage) ChainWarnings(spec connectors.Spec, bindings []*binding.Header) (warnings []string) {
	for _, b := range bindings {
		if other := CoverageOf(b); other.Pact != c.Pact && !c.KeyOnly && !other.KeyOnly && c.overlaps(spec, other) {
			warnings = append(warnings, fmt.Sprintf("%s syncs the same records with pact %s. Records, edits and comments from the partners in pact %[2]s "+
				"reach those in pact %s, and the reverse, unless match in both bindings keeps them apart; see docs/security.md", b.File(), other.Pact, c.Pact))
		}
	}
	return warnings
}

func (c Coverage) overlaps(spec connectors.Spec, other Coverage) bool {
	defaultObject := ""
	if len(spec.Objects) > 0 {
		defaultObject = spec.Objects[0]
	}
	if c.Connection != other.Connection || cmp.Or(c.Object, defaultObject) != cmp.Or(other.Object, defaultObject) {
		return false
	}
	keys := options.Describe(spec.Scope)
	if len(keys) == 0 {
		return true
	}
	mine, theirs := c.Scope[keys[0].Name], other.Scope[keys[0].Name]
	return mine == "" || theirs == "" || slices.ContainsFunc(strings.Split(mine, ","), func(a string) bool {
		return slices.ContainsFunc(strings.Split(theirs, ","), func(b string) bool { return strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b)) })
	})
}

// chainWarnings returns the warnings of each system of a valid agent, by name.
func chainWarnings(in *agentFile, systems []agent.System, rt Runtime) map[string][]string {
	var all []*binding.Header
	for _, s := range systems {
		all = append(all, s.Header)
	}
	out := map[string][]string{}
	for _, s := range systems {
		out[s.Name] = CoverageOf(s.Header).ChainWarnings(rt.Specs[in.Connections[s.Connection].Connector], all)
	}
	return out
}
