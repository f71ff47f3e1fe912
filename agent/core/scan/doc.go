// Package scan runs the work that concerns a whole system: scans, dry runs and pauses.
//
// Within agent, it may import store/..., effect, entries, event, intents, lifecycle, links, model, pipeline, plan, record, stages,
// txn and waits.
//
// # Scans
//
// A [Scan] walks over the records of a system in the background. It is stored, and continues after a restart. Its
// phases ([Phase]) visit the system's listing, the linked records that the listing lacked, and the pact's records
// that have no link ("uncreated"). A scan reads a record in one of two ways. A read through the work queue syncs the
// record, and is retried if it fails. A read beside the queue changes nothing.
//
// The walk (walk.go) and the reads (reads.go) are the same for all kinds. Each kind has a preset, which
// chooses the records and judges them:
//
//	kind      preset  visits                       reads
//	backfill  job     listing                      through the queue; beside it in a dry run
//	resync    job     linked                       through the queue
//	rebind    job     listing, linked, uncreated   through the queue
//	sweep     check   listing, linked, uncreated   through the queue, one call a second
//	verify    check   listing, linked, uncreated   beside the queue
//	plan      plan    listing, linked, uncreated   beside the queue, in the driver
//
// A job syncs records, and counts what syncing has done with each record. A backfill shares existing records, a resync
// reads the linked records again, and a rebind applies a changed binding. A plan previews a binding that is not active yet.
//
// A check compares each record with the pact, and so finds the changes that polls and webhooks have missed. The periodic
// sweep reads the records that have an unknown revision or a hold, and one in [rereadPeriod] of the other records.
// A verification ("entente verify") reads all records. It reports a difference only after it has seen the same state
// twice, with a poll in between. [HandleRepair] then hands the differing records to the work queue.
// A record that a check has not found to be in sync is compared again whenever it is synced, which corrects the check's result.
//
// A finding is a check's stored row about one record. A verdict is the result of one comparison. A record is unsettled while the
// check has yet to compare it. To settle a record is to count it under its final outcome, which usually deletes the finding if the
// record is in sync. The outcomes are ordered; see [verified.Outcome]. An Uncounted sweep syncs records, but stores no result.
//
// A scan is open while it is running or paused. Its items are its rows about the records that it has yet to read. Its counter
// Pending has the selected records whose reads have yet to start. Its counter Reading, which is unrelated to the phase [Reading],
// has the records in the work queue whose reads have not failed. Calling is true while a call of the scan is in flight.
//
// A system runs at most one job, one sweep, one verification and one plan at a time. Each of the four is stored
// in its own slot; see model.ScanSlot.
//
// The package owns the tables Scans and ScanItems, and fills those of package verified.
//
// # Dry runs
//
// The package reports what syncing a record would do. It runs the real sync code on a
// transaction whose writes stay in memory, and describes the resulting ops, writes and holds as a
// list of [PlannedAction]. [VerifyRead] explains how a record differs from the pact.
//
// # Pauses
//
// The package stores which systems an operator has paused, and ends a pause when it expires. It
// owns the table Pauses.
package scan
