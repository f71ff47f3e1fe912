// Package fields connects the rules of package plan with the store. It loads the facts that a plan needs (load.go),
// applies the plan (apply.go), and makes no sync decisions. Each function in fields.go does so for the plan of the
// same name.
//
// It also prepares a record for the rules: [ExpandSets] turns each element of a set into a field.
//
// The package owns table.SyncLoops.
package fields
