// Package plan defines the input and the output of all stages, and has the rules for fields. It has no access to the store.
// A [Planner] has the [Facts] of one record, and collects each [Action] that the rules decide on.
//
// For each read of a linked record, package stages calls these rules, in this order:
//
//	Confirm            Did the agent's last write take effect, and what did the system store?
//	Capture            Which fields did users edit?
//	ResolveConflicts   What does the pact's policy do about the edits that lost?
//	Update             Which fields need the pact's values?
//
// [Share] and [Create] plan the first ops and the first write of a record, and [Compare] explains how a record
// differs from the pact. A [Kind] has the rules that differ between scalars, set elements, counters and consent.
//
// [ExpandSets] turns each element of a set into a field, and references are translated between record IDs and local keys, so
// the rules treat both like any value.
//
// A decision with many cases is a struct of facts with a Decide method, such as [Change]. The first case that applies
// wins, and the table in its test is its specification.
//
// Within agent, it may import keys/..., effect, model, notemark, wording, and for their types only store/localfeed, store/journal, store/outbox,
// store/shadow, store/verified and store/wait.
//
// # History
//
// The package interprets the change history of a local record: when a field was edited, and
// what happened around one of the agent's writes. A mark is the ID of the newest history entry at
// some earlier read. The package's functions are pure.
//
// A reaction is a change that a system's automation makes because of the agent's own write, such as
// reopening a ticket that gets a comment. [FollowsOwnWrite] recognizes one from the history alone.
//
// # Redactions
//
// The package tells an edit that takes something out of a text from one that corrects it.
//
// No system reports why a user edited a text. A correction must not alert an operator or notify a
// customer again, and a removed password must not stay in a copy, so [CompareTexts] decides by the words
// that the edit removed and added. Where a copy can simply be overwritten, the result changes nothing.
//
// # Three-way merges
//
// The package merges two concurrent edits, given their common base. [MergeParts] merges maps, [MergeItems]
// lists of maps, and [MergeText] texts.
//
// Both texts are first aligned with the base by lines. A change made by only one side is kept, and
// an identical change made by both is kept once. Lines that both inserted at the same place are all
// kept. Lines that both changed are merged in the same way by words. If both changed the same
// words, the merge fails.
package plan
