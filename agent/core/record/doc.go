// Package record defines [Context], which the sync packages pass to each other while they process
// one local record, and the small operations that they share: changing its state, and reading
// and setting its registers.
//
// Within agent, it may import keys/..., store/..., effect, intents, model, plan, txn and waits.
//
// # Ops
//
// The package turns a local change into an op. [EmitOp] stamps the op, appends it to the outbox, and
// adds its journal line, except for a checkpoint or head.
//
// # Amendments
//
// The package publishes the checkpoints of many records in one op.
//
// An edit that reaches another system takes three ops: the edit, and a checkpoint from each of the two
// systems. In a bulk change, a step instead collects a [model.Amendment] for each record, and
// publishes the batch in the register [crdt.AmendmentsField] of one of these records, the carrier. That
// happens in the same transaction, so a rebuilt store finds the same checkpoints either way.
//
// A record has at most one current amendment, and its shadow names the carrier. When a carrier takes
// part in another batch, its current amendments move there, so old batches do not pile up.
//
// The package owns the table RecoveredCarriers, which names the carriers for shadows that are lost or stale.
package record
