// Package wire is the protocol between agents and hubs. It is the only user of the generated gRPC
// clients and servers, so that no message escapes its checks. A message that has only plain fields,
// such as [Presence], is passed on as generated. One with names, keys or ops is parsed into the
// types of package crdt.
//
// A hub implements [Server] and serves it with [RegisterServer] and [ServerOptions]. An agent dials
// with [DialOptions] and calls a [Client]. Their errors are an [*Error] with a [Reason], a context
// error, or io.EOF at the end of a stream.
//
// Both sides enforce the limits of sync.proto here: sizes, counts, enum values and names. Whether a
// site may write an op is decided by the hub's state machine and by each receiving agent, because
// such a refusal consumes the op's sequence number (seq) and must be in the log.
//
// Within proto, it may import entente/..., ledger/... and hubdial.
package wire
