// Package fields syncs the fields of a linked record: it captures local edits, plans the writes of
// remote ones, and confirms those writes.
//
// [KindOf] returns the behavior of a scalar, a set element or a counter. The methods of a [Kind]
// gather facts, get a decision from package rules, and perform it. Package sets turns each element
// of a set into a field, and package counters reads the registers of a counter.
//
// For each read of a record, package pipeline calls [DetectLateUpdates], [Kind.Confirm] for the
// fields of the open write, [Rebind], [Capture], and then [Kind.Plan]. The package itself stores
// nothing in the agent's database; its state is in the record's shadow.
package fields
