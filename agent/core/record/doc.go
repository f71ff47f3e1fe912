// Package record appends ops to the outbox, and finds out where a record comes from ([LoadOrigin]) and where it belongs ([Place]).
//
// Within agent, it may import store/..., effect, intents, model, plan, txn and waits.
//
// # Ops
//
// The package turns a local change into an op. [EmitOp] stamps the op, appends it to the outbox, and
// adds its journal line, except for a shadow digest or attestation.
//
// # Positions
//
// The package owns the table TableRecoveries, and derives from it the shadow digests of a table that publishes none.
package record
