package model

import (
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file encodes a link register, whose value is the list [key, flags], or [key, flags, bytes] with a shadow digest in the
// bytes. For a follower, the list [key, followed record, followed system] takes the place of the key. The value null means that
// the record is out of scope.

// shadowDigestVersion is the format of shadow digests.
const shadowDigestVersion = 1

// Link is the value of a link register without its shadow digest.
type Link struct {
	// Key is the local key, or "" if there is no local record. Unlike Unlinked, an empty key does not prevent a new link.
	Key connectors.Key
	// Unlinked is true if the link has ended, and is not made again automatically.
	Unlinked bool
	// Merged is true if a merge has ended the link. Undoing the merge restores the link.
	Merged bool
	// Exempt is true if the record syncs although it does not match the binding, because the agent created it or an operator
	// linked it.
	Exempt bool
	// Follows is set if the local record is a follower, which only receives the status and the comments of a shared record.
	Follows shadow.Followed
}

// LinkOf returns the Link of a linked record.
func LinkOf(sh *shadow.Record) Link { return Link{Key: sh.Key, Exempt: sh.Exempt, Follows: sh.Follows} }

// flags returns the flags in the order of their bits, the lowest first.
func (l *Link) flags() [3]*bool { return [...]*bool{&l.Unlinked, &l.Merged, &l.Exempt} }

// Value returns the value of a link register that holds l.
func (l Link) Value() value.Value {
	var bits int64
	for i, flag := range l.flags() {
		if *flag {
			bits |= 1 << i
		}
	}
	key := value.Text(string(l.Key))
	if !l.Follows.Record.IsZero() {
		key = value.List(key, value.Bytes(l.Follows.Record[:]), value.Text(l.Follows.System))
	}
	return value.List(key, value.Int(bits))
}

// ParseLink returns the Link in the decrypted value of a link register. It returns zero if the value has no link.
func ParseLink(v value.Value) Link {
	if v.Kind() != value.KindList || v.Len() < 2 {
		return Link{}
	}
	var l Link
	key := v.At(0)
	if key.Kind() == value.KindList && key.Len() == 3 {
		copy(l.Follows.Record[:], key.At(1).AsBytes())
		l.Follows.System, key = key.At(2).AsText(), key.At(0)
	}
	l.Key = connectors.Key(key.AsText())
	for i, flag := range l.flags() {
		*flag = v.At(1).AsInt()&(1<<i) != 0
	}
	return l
}

// LinkValue returns the value of a link register that holds l and c.
func (c *ShadowDigest) LinkValue(l Link) value.Value {
	m := &agentv1.ShadowDigest{HistoryId: c.HistoryID, Copies: c.Copies, Format: shadowDigestVersion}
	// Each field has three hashes, and its stamp as the difference from the previous field's stamp.
	m.Hashes, m.Stamps = make([]uint64, 0, 3*c.Len()), make([]int64, 0, c.Len())
	var previous crdt.Stamp
	for _, f := range c.fields {
		m.Hashes = append(m.Hashes, f.name, f.observed, f.version)
		m.Stamps, previous = append(m.Stamps, int64(f.Stamp-previous)), f.Stamp
	}
	for _, r := range c.Respelled {
		m.Respelled = append(m.Respelled, &agentv1.ShadowDigest_Respelling{Local: r.Local, Text: r.Text})
	}
	encoded, _ := proto.Marshal(m) // cannot fail without required fields and UTF-8 validation
	bare := l.Value()
	return value.List(bare.At(0), bare.At(1), value.Bytes(encoded))
}

// DecodeShadowDigest returns the shadow digest in the decrypted value of a link register. The result is empty if the value has
// no shadow digest, or has a format that this program cannot read.
func DecodeShadowDigest(link value.Value) *ShadowDigest {
	if link.Kind() != value.KindList || link.Len() != 3 {
		return &ShadowDigest{}
	}
	var m agentv1.ShadowDigest
	if proto.Unmarshal(link.At(2).AsBytes(), &m) != nil || m.Format != shadowDigestVersion || len(m.Hashes) != 3*len(m.Stamps) {
		return &ShadowDigest{}
	}
	c := &ShadowDigest{HistoryID: m.HistoryId, fields: make([]ShadowDigestField, len(m.Stamps)), Copies: m.Copies}
	var stamp crdt.Stamp
	for i, delta := range m.Stamps {
		stamp += crdt.Stamp(delta)
		c.fields[i] = ShadowDigestField{name: m.Hashes[3*i], observed: m.Hashes[3*i+1], version: m.Hashes[3*i+2], Stamp: stamp}
	}
	for _, r := range m.Respelled {
		c.Respelled = append(c.Respelled, Respelling{Local: r.Local, Text: r.Text})
	}
	return c
}

// IsNullLink reports whether a link register marks its record as out of scope.
func IsNullLink(keys *keyring.Keyring, r *crdt.Register) bool {
	v, err := keys.Open(&r.Op)
	return !r.IsZero() && err == nil && v.IsNull()
}

// IsShadowDigestOp reports whether an op only replaces a shadow digest. Other sites cannot decrypt the op's value, so the op
// says this in its unencrypted Evidence.
func IsShadowDigestOp(op *crdt.Op) bool {
	return op.Evidence.Class == crdt.EvidenceShadowDigest && op.Key.Field.IsPrivate()
}

// IsBookkeeping reports whether an op means nothing to a user, such as a new shadow digest or an attestation. Such ops stay out
// of the journal and out of plans.
func IsBookkeeping(op *crdt.Op) bool {
	f := op.Key.Field
	// Only the protocol's own registers qualify. The last two kinds say that a record is no longer shared, and give later members
	// the keys of its values.
	return f.Reserved() && (IsShadowDigestOp(op) || op.Key.IsAttestation() || f.IsUnshared() || f.IsValueKeys())
}
