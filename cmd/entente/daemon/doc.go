// Package daemon has what a server process needs around the agent or the hub.
//
// A [Process] runs one agent from its agent.yaml, with all services of the admin API. "entente agent run" and
// "entente dev" both use it. Signals, systemd and the metrics listener are left to the caller, so that one program
// can run several agents. [ListenAgent] and [ListenHub] check the directories and open the ports.
//
// The package also installs, controls and runs an agent as a service of Windows or systemd. On other systems,
// those functions return [ErrNoServiceManager].
//
// Within cmd/entente, it may import console/... and codes.
package daemon
