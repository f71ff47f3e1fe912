// Package plan defines what the rules of a sync read and what they can do, and has the rules for fields. It has no access to the store.
//
// A rule is a function that takes a planner. A [Planner] has the [Facts] of one record, and collects each [Action] that the rules
// decide on. The rules for fields take a [FieldPlanner], which adds the [FieldFacts]. The files facts*.go have all facts, and
// actions.go has all actions. agent/DESIGN.md follows two examples, and shows how to add a rule.
//
// For each read of a linked record, package stages calls these rules, in this order:
//
//	Confirm            Did the agent's last write take effect, and what did the system store?
//	Capture            Which fields did users edit?
//	ResolveConflicts   What does the pact's policy do about the edits that lost?
//	Update             Which fields need the pact's values?
//
// [Share] plans the first ops of a local record, and [Create] plans the first write of a copy. [Compare] explains how a record
// differs from the pact, for "entente verify". A [Kind] has the rules that differ between scalars, set elements, counters and
// consent. A scalar is a field with one register. A consent is a field such as a newsletter subscription, in which an unsubscribe
// wins over concurrent edits.
//
// Two translations let the same rules handle more types of fields. [ExpandSets] returns a [View] that presents each element of a set, such
// as one label, as a field of its own. That view also translates each reference, such as a parent, between a shared record's ID and a local key.
//
// A decision with many cases is a struct of facts with a Decide method, such as [Change]. The first case that applies
// wins, and the table in its test is its specification.
//
// Within agent, it may import keys/..., effect, model, notemark, wording, and for their types only store/localfeed, store/journal, store/outbox,
// store/shadow, store/verified and store/wait.
//
// # Names
//
// In the rules, f is a shared field, and r is the pact's version of f. locals names the local fields that f is mapped to, such as a
// status and a resolution, and observed has their values as just read. in is the intent of the record's open write.
//
// There are three clocks. The system's clock is p.ClockAhead ahead of the agent's clock, which is p.Self.AheadMillis ahead of the
// hub's clock. Stamps are on the hub's clock.
//
// An op's base has two parts. Pred, the predecessor, is the op that was edited. Origin is the offset up to which the author had
// seen the field. A version without an origin is not in the feed yet. The type [Origin] is unrelated to that offset.
//
// The parts of a value are the components of an address, or of the items of a list, such as the product in a line of an order. An
// item of a list is unrelated to a model.Item, which names a record in the work queue. In a set, an element is a register of the
// pact, and an item is a string in the local list.
//
// A value is unshared if it stays in this system. If the agent overwrites such a value, it keeps the value "for a restore", so that
// an operator can bring it back. A value is foreign if another sync has written it to the same local record, and does not pass it
// on to this sync. A fingerprint is a short hash of a value or of an entry's key, and not an agent's fingerprint.
//
// # History
//
// Many systems keep a history of each record's changes. The files history*.go read from it when a field was edited, and what
// happened around one of the agent's writes. A history mark is the ID of the newest history entry at an earlier read, so the
// entries after it are new. The code calls it "mark", but it is unrelated to the glossary's mark.
//
// A reaction is a change that a system's automation makes because of the agent's own write, such as
// reopening a ticket that gets a comment. [FollowsOwnWrite] recognizes a reaction from the history alone.
//
// # Redactions
//
// An edit of a text may correct it, or take something out of it, such as a password. No system reports which of the two a user meant.
// A correction must not alert an operator or notify a customer again, and a removed password must not stay in a copy. So
// [CompareTexts] decides by the words that the edit has removed and added. The decision matters only where the agent cannot simply
// overwrite the copy.
//
// # Three-way merges
//
// The files threeway*.go merge two concurrent edits, given the value that both began with. [MergeParts] merges maps, such as addresses.
// [MergeItems] merges lists of maps, such as the lines of an order, and [MergeText] merges texts.
//
// MergeText first aligns both texts with the base, line by line. It keeps a change that only one side has made, and keeps a change that
// both have made only once. If both sides have inserted lines at the same place, it keeps all of those lines. If both have changed the
// same line, it merges that line in the same way, word by word. If both have changed the same words, the merge fails.
package plan
