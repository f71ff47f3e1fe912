// Package record appends ops to the outbox. It also finds out which parts of a local record have come from other syncs
// ([LoadOrigin]), and which system is to get a shared record ([Place]).
//
// Within agent, it may import store/..., effect, intents, model, plan, txn and waits.
//
// # Ops
//
// [EmitOp] turns a local change into an op. It stamps the op, appends it to the outbox, and adds a line to the journal. A
// shadow digest or an attestation gets no journal line.
//
// # Positions
//
// The package owns the table TableRecoveries, which has the position that a table's database has returned after a lost store.
// Package plan derives shadow digests from that position, because such a table publishes no shadow digests.
package record
