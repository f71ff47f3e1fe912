package config

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// maxJournalDays is the upper limit of journal_days.
const maxJournalDays = 3650

// maxDisplayName limits the characters of display_name.
const maxDisplayName = 60

// minJournalBytes is the lower limit of journal_bytes.
const minJournalBytes = 1 << 20

// minSpoolBytes is the lower limit of spool_bytes.
const minSpoolBytes = 1 << 20

type agentFile struct {
	Metadata struct {
		Site crdt.Site      `yaml:"site,required" doc:"the site that this agent belongs to"`
		Name crdt.AgentName `yaml:"name,required" doc:"name of the agent; must match its certificate"`

		DisplayName string `yaml:"display_name" doc:"the site's name in its own console and notifications; default: site"`
	} `yaml:"metadata,required" doc:"identity of the agent"`
	Dir string `yaml:"dir,required" doc:"data directory, in which entente agent init puts the agent's keys"`

	Credentials string `yaml:"credentials" doc:"directory, which may be read-only, with the files that entente agent init wrote to dir/credentials on another machine; the agent copies them into dir when it starts; default none"`

	EncryptionKeyFrom string `yaml:"encryption_key_from" doc:"source of the age key that encrypts the agent's keys and secrets on disk: file:PATH, env:NAME or systemd:NAME; default none; see docs/operate/agent.md"`

	Hub struct {
		Addresses []string `yaml:"addresses,required" doc:"HOST:PORT of each hub node, or the wss:// URL of a load balancer; the agent connects to any that is available"`

		Proxy       *proxyFile `yaml:"proxy" doc:"HTTP proxy through which to reach the hub; default HTTPS_PROXY and NO_PROXY from the environment"`
		WebSocketCA string     `yaml:"websocket_ca" doc:"PEM file with the CA of a TLS-inspecting proxy or load balancer, trusted for the WebSocket in addition to the system roots; see docs/operate/agent.md"`
	} `yaml:"hub,required" doc:"connection to the hub"`

	Hubs map[string]furtherHubFile `yaml:"hubs" doc:"further hubs, by a name of your choice; entente agent join adds them; see docs/operate/agent.md"`

	Admin        string                    `yaml:"admin" doc:"path of the admin socket; default admin.sock in dir"`
	JournalDays  int                       `yaml:"journal_days" doc:"days for which the history of records and their old values are kept, and so how far back an undo reaches; default 30"`
	JournalBytes int64                     `yaml:"journal_bytes" doc:"size above which the oldest history and old values are deleted early; default 1 GiB"`
	SpoolBytes   int64                     `yaml:"spool_bytes" doc:"disk space for attachments in transit; default 1 GiB"`
	Metrics      string                    `yaml:"metrics" doc:"HOST:PORT for /metrics, /healthz and /readyz; default none"`
	Webhooks     *webhooksFile             `yaml:"webhooks" doc:"listener for the webhooks of the connections; default none"`
	Bindings     []string                  `yaml:"bindings" doc:"paths of binding files, or of directories whose *.yaml files are bindings"`
	Connections  map[string]connectionFile `yaml:"connections" doc:"accounts on business systems, by name; several bindings may share one"`
	Systems      map[string]systemFile     `yaml:"systems" doc:"settings of single systems, by the system name of their binding; the console's setup writes them"`

	ManualReload bool `yaml:"manual_reload" doc:"apply changed files only on entente agent reload or SIGHUP; by default they apply within two seconds"`

	MemberStoredBytes int64 `yaml:"member_stored_bytes" doc:"bytes to store for each other member of a pact; default and maximum: about twice the pact's limit; see docs/operate/hub.md"`

	Notifications *notificationsFile `yaml:"notifications" doc:"where to notify administrators of holds, brakes, alarms and paused connections; see docs/manual/15-notifications-and-webhooks.md"`

	Console *configfile.ConsoleSection `yaml:"console" doc:"the web console; default: on loopback, once it has accounts or entente console starts it; see docs/manual/01-start.md"`
}

// AgentSchema returns the JSON Schema of an agent's file, including the options of
// each connector.
func AgentSchema(specs map[string]connectors.Spec) *yamlfile.Schema {
	s := connectionShapes(specs).Describe(configfile.KindAgent, "the configuration of an agent, usually agent.yaml", agentFile{})
	connection := s.Properties.Get("connections").AdditionalProperties
	for _, name := range lists.SortedKeys(specs) {
		connection.When("connector", name).Add("options", "", SettingsSchema(specs[name].Options))
	}
	return s
}

// Agent is an agent's loaded configuration.
type Agent struct {
	Config agent.Config
	// DisplayName may be empty.
	DisplayName string
	// Metrics is the listen address of /metrics, /healthz and /readyz, or "" for none.
	Metrics string
	// Envs holds the settings of each connection, by name.
	Envs map[string]connectors.Env
	// Credentials are the keys and the certificate that Config.Dial uses.
	Credentials *credentials.Credentials
	// Secrets are the files to encrypt.
	Secrets Secrets
	// Dialer opens the connections of Config.Dial.
	Dialer *hubdial.Dialer
	// FurtherHubs has an element for each of Config.FurtherHubs.
	FurtherHubs []FurtherHub
	// Notifications has no destinations if the file configures none.
	Notifications notify.Config
	// ManualReload is agent.Setup.ManualReload.
	ManualReload bool
	// ChainWarnings holds the result of ChainWarnings for each system, by name.
	ChainWarnings map[string][]string
	// MetricsListener is nil until the caller listens on Metrics.
	MetricsListener net.Listener
	Console         configfile.Console

	// Document is the parsed file, for findings about its keys.
	Document *yamlfile.Document
}

// Runtime holds the dependencies that the process provides to an agent.
type Runtime struct {
	Specs    map[string]connectors.Spec
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	Software string
	// Recorder, unless it is nil, records the requests of all connections.
	Recorder *recording.Recorder
	// Profiles, unless it is nil, replaces Specs in a process that runs for long; see [Runtime.Current].
	Profiles *Profiles

	credentials *credentials.Credentials // set by an AgentLoader after its first Load
	furtherHubs []FurtherHub             // likewise, after each Load
}

// LoadAgent reads an agent's configuration and all files that it refers to. It opens the
// connectors, which validates their settings, but does no network I/O. It compiles the bindings
// of the pacts that are active; the systems of the others have only a Header.
func LoadAgent(path string, rt Runtime) (*Agent, error) {
	var in agentFile
	r, err := open(path, &in)
	if err != nil {
		return nil, err
	}
	loaded, err := r.agent(path, &in, r.activePacts(&in), rt)
	if err == nil {
		loaded.Config.PactHubs, err = pacts.ReadHubs(loaded.Config.Dir, loaded.Credentials.Identity(), r.key())
	}
	return loaded, err
}

// ActivePacts returns the active pacts of the agent whose file is at path. The agent need not be
// running, and the rest of its file need not be valid.
func ActivePacts(path string) ([]*pact.Pact, error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	var in agentFile
	r.decodeAt(map[string]any{"/metadata": &in.Metadata, "/dir": &in.Dir, "/credentials": &in.Credentials})
	active := r.activePacts(&in)
	return active, r.Err()
}

// activePacts returns the pacts in the agent's data directory. An agent without usable credentials
// has none; reader.credentials reports that.
func (r *reader) activePacts(in *agentFile) []*pact.Pact {
	creds, err := in.loadCredentials(r)
	if err != nil {
		return nil
	}
	active, err := pacts.ReadActive(r.Path(in.Dir), creds.Identity(), r.key())
	if errors.Is(err, crdt.ErrNewer) {
		r.Doc.Fail("data.newer", "/dir", "run the newer version", "%v", err)
	} else if err != nil {
		r.Doc.Fail("pact.file_damaged", "/dir", "", "%v", err)
	}
	return active
}

// agent loads the files that an agent's file refers to, and opens its connections.
func (r *reader) agent(path string, in *agentFile, pacts []*pact.Pact, rt Runtime) (_ *Agent, err error) {
	file, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if r.key(); r.keyErr != nil {
		return nil, r.Err()
	}
	if err := r.checkFormat(); err != nil {
		return nil, err
	}
	dialer := r.hubDialer("/hub", in.Hub.Addresses, in.Hub.Proxy, in.Hub.WebSocketCA)
	r.CheckAddress("/metrics", in.Metrics)
	if in.JournalDays < 0 || in.JournalDays > maxJournalDays {
		r.FailValue("/journal_days", "", "is %d, want 1 to %d", in.JournalDays, maxJournalDays)
	}
	if utf8.RuneCountInString(in.Metadata.DisplayName) > maxDisplayName {
		r.FailValue("/metadata/display_name", "", "is longer than %d characters", maxDisplayName)
	}
	if in.MemberStoredBytes < 0 {
		r.FailValue("/member_stored_bytes", "", "is %d, want a positive number", in.MemberStoredBytes)
	}
	if in.JournalBytes != 0 && in.JournalBytes < minJournalBytes {
		r.FailValue("/journal_bytes", "", "is %d, want %d or more", in.JournalBytes, minJournalBytes)
	}
	if in.SpoolBytes != 0 && in.SpoolBytes < minSpoolBytes {
		r.FailValue("/spool_bytes", "", "is %d, want %d or more", in.SpoolBytes, minSpoolBytes)
	}
	creds := r.credentials(in, rt.credentials)
	furtherHubs := r.furtherHubs(in, creds, rt.furtherHubs)
	bindings := r.bindings(in, pacts)
	webhooks := in.Webhooks.load(r)
	notifications := in.notifications(r)
	console := in.Console.Load(r.File, r.key().ReadFile)
	r.checkDuplicates(in, bindings, pacts, rt)
	systems, connections, opened := r.systems(in, bindings, rt)
	envs := map[string]connectors.Env{}
	for name, c := range opened {
		envs[name] = c.Env
	}
	defer func() {
		if err != nil {
			for _, c := range connections {
				_ = c.Connection.Close() // it was never used
			}
		}
	}()
	if err := r.Err(); err != nil {
		return nil, err
	}
	out := &Agent{
		Metrics: in.Metrics, Envs: envs, Credentials: creds, Dialer: dialer, Notifications: notifications, ManualReload: in.ManualReload,
		Document: r.Doc, ChainWarnings: setNeighbors(in, systems, pacts, r.owners(), rt), Secrets: r.secrets(),
		Console: console, FurtherHubs: furtherHubs, DisplayName: in.Metadata.DisplayName,
		Config: agent.Config{
			Site: in.Metadata.Site, Name: in.Metadata.Name, Dir: r.Path(in.Dir),
			Hub: in.Hub.Addresses, Dial: agentDialer(dialer, creds), Pacts: pacts, Systems: systems, Connections: connections,
			AdminSocket: in.socket(r), JournalRetention: time.Duration(in.JournalDays) * 24 * time.Hour, JournalBytes: in.JournalBytes,
			SpoolBytes: in.SpoolBytes, Software: rt.Software, Log: rt.Log, Metrics: rt.Metrics,
			Recovery: creds.Recovery, CertificateExpiry: creds.Expiry, Webhooks: webhooks, File: file, MemberStoredBytes: in.MemberStoredBytes,
			UnregisterWebhook: (&webhookRemover{*r, in.Dir, rt, opened}).unregister, AtRest: r.key(),
		},
	}
	for _, h := range furtherHubs {
		out.Config.FurtherHubs = append(out.Config.FurtherHubs, agent.Hub{
			Name: h.Name, Addresses: h.Addresses, Dial: agentDialer(h.Dialer, h.Credentials), CertificateExpiry: h.Credentials.Expiry,
		})
	}
	if err := out.Config.Validate(); err != nil {
		r.Fail("", "", "%v", err)
	}
	return out, r.Err()
}

// AgentSocket returns the admin socket path from an agent's configuration, without reading any
// other file.
func AgentSocket(path string) (string, error) {
	var in agentFile
	r, err := open(path, &in)
	if err != nil {
		return "", err
	}
	return in.socket(r), nil
}

func (in *agentFile) socket(r *reader) string {
	return cmp.Or(r.Path(in.Admin), configfile.AdminSocket(r.Path(in.Dir)))
}

// systems opens each connection, and an object of it for each of its bindings.
func (r *reader) systems(in *agentFile, bindings map[string]bindingRef, rt Runtime) (systems []agent.System, connections []agent.Connection, opened map[string]*Connection) {
	opened = map[string]*Connection{}
	for _, name := range lists.SortedKeys(in.Connections) {
		c := r.openConnection(name, in.Connections[name], in.Dir, rt)
		if c == nil {
			continue
		}
		for _, system := range lists.SortedKeys(bindings) {
			b := bindings[system]
			if b.Connection() != name {
				continue
			}
			if s, ok := r.system(c, b); ok {
				settings, has := in.Systems[system]
				if !has { // a route follows its binding
					settings = in.Systems[b.Systems()[0]]
				}
				settings.apply(r, &s)
				systems = append(systems, s)
			}
		}
		opened[name] = c
		connections = append(connections, agent.Connection{
			Name: name, Connection: c.Connection, Address: c.file.address(), Owner: c.file.Owner, Secret: c.Env.Auth.Secret,
			Webhook: r.webhookSettings(c, in.Webhooks, systems),
		})
	}
	for _, system := range lists.SortedKeys(bindings) {
		b := bindings[system]
		if _, ok := in.Connections[b.Connection()]; !ok {
			r.Findings = append(r.Findings, b.Finding("config.invalid", "/system/connection", yamlfile.DidYouMean(b.Connection(), lists.SortedKeys(in.Connections)),
				fmt.Sprintf("the agent's file has no connection %q", b.Connection())))
		}
	}
	return systems, connections, opened
}

// system opens the object of one binding.
func (r *reader) system(c *Connection, b bindingRef) (agent.System, bool) {
	if b.Connector() != "" && b.Connector() != c.Spec.Name {
		r.Fail(yamlfile.Join("/connections", c.Env.Name)+"/connector", "", "is %s, but binding %s is for %s",
			c.Spec.Name, b.Name(), b.Connector())
		return agent.System{}, false
	}
	object, errs := c.openObject(b.System(), b.Object(), b.Scope())
	r.Findings = slices.Concat(r.Findings, ScopeFindings(b.Header, errs), b.CheckRoutes(c.Spec))
	return agent.System{
		Name: b.System(), Connection: c.Env.Name, Object: object, Binding: b.binding, Header: b.Header, Concurrency: c.file.Concurrency,
		Poll: c.file.Poll, IdlePoll: c.file.IdlePoll, Schedule: c.schedule, Sweep: c.file.Sweep, BackfillBefore: c.file.backfillBefore(),
		AmbiguousWait: c.file.AmbiguousWait, WebhookSettings: r.encodeWebhookOwner(c, b), Connector: c.Spec, Options: c.Env.Options,
		State: c.Env.State,
	}, len(errs) == 0
}
