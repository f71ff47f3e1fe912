// Package fields stores what the rules for fields need besides the shadow: conflicts, counters and the counts of the loop
// detector. The loop detector stops a field that keeps bouncing between systems.
//
// When two sites edit a field at once, the hub keeps the newest edit, and stores the losing edit in a conflict record. Package
// plan applies the pact's policy to the conflict, and package operator applies an operator's decision. A local value that is
// overwritten without having been shared has no conflict record, so [KeepOverwritten] stores it at the agent.
//
// The package owns the tables SyncLoops, DefendedEdits and OverwrittenValues.
//
// Within agent, it may import keys/..., store/..., effect, event, intents, model, plan, record, txn and waits.
package fields
