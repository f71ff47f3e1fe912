// Package record appends ops to the outbox. It also finds out which parts of a local record have come from other syncs
// ([LoadOrigin]), and which system is to get a shared record ([Place]).
//
// The origin of a record is where its parts have come from, and not the origin of a version. It includes the record's traces. A
// trace says what the agent wrote into a record over a link that has ended. A neighbor passes if its data may leave through this
// sync. A fingerprint is a hash of a value or of an entry.
//
// Within agent, it may import store/..., effect, intents, model, plan, txn and waits.
//
// # Ops
//
// [EmitOp] turns a local change into an op. It stamps the op, appends it to the outbox, and adds a line to the journal. A
// shadow digest or an attestation gets no journal line. The journal also gets the value that the op replaces, for an undo.
//
// # Positions
//
// The package owns the table TableRecoveries, which has the position that a table's database has returned after a lost store.
// Package plan derives shadow digests from that position, because such a table publishes no shadow digests.
package record
