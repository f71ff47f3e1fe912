package checkpoint

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// IsNullLink reports whether a link register marks its record as out of scope.
func IsNullLink(r *crdt.Register) bool {
	v, err := crdt.OpenPlain(r.Op.Value)
	return !r.IsZero() && err == nil && v.IsNull()
}

// Checkpoint is a digest of a record's shadow. It is kept at the hub, sealed, in the record's
// link register. The hub has only the newest version of each field, so without a checkpoint
// a rebuilt store could not tell an outdated local value from an edit that was never published.
//
// A checkpoint follows the ops that it describes in the outbox. It can therefore lag behind
// them, which costs a conflict record, but it never claims an edit that the hub lacks.
type Checkpoint struct {
	Mark   string           // newest history entry that was captured
	Fields map[string]Field // by ShortHash of the field's name
	// Copies lists the comments that the agent wrote and that carry no correlation key: see
	// CopyHash. Their text no longer identifies them once the original is edited.
	Copies []string
	// Respelled lists the set elements that the system spells differently from the pact.
	Respelled []Respelling
}

// Respelling pairs a local set element with the pact's element that it represents.
type Respelling struct {
	Local string // ShortHash of the local text
	Text  string
}

// Field is a digest of one shadow.Field.
type Field struct {
	Shown   string // ShortHash of the local values
	version string // ShortHash of the op that they represent
	Stamp   crdt.Stamp
}

// checkpointVersion is the first byte of an encoded checkpoint. Varints follow, in the order of the
// struct's fields. Strings and lists begin with their length.
const checkpointVersion = 1

// These limits keep a checkpoint below crdt.ValueBytesMax. Further set elements and older
// comments are recovered without it.
const (
	MaxFields         = 1200
	MaxCopies         = 200
	MaxRespelledBytes = 8 << 10
)

func ShortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return string(sum[:8])
}

// CopyHash identifies the pair of a local comment and the child record that it is a copy of.
func CopyHash(key string, child crdt.RecordID) string { return ShortHash(string(child[:]) + key) }

func NewField(observed model.Tuple, id crdt.OpID, stamp crdt.Stamp) Field {
	return Field{Shown: ShortHash(model.Digest(observed)), version: ShortHash(id.String()), Stamp: stamp}
}

func (c *Checkpoint) Field(f crdt.Field) (Field, bool) {
	old, ok := c.Fields[ShortHash(string(f))]
	return old, ok
}

// IsReadBackOf reports whether the field's local values represented op.
func (f Field) IsReadBackOf(op *crdt.Op) bool {
	return f.version == ShortHash(op.ID().String())
}

// LinkValue returns the value of a link register that names key and holds c.
func (c *Checkpoint) LinkValue(key connectors.Key) value.Value {
	b := []byte{checkpointVersion}
	b = protowire.AppendString(b, c.Mark)
	b = protowire.AppendVarint(b, uint64(len(c.Fields)))
	for _, name := range slices.Sorted(maps.Keys(c.Fields)) {
		f := c.Fields[name]
		b = protowire.AppendString(b, name)
		b = protowire.AppendString(b, f.Shown)
		b = protowire.AppendString(b, f.version)
		b = protowire.AppendVarint(b, uint64(f.Stamp))
	}
	b = protowire.AppendVarint(b, uint64(len(c.Copies)))
	for _, hash := range c.Copies {
		b = protowire.AppendString(b, hash)
	}
	b = protowire.AppendVarint(b, uint64(len(c.Respelled)))
	for _, r := range c.Respelled {
		b = protowire.AppendString(b, r.Local)
		b = protowire.AppendString(b, r.Text)
	}
	return value.Map(model.Tuple{"key": value.Text(string(key)), "checkpoint": value.Bytes(b)})
}

// Decode returns the checkpoint in the value of a link register. It is empty if
// there is none that this program can read.
func Decode(link value.Value) *Checkpoint {
	b, ok := link.Get("checkpoint")
	if !ok {
		return &Checkpoint{}
	}
	rest, ok := bytes.CutPrefix(b.AsBytes(), []byte{checkpointVersion})
	r := reader{rest: rest, failed: !ok}
	c := &Checkpoint{Mark: r.text(), Fields: map[string]Field{}}
	for range r.length() {
		name := r.text()
		c.Fields[name] = Field{Shown: r.text(), version: r.text(), Stamp: crdt.Stamp(r.number())}
	}
	for range r.length() {
		c.Copies = append(c.Copies, r.text())
	}
	for range r.length() {
		c.Respelled = append(c.Respelled, Respelling{Local: r.text(), Text: r.text()})
	}
	if r.failed || len(r.rest) != 0 {
		return &Checkpoint{}
	}
	return c
}

// reader decodes a checkpoint. After a failure it returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() uint64 {
	v, n := protowire.ConsumeVarint(r.rest)
	if r.failed = r.failed || n < 0; r.failed {
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *reader) length() int {
	n := r.number()
	if r.failed = r.failed || n > uint64(len(r.rest)); r.failed {
		return 0
	}
	return int(n)
}

func (r *reader) text() string {
	n := r.length()
	s := string(r.rest[:n])
	r.rest = r.rest[n:]
	return s
}

// Strip returns the value of a link register without its checkpoint.
func Strip(link value.Value) value.Value {
	if key, ok := link.Get("key"); ok {
		return key
	}
	return link
}

// IsCheckpointOp reports whether an op only replaces the checkpoint of a link. Other sites cannot
// open its value, so it is marked by its evidence class; every other link op has EvidencePoll.
// Checkpoints stay out of the journal and of plans.
func IsCheckpointOp(op *crdt.Op) bool {
	_, _, link := op.Key.Field.LinkOf()
	return link && op.Evidence.Class == crdt.EvidenceCommit
}

// ParseLinkValue returns the local key in a decrypted link value, or "", and whether it is marked
// as unlinked.
func ParseLinkValue(v value.Value) (key connectors.Key, unlinked bool) {
	if v.Kind() == value.KindList && v.Len() == 1 {
		return connectors.Key(v.At(0).AsText()), true
	}
	return connectors.Key(Strip(v).AsText()), false
}

// linkState classifies the value of a record's link register.
type linkState uint8

const (
	linkStateNone       linkState = iota // never linked in this system
	LinkStateLinked                      // linked to a local record, which may be gone
	LinkStateUnlinked                    // explicitly unlinked
	linkStateUnreadable                  // this store cannot decrypt it
)

func LinkStateOf(t *txn.Txn, r *crdt.Register) linkState {
	if r.IsZero() {
		return linkStateNone
	}
	v, err := seal.Open(t.LinkKey(), &r.Op)
	switch {
	case err != nil:
		return linkStateUnreadable
	case v.Kind() == value.KindList:
		return LinkStateUnlinked
	}
	return LinkStateLinked
}
