package crdt

import "fmt"

// ValueBytesMax limits the value of an op that an agent emits, including its envelope.
const ValueBytesMax = 64 << 10

// ConflictBytesMax limits the value of a conflict record, which holds a whole op.
const ConflictBytesMax = ValueBytesMax + conflictOverheadMax

// ValueBytesMax returns the size limit of the value of an op on f.
func (f Field) ValueBytesMax() int {
	if f.IsConflict() {
		return ConflictBytesMax
	}
	return ValueBytesMax
}

// Base identifies the version that an edit was made on. The zero Base means that the user had seen
// no version of the register.
type Base struct {
	// Pred is that version's ID. It may be an unacknowledged op of the same agent.
	Pred OpID
	// Origin is the feed position at which that version first became current. If that is unknown,
	// Origin is inherited from that version's base.
	Origin Position
}

// EvidenceClass is the source of an edit's time. Among the first four classes, a lower class is more precise.
type EvidenceClass uint8

// Evidence classes. Zero is invalid, so that an unset class is detected.
const (
	EvidenceHistory EvidenceClass = 1 // the system's per-field history
	EvidenceCommit  EvidenceClass = 2 // the commit time of the whole record
	EvidenceWebhook EvidenceClass = 3 // the arrival of a webhook
	EvidencePoll    EvidenceClass = 4 // the time of the poll, an upper bound

	// EvidenceShadowDigest marks an op that is no edit, and only replaces a shadow digest of its agent.
	EvidenceShadowDigest EvidenceClass = 5
	// EvidenceReaction marks a change that a system's rule has made because of its agent's write. The change is dated at the edit
	// that the agent wrote.
	EvidenceReaction EvidenceClass = 6
)

func (c EvidenceClass) String() string {
	switch c {
	case EvidenceHistory:
		return "history"
	case EvidenceCommit:
		return "commit"
	case EvidenceWebhook:
		return "webhook"
	case EvidencePoll:
		return "poll"
	case EvidenceShadowDigest:
		return "shadow digest"
	case EvidenceReaction:
		return "reaction"
	}
	return fmt.Sprintf("evidence(%d)", uint8(c))
}

// Evidence describes the precision of an op's stamp.
type Evidence struct {
	Class EvidenceClass
	// UncertaintyMillis is how much earlier than the stamp the edit may have happened.
	UncertaintyMillis uint32
}

// Op is an assignment to one register. An op must not be modified once it has a sequence number,
// except that it is signed before it leaves the agent.
type Op struct {
	Key         Key
	Stamp       Stamp
	Author      Author
	Seq         Seq
	Base        Base
	PactVersion uint32 // version of the pact under which the op was emitted
	Binding     uint32 // revision of the author's binding
	Evidence    Evidence
	Value       []byte // an envelope; see Plain and package seal
	Batch       *Batch // in which the op was signed, or nil
	// Opened is set only within an agent that has opened or sealed the envelope. It is never sent.
	Opened *Opened
}

// Opened is the content of an op's envelope. An op that has it may have only the envelope's header as its Value; see
// [EnvelopeHeader]. Such an op can be read, but neither hashed nor sent.
type Opened struct {
	Value         []byte // the encoding, which a hostile author may have made invalid
	EnvelopeBytes int
}

// EnvelopeBytes returns the size of the op's whole envelope.
func (o *Op) EnvelopeBytes() int {
	if o.Opened != nil {
		return o.Opened.EnvelopeBytes
	}
	return len(o.Value)
}

// ID returns the op's ID.
func (o *Op) ID() OpID { return OpID{Author: o.Author, Seq: o.Seq} }

// Validate returns an error if o is not an op that an agent may emit. It does not check the pact's
// permissions.
func (o *Op) Validate() error {
	if err := o.Key.Validate(); err != nil {
		return err
	}
	if err := o.Author.Validate(); err != nil {
		return err
	}
	switch {
	case o.Key.Field.IsConflict():
		return fmt.Errorf("op %s: %w: conflict records have no author", o.ID(), ErrName)
	case len(o.Key.Field) > OpFieldBytesMax:
		return fmt.Errorf("op %s: %w: field of %d bytes, limit %d", o.ID(), ErrName, len(o.Key.Field), OpFieldBytesMax)
	case o.Seq == 0:
		return fmt.Errorf("op %s: seqs begin at 1", o.ID())
	case o.Stamp == 0 || o.Stamp == StampMax:
		return fmt.Errorf("op %s: stamp %s is reserved", o.ID(), o.Stamp)
	case o.Evidence.Class < EvidenceHistory || o.Evidence.Class > EvidenceReaction:
		return fmt.Errorf("op %s: unknown evidence class %d", o.ID(), o.Evidence.Class)
	case len(o.Value) == 0:
		return fmt.Errorf("op %s: missing value (encode an empty field as null)", o.ID())
	case len(o.Value) > ValueBytesMax:
		return fmt.Errorf("op %s: value of %d bytes, limit %d", o.ID(), len(o.Value), ValueBytesMax)
	}
	return nil
}
