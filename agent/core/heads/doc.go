// Package heads detects a hub that withholds ops or shows members different histories, and
// tells partners whether their changes were applied.
//
// The feed omits overwritten versions, so a gap in sequence numbers proves nothing. Agents compare
// states instead. Some time after its inbox has changed, an agent that has read the feed to its end
// emits a head: a signed op with a summary of each bucket of the inbox. The head follows in the feed
// everything that it summarizes. A receiver that has read the feed to its end must therefore have at
// least that state, and exactly that state in each bucket for which it has received nothing newer
// than the head.
//
// An agent also checks the hub by itself: the feed must reflect the ops that the hub acknowledged,
// and must reach every offset that the hub has reported.
//
// Each finding is an [Alarm], which lasts until a later check passes. Syncing continues meanwhile.
//
// Equal inboxes do not prove that the systems agree. A head therefore also carries an encrypted
// [Summary] of its author's systems, which the driver passes to [Publish], and partners get from [Reports].
//
// The package owns the tables HeadStates, PartnerHeads and LostOps.
package heads
