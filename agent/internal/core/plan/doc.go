// Package plan decides how the fields of one record are synced. It has no access to the store: a [State] goes in,
// and a [Plan] comes out, with the ops, holds, write and new shadow. Package fields loads the one and applies the other.
//
// For each read of a linked record, package pipeline asks for these plans, in this order:
//
//	Confirm            Did the agent's last write take effect, and what did the system store?
//	Capture            Which fields did users edit?
//	ResolveConflicts   What does the pact's policy do about the edits that lost?
//	Update             Which fields need the pact's values?
//
// [Share] and [Create] plan the first ops and the first write of a record, and [Compare] explains how a record
// differs from the pact. A [Kind] has the rules that differ between scalars, set elements, counters and consent.
//
// Most plans need few of the stored facts, so a State may lack them. The plan then lists its needs, and is computed
// again once they are loaded. A field that has not changed needs nothing.
//
// A decision with many cases is a struct of facts with a Decide method, such as [Change]. The first case that applies
// wins, and the table in its test is its specification.
package plan
