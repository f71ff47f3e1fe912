package crdt

import (
	"crypto/ed25519"
	"crypto/sha256"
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
	m.Base = EncodeBase(o.Base)
}

// EncodeBase converts a base. The zero Base becomes nil.
func EncodeBase(b Base) *batchv1.Base {
	if b == (Base{}) {
		return nil
	}
	return &batchv1.Base{Author: encodeAuthor(b.Pred.Author), Seq: uint64(b.Pred.Seq), OriginEpoch: uint64(b.Origin.Epoch), OriginOffset: uint64(b.Origin.Offset)}
}

// DecodeBase reverses EncodeBase.
func DecodeBase(m *batchv1.Base) Base {
	if m == nil {
		return Base{}
	}
	return Base{OpID{decodeAuthor(m.GetAuthor()), Seq(m.GetSeq())}, Position{Epoch(m.GetOriginEpoch()), Offset(m.GetOriginOffset())}}
}

func encodeAuthor(a Author) *batchv1.Author {
	return &batchv1.Author{Site: string(a.Site), Agent: string(a.Agent), Incarnation: a.Incarnation}
}

func decodeAuthor(m *batchv1.Author) Author {
	return Author{Site(m.GetSite()), AgentName(m.GetAgent()), m.GetIncarnation()}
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
	m := new(batchv1.Batch)
	// The bytes are stored and passed on, so they must not hide anything that no signature or quota covers.
	if (proto.UnmarshalOptions{DiscardUnknown: true, AllowPartial: true}).Unmarshal(body, m) != nil || proto.Size(m) != len(body) {
		return nil, ErrMalformed
	}
	count := 0
	for _, c := range m.Changes {
		count += len(c.Ops)
	}
	header := Op{Key: Key{Pact: Pact(m.Pact)}, Author: decodeAuthor(m.Author)}
	if len(m.Changes) > BatchChangesMax || count > BatchOpsMax || len(m.Pact) > NameBytesMax+1 || !header.Author.fits() ||
		m.Signature != nil && len(m.Signature) != ed25519.SignatureSize {
		return nil, ErrMalformed
	}
	b := &Batch{
		pact: header.Key.Pact, author: header.Author, ops: make([]batchOp, 0, count), changes: make([]change, len(m.Changes)),
		signature: m.Signature, encoded: list[: 1+n : 1+n],
	}
	digests := make([]Digest, count)
	for i, c := range m.Changes {
		b.changes[i].digests, digests = digests[:len(c.Ops)], digests[len(c.Ops):]
		if err := b.decodeChange(uint8(i), c, &header); err != nil {
			return nil, err
		}
	}
	if len(b.ops) == 0 {
		return nil, ErrMalformed
	}
	return b, nil
}

func (a Author) fits() bool { return len(a.Site) <= NameBytesMax && len(a.Agent) <= NameBytesMax }

// decodeChange sets the change with an index, and adds its ops. o is the previous op, which it updates.
func (b *Batch) decodeChange(index uint8, m *batchv1.Change, o *Op) error {
	c := &b.changes[index]
	if m.Hash != nil {
		return b.decodeHash(&c.hash, m.Hash, m)
	}
	if len(m.Ops) > ChangeOpsMax || len(m.Type) > TypeBytesMax || len(m.Record) != len(o.Key.Record) {
		return ErrMalformed
	}
	o.Key.Type, o.Key.Record, o.PactVersion, o.Binding = Type(m.Type), RecordID(m.Record), m.PactVersion, m.Binding
	for i, in := range m.Ops {
		if in.Digest != nil {
			if err := b.decodeHash(&c.digests[i], in.Digest, in); err != nil {
				return err
			}
			continue
		}
		seq := Seq(m.FirstSeq) + Seq(i)
		if o.Base = DecodeBase(in.Base); len(b.ops) > 0 && seq <= o.Seq || len(in.Field) > FieldBytesMax || in.EvidenceClass > math.MaxUint8 || !o.Base.Pred.Author.fits() {
			return ErrMalformed
		}
		o.Key.Field, o.Seq, o.Value, o.Stamp = Field(in.Field), seq, in.Envelope, o.Stamp^Stamp(in.Stamp)
		o.Evidence = Evidence{o.Evidence.Class ^ EvidenceClass(in.EvidenceClass), o.Evidence.UncertaintyMillis ^ in.UncertaintyMs}
		if limit := o.Key.Field.ValueBytesMax(); len(o.Value) > limit {
			return fmt.Errorf("%w of %d bytes, limit %d", ErrOversize, len(o.Value), limit)
		}
		b.add(o, place{index, uint8(i)})
	}
	if c.to == 0 {
		return ErrMalformed
	}
	return nil
}

// decodeHash copies the hash of a pruned op or change, whose message m must have no other field.
func (b *Batch) decodeHash(to *Digest, hash []byte, m proto.Message) error {
	const tagAndLength = 2
	if b.signature == nil || copy(to[:], hash) != sha256.Size || proto.Size(m) != tagAndLength+sha256.Size {
		return ErrMalformed
	}
	return nil
}
