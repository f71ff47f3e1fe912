// Package fields connects the rules of package plan with the store. It loads the facts that a plan needs (load.go),
// applies the plan (apply.go), and makes no sync decisions. Each function in fields.go does so for the plan of the
// same name.
//
// It also prepares a record for the rules: [ExpandSets] turns each element of a set into a field.
//
// The package owns table.SyncLoops.
//
// Within agent, it may import keys/..., store/..., effect, event, intents, model, plan, record, refs, txn and
// waits.
//
// # Conflicts
//
// The package reads conflict records, and stores what the agent needs to resolve them.
//
// The hub keeps the newest edit and stores the loser in a conflict record. Package plan applies the pact's policy to
// it, and package operator an operator's decision. [KeepOverwritten] stores a local value that is overwritten without
// having been shared.
//
// The package owns table.DefendedEdits and table.OverwrittenValues.
package fields
