package effect

import (
	"github.com/entente-sync/entente/crdt"
)

// Notice is an occurrence to log and count. It contains no field values.
type Notice struct {
	Kind   NoticeKind
	System string // "" if it concerns no system
	Pact   crdt.Pact
	Record crdt.RecordID
	Field  crdt.Field
	Code   string // the code of a hold, a refusal or an alarm; from a bounded set
	// Author is the author that a dropped op claims.
	Author crdt.Author
	// Repeated is true if an operator has already been alerted to the cause.
	Repeated bool
	// Partner is the agent that an alarm concerns, as "site/agent", or "".
	Partner string
	// Parent is the record that has the entry, if Record is an entry that was added, queued or written.
	Parent crdt.RecordID
	// EditedMillis is the time of the edit on this agent's clock. It is set for NoticeQueued.
	EditedMillis int64
	// FirstVersion is true if the edit of a NoticeQueued replaces no earlier version.
	FirstVersion bool
}

// NoticeKind is a bounded set, used as a metric label. A kind that has a line in the journal has
// the same name as that line.
type NoticeKind string

// Kinds of notices.
const (
	NoticeHoldOpened   NoticeKind = "held"            // a hold was opened
	NoticeHoldClosed   NoticeKind = "hold_closed"     // a hold was closed
	NoticeShared       NoticeKind = "shared"          // a local record was shared
	NoticeEdit         NoticeKind = "edited"          // a local edit became an op
	NoticeUnsent       NoticeKind = "unsent"          // a local edit of a receive-only field was not sent
	NoticeClamped      NoticeKind = "clamped"         // an edit was dated in the future and counts as made now
	NoticeCreated      NoticeKind = "created"         // a record from the feed was created here
	NoticeUpdated      NoticeKind = "confirmed"       // an update was confirmed
	NoticeEntryWritten NoticeKind = "entry_confirmed" // a write of an entry was confirmed
	NoticeInDoubt      NoticeKind = "in_doubt"        // a write has an ambiguous result
	NoticeLateWrite    NoticeKind = "late"            // an ambiguous write took effect after its wait
	NoticeRefused      NoticeKind = "refused"         // the hub refused an op permanently
	NoticeStaleStore   NoticeKind = "stale_store"     // the hub has ops of this agent that the store lacks
	NoticeNewEpoch     NoticeKind = "new_epoch"       // the hub was restored from backup or lost its data
	NoticeRestored     NoticeKind = "restored"        // an operator restored a losing value
	NoticeBraked       NoticeKind = "braked"          // a brake engaged
	NoticeResumed      NoticeKind = "resumed"         // a pause expired
	// NoticeSharedAccount means that somebody other than the agent has made an edit with the agent's account.
	NoticeSharedAccount NoticeKind = "shared_account"
	// NoticeOverwritten means that the agent overwrites a local value that it has not shared. Code is the reason.
	NoticeOverwritten NoticeKind = "overwritten"
	// NoticeOversize means that a local file is not sent, because it is too large, or because no shared comment or description
	// shows it. Code says which reason applies. The file's hold may be quiet.
	NoticeOversize NoticeKind = "oversize"
	// NoticeRestricted means that a record in scope is not shared, because it is restricted. Its hold is quiet.
	NoticeRestricted NoticeKind = "restricted"
	// NoticeUnapplied means that a received version cannot be applied; see [reports.UnappliedHolds].
	NoticeUnapplied NoticeKind = "unapplied"
	// NoticeUnheard means that a user has commented on a one-way copy, from which nothing is sent.
	NoticeUnheard NoticeKind = "unheard"
	// NoticeCommand means that staff have written a command in a note.
	NoticeCommand NoticeKind = "command"
	// NoticeKeyArrived means that a received value was processed after it had waited for its
	// encryption key.
	NoticeKeyArrived NoticeKind = "key_arrived"
	// NoticeQueued means that a system has to apply a change that has just arrived. There is no such notice for a feed that is
	// read again, for a reseeded version, or for the create of an old record.
	NoticeQueued NoticeKind = "queued"
	// NoticeConflict means that the feed has a new conflict.
	NoticeConflict NoticeKind = "conflicted"
	// NoticeDropped means that an op from the feed was not stored.
	NoticeDropped NoticeKind = "dropped"
	// NoticeAlarm means that there is evidence against the hub; see package reports.
	NoticeAlarm NoticeKind = "alarm"
	// NoticeAlarmCleared means that an alarm has ended.
	NoticeAlarmCleared NoticeKind = "alarm_cleared"
	// NoticeSuperseded means that another copy of this agent has taken over.
	NoticeSuperseded NoticeKind = "superseded"
)
