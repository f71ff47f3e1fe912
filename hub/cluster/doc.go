// Package cluster manages the nodes of a hub on top of a Raft replica. It founds
// a new hub, admits and removes nodes, keeps their addresses and versions in the
// replicated state, and serves the node-to-node protocol other than Raft. It also holds
// the hub's intermediate CA, with which [Agents] enrolls agents.
//
// The replica and the Manager refer to each other. Call New, pass the Manager's
// NodeAddress, IsRemoved and HandleConn to replica.Open, then call Attach and Run.
//
// Within hub, it may import replica/..., state/... and health.
//
// # A new hub
//
// The package creates the CA and the config file of a new hub, and the credentials of its nodes.
//
// Setup.Init writes the files of a hub of one node. Every node has a copy of the hub's CADir, with
// which a SelfIssuer signs the node's own certificate.
package cluster
