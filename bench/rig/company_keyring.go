package rig

import (
	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
)

// Keyring founds an agent's pacts at the cluster, unless it has them, and returns the agent's keys for
// those ledgers.
func Keyring(c *hubtest.Cluster, config *agent.Config) *keyring.Keyring {
	var all []keyring.Pact
	for _, p := range config.Pacts {
		all = append(all, keyringtest.FromLedger(c.Found(p), identity.Agent{Site: config.Site, Name: config.Name}, 0))
	}
	c.Leader() // otherwise the agent may find its pacts unknown, and retry only after a second
	return keyring.New(all...)
}
