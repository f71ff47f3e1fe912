// Package feed handles the agent's side of the protocol with the hub: the handshake
// ([HandleHandshake]), the feed ([HandleFeedBatch]), the results of published ops ([HandleAcked]),
// the lease that lets only one copy of an agent run, and the reseed of a hub that was restored from
// backup ([NextReseedPart]).
//
// The state of that protocol is in the local feed, the outbox and the agent's identity.
//
// A batch in this package is one delivery of the feed, and not a signed batch. In the view of a pact for the record type p.Record,
// a register of another type belongs to an entry, such as a comment.
//
// Within agent, it may import keys/..., store/..., effect, entries, erasure, event, fields, intents, links, model, pipeline,
// plan, record, refs, reports, scan, stages, txn and waits.
//
// # Sites that join later
//
// The package gives the sites that joined a pact later the current values of the records that are
// still shared, and nothing else.
//
// Such a site gets no earlier key of the pact. The agent that shared a record instead publishes the keys
// of single values, in a [crdt.ValueKeysField] of their record. The values' own ops do not change, so
// they keep their authors and signatures, and cause no conflict and no write.
//
// For each version of the pact, [AdvanceDisclosure] sweeps the systems, because many systems report no deletions, and then
// visits every record. The sweeps keep the values of deleted records from being disclosed. AdvanceDisclosure visits a record
// again after [noteForDisclosure] has seen a change.
//
// The package owns the table DisclosureScans.
package feed
