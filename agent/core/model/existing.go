package model

// When a sync starts, both systems may already have records, and some may be hand-made copies of each other. It must then be
// decided whether to copy the records or to link them; see System.OnExisting. This file has the states of that decision, which
// package links carries out.
//
// If the records have no natural key, each system announces in the feed that it has existing records, and the hub's order of
// these announcements decides which system goes first. The first system shares its records. A later system waits for the
// decision. To link, it first indexes its local records, which means that it reads them and stores the values by which they are
// matched.

// ExistingKind is the reason why a record waits for the decision about existing records.
type ExistingKind string

// The values of ExistingKind.
const (
	ExistingWaiting   ExistingKind = "w" // a local record that is shared after the decision
	ExistingReleased  ExistingKind = "r" // a local record that is being shared or linked
	ExistingPassive   ExistingKind = "p" // a local record in scope that is not shared, e.g. one older than backfill_before
	ExistingIndexed   ExistingKind = "i" // an indexed local record, which is shared unless it is linked first
	ExistingIncoming  ExistingKind = "s" // a shared record that is linked or created after the decision
	ExistingUnmatched ExistingKind = "u" // a shared record that is held because it may have a local copy
)

// Phase is how far a system has come with its existing records. A system passes phases in the order of the constants, but not
// all phases. PhaseFirst, PhaseCopy and PhaseLinked are final.
type Phase string

// The values of Phase.
const (
	PhaseUnknown  Phase = ""         // the system has not announced its records, or the hub has not ordered the announcement yet
	PhaseFirst    Phase = "first"    // this system goes first; for a table, its turn has come
	PhaseLater    Phase = "later"    // another system goes first
	PhaseCopy     Phase = "copy"     // the records of both systems are copied
	PhaseIndexing Phase = "indexing" // the records are to be linked, and the local records are being read
	PhaseMatching Phase = "matching" // the shared records are being matched with the local records
	PhaseLinked   Phase = "linked"   // matching has ended, and the remaining local records are shared
)

// IsUndecided reports whether the system has not yet chosen what happens to its existing records.
func (p Phase) IsUndecided() bool { return p == PhaseUnknown || p == PhaseLater }

// Links reports whether the system has chosen to link its existing records.
func (p Phase) Links() bool { return p == PhaseIndexing || p == PhaseMatching || p == PhaseLinked }

// ExistingMark is the value of the crdt.BackfillField of an existing record without a natural key. Other sites recognize such a
// record by this value.
const ExistingMark = "existing"
