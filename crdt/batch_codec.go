package crdt

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	batchv1 "github.com/entente-sync/entente/proto/entente/batch/v1"
)

// This file has the one encoding in which ops are sent and stored: a list of the messages of batch.proto.

// Errors of decoding changes, besides ErrMalformed and ErrNewer.
var (
	// ErrTooMany means that there are more ops than the caller of [DecodeChangesUpTo] allows.
	ErrTooMany = errors.New("too many ops")
	// ErrOversize means that a value exceeds [Field.ValueBytesMax]. It wraps ErrMalformed.
	ErrOversize = fmt.Errorf("%w: oversized value", ErrMalformed)
)

const (
	// batchTag precedes the length of each batch: field 1, with the wire type of a message.
	batchTag = 1<<3 | byte(protowire.BytesType)
	// encodedBytesMax exceeds the size of every batch that a Packer allows.
	encodedBytesMax = 256 << 10
)

// AppendChanges appends the encoding of any list of ops to b. Two encodings can be concatenated.
//
// A run of all ops of a decoded [Batch] is not encoded again: its bytes are copied. Any other run of one batch's ops
// becomes a pruned batch. If one of them was modified after it was signed, none of them will verify.
func AppendChanges(b []byte, ops []Op) []byte { return AppendChangesOf(b, Pointers(ops)) }

// AppendChangesOf is AppendChanges for ops that are not in one slice.
func AppendChangesOf(b []byte, ops []*Op) []byte {
	for len(ops) > 0 {
		batch, n := nextRun(ops)
		if batch.isEncodingOf(ops[:n]) {
			b = append(b, batch.encoded...)
		} else {
			b = batch.append(b, ops[:n])
		}
		ops = ops[n:]
	}
	return b
}

// EncodeOp is like AppendChanges for one op, but the result does not depend on the bytes in which that has arrived.
func EncodeOp(o *Op) []byte {
	ops := []*Op{o}
	batch, _ := nextRun(ops)
	return batch.append(nil, ops)
}

// nextRun returns the batch of the first n ops. For unsigned ops, it makes one.
func nextRun(ops []*Op) (b *Batch, n int) {
	b = ops[0].Batch
	previous, signed := b.index(ops[0].Seq)
	if !signed {
		for n = 1; n < min(len(ops), BatchOpsMax) && ops[n].Batch == nil; n++ {
		}
		b = packBatch(ops[:n])
		return b, len(b.ops)
	}
	for n = 1; n < len(ops) && ops[n].Batch == b && sameSource(ops[0], ops[n]); n++ {
		i, ok := b.index(ops[n].Seq)
		if !ok || i <= previous || b.ops[i].change == b.ops[previous].change && !sameHeader(ops[n-1], ops[n]) {
			break
		}
		previous = i
	}
	return b, n
}

func (b *Batch) isEncodingOf(run []*Op) bool {
	return b.encoded != nil && len(run) == len(b.ops) && !slices.ContainsFunc(run, func(o *Op) bool {
		_, unmodified := o.isInBatch()
		return !unmodified
	})
}

// append appends the encoding of b, pruned to a result of nextRun.
func (b *Batch) append(out []byte, run []*Op) []byte {
	m := &batchv1.Batch{Pact: string(run[0].Key.Pact), Author: encodeAuthor(run[0].Author), Signature: b.signature}
	changes, ops := make([]batchv1.Change, len(b.changes)), make([]batchv1.Op, len(run))
	previous := new(Op)
	for n, o := range run {
		i, _ := b.index(o.Seq)
		at := b.ops[i].place
		c := &changes[at.change]
		if c.Ops == nil {
			c.Type, c.Record, c.PactVersion, c.Binding = string(o.Key.Type), o.Key.Record[:], o.PactVersion, o.Binding
			c.FirstSeq, c.Ops = uint64(o.Seq)-uint64(at.op), make([]*batchv1.Op, len(b.changes[at.change].digests))
		}
		c.Ops[at.op] = &ops[n]
		encodeOp(&ops[n], o, previous)
		previous = o
	}
	m.Changes = make([]*batchv1.Change, len(changes))
	for i := range changes {
		c := &changes[i]
		if m.Changes[i] = c; c.Ops == nil {
			c.Hash = b.change(uint8(i)).hash[:]
		}
		for j := range c.Ops {
			if c.Ops[j] == nil {
				c.Ops[j] = &batchv1.Op{Digest: b.change(uint8(i)).digests[j][:]}
			}
		}
	}
	out = protowire.AppendVarint(append(out, batchTag), uint64(proto.Size(m)))
	out, err := proto.MarshalOptions{Deterministic: true, UseCachedSize: true}.MarshalAppend(out, m)
	if err != nil { // unreachable: the messages have no required fields, and their strings are not validated
		panic(fmt.Sprintf("crdt: cannot encode a batch: %v", err))
	}
	return out
}

func encodeOp(m *batchv1.Op, o, previous *Op) {
	m.Field, m.Envelope, m.Stamp = string(o.Key.Field), o.Value, uint64(o.Stamp^previous.Stamp)
	m.EvidenceClass = uint32(o.Evidence.Class ^ previous.Evidence.Class)
	m.UncertaintyMs = o.Evidence.UncertaintyMillis ^ previous.Evidence.UncertaintyMillis
	m.Base = encodeBase(o.Base)
}

// encodeBase converts a base. The zero Base becomes nil.
func encodeBase(b Base) *batchv1.Base {
	if b == (Base{}) {
		return nil
	}
	return &batchv1.Base{Author: encodeAuthor(b.Pred.Author), Seq: uint64(b.Pred.Seq), OriginEpoch: uint64(b.Origin.Epoch), OriginOffset: uint64(b.Origin.Offset)}
}

func encodeAuthor(a Author) *batchv1.Author {
	return &batchv1.Author{Site: string(a.Site), Agent: string(a.Agent), Incarnation: a.Incarnation}
}

// DecodeChanges decodes a result of [AppendChanges] and appends its ops to ops. Their batches alias b.
// Errors wrap ErrMalformed or ErrNewer, and no input causes a panic. It neither validates, hashes nor verifies the ops.
func DecodeChanges(ops []Op, b []byte) ([]Op, error) {
	return DecodeChangesUpTo(ops, b, math.MaxInt)
}

// DecodeChangesUpTo is like DecodeChanges, but returns ErrTooMany if b has more than limit ops. Use it
// for input from a peer, because a decoded op is much larger than the smallest encoded one.
func DecodeChangesUpTo(ops []Op, b []byte, limit int) ([]Op, error) {
	for rest := b; len(rest) > 0; {
		batch, err := decodeBatch(rest)
		if err != nil {
			return nil, fmt.Errorf("batch at byte %d: %w", len(b)-len(rest), err)
		}
		if limit -= len(batch.ops); limit < 0 {
			return nil, ErrTooMany
		}
		first := len(ops)
		ops, rest = slices.Grow(ops, len(batch.ops))[:first+len(batch.ops)], rest[len(batch.encoded):]
		clear(ops[first:])
		for i := range batch.ops {
			batch.load(i, &ops[first+i])
		}
	}
	return ops, nil
}

// DecodeOp is like DecodeChanges for the encoding of exactly one op.
func DecodeOp(b []byte) (Op, error) {
	ops, err := DecodeChangesUpTo(nil, b, 1)
	if errors.Is(err, ErrTooMany) || len(b) == 0 {
		return Op{}, fmt.Errorf("%w: want exactly one op", ErrMalformed)
	}
	if err != nil {
		return Op{}, err
	}
	return ops[0], nil
}

// decodeBatch decodes the first batch of a list.
func decodeBatch(list []byte) (*Batch, error) {
	body, n := protowire.ConsumeBytes(list[1:])
	switch {
	case list[0] > batchTag && list[0]&7 == batchTag&7:
		return nil, fmt.Errorf("%w: field %d", ErrNewer, list[0]>>3)
	case list[0] != batchTag || n != protowire.SizeBytes(len(body)):
		return nil, ErrMalformed
	case n > encodedBytesMax:
		return nil, fmt.Errorf("%w: a batch of %d bytes, limit %d", ErrOversize, n, encodedBytesMax)
	}
	d := &batchDecoder{Batch: &Batch{encoded: list[: 1+n : 1+n]}}
	if d.decode(message{body, &d.err}); d.err != nil {
		return nil, d.err
	}
	return d.Batch, nil
}

// batchDecoder decodes the messages of batch.proto. The generated code would copy each envelope, and allocate several times for
// each op, which was a seventh of a hub's time.
type batchDecoder struct {
	*Batch
	last    Op       // the previous op
	digests []Digest // those that no change has yet
	err     error
}

func (d *batchDecoder) decode(m message) {
	d.pact, d.author = Pact(m.text(1, NameBytesMax+1)), decodeAuthor(m.message(2), Author{})
	changes, ops := 0, 0
	for rest := m; rest.has(3); changes++ {
		c := rest.message(3)
		for c.skipBefore(7); c.has(7); c.message(7) {
			ops++
		}
	}
	if m.check(changes < BatchSpanMax && ops <= BatchOpsMax); d.err != nil {
		return
	}
	d.changes, d.ops, d.digests = make([]change, changes), make([]batchOp, 0, ops), make([]Digest, ops)
	pruned := false
	for i := 0; i < changes && d.err == nil; i++ {
		pruned = d.decodeChange(uint8(i), m.message(3)) || pruned
	}
	d.signature = m.text(4, ed25519.SignatureSize)
	m.check(len(m.rest) == 0 && len(d.ops) > 0 && (len(d.signature) == ed25519.SignatureSize || d.signature == nil && !pruned))
}

// decodeChange sets the change with an index, adds its ops, and reports whether any part of it is pruned.
func (d *batchDecoder) decodeChange(index uint8, m message) (pruned bool) {
	c, o := &d.changes[index], &d.last
	if m.hash(&c.hash) {
		return true
	}
	o.Key.Type = intern(m.text(2, TypeBytesMax), o.Key.Type)
	m.check(copy(o.Key.Record[:], m.text(3, len(o.Key.Record))) == len(o.Key.Record))
	o.PactVersion, o.Binding = uint32(m.number(4, math.MaxUint32)), uint32(m.number(5, math.MaxUint32))
	first, n := Seq(m.number(6, math.MaxUint64)), 0
	for ; m.has(7) && n < ChangeOpsMax; n++ {
		if op := m.message(7); op.hash(&d.digests[n]) {
			pruned = true
		} else {
			d.decodeOp(op, first+Seq(n), place{index, uint8(n)})
		}
	}
	c.digests, d.digests = d.digests[:n], d.digests[n:]
	m.check(len(m.rest) == 0 && c.to > 0 && len(d.changes)+n <= BatchSpanMax)
	return pruned
}

func (d *batchDecoder) decodeOp(m message, seq Seq, at place) {
	o := &d.last
	m.check(len(d.ops) == 0 || seq > o.Seq)
	if first := &d.changes[0]; int(at.op) < first.to { // most changes have the same fields
		o.Key.Field = d.ops[at.op].field
	}
	o.Key.Field, o.Seq, o.Value = intern(m.text(2, FieldBytesMax), o.Key.Field), seq, m.text(3, math.MaxInt)
	o.Stamp ^= Stamp(m.number(4, math.MaxUint64))
	o.Evidence.Class ^= EvidenceClass(m.number(5, math.MaxUint8))
	o.Evidence.UncertaintyMillis ^= uint32(m.number(6, math.MaxUint32))
	known := o.Base.Pred.Author
	if o.Base = (Base{}); m.has(7) {
		base := m.message(7)
		o.Base.Pred = OpID{decodeAuthor(base.message(1), known), Seq(base.number(2, math.MaxUint64))}
		o.Base.Origin = Position{Epoch(base.fixed64(3)), Offset(base.number(4, math.MaxUint64))}
		m.check(len(base.rest) == 0)
	}
	m.check(len(m.rest) == 0)
	if limit := o.Key.Field.ValueBytesMax(); len(o.Value) > limit && d.err == nil {
		d.err = fmt.Errorf("%w of %d bytes, limit %d", ErrOversize, len(o.Value), limit)
	}
	d.add(o, at)
}

// decodeAuthor shares the strings of likely if they are the same.
func decodeAuthor(m message, likely Author) Author {
	a := Author{intern(m.text(1, NameBytesMax), likely.Site), intern(m.text(2, NameBytesMax), likely.Agent), m.number(3, math.MaxUint64)}
	m.check(len(m.rest) == 0)
	return a
}

// intern returns b as a string. That needs no allocation if it equals likely.
func intern[S ~string](b []byte, likely S) S {
	if string(b) == string(likely) {
		return likely
	}
	return S(b)
}
