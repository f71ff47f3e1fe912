// Package shadow stores the last synced state of each local record: the link between the shared
// record and its local key and, for each field, the observed local values and the register version
// that they represent. The agent detects local edits by comparing a fresh read with the shadow. The
// functions operate on a [store.Tx] and make no sync decisions. The shadows themselves are in the rows of their
// records, which package localfeed owns.
//
// Within agent, it may import store and table.
//
// # Lifecycle
//
// A linked record is in one [State], which only [Record.Apply] can change. Package
// agent/core/lifecycle decides which [Trigger] a read causes.
//
//	           +-- OnRestricted ---> Restricted ------- OnUnrestricted ---+
//	Synced ----+-- OnLeftScope ----> OutOfScope ------- OnEnteredScope ---+--> Synced
//	 |  ^      +-- OnRemoteDelete -> DeletedElsewhere - OnRemoteUndelete -+
//	 |  |
//	 |  | OnLocalUndelete
//	 | OnLocalDelete
//	 v  |      +-- OnRestricted ---> DetachedRestricted ------- OnUnrestricted ---+
//	Detached --+-- OnLeftScope ----> DetachedOutOfScope ------- OnEnteredScope ---+--> Detached
//	           +-- OnRemoteDelete -> DetachedDeletedElsewhere - OnRemoteUndelete -+
//
// Three triggers apply in every state. OnRemoteDelete replaces any other reason for a pause,
// OnDeleteSkipped leads to the same place in the lower half, and OnInherited leads to Synced.
//
// A record that the system fails to return, or whose deletion waits for a brake, is still Synced.
// Such a condition is a hold: an operator can release it, and the next read decides again.
package shadow
