package config

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

type systemFile struct {
	AwaitStart bool   `yaml:"await_start" doc:"the setup is not finished: the system stays paused until this key is removed"`
	Before     string `yaml:"backfill_before" doc:"time (2026-01-31T09:00:00Z) that replaces the connection's backfill_before for this system"`
}

func (in systemFile) apply(r *reader, s *agent.System) {
	s.AwaitStart = in.AwaitStart
	if in.Before == "" {
		return
	}
	var err error
	if s.BackfillBefore, err = time.Parse(time.RFC3339, in.Before); err != nil {
		r.FailValue(yamlfile.Join("/systems", s.Name)+"/backfill_before", "", "is %q, want a time such as 2026-01-31T09:00:00Z", in.Before)
	}
}

// AgentFiles is what a program needs to edit an agent's file and its bindings.
type AgentFiles struct {
	// Source is the text of the agent's file, and Document its parsed form, with the overrides from
	// the environment.
	Source   []byte
	Document *yamlfile.Document
	Site     crdt.Site
	Agent    crdt.AgentName
	// Dir is the data directory.
	Dir string
	// AtRest encrypts the agent's secrets. It may be nil.
	AtRest *credentials.FileKey
	// Bindings are the readable bindings, sorted by system name.
	Bindings []*binding.Header
	// AwaitStart has the names of the systems with the key await_start.
	AwaitStart map[string]bool
	Owners     binding.Owners
}

// ReadAgentFiles reads the agent's file at path and its bindings. Only the syntax of the agent's file
// and its encryption key must be valid.
func ReadAgentFiles(path string) (*AgentFiles, error) {
	src, err := readFile(path)
	if err != nil {
		return nil, err
	}
	r, err := parseText(path, src)
	if err != nil {
		return nil, err
	}
	in := r.decodeKeys()
	out := &AgentFiles{Source: src, Document: r.Doc, Site: in.Metadata.Site, Agent: in.Metadata.Name, Dir: r.Path(in.Dir), AwaitStart: map[string]bool{}}
	if out.AtRest = r.key(); r.keyErr != nil {
		return nil, r.Err()
	}
	out.Owners = r.owners()
	bindings := r.bindings(in, nil)
	for _, system := range lists.SortedKeys(bindings) {
		out.Bindings = append(out.Bindings, bindings[system].Header)
	}
	for name, s := range in.Systems {
		out.AwaitStart[name] = s.AwaitStart
	}
	for _, h := range out.Bindings {
		if _, has := in.Systems[h.System()]; !has && out.AwaitStart[h.Systems()[0]] {
			out.AwaitStart[h.System()] = true
		}
	}
	return out, nil
}

// decodeKeys decodes the keys that locate an agent's credentials and bindings, whatever the others are.
func (r *reader) decodeKeys() *agentFile {
	var in agentFile
	r.decodeAt(map[string]any{
		"/metadata": &in.Metadata, "/dir": &in.Dir, "/credentials": &in.Credentials, "/bindings": &in.Bindings, "/systems": &in.Systems,
	})
	return &in
}

// CheckAgent validates src as the next content of the agent's file at path, as [AgentLoader.Load]
// would. The connections of the result are closed.
func CheckAgent(path string, src []byte, rt Runtime) (*Agent, error) {
	var in agentFile
	r, err := newReader(configfile.Load(path, src, configfile.KindAgent, &in))
	if err != nil {
		return nil, err
	}
	loaded, err := r.agent(path, &in, nil, rt)
	if err != nil {
		return nil, err
	}
	return loaded, loaded.Config.CloseConnections()
}

// HasEnvOverride reports whether an environment variable may override a key below the path at, such
// as "/connections/jira".
func HasEnvOverride(at string) bool {
	return slices.ContainsFunc(os.Environ(), func(pair string) bool { return strings.HasPrefix(pair, configfile.EnvName(at)+"_") })
}

// RequiresAuthKey reports whether an authentication method needs a key of auth, such as "username".
func RequiresAuthKey(method connectors.AuthMethod, key string) bool {
	return slices.Contains(requiredAuthKeys[method], key)
}

// IsConnectionName reports whether a connection may have the name.
func IsConnectionName(name string) bool { return connectionName.MatchString(name) }
