package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	settings "github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ErrSystem is wrapped if the requested system is unknown or unsuitable.
var ErrSystem = errors.New("invalid system")

// ErrNotLoopback is wrapped if a system's listen address is not on loopback.
var ErrNotLoopback = errors.New("is not on loopback, and the system's page needs no password")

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

// SimulatorOptions configures OpenSimulator.
type SimulatorOptions struct {
	// Address must be on loopback unless AllowRemote is set, because the web page needs no password.
	Address     string
	AllowRemote bool
	// Company and OldTickets are as in simkit.Config.
	Company    string
	OldTickets int
	// NoLimits turns off the vendor's rate limits and delays.
	NoLimits bool
	// DataFile, if set, keeps the records across restarts. It cannot be combined with OldTickets.
	DataFile string
}

// Simulator is one vendor simulator by itself, for agents in other processes.
type Simulator struct {
	listener net.Listener
	server   *simkit.Server
	spec     connectors.Spec
	journal  *journal // nil without a data file
}

// OpenSimulator starts to listen for the named simulator. An unknown name is an [ErrSystem].
func OpenSimulator(name string, o SimulatorOptions) (*Simulator, error) {
	d, spec, err := lookupSimulator(name)
	if err != nil {
		return nil, err
	}
	if !companyName.MatchString(o.Company) {
		return nil, fmt.Errorf("%w: the company %q must have only lower-case letters, digits and hyphens", ErrSystem, o.Company)
	}
	config := simkit.Config{Company: o.Company, OldTickets: o.OldTickets}
	if o.NoLimits {
		config.Quota = -1
	} else {
		// Zendesk's export then withholds the last minute, and an agent that expects less would miss edits.
		d.Options = maps.Clone(d.Options)
		delete(d.Options, "export_lag")
	}
	s := &Simulator{spec: spec}
	if s.listener, err = net.Listen("tcp", o.Address); err != nil {
		return nil, err
	}
	if tcp, ok := s.listener.Addr().(*net.TCPAddr); !o.AllowRemote && (!ok || !tcp.IP.IsLoopback()) {
		return nil, errors.Join(fmt.Errorf("%s %w", o.Address, ErrNotLoopback), s.listener.Close())
	}
	if o.DataFile == "" {
		s.server = simkit.New(d, config)
		return s, nil
	}
	if s.journal, err = openJournal(o.DataFile, d, config); err != nil {
		return nil, errors.Join(err, s.listener.Close())
	}
	s.server = s.journal.server
	return s, nil
}

// URL returns the simulator's base URL.
func (s *Simulator) URL() string { return "http://" + s.listener.Addr().String() }

// Run serves requests until ctx ends, which is not an error.
func (s *Simulator) Run(ctx context.Context) error {
	defer s.server.Close()
	server := &http.Server{Handler: s.server, ReadHeaderTimeout: 10 * time.Second}
	if s.journal != nil {
		server.Handler = s.journal
		defer s.journal.file.Close() // every write was synced
	}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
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
		source := from
		if name != builtin.Ticket && s.server.HasTracker() { // the simulator's scope selects its tickets
			source = d.Connector
		}
		fmt.Fprintf(&invites, "  entente sync invite SITE --pact %s --from %s\n", name, source)
	}
	_, err := fmt.Fprintf(out, `This is a simulator of %s, not the real system. Without --data-file, it forgets everything when it stops.

  URL     %s
  page    %s
  agent   %s
  person  %s

If you follow the quick start or a tutorial, continue there.

To add this system to a running Entente, save its token, and connect it:

  (umask 077; echo %s > %s)
  %[12]s

In "entente sync create", it is then %[13]s. If you keep the configuration in files, add this to agent.yaml instead:

  connections:
    %[8]s:
      connector: %[8]s
      url: %[2]s
      auth: %[9]s
%[10]s
Offer a pact to a partner's site, which also writes your binding:

%[11]s
Press Ctrl-C to stop.
`, s.spec.Title, s.URL(), page, describeAuth(d.SyncAuth), describeAuth(d.UserAuth),
		d.SyncAuth.Secret.Reveal(), tokenFile, d.Connector, formatAuth(connectionOf(d, s.URL()), tokenFile), options, invites.String(),
		connectCommand(connectionOf(d, s.URL()), tokenFile), from)
	return err
}

// connectCommand returns the command that connects a running agent to a simulator.
func connectCommand(c tourConnection, tokenFile string) string {
	words := []string{"entente sync connect", c.Name, "--url", c.URL, "--auth", c.Method, "--secret-file", tokenFile}
	if c.Username != "" {
		words = append(words, "--username", c.Username)
	}
	if c.ClientID != "" {
		words = append(words, "--client-id", c.ClientID, "--token-url", c.TokenURL)
	}
	for _, key := range lists.SortedKeys(c.Options) {
		words = append(words, "--option", key+"="+c.Options[key])
	}
	return strings.Join(words, " ")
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
