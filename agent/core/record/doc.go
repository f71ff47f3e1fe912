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
// # Positions
//
// The package owns the table TableRecoveries, and derives from it the checkpoints of a table that publishes none.
package record
