package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"hash/fnv"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// ShadowDigest is a digest of a record's shadow. It is kept at the hub, sealed, in the record's
// link register. The hub has only the newest version of each field, so without a shadow digest
// a rebuilt store could not distinguish an outdated local value from an edit that was never published.
//
// A shadow digest is appended to the outbox after the ops of the edits that it includes. So the hub never has a digest without
// those edits, but it may have an edit without the edit's digest. If the store is lost at that moment and another site changes
// the field, the rebuilt agent can mistake the local value for a new edit. It then sends the value again without a base, which
// the hub records as a conflict.
type ShadowDigest struct {
	HistoryID string              // the newest captured entry of the system's own change history of the record
	fields    []ShadowDigestField // sorted by name; nil if there is no shadow digest
	// Copies has a CopyHash for each comment that the agent has written without a correlation key. Once the original is edited,
	// the text of such a copy no longer identifies it.
	Copies []string
	// Respelled lists the set elements that the system spells differently from the pact.
	Respelled []Respelling
	// Positional is true if the shadow digest was not published, but was derived from the position that a table's database
	// keeps.
	Positional bool
}

// Respelling pairs a local set element with the pact's element that it represents.
type Respelling struct {
	Local string // ShortHash of the local text
	Text  string
}

// ShadowDigestField is a digest of one shadow.Field.
type ShadowDigestField struct {
	name, observed, version uint64 // hashes of the field's name, its local values, and the op that they represent
	Stamp                   crdt.Stamp
}

// These limits keep a shadow digest below crdt.ValueBytesMax. Set elements and older comments that do not fit are recovered
// without the help of the digest.
const (
	MaxShadowDigestFields = 1200
	MaxShadowDigestCopies = 200
	MaxRespelledBytes     = 8 << 10
)

// ShortHash returns the first 8 bytes of the SHA-256 hash of s.
func ShortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return string(sum[:8])
}

// CopyHash identifies the pair of a local comment and the child record that it is a copy of.
func CopyHash(key string, child crdt.RecordID) string { return ShortHash(string(child[:]) + key) }

// NewShadowDigest returns an empty shadow digest with room for n fields.
func NewShadowDigest(historyID string, n int) *ShadowDigest {
	return &ShadowDigest{HistoryID: historyID, fields: make([]ShadowDigestField, 0, n)}
}

// IsMissing reports whether c stands for a link without a shadow digest.
func (c *ShadowDigest) IsMissing() bool { return c.fields == nil }

// Len returns the number of fields in c.
func (c *ShadowDigest) Len() int { return len(c.fields) }

// Add adds a digest of sh, which is the shadow of the field f. c must not have f yet.
func (c *ShadowDigest) Add(f crdt.Field, sh *shadow.Field) {
	next := ShadowDigestField{name: hashName([]byte(f)), observed: hashValues(sh.Observed), version: hashID(sh.Version.ID), Stamp: sh.Version.Stamp}
	i, _ := c.search(next.name)
	c.fields = slices.Insert(c.fields, i, next)
}

// Field returns the digest of f, and whether c includes f.
func (c *ShadowDigest) Field(f crdt.Field) (ShadowDigestField, bool) {
	if i, ok := c.search(hashName([]byte(f))); ok {
		return c.fields[i], true
	}
	return ShadowDigestField{}, false
}

func (c *ShadowDigest) search(name uint64) (int, bool) {
	return slices.BinarySearchFunc(c.fields, name, func(f ShadowDigestField, name uint64) int { return cmp.Compare(f.name, name) })
}

// HasValues reports whether the field had these local values when the shadow digest was taken.
func (f ShadowDigestField) HasValues(observed shadow.Values) bool {
	return f.observed == hashValues(observed)
}

// HasVersion reports whether op was the field's version when the shadow digest was taken.
func (f ShadowDigestField) HasVersion(op *crdt.Op) bool { return f.version == hashID(op.ID()) }

func hashValues(v shadow.Values) uint64 {
	sum := sha256.Sum256(append(make([]byte, 0, 256), v...))
	return binary.LittleEndian.Uint64(sum[:])
}

// hashName hashes the name of a field or an op. A fast hash suffices, because only a member who could
// overwrite the field anyway could choose colliding names.
func hashName(name []byte) uint64 {
	h := fnv.New64a()
	h.Write(name)
	return h.Sum64()
}

func hashID(id crdt.OpID) uint64 {
	b := protowire.AppendString(make([]byte, 0, 128), string(id.Author.Site))
	b = protowire.AppendString(b, string(id.Author.Agent))
	return hashName(protowire.AppendVarint(protowire.AppendVarint(b, id.Author.Incarnation), uint64(id.Seq)))
}
