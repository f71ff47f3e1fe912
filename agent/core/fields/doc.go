// Package fields stores what the rules for fields need besides the shadow: conflicts, counters and sync loops.
//
// The hub keeps the newest edit and stores the loser in a conflict record. Package plan applies the pact's policy to it, and package
// operator an operator's decision. [KeepOverwritten] stores a local value that is overwritten without having been shared.
//
// The package owns the tables SyncLoops, DefendedEdits and OverwrittenValues.
//
// Within agent, it may import keys/..., store/..., effect, event, intents, model, plan, record, txn and waits.
package fields
