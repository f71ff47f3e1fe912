package crdt

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// A conflict record keeps an op that lost to a concurrent op or delete. It is a register of the
// same record, so it is replicated and reseeded like any other. Its name is ~lost/<field>/<first 32
// hexadecimal digits of the loser's digest>.

// ConflictState is whether a conflict still needs attention.
type ConflictState uint8

// States of a conflict record.
const (
	ConflictOpen     ConflictState = 1 // no op has been based on the loser
	ConflictResolved ConflictState = 2 // closed by an op based on the loser, or by an operator
)

func (s ConflictState) String() string {
	switch s {
	case ConflictOpen:
		return "open"
	case ConflictResolved:
		return "resolved"
	}
	return fmt.Sprintf("conflict(%d)", uint8(s))
}

// OpRef identifies an op without holding its value.
type OpRef struct {
	Field  Field // FieldLifecycle if the op is a delete
	ID     OpID
	Stamp  Stamp
	Digest Digest
}

// OpRef returns a reference to r's op.
func (r *Register) OpRef() OpRef {
	return OpRef{Field: r.Op.Key.Field, ID: r.Op.ID(), Stamp: r.Op.Stamp, Digest: r.Digest}
}

// Conflict is a conflict record.
type Conflict struct {
	State    ConflictState
	Loser    Op    // complete, so that it can be displayed and restored
	Winner   OpRef // the op that it lost to
	Resolver OpRef // the op that closed the record; zero while open
}

const (
	conflictPrefix    = "~lost/"
	conflictHexDigits = 32

	// conflictOverheadMax is a generous bound on the bytes that a conflict record adds to its
	// loser's value: the rest of its pruned batch, two OpRefs and the map keys.
	conflictOverheadMax = 4 << 10
)

// NewConflict returns an open conflict record. The loser must have passed Op.Validate.
func NewConflict(loser, winner *Register) Conflict {
	return Conflict{State: ConflictOpen, Loser: loser.Op, Winner: winner.OpRef()}
}

// Resolved returns a copy of c that is closed by the given version.
func (c Conflict) Resolved(by *Register) Conflict {
	c.State, c.Resolver = ConflictResolved, by.OpRef()
	return c
}

// ConflictField returns the name of the conflict record for an op on field with the given digest.
func ConflictField(field Field, loser Digest) Field {
	return conflictPrefix + field + "/" + Field(hex.EncodeToString(loser[:conflictHexDigits/2]))
}

// IsConflict reports whether f is the name of a conflict record.
func (f Field) IsConflict() bool { return strings.HasPrefix(string(f), conflictPrefix) }

// ConflictOf returns the field of the loser of conflict record f. ok is false if f is not a
// conflict record.
func (f Field) ConflictOf() (field Field, ok bool) {
	rest, ok := strings.CutPrefix(string(f), conflictPrefix)
	i := strings.LastIndexByte(rest, '/')
	if !ok || i <= 0 || len(rest)-i-1 != conflictHexDigits {
		return "", false
	}
	return Field(rest[:i]), true
}

// Op returns the op that stores c. It is derived entirely from c, so every replica computes the
// same bytes. Author, base, versions and evidence are the loser's, and Seq is 0. The stamp is the
// loser's, or its successor once resolved, so that a resolved record wins every join with an open
// one.
//
// The op's Base.Pred is the value that Classify expects in loserPreds.
func (c *Conflict) Op() Op {
	o := c.Loser
	o.Key.Field = ConflictField(c.Loser.Key.Field, c.Loser.Digest())
	o.Seq, o.Batch, o.Opened = 0, nil, nil
	if c.State == ConflictResolved {
		o.Stamp, _ = o.Stamp.Next()
	}
	m := map[string]value.Value{
		"state":  value.Text(c.State.String()),
		"loser":  value.Bytes(EncodeOp(&c.Loser)),
		"winner": c.Winner.value(),
	}
	if c.State == ConflictResolved {
		m["resolver"] = c.Resolver.value()
	}
	o.Value = Plain(value.Map(m))
	return o
}

// DecodeConflict decodes the conflict record in op. It returns ErrMalformed unless op is byte for
// byte a result of Conflict.Op.
func DecodeConflict(op *Op) (Conflict, error) {
	if !op.Key.Field.IsConflict() {
		return Conflict{}, fmt.Errorf("conflict record: %w: field %s", ErrMalformed, op.Key.Field)
	}
	v, err := OpenPlain(op.Value)
	if err != nil {
		return Conflict{}, fmt.Errorf("conflict record %s: %w", op.Key.Field, err)
	}
	c, err := conflictOf(v)
	if err != nil {
		return Conflict{}, fmt.Errorf("conflict record %s: %w", op.Key.Field, err)
	}
	derived := c.Op()
	if !bytes.Equal(derived.AppendCanonical(nil), op.AppendCanonical(nil)) {
		return Conflict{}, fmt.Errorf("conflict record %s: %w: does not derive from its loser", op.Key.Field, ErrMalformed)
	}
	return c, nil
}

func conflictOf(v value.Value) (Conflict, error) {
	var c Conflict
	state, _ := v.Get("state")
	loser, _ := v.Get("loser")
	winner, _ := v.Get("winner")
	resolver, resolved := v.Get("resolver")
	switch {
	case state.AsText() == ConflictOpen.String() && v.Len() == 3 && !resolved:
		c.State = ConflictOpen
	case state.AsText() == ConflictResolved.String() && v.Len() == 4 && resolved:
		c.State = ConflictResolved
	default:
		return Conflict{}, fmt.Errorf("%w: neither open nor resolved", ErrMalformed)
	}
	var err error
	if c.Loser, err = DecodeOp(loser.AsBytes()); err != nil {
		return Conflict{}, fmt.Errorf("loser: %w", err)
	}
	if err = c.Loser.Validate(); err != nil {
		return Conflict{}, fmt.Errorf("loser: %w: %w", ErrMalformed, err)
	}
	var ok bool
	if c.Winner, ok = opRefOf(winner); !ok {
		return Conflict{}, fmt.Errorf("%w: winner", ErrMalformed)
	}
	if c.Resolver, ok = opRefOf(resolver); resolved && !ok {
		return Conflict{}, fmt.Errorf("%w: resolver", ErrMalformed)
	}
	return c, nil
}

// value encodes r as [site, agent, incarnation, seq, field, stamp, digest].
func (r OpRef) value() value.Value {
	vs := appendIDValues(make([]value.Value, 0, 7), r.ID)
	return value.List(append(vs, value.Text(string(r.Field)), uintValue(uint64(r.Stamp)), value.Bytes(r.Digest[:]))...)
}

func opRefOf(v value.Value) (OpRef, bool) {
	if v.Kind() != value.KindList || v.Len() != 7 {
		return OpRef{}, false
	}
	id, idOK := idOf(v, 0)
	field, err := ParseField(v.At(4).AsText())
	stamp, stampOK := uintOf(v.At(5))
	digest := v.At(6).AsBytes()
	r := OpRef{Field: field, ID: id, Stamp: Stamp(stamp)}
	return r, idOK && err == nil && stampOK && copy(r.Digest[:], digest) == len(r.Digest) && len(digest) == len(r.Digest)
}
