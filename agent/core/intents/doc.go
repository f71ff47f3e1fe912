// Package intents stores the writes to a system that are not confirmed yet, so that a crash or a
// lost response neither loses nor repeats a write.
//
// [StartWrite] stores a [plan.Intent] in the same transaction that requests the write. The intent stays
// open until a read shows the outcome. Then it is deleted, or, if its result is ambiguous and its
// effect is not visible, kept as an unconfirmed write (see [plan.Planner.Abandon]).
//
// The package owns the tables Intents, SuspendedIntents, UnconfirmedIntents, Duplicates and BackfillTimes.
//
// Within agent, it may import store/..., effect, model, plan, txn and waits.
//
// # Notifications
//
// The package estimates how many notifications a backfill sends to users. A backfill is
// planned at one site and written at the others. Each agent therefore lists, in its lease, the
// systems that notify their users even of writes that ask for no notification. [ListNotifiers] returns those
// systems, and [Notifier.Filter] the writes that cause a notification in each.
package intents
