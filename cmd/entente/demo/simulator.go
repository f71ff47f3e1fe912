package demo

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	settings "github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// lookupSimulator returns a simulator and the connector that talks to it.
func lookupSimulator(name string) (simkit.Definition, connectors.Spec, error) {
	d, ok := simulators.Lookup(name)
	if !ok {
		known := simulators.Names(simulators.All(), simulators.Editors())
		advice := cmp.Or(yamlfile.DidYouMean(name, known), "choose from "+strings.Join(known, ", "))
		return d, connectors.Spec{}, fmt.Errorf("%w: %q has no simulator; %s", ErrSystem, name, advice)
	}
	specs, err := all.Specs()
	return d, specs[d.Connector], err
}

// connectionOf returns the settings with which an agent reaches a simulator at a URL.
func connectionOf(d simkit.Definition, url string) tourConnection {
	a := d.SyncAuth
	c := tourConnection{
		Name: d.Connector, Connector: d.Connector, URL: url, Options: d.Options, Scope: d.Scope,
		Method: string(a.Method), Username: a.Username, ClientID: a.ClientID, Secret: a.Secret.Reveal(),
	}
	if a.ClientID != "" {
		c.TokenURL = url + a.OAuth.TokenURL // otherwise the agent would ask the real vendor for a token
	}
	return c
}

var companyName = regexp.MustCompile(`^[a-z0-9-]*$`)

// Simulator is one vendor simulator by itself, for agents in other processes. It
// starts without records.
type Simulator struct {
	*System
	server *simkit.Server
	spec   connectors.Spec
}

// OpenSimulator listens at address, which must be on loopback. An unknown name is
// an [ErrSystem]. The simulator has the vendor's default rate limits and delays,
// unless noLimits is set. company and oldTickets are as in simkit.Config.
func OpenSimulator(name, company, address string, noLimits bool, oldTickets int) (*Simulator, error) {
	d, spec, err := lookupSimulator(name)
	if err != nil {
		return nil, err
	}
	if !companyName.MatchString(company) {
		return nil, fmt.Errorf("%w: the company %q must have only lower-case letters, digits and hyphens", ErrSystem, company)
	}
	config := simkit.Config{Company: company}
	if noLimits {
		config.Quota = -1
	} else {
		// Zendesk's export then withholds the last minute, and an agent that expects less would miss edits.
		d.Options = maps.Clone(d.Options)
		delete(d.Options, "export_lag")
	}
	config.OldTickets = oldTickets
	server := simkit.New(d, config)
	system, err := listenOnLoopback(address, server)
	if err != nil {
		return nil, err
	}
	return &Simulator{system, server, spec}, nil
}

// Run serves requests until ctx ends, which is not an error.
func (s *Simulator) Run(ctx context.Context) error {
	defer s.server.Close()
	return s.System.Run(ctx)
}

// Describe prints the simulator's addresses and credentials, and the configuration
// that connects an agent to it. The credentials are public constants.
func (s *Simulator) Describe(out io.Writer) error {
	d := s.server.Definition
	tokenFile := d.Connector + ".token"
	options := ""
	if len(d.Options) > 0 {
		options = "      options: " + yamlfile.FormatMapping(d.Options) + "\n"
	}
	from := d.Connector
	if keys := settings.Describe(s.spec.Scope); len(keys) > 0 && d.Scope[keys[0].Name] != "" {
		from += ":" + d.Scope[keys[0].Name]
	}
	page := s.URL() + simkit.PagePath
	switch records := s.URL() + simkit.RecordsPath; {
	case s.server.HasEditor() && s.server.HasTracker():
		page += " for tickets, " + records + " for other records"
	case s.server.HasEditor():
		page = records
	}
	var invites strings.Builder
	for _, name := range builtin.Supported(s.spec) {
		if name == builtin.Ticket || !s.server.HasTracker() {
			fmt.Fprintf(&invites, "  entente pact invite SITE --pact %s --from %s\n", name, from)
		} else { // the simulator's scope selects its tickets
			fmt.Fprintf(&invites, "  entente pact invite SITE --pact %s --from %s\n", name, d.Connector)
		}
	}
	_, err := fmt.Fprintf(out, `This is a simulator of %s, not the real system. It forgets everything when it stops.

  URL     %s
  page    %s
  agent   %s
  person  %s

If you follow the quick start or a tutorial, continue there.

To add this system to an existing agent, save its token:

  (umask 077; echo %s > %s)

Add this to agent.yaml:

  connections:
    %s:
      connector: %[8]s
      url: %[2]s
      auth: %[9]s
%[10]s
Offer a pact to a partner's site, which also writes your binding:

%[11]s
Press Ctrl-C to stop.
`, s.spec.Title, s.URL(), page, describeAuth(d.SyncAuth), describeAuth(d.UserAuth),
		d.SyncAuth.Secret.Reveal(), tokenFile, d.Connector, formatAuth(connectionOf(d, s.URL()), tokenFile), options, invites.String())
	return err
}

func describeAuth(a connectors.Auth) string {
	parts := []string{"token " + a.Secret.Reveal()}
	if a.Username != "" {
		parts = append(parts, "user "+a.Username)
	}
	if a.ClientID != "" {
		parts = append(parts, "client "+a.ClientID)
	}
	return strings.Join(parts, ", ")
}
