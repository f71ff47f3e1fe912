package crdt

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// A change is a run of ops that one author made to one record. They share a header and a [Proof], but
// each has its own stamp, base and value, and is merged by itself. This file has the one encoding in
// which ops are sent and stored; docs/develop/formats.md specifies it.

// ChangeFormat is the version byte of an encoded change.
const ChangeFormat = 1

// Errors of decoding changes, besides ErrMalformed and ErrNewer.
var (
	// ErrTooMany means that there are more ops than the caller of [DecodeChangesUpTo] allows.
	ErrTooMany = errors.New("too many ops")
	// ErrOversize means that a value exceeds [Field.ValueBytesMax]. It wraps ErrMalformed.
	ErrOversize = fmt.Errorf("%w: oversized value", ErrMalformed)
)

// Flags of an encoded op. Each announces a part that is omitted if it has the usual value.
const (
	hasSeq       = 1 << iota // usually the successor of the previous op's
	hasStamp                 // usually the previous op's
	hasEvidence              // usually the previous op's
	hasPred                  // usually zero
	hasOrigin                // usually zero
	opFlagsLimit             // no flag
)

// SameHeader reports whether two ops agree in all that the ops of a change share, except the proof.
func SameHeader(a, b *Op) bool {
	return a.Key.Record == b.Key.Record && sameSource(a, b)
}

// sameSource compares the part of the header that consecutive changes usually have in common.
func sameSource(a, b *Op) bool {
	return a.Key.Pact == b.Key.Pact && a.Key.Type == b.Key.Type && a.Author == b.Author &&
		a.PactVersion == b.PactVersion && a.Binding == b.Binding
}

// SameChange reports whether [AppendChanges] puts b into one change with a, if b directly follows a.
func SameChange(a, b *Op) bool {
	return a.Seq < b.Seq && SameHeader(a, b) && a.proof().Equal(b.proof())
}

// proof returns o.Proof, or nil if that cannot belong to o.
func (o *Op) proof() *Proof {
	if !o.Proof.Covers(o.Seq) {
		return nil
	}
	return o.Proof
}

// AppendChanges appends the encoding of any list of ops to b. It is smallest if the ops of each change
// are adjacent and ordered by sequence number. Two encodings can be concatenated.
//
// A change omits the digests of the ops that it contains. If one of them was modified after it was
// signed, none of the decoded ops of that change will verify.
func AppendChanges(b []byte, ops []Op) []byte {
	pointers := make([]*Op, 0, 2*ChangeOpsMax) // usually on the stack
	for i := range ops {
		pointers = append(pointers, &ops[i])
	}
	return AppendChangesOf(b, pointers)
}

// AppendChangesOf is AppendChanges for ops that are not in one slice.
func AppendChangesOf(b []byte, ops []*Op) []byte {
	var previous *Op
	for len(ops) > 0 {
		n := 1
		for n < len(ops) && SameChange(ops[n-1], ops[n]) {
			n++
		}
		b = appendChange(b, ops[:n], previous)
		previous, ops = ops[0], ops[n:]
	}
	return b
}

// EncodeOp returns the result of AppendChanges for one op.
func EncodeOp(o *Op) []byte { return AppendChangesOf(nil, []*Op{o}) }

// appendChange appends one change. previous is an op of the change before it, or nil.
func appendChange(b []byte, ops []*Op, previous *Op) []byte {
	first := ops[0]
	if previous != nil && sameSource(previous, first) {
		b = append(b, ChangeFormat, 0)
	} else {
		b = append(b, ChangeFormat, 1)
		b = appendString(b, string(first.Key.Pact))
		b = appendString(b, string(first.Key.Type))
		b = appendAuthor(b, first.Author)
		b = binary.AppendUvarint(b, uint64(first.PactVersion))
		b = binary.AppendUvarint(b, uint64(first.Binding))
	}
	b = append(b, first.Key.Record[:]...)
	b = binary.AppendUvarint(b, uint64(len(ops)))
	before := new(Op)
	for _, o := range ops {
		b, before = appendChangeOp(b, o, before), o
	}
	return appendProof(b, ops, previous)
}

// appendChangeOp appends the parts of o that are not in the header. before is the op before it in
// its change, or the zero Op.
func appendChangeOp(b []byte, o, before *Op) []byte {
	flags := len(b)
	b = appendString(append(b, 0), string(o.Key.Field))
	if o.Seq != before.Seq+1 {
		b[flags] |= hasSeq
		b = binary.AppendUvarint(b, uint64(o.Seq))
	}
	if o.Stamp != before.Stamp {
		b[flags] |= hasStamp
		b = binary.BigEndian.AppendUint64(b, uint64(o.Stamp))
	}
	if o.Evidence != before.Evidence {
		b[flags] |= hasEvidence
		b = binary.AppendUvarint(append(b, byte(o.Evidence.Class)), uint64(o.Evidence.UncertaintyMillis))
	}
	if !o.Base.Pred.IsZero() {
		b[flags] |= hasPred
		b = appendID(b, o.Base.Pred)
	}
	if !o.Base.Origin.IsZero() {
		b[flags] |= hasOrigin
		b = binary.BigEndian.AppendUint64(b, uint64(o.Base.Origin.Epoch))
		b = binary.AppendUvarint(b, uint64(o.Base.Origin.Offset))
	}
	return append(binary.AppendUvarint(b, uint64(len(o.Value))), o.Value...)
}

// appendProof appends the proof of a change. Consecutive changes are usually neighbors in one tree, so
// it omits the last 32-byte blocks of the branch that equal those of the previous change.
func appendProof(b []byte, ops []*Op, previous *Op) []byte {
	p := ops[0].proof()
	if p == nil {
		return append(b, 0)
	}
	branch := p.Branch
	if previous != nil && previous.proof() != nil {
		other := previous.Proof.Branch
		for len(branch) > 0 && bytes.HasSuffix(other, branch[len(branch)-sha256.Size:]) {
			branch, other = branch[:len(branch)-sha256.Size], other[:len(other)-sha256.Size]
		}
	}
	b = append(b, p.Leaf, byte((len(p.Branch)-len(branch))/sha256.Size))
	b = append(b, branch...)
	b = append(b, byte(len(p.Ops)), byte(ops[0].Seq-p.First))
	for i := range p.Ops {
		if len(ops) > 0 && ops[0].Seq == p.First+Seq(i) {
			ops = ops[1:]
		} else {
			b = append(b, p.Ops[i][:]...)
		}
	}
	return b
}

// DecodeChanges decodes a result of [AppendChanges] and appends its ops to ops. Their values alias b.
// Errors wrap ErrMalformed or ErrNewer, and no input causes a panic. It neither validates the ops nor
// verifies their proofs.
func DecodeChanges(ops []Op, b []byte) ([]Op, error) {
	return DecodeChangesUpTo(ops, b, math.MaxInt)
}

// DecodeChangesUpTo is like DecodeChanges, but returns ErrTooMany if b has more than limit ops. Use it
// for input from a peer, because a decoded op is much larger than the smallest encoded one.
func DecodeChangesUpTo(ops []Op, b []byte, limit int) ([]Op, error) {
	d := decoder{b: b}
	var header Op // with the proof of the previous change
	for d.at < len(b) {
		start := d.at
		switch format := d.byte(); {
		case format > ChangeFormat:
			return nil, fmt.Errorf("change: %w: format %d, known up to %d", ErrNewer, format, ChangeFormat)
		case format == 0:
			d.failed = true
		}
		d.changeHeader(&header, start == 0)
		count := int(d.uvarint(uint64(len(b)-d.at) / changeOpBytesMin))
		if d.failed || count == 0 {
			return nil, fmt.Errorf("change at byte %d: %w: header", start, ErrMalformed)
		}
		if limit -= count; limit < 0 {
			return nil, ErrTooMany
		}
		ops = slices.Grow(ops, count)[:len(ops)+count]
		change := ops[len(ops)-count:]
		d.changeOps(change, &header)
		if header.Proof = d.proof(change, header.Proof); d.failed {
			return nil, fmt.Errorf("change at byte %d: %w", start, ErrMalformed)
		}
		for i := range change {
			if n, limit := len(change[i].Value), change[i].Key.Field.ValueBytesMax(); n > limit {
				return nil, fmt.Errorf("change at byte %d: %w of %d bytes, limit %d", start, ErrOversize, n, limit)
			}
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

// changeOpBytesMin is the size of an op's flags and of the lengths of its field and value.
const changeOpBytesMin = 3

// changeHeader updates the header of the previous change, if any, to that of the next.
func (d *decoder) changeHeader(h *Op, isFirst bool) {
	if hasSource := d.uvarint(1) == 1; hasSource {
		h.Key.Pact = Pact(d.name(NameBytesMax + 1))
		h.Key.Type = Type(d.name(TypeBytesMax))
		h.Author = d.author()
		h.PactVersion = uint32(d.uvarint(math.MaxUint32))
		h.Binding = uint32(d.uvarint(math.MaxUint32))
	} else if isFirst {
		d.failed = true
	}
	copy(h.Key.Record[:], d.read(len(h.Key.Record)))
}

// changeOps decodes the ops of a change, without their proof.
func (d *decoder) changeOps(ops []Op, header *Op) {
	before := header
	for i := 0; i < len(ops) && !d.failed; i++ {
		o := &ops[i]
		*o = *before
		o.Seq, o.Base, o.Proof = before.Seq+1, Base{}, nil
		flags := d.uvarint(opFlagsLimit - 1)
		o.Key.Field = Field(d.name(FieldBytesMax))
		if flags&hasSeq != 0 {
			o.Seq = Seq(d.uvarint(math.MaxUint64))
		}
		if flags&hasStamp != 0 {
			o.Stamp = Stamp(d.fixed64())
		}
		if flags&hasEvidence != 0 {
			o.Evidence = Evidence{EvidenceClass(d.byte()), uint32(d.uvarint(math.MaxUint32))}
		}
		if flags&hasPred != 0 {
			o.Base.Pred = OpID{d.author(), Seq(d.uvarint(math.MaxUint64))}
		}
		if flags&hasOrigin != 0 {
			o.Base.Origin = Position{Epoch(d.fixed64()), Offset(d.uvarint(math.MaxUint64))}
		}
		o.Value = d.name(len(d.b))
		if i > 0 && o.Seq <= before.Seq {
			d.failed = true
		}
		before = o
	}
}

// proof decodes the proof of a change and gives it to the ops. It returns nil for an unsigned change.
// previous is the proof of the change before it, or nil.
func (d *decoder) proof(ops []Op, previous *Proof) *Proof {
	leaf := byte(d.uvarint(2*TreeChangesMax - 1))
	if leaf == 0 || d.failed {
		return nil
	}
	var other []byte
	if previous != nil {
		other = previous.Branch
	}
	size := branchBytes(leaf)
	shared := sha256.Size * int(d.uvarint(uint64(min(size, len(other))/sha256.Size)))
	p := &Proof{Leaf: leaf, Branch: slices.Concat(d.read(size-shared), other[len(other)-shared:])}
	p.Ops = make([]Digest, d.uvarint(ChangeOpsMax))
	p.First = ops[0].Seq - Seq(d.uvarint(min(ChangeOpsMax, uint64(ops[0].Seq))))
	if d.failed || !p.Covers(ops[len(ops)-1].Seq) {
		d.failed = true
		return nil
	}
	for i := range p.Ops {
		if len(ops) > 0 && ops[0].Seq == p.First+Seq(i) {
			p.Ops[i], ops[0].Proof = ops[0].Digest(), p
			ops = ops[1:]
		} else {
			copy(p.Ops[i][:], d.read(sha256.Size))
		}
	}
	return p
}

// DecodedRegister is like NewRegister for an unmodified result of DecodeChanges. It takes the digest
// from the op's proof, if it has one.
func DecodedRegister(op *Op, origin Position) Register {
	if p := op.proof(); p != nil {
		return Register{Op: *op, Digest: p.Ops[op.Seq-p.First], Origin: origin}
	}
	return NewRegister(*op, origin)
}
