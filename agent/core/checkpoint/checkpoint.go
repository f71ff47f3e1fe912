// Package checkpoint defines the value of a record's link register: the local key, and a
// [Checkpoint] from which a lost store rebuilds the record's shadow. Package pipeline writes
// checkpoints, and packages fields and children read them. The package has no tables.
//
// A link register has one of these values, all sealed but the last:
//
//	{"key": key, "checkpoint": bytes}  linked, with a checkpoint
//	key                                linked, or not linked if the key is empty
//	[key]                              explicitly unlinked from the key
//	null                               out of scope
package checkpoint

import (
	"crypto/sha256"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// Checkpoint is a digest of a record's shadow. It is kept at the hub, sealed, in the record's
// link register. The hub has only the newest version of each field, so without a checkpoint
// a rebuilt store could not distinguish an outdated local value from an edit that was never published.
//
// A checkpoint follows the ops that it describes in the outbox. It can therefore lag behind
// them, which costs a conflict record, but it never includes an edit that the hub lacks.
type Checkpoint struct {
	HistoryID string           // newest history entry that was captured
	Fields    map[string]Field // by ShortHash of the field's name
	// Copies has a CopyHash for each comment that the agent wrote and that carries no correlation
	// key. Their text no longer identifies them once the original is edited.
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
	Observed string // ShortHash of the local values
	version  string // ShortHash of the op that they represent
	Stamp    crdt.Stamp
}

// These limits keep a checkpoint below crdt.ValueBytesMax. Further set elements and older
// comments are recovered without it.
const (
	MaxFields         = 1200
	MaxCopies         = 200
	MaxRespelledBytes = 8 << 10
)

// ShortHash returns the first 8 bytes of the SHA-256 hash of s.
func ShortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return string(sum[:8])
}

// CopyHash identifies the pair of a local comment and the child record that it is a copy of.
func CopyHash(key string, child crdt.RecordID) string { return ShortHash(string(child[:]) + key) }

// NewField returns the digest of local values that represent the op with the given ID and stamp.
func NewField(observed model.Tuple, id crdt.OpID, stamp crdt.Stamp) Field {
	return Field{Observed: ShortHash(model.Digest(observed)), version: ShortHash(id.String()), Stamp: stamp}
}

// Field returns the digest of f, and whether c has one.
func (c *Checkpoint) Field(f crdt.Field) (Field, bool) {
	old, ok := c.Fields[ShortHash(string(f))]
	return old, ok
}

// IsReadBackOf reports whether the field's local values represented op.
func (f Field) IsReadBackOf(op *crdt.Op) bool {
	return f.version == ShortHash(op.ID().String())
}
