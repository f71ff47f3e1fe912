package config

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
)

// LoadConnection returns the settings of one connection in an agent's file. It reads
// only the files that this connection names, and works while the agent is running.
func LoadConnection(path, name string, rt Runtime) (connectors.Env, error) {
	var in agentFile
	r, err := open(path, KindAgent, &in)
	if err != nil {
		return connectors.Env{}, err
	}
	file, ok := in.Connections[name]
	if !ok {
		r.doc.Fail("config.name", "/connections", yamlfile.DidYouMean(name, sortedKeys(in.Connections)), "there is no connection %q", name)
		return connectors.Env{}, r.err()
	}
	c := r.openConnection(name, file, in.Dir, rt)
	if c == nil {
		return connectors.Env{}, r.err()
	}
	return c.env, c.conn.Close()
}
