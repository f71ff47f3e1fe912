// Package waits stores the work that is not done yet: it is queued, held, or stopped by a brake.
//
// Within agent, it may import store/..., effect, event, model, plan and txn.
//
// # Queue
//
// The package keeps the pending work of each system: local records to read, shared records to
// create, and attachments to transfer. An [Item] is queued at most once, so repeated requests
// merge.
//
// Any package may enqueue an item. The scheduler takes the next due one with [NextItem]; a read
// then lasts from [StartRead] to [FinishRead], and [RetryLater] backs off after a failure.
//
// The package owns the tables SystemStates, Work, LiveQueue, BacklogQueue and Tombstones.
//
// # Holds
//
// The package stores holds: the fields, entries and records whose syncing is stopped, each with a
// code and a message for the operator. Everything else keeps syncing.
//
// A sync package calls [OpenHold] each time it finds the cause, and [CloseHold] when the cause is gone. An
// operator may acknowledge or skip a hold, which stores a [Resolution]. A hold alerts unless it is
// quiet or resolved.
//
// A write that the system refused is held with [Refuse], and [AdvanceRefusals] retries it.
//
// The package owns the tables Holds, Resolutions, AlertCounts, RetriedHolds, RefusalIndex, HoldGroups
// and RefusedRecords.
//
// # Brakes
//
// The package limits how many records a system may create, change or delete per hour in each
// direction, so that a mistake such as a mass delete does not spread.
//
// A sync package calls [ApplyBrake] before each such change. Above the limit the brake engages, and
// every further change of that kind is held. When an operator releases a held change, it gets a
// [Pass]. A table has higher limits, and its brakes also engage ahead of an accident; see [HandleSampled].
// After a table was restored, every row that differs is held; see [StartRestoreCheck].
//
// The package owns the tables Brakes and BrakePasses.
package waits
