// Package service implements what agents call on a hub node.
//
// A [Server] has the gRPC services. It authenticates callers by their certificates, limits their open streams, and
// passes their requests to the parts below. Create it with [New] and register it with package wire. It keeps no
// state other than the open streams.
//
// Within hub, it may import replica/... and state/...
//
// # Admission
//
// [Admission] turns agents' requests into log commands on the leader. It makes the decisions
// that the deterministic state machine cannot: it attaches the caller's identity, enforces rate
// limits, and splits large batches. The fair queue of package replica shares the log among pacts.
//
// Call [Admission.Admit] or [Admission.AdmitReseed] for each batch of a stream, and [Pending.Wait]
// for its result. A batch that admission rejects consumes no sequence number, so the agent can
// resend it. Every refusal that consumes one is decided by package state, which also checks
// membership and the epoch again.
//
// # Feeds
//
// [Fanout] streams feeds from the hub's state to subscribers. Call [Fanout.Serve] for each
// subscription, and [Fanout.Notify] whenever an entry advances a pact. Any node can serve feeds.
//
// A subscriber costs one goroutine and at most one batch of memory, however far behind it is. It
// reads the current state from its cursor, so overwritten versions are never sent, and under load
// one batch covers many log entries.
//
// # Ledgers
//
// The package serves the ledgers of pacts to agents. The rules for them are
// in packages ledger and state; it adds rate limits and notifies the agents of changes.
//
// Create a [LedgerService] with [NewLedgerService], and keep [LedgerService.Run] running while it serves.
//
// # Presence
//
// [Presence] remembers when the members of each pact last reported to the leader, so that an
// agent can tell a partner that is down from one that is idle. It stores nothing on disk.
//
// # Attachments
//
// [BlobRelay] streams attachments and large values (blobs) from the agent that has one to the agent
// that needs it. A source agent keeps a [BlobRelay.WatchRequests] call open. A receiver calls [BlobRelay.Get],
// which sends the source a request that it answers with [BlobRelay.Put].
//
// The relay stores nothing. It holds one chunk at a time and runs at the speed of the receiver.
// After an interruption, the receiver calls Get again with the offset that it has reached.
//
// # Webhooks
//
// [WebhookRelay] receives webhooks for agents that accept no inbound
// connection. It passes on only the fact that a POST arrived, which makes the agent
// poll. It never parses, stores or logs a request.
//
// Each node of a hub has its own relay, and they share no state. An agent listens at
// every node.
//
// # WebSockets
//
// [Gateway] lets agents reach the agent port through a WebSocket, which passes load balancers
// and proxies that terminate TLS. The WebSocket carries the same mutual TLS as a direct connection,
// so the gateway authenticates nobody and cannot read the stream. Package hubdial is the client.
//
// A stream for this node enters the agent port, under that port's limits for connections that have
// not authenticated. A stream for another node is forwarded to that node's agent port, and ends when
// that port closes it.
package service
