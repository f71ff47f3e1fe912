// Package uplink connects an agent to its hub. In each session, it dials a node, performs the
// handshake, publishes the outbox in order, and passes the feed to the core. It makes no sync
// decisions and has no durable state: each new session resumes from the agent's store.
//
// Within agent, it may import core/... and keys/...
//
// # Presence
//
// [Presence] reports to the hub that an agent is running, and learns in return whether its
// partners are. Without it, a partner that is down would look like one at which nobody edits. The
// result serves only for monitoring; syncing never depends on it.
package uplink
