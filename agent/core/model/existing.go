package model

// ExistingKind is the reason why a record waits for the decision about existing records.
type ExistingKind string

// The values of ExistingKind.
const (
	ExistingWaiting   ExistingKind = "w" // a local record that is shared after the decision
	ExistingReleased  ExistingKind = "r" // a local record that is being shared or linked
	ExistingPassive   ExistingKind = "p" // a local record in scope that is not to be shared, as one from before backfill_before
	ExistingIndexed   ExistingKind = "i" // a local record that is shared unless it is linked first
	ExistingIncoming  ExistingKind = "s" // a shared record that is linked or created after the decision
	ExistingUnmatched ExistingKind = "u" // a shared record that is held because it may have a local copy
)

// Phase is how far a system has got with its existing records. The phases follow each other in this order, and
// PhaseFirst, PhaseCopy and PhaseLinked are final.
type Phase string

// The values of Phase.
const (
	PhaseUnknown  Phase = ""         // the system has not announced records, or the hub has not ordered that yet
	PhaseFirst    Phase = "first"    // it goes first; for a table, its turn has come
	PhaseLater    Phase = "later"    // another system goes first
	PhaseCopy     Phase = "copy"     // the records of both are copied
	PhaseIndexing Phase = "indexing" // they are linked; the local ones are being read
	PhaseMatching Phase = "matching" // the shared ones are being matched with them
	PhaseLinked   Phase = "linked"   // the remaining local ones are shared
)

// IsUndecided reports whether the system has not chosen yet.
func (p Phase) IsUndecided() bool { return p == PhaseUnknown || p == PhaseLater }

// Links reports whether it has chosen to link.
func (p Phase) Links() bool { return p == PhaseIndexing || p == PhaseMatching || p == PhaseLinked }

// ExistingMark is the value of the crdt.BackfillField of an existing record without a key.
const ExistingMark = "existing"
