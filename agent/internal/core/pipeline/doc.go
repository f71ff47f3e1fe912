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
package pipeline
