// Package intents stores the writes to a system that are not confirmed yet, so that a crash or a
// lost response neither loses nor repeats a write.
//
// [StartWrite] stores a [plan.Intent] in the same transaction that requests the write. The intent stays open until a read shows
// the outcome, and is then deleted. If the write's result is ambiguous and its effect is not visible, the intent is kept as an
// unconfirmed write instead, because it may still take effect (see [plan.Planner.Abandon]).
//
// The package owns the tables Intents, SuspendedIntents, UnconfirmedIntents, Duplicates and BackfillTimes.
//
// Within agent, it may import store/..., effect, model, plan, txn and waits.
//
// # Notifications
//
// The package estimates how many notifications a backfill sends to users. A backfill is planned at one site and written at the
// other sites. Each agent therefore lists, in its lease, the systems that notify their users even if a write asks for no
// notification. [ListNotifiers] returns those systems, and [Notifier.Filter] counts the writes that cause a notification in one
// system.
package intents
