// Package scan runs the work that concerns a whole system: backfills, sweeps, dry runs and pauses.
//
// Within agent, it may import store/..., effect, entries, event, fields, intents, lifecycle, links, model,
// pipeline, plan, record, txn and waits.
//
// # Jobs
//
// The package reads many records of a system in the background, at a lower priority than live
// edits.
//
// A [Job] is a backfill, resync or rebind. [AdvanceJob] lists its records and starts their reads, and
// [FinishJobRead] and [FailJobRead] count the results.
//
// The package owns the tables Jobs and JobItems.
//
// # Sweeps
//
// The package compares all records of a system with its pact. It finds what the change stream missed, such as a
// skipped change or a deleted record, and whatever else keeps the two from being equal. A dry run judges each record.
//
// A system has two sweeps, which go through the same phases ([Phase]) independently of each other:
//
//   - The periodic sweep reads through the work queue, so each record is synced before it is compared. It makes one call
//     a second. It reads only the records that have an unknown revision or a hold, and one in [rereadPeriod] of the others.
//   - The requested sweep ("entente verify") reads every record, and changes nothing. It reports a difference only after
//     it has seen the same state twice, with a poll in between. [HandleRepair] then hands those records to the work queue.
//
// The package owns the tables Sweeps and SweptRecords, and fills those of package verified.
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
