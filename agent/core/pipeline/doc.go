// Package pipeline processes each record that the agent reads from a system. It calls the other sync
// packages in the right order; start reading at [IngestRecord].
//
// A linked record goes through syncRecord, whose stages are:
//
//  1. screen the read: stop if the record is restricted, replaced or restored from a backup;
//  2. if the record is deleted, capture that and stop;
//  3. confirm the agent's earlier writes;
//  4. stop if the record is out of scope;
//  5. capture an undelete, and then local edits, as ops;
//  6. start at most one write that applies remote changes;
//  7. publish the record's holds and its checkpoint.
//
// An unlinked record is linked to the create that made it, linked to a shared record with the same ID
// or natural key, or shared as a new record, and then goes through the same stages. Otherwise it is
// held or ignored.
//
// [WriteFromShadow] runs stage 6 for scalar fields ahead of the read, if the system can reject that write.
//
// The package owns the table SelectedRecords.
//
// Within agent, it may import store/..., effect, entries, erasure, fields, intents, lifecycle, links, model,
// notemark, plan, record, refs, reports, txn and waits.
//
// # Commands in notes
//
// The package finds the commands that staff write in a ticket's internal notes, and stores each as a task in
// the step that has read it. Package agent/driver/notes has them run, and writes the answers.
//
// The package owns the table Commands. A row stays when its task is done, so that deleting the answer does not
// run the command again.
package pipeline
