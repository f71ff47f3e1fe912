package config

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// BindingsDir is the directory for bindings that a new agent's file names.
const BindingsDir = "bindings"

// SecretsDir is the directory for the credentials of systems that a new agent's file names.
const SecretsDir = "secrets"

// AgentTemplate holds the settings of a new agent's file. Paths are written as they are.
type AgentTemplate struct {
	Agent identity.Agent
	// Dir is the data directory.
	Dir       string
	Addresses []string
	// These are the keys hub.proxy and hub.websocket_ca. Each may be empty.
	ProxyURL, ProxyUsername, ProxyPasswordFile, WebSocketCA string
	// Metrics is the address of /metrics, /healthz and /readyz, or "" for none.
	Metrics string
	// Connection is the first connection, or nil.
	Connection *ConnectionTemplate
}

// ConnectionTemplate holds the settings of one connection, which is named after its connector.
type ConnectionTemplate struct {
	Spec connectors.Spec
	URL  string
	// Method defaults to the connector's first; see [DefaultAuthMethod].
	Method                                connectors.AuthMethod
	Username, ClientID, AuthURL, TokenURL string
	// Options holds the connector's options. A value is YAML, unless the option's type is text.
	Options      map[string]string
	AllowPrivate bool
}

// method returns the authentication method, which is AuthNone if the connector has no other.
func (c *ConnectionTemplate) method() connectors.AuthMethod {
	if c.Method == "" && len(c.Spec.Auth) > 0 && c.Spec.Auth[0] != connectors.AuthNone {
		return DefaultAuthMethod(c.Spec, c.Username, c.ClientID)
	}
	return cmp.Or(c.Method, connectors.AuthNone)
}

// SecretFile returns the path of the file for the credential, relative to the agent's file, and what
// belongs into it. The path is "" if the method needs no such file.
func (c *ConnectionTemplate) SecretFile() (path, content string) {
	content, ok := map[connectors.AuthMethod]string{
		connectors.AuthToken:             "API token",
		connectors.AuthBasic:             "password or API token",
		connectors.AuthClientCredentials: "OAuth client secret",
		connectors.AuthAuthorizationCode: "OAuth client secret",
		connectors.AuthJWTBearer:         "private key (PEM)",
		connectors.AuthApp:               "app's private key (PEM)",
	}[c.method()]
	if !ok {
		return "", ""
	}
	return SecretsDir + "/" + c.Spec.Name, content
}

// NeedsLogin reports whether the user must run "entente agent login" for the connection.
func (c *ConnectionTemplate) NeedsLogin() bool { return c.method() == connectors.AuthAuthorizationCode }

// yamlWriter builds the text of a YAML file.
type yamlWriter struct{ strings.Builder }

// line writes a line with the given depth of indentation and an optional comment.
func (w *yamlWriter) line(depth int, text, comment string) {
	if comment != "" {
		text += "  # " + comment
	}
	w.WriteString(strings.Repeat("  ", depth) + text + "\n")
}

// text writes a key with a string, unless that is empty.
func (w *yamlWriter) text(depth int, key, value, comment string) {
	if value != "" {
		w.line(depth, key+": "+strconv.Quote(value), comment)
	}
}

// Text returns the commented file. It does not validate the settings; see [ParseJoinSettings].
func (t *AgentTemplate) Text() []byte {
	var w yamlWriter
	w.WriteString("# Written by entente agent init. Paths are relative to this file, and a running agent applies changes\n" +
		"# by itself. To list every key with its value, run: entente config show\napiVersion: entente/v1\nkind: Agent\n")
	w.line(0, fmt.Sprintf("metadata: {site: %q, name: %q}", t.Agent.Site, t.Agent.Name), "as in the agent's certificate")
	w.text(0, "dir", t.Dir, "the agent's keys and its store; keep it private")
	w.line(0, "\nhub:\n  addresses:", "the agent connects to any that is available")
	for _, address := range t.Addresses {
		w.line(2, "- "+strconv.Quote(address), "")
	}
	if t.ProxyURL+t.ProxyUsername+t.ProxyPasswordFile == "" {
		w.line(1, `# proxy: {url: "http://proxy.example:3128"}`, "default: HTTPS_PROXY")
	} else {
		w.line(1, "proxy:", "")
		w.text(2, "url", t.ProxyURL, "")
		w.text(2, "username", t.ProxyUsername, "")
		w.text(2, "password_file", t.ProxyPasswordFile, "")
	}
	w.text(1, "websocket_ca", t.WebSocketCA, "CA of a proxy or load balancer that terminates TLS")
	w.WriteString("\n# Each *.yaml file in this directory maps the fields of one system to a pact.\nbindings: [" + BindingsDir + "]\n\n" +
		"# Accounts on your business systems. To list the connectors, run: entente connector list\n")
	if t.Connection == nil {
		w.WriteString("connections: {}\n" + exampleConnection)
	} else {
		t.Connection.write(&w)
	}
	w.WriteString("\n# A fixed address for the web console. To sign in, with or without it, run: entente console\n" +
		"# console: {listen: \"127.0.0.1:7490\"}\n")
	w.WriteString("\n# The address of /metrics for Prometheus, /healthz and /readyz. It has no authentication.\n")
	if t.Metrics == "" {
		w.line(0, "# metrics: 127.0.0.1:9444", "")
	}
	w.text(0, "metrics", t.Metrics, "")
	return []byte(w.String())
}

const exampleConnection = "# connections:\n#   redmine:\n#     connector: redmine\n#     url: https://redmine.example\n" +
	"#     auth: {method: token, secret_file: secrets/redmine}\n"

// noConnections matches an empty connections key, and the example that Text writes after it.
var noConnections = regexp.MustCompile(`(?m)^connections:[ \t]*\{[ \t]*\}[ \t]*(#.*)?\r?$\n?(` + regexp.QuoteMeta(exampleConnection) + `)?`)

// AddTo returns the text of an agent's file with the connection in place of the line "connections: {}".
// It fails if there is no such line.
func (c *ConnectionTemplate) AddTo(src []byte) ([]byte, error) {
	at := noConnections.FindIndex(src)
	if at == nil {
		return nil, errors.New(`there is no line "connections: {}" to replace; add the connection with an editor`)
	}
	var w yamlWriter
	c.write(&w)
	return slices.Concat(src[:at[0]], []byte(w.String()), src[at[1]:]), nil
}

func (c *ConnectionTemplate) write(w *yamlWriter) {
	w.line(0, "connections:", "")
	w.line(1, c.Spec.Name+":", "")
	w.line(2, "connector: "+c.Spec.Name, "")
	w.text(2, "url", c.URL, "")
	if c.AllowPrivate {
		w.line(2, "allow_private: true", "the host name may resolve to a private address")
	} else {
		w.line(2, "# allow_private: true", "needed if the host name resolves to a private address")
	}
	if c.method() != connectors.AuthNone {
		path, content := c.SecretFile()
		w.line(2, "auth:", "")
		w.text(3, "method", string(c.method()), "")
		w.text(3, "username", c.Username, "")
		w.text(3, "client_id", c.ClientID, "")
		w.text(3, "auth_url", c.AuthURL, "")
		w.text(3, "token_url", c.TokenURL, "")
		w.text(3, "secret_file", path, "contains the "+content)
	}
	described := options.Describe(c.Spec.Options)
	if len(c.Options) > 0 {
		w.line(2, "options:", "")
	} else if len(described) > 0 {
		w.line(2, "# options:", "")
	}
	for _, o := range described {
		switch value, given := c.Options[o.Name]; {
		case !given:
			w.line(2, "#   "+o.Name+":", o.Doc)
		case o.Type == "text":
			w.line(3, o.Name+": "+strconv.Quote(value), o.Doc)
		default:
			w.line(3, o.Name+": "+value, o.Doc)
		}
	}
}

// Check returns an error for a setting that is missing, or that the connector does not have. The
// messages name the flags of "entente agent init".
func (c *ConnectionTemplate) Check() error {
	methods := authMethods(c.Spec)
	var names []string
	if c.Method != "" && !slices.Contains(c.Spec.Auth, c.Method) {
		return fmt.Errorf("--auth: connector %s supports %s", c.Spec.Name, strings.Join(methods, ", "))
	}
	given := map[string]string{
		"username": c.Username, "client_id": c.ClientID,
		"auth_url": cmp.Or(c.AuthURL, c.Spec.OAuth.AuthURL), "token_url": cmp.Or(c.TokenURL, c.Spec.OAuth.TokenURL),
	}
	for _, key := range requiredAuthKeys[c.method()] {
		if value, isFlag := given[key]; isFlag && value == "" {
			return fmt.Errorf("the method %s needs --%s; connector %s supports --auth %s",
				c.method(), strings.ReplaceAll(key, "_", "-"), c.Spec.Name, strings.Join(methods, ", "))
		}
	}
	for _, o := range options.Describe(c.Spec.Options) {
		if _, ok := c.Options[o.Name]; o.Required && !ok {
			return fmt.Errorf("connector %s needs --option %s=VALUE: %s", c.Spec.Name, o.Name, o.Doc)
		}
		names = append(names, o.Name)
	}
	for _, name := range lists.SortedKeys(c.Options) {
		if !slices.Contains(names, name) {
			return fmt.Errorf("--option: connector %s has no option %q; %s", c.Spec.Name, name, yamlfile.DidYouMean(name, names))
		}
	}
	return nil
}
