package config

import (
	"cmp"
	"strings"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// JoinSettings are the parts of an agent's file that joining a hub needs.
type JoinSettings struct {
	Agent identity.Agent
	// Dir is the data directory, and AdminSocket the socket of the running agent.
	Dir, AdminSocket string
	Hub              credentials.Hub
	HasConnections   bool
	Secrets          Secrets
	// FurtherHubs has the entries of the key hubs, by name.
	FurtherHubs map[string]credentials.Hub
}

// ParseJoinSettings parses src, which is or will be the agent's file at path. It also validates the
// connections of the connectors in specs, as far as that is possible without their secrets. Errors
// wrap configfile.ErrInvalid.
func ParseJoinSettings(path string, src []byte, specs map[string]connectors.Spec) (*JoinSettings, error) {
	var in agentFile
	r, err := newReader(configfile.Load(path, src, configfile.KindAgent, &in))
	if err != nil {
		return nil, err
	}
	if err := r.checkFormat(); err != nil {
		return nil, err
	}
	for _, name := range lists.SortedKeys(in.Connections) {
		if spec, ok := specs[in.Connections[name].Connector]; ok {
			r.checkWithoutSecret(name, in.Connections[name], spec)
		}
	}
	further := map[string]credentials.Hub{}
	for _, name := range lists.SortedKeys(in.Hubs) {
		further[name] = in.Hubs[name].load(r, name)
	}
	return &JoinSettings{
		Agent: identity.Agent{Site: in.Metadata.Site, Name: in.Metadata.Name}, Dir: r.Path(in.Dir), AdminSocket: in.socket(r),
		HasConnections: len(in.Connections) > 0, FurtherHubs: further, Secrets: r.secrets(),
		Hub: credentials.Hub{Addresses: in.Hub.Addresses, Dialer: r.hubDialer("/hub", in.Hub.Addresses, in.Hub.Proxy, in.Hub.WebSocketCA)},
	}, r.Err()
}

// checkWithoutSecret opens a connection with a placeholder for its secret, and reports the errors
// that are not about the secret.
func (r *reader) checkWithoutSecret(name string, in connectionFile, spec connectors.Spec) {
	if in.URLFile != "" { // the address is a secret too
		return
	}
	at, before := yamlfile.Join("/connections", name), len(r.Doc.Findings())
	env := connectors.Env{Name: name, URL: in.URL, Options: r.connectorOptions(at, spec), Network: in.network(r, at)}
	if a := in.Auth; a != nil {
		env.Auth = connectors.Auth{Method: a.Method, Username: a.Username, ClientID: a.ClientID, Secret: connectors.NewSecret("placeholder"), OAuth: spec.OAuth}
		env.Auth.OAuth.AuthURL, env.Auth.OAuth.TokenURL = cmp.Or(a.AuthURL, spec.OAuth.AuthURL), cmp.Or(a.TokenURL, spec.OAuth.TokenURL)
	}
	if len(r.Doc.Findings()) > before {
		return
	}
	conn, err := spec.Open(env)
	if err == nil {
		_ = conn.Close() // it was never used
	} else if path, message := invalidSetting(err); path != "/auth" && path != "/auth/secret_file" {
		r.Fail(at+path, "", "%s", message)
	}
}

// credentials returns the agent's credentials, or records a finding. It reuses known, which may be
// nil, so that all connections of a process present the certificate that it has renewed last.
func (r *reader) credentials(in *agentFile, known *credentials.Credentials) *credentials.Credentials {
	if known != nil {
		return known
	}
	creds, err := in.loadCredentials(r)
	if err != nil {
		code, message, _ := strings.Cut(err.Error(), ": ")
		at := "/dir"
		if in.Credentials != "" {
			at = "/credentials"
		}
		r.Doc.Fail(code, at, "", "%s", message)
		return nil
	}
	if self := (identity.Agent{Site: in.Metadata.Site, Name: in.Metadata.Name}); creds.Agent != self {
		r.Doc.Fail("config.tls", "/metadata", "", "names %s, but the certificate in %s is for %s", self, r.Path(cmp.Or(in.Credentials, credentials.Dir(in.Dir))), creds.Agent)
	}
	return creds
}

func (in *agentFile) loadCredentials(r *reader) (*credentials.Credentials, error) {
	if in.Credentials != "" {
		return credentials.LoadProvided(r.Path(in.Dir), r.Path(in.Credentials), r.key())
	}
	return credentials.Load(r.Path(in.Dir), r.key())
}

// agentDialer returns a dialer for hub nodes that explains an expired certificate. The hub could only
// fail the handshake.
func agentDialer(d *hubdial.Dialer, creds *credentials.Credentials) uplink.Dialer {
	dial := DialerWith(d, creds.TLSConfig())
	return func(address string) (*grpc.ClientConn, error) {
		if err := creds.CheckExpiry(); err != nil {
			return nil, err
		}
		return dial(address)
	}
}
