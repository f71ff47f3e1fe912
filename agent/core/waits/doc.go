// Package waits stores the work that is not done yet, because it is queued, held, or stopped by a brake. The times and events
// that wake such work are stored as rows of package wait.
//
// Within agent, it may import store/..., effect, event, model, plan and txn.
//
// It owns the tables SystemStates, Work, Tombstones, Holds, AlertCounts and Brakes.
//
// # Queue
//
// Each system has local records to read, shared records to create, and attachments to transfer. A [model.Item] is queued at most
// once, so repeated requests merge.
//
// The scheduler takes the next due item with [NextItem]. A read then lasts from [StartRead] to [FinishRead], and [RetryLater] backs
// off after a failure.
//
// # Holds
//
// A hold is a field, entry or record whose syncing is stopped, with a code and a message for the operator. A hold is opened each
// time its cause is found ([OpenHold]), and closed when the cause is gone ([CloseHold]). One row has all holds of a record, and
// the operators' decisions on them ([Decide]). A hold alerts unless it is quiet, or an operator has acknowledged or skipped it.
//
// A write that the system refused is held with [Refuse], and retried.
//
// # Brakes
//
// A brake limits how many records a system may create, change or delete per hour in each direction, so that a mistake such as a
// mass delete does not spread. [BrakeRemaining] tells the stages how many more changes may pass, and [CountForBrake] counts each
// change.
//
// A table has no such limit by default. Its brakes are guards, which stop one statement that empties the table or edits most of
// its rows; see [HandleSampled]. After a table has gone back in time, the changes that it has missed are held; see
// [StartRestoreCheck].
package waits
