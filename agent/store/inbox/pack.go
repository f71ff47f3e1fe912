package inbox

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// packed is a register without the parts that it may share with the other registers of its record:
// the key, the authors and most of the proof. See docs/develop/formats.md. It is never modified.
type packed []byte

// shared holds the parts that packed registers refer to by their index. An unused part stays until
// another takes its place, so indexes never change.
type shared struct {
	sources []source
	// hashes are the pieces of the proofs. The ops of a Merkle tree have the same signature, which is
	// two pieces, and neighbors have mostly the same path.
	hashes     []byte
	ownsHashes bool // hashes is no longer part of a stored row
}

// source is the author of a version and the epoch of its origin.
type source struct {
	author crdt.Author
	epoch  crdt.Epoch
}

const (
	hashBytes   = sha256.Size
	sourceBytes = 64 // counted toward RecordBytesMax, which thus keeps all indexes below 256
	sourceRefs  = 2  // the op's source and that of its base
)

var errPacked = fmt.Errorf("%w: invalid register in the inbox", table.ErrCorrupt)

// split returns the name of the register, the indexes of its sources and hashes, and the rest. ok is
// false if p is invalid.
func (p packed) split() (field, refs, rest []byte, ok bool) {
	if n := 1 + int(p.firstByte()); n < 0x80 && n < len(p) && p[n] < 0x80 { // both lengths usually have one byte
		if end := n + 1 + int(p[n]); end <= len(p) {
			return p[1:n], p[n+1 : end], p[end:], p[n] >= sourceRefs
		}
	}
	field, n := protowire.ConsumeBytes(p)
	if n < 0 {
		return nil, nil, nil, false
	}
	refs, m := protowire.ConsumeBytes(p[n:])
	if len(refs) < sourceRefs {
		return nil, nil, nil, false
	}
	return field, refs, p[n+m:], true
}

func (p packed) firstByte() byte {
	if len(p) == 0 {
		return 0
	}
	return p[0]
}

func (p packed) field() []byte {
	field, _ := protowire.ConsumeBytes(p)
	return field
}

// hasPartsOf reports whether p is well formed and s has all parts that it refers to.
func (s *shared) hasPartsOf(p packed) bool {
	_, refs, _, ok := p.split()
	return ok && int(max(refs[0], refs[1])) < len(s.sources) &&
		(len(refs) == sourceRefs || int(slices.Max(refs[sourceRefs:])) < len(s.hashes)/hashBytes)
}

// inUse marks the indexes of the parts that must be kept.
type inUse struct{ sources, hashes indexSet }

// indexSet is a set of bytes.
type indexSet [4]uint64

func (s *indexSet) add(i byte) { s[i/64] |= 1 << (i % 64) }

func (s *indexSet) len() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// firstFree returns the lowest index that is not in s.
func (s *indexSet) firstFree() (i int) {
	for _, word := range s {
		if i += bits.TrailingZeros64(^word); word != math.MaxUint64 {
			break
		}
	}
	return i
}

func (u *inUse) add(p packed) {
	_, refs, _, _ := p.split()
	u.sources.add(refs[0])
	u.sources.add(refs[1])
	for _, at := range refs[sourceRefs:] {
		u.hashes.add(at)
	}
}

// sizeWith returns an upper bound for the size of s after a register with the given proof is packed.
func (s *shared) sizeWith(used *inUse, proof crdt.EnvelopeProof) int {
	return max(len(s.hashes), used.hashes.len()*hashBytes+len(proof)) + max(len(s.sources), used.sources.len()+sourceRefs)*sourceBytes
}

func (s *shared) addSource(used *inUse, next source) byte {
	i := slices.Index(s.sources, next)
	if i < 0 {
		if i = used.sources.firstFree(); i == len(s.sources) {
			s.sources = append(s.sources, next)
		}
		s.sources[i] = next
	}
	used.sources.add(byte(i))
	return byte(i)
}

// addHashes adds the pieces of a proof, and sets refs to their indexes. It starts with the signature,
// because the paths of a tree do not meet again once they have parted.
func (s *shared) addHashes(used *inUse, hashes, refs []byte) {
	at := 0
	for i := range slices.Backward(refs) {
		hash := (*[hashBytes]byte)(hashes[i*hashBytes:])
		if at >= 0 {
			at = s.findHash(hash, at)
		}
		if refs[i] = byte(at); at < 0 {
			refs[i] = s.storeHash(hash, used.hashes.firstFree())
		}
		used.hashes.add(refs[i])
	}
}

// findHash returns the index of a hash, or -1. It is usually soon after the index from.
func (s *shared) findHash(hash *[hashBytes]byte, from int) int {
	n, first := len(s.hashes)/hashBytes, [8]byte(hash[:])
	for i := from; i < from+n; i++ {
		at := i
		if at >= n {
			at -= n
		}
		if other := (*[hashBytes]byte)(s.hashes[at*hashBytes:]); [8]byte(other[:]) == first && *other == *hash {
			return at
		}
	}
	return -1
}

func (s *shared) storeHash(hash *[hashBytes]byte, at int) byte {
	if !s.ownsHashes {
		s.hashes, s.ownsHashes = append(make([]byte, 0, max(len(s.hashes), 2*crdt.ProofBytesMax)+crdt.ProofBytesMax), s.hashes...), true
	}
	if at*hashBytes == len(s.hashes) {
		s.hashes = append(s.hashes, hash[:]...)
	} else {
		copy(s.hashes[at*hashBytes:], hash[:])
	}
	return byte(at)
}

// pack packs r and adds its parts to s, in place of any that are not in use.
func (s *shared) pack(used *inUse, r *crdt.Register) packed {
	op := &r.Op
	var scratch [256]byte
	b := protowire.AppendString(scratch[:0], string(op.Key.Field))
	leaf, hashes := byte(0), []byte(nil)
	proof := crdt.ProofOf(op.Value)
	if proof != nil {
		leaf, hashes = proof[0], proof[1:]
	}
	b = append(b, byte(sourceRefs+len(hashes)/hashBytes))
	b = append(b, s.addSource(used, source{op.Author, r.Origin.Epoch}), s.addSource(used, source{op.Base.Pred.Author, op.Base.Origin.Epoch}))
	b = append(b, make([]byte, len(hashes)/hashBytes)...)
	s.addHashes(used, hashes, b[len(b)-len(hashes)/hashBytes:])
	b = binary.BigEndian.AppendUint64(append(b, leaf), uint64(op.Stamp))
	for _, n := range [packedNumbers]uint64{
		uint64(op.Seq), uint64(r.Origin.Offset), uint64(op.Base.Pred.Seq), uint64(op.Base.Origin.Offset),
		uint64(op.PactVersion), uint64(op.Binding), uint64(op.Evidence.Class), uint64(op.Evidence.UncertaintyMillis),
	} {
		b = binary.AppendUvarint(b, n)
	}
	return crdt.AppendWithoutProof(append(make([]byte, 0, len(b)+len(op.Value)-len(proof)), b...), op.Value)
}

// After its indexes, a packed register has the leaf and the stamp, and then varints.
const (
	fixedBytes    = 1 + 8
	packedNumbers = 8
)

// unpack sets r to the register p, whose key is key, without its digest and its proof.
func (s *shared) unpack(p packed, key *crdt.Key, r *crdt.Register) error {
	_, refs, rest, _ := p.split()
	if len(rest) < fixedBytes {
		return errPacked
	}
	op := &r.Op
	op.Stamp, rest = crdt.Stamp(binary.BigEndian.Uint64(rest[1:])), rest[fixedBytes:]
	var n [packedNumbers]uint64
	for i := range n {
		var size int
		if n[i], size = binary.Uvarint(rest); size <= 0 {
			return errPacked
		}
		rest = rest[size:]
	}
	own, base := &s.sources[refs[0]], &s.sources[refs[1]]
	op.Key, op.Author, op.Seq, op.Value = *key, own.author, crdt.Seq(n[0]), slices.Clip(rest)
	r.Digest, r.Origin = crdt.Digest{}, crdt.Position{Epoch: own.epoch, Offset: crdt.Offset(n[1])}
	op.Base.Pred = crdt.OpID{Author: base.author, Seq: crdt.Seq(n[2])}
	op.Base.Origin = crdt.Position{Epoch: base.epoch, Offset: crdt.Offset(n[3])}
	op.PactVersion, op.Binding = uint32(n[4]), uint32(n[5])
	op.Evidence = crdt.Evidence{Class: crdt.EvidenceClass(n[6]), UncertaintyMillis: uint32(n[7])}
	return nil
}

// proofBytes returns the size of the proof that p refers to.
func (p packed) proofBytes() int {
	if _, refs, _, _ := p.split(); len(refs) > sourceRefs {
		return 1 + (len(refs)-sourceRefs)*hashBytes
	}
	return 0
}

// version returns the ID and the stamp of p, and is faster than unpack.
func (s *shared) version(p packed) (id crdt.OpID, stamp crdt.Stamp, err error) {
	_, refs, rest, _ := p.split()
	if len(rest) <= fixedBytes {
		return id, 0, errPacked
	}
	seq, _ := binary.Uvarint(rest[fixedBytes:])
	return crdt.OpID{Author: s.sources[refs[0]].author, Seq: crdt.Seq(seq)}, crdt.Stamp(binary.BigEndian.Uint64(rest[1:])), nil
}

// unpackSigned is like unpack, but restores the register exactly as it was received.
func (s *shared) unpackSigned(p packed, key *crdt.Key, r *crdt.Register) (err error) {
	if err := s.unpack(p, key, r); err != nil {
		return err
	}
	if _, refs, rest, _ := p.split(); len(refs) > sourceRefs {
		proof := append(make(crdt.EnvelopeProof, 0, crdt.ProofBytesMax), rest[0])
		for _, at := range refs[sourceRefs:] {
			proof = append(proof, s.hashes[int(at)*hashBytes:][:hashBytes]...)
		}
		if r.Op.Value, err = crdt.WithProof(r.Op.Value, proof); err != nil {
			return errPacked
		}
	}
	r.Digest = r.Op.Digest()
	return nil
}

// encodeRecord writes an agentv1.RecordRegisters.
func encodeRecord(e *table.Encoder, r recordRow) {
	for _, p := range r.registers {
		e.Bytes(1, p)
	}
	e.Bool(2, r.spilled)
	for i := range r.sources {
		s, start := &r.sources[i], e.Begin(3)
		e.Text(1, string(s.author.Site))
		e.Text(2, string(s.author.Agent))
		e.Uint(3, s.author.Incarnation)
		e.Uint(4, uint64(s.epoch))
		e.End(start)
	}
	e.Bytes(4, r.hashes)
	e.Bool(5, r.erased)
}

// The capacities with which the lists of a record start.
const (
	usualRegisters = 10
	usualSources   = 4
)

func newRecord() recordRow {
	return recordRow{registers: make([]packed, 0, usualRegisters), shared: shared{sources: make([]source, 0, usualSources)}}
}

func decodeRecord(d *table.Decoder, b []byte) recordRow {
	r := newRecord()
	for f := range d.Fields(b) {
		switch f.Number {
		case 1:
			r.registers = append(r.registers, f.Bytes)
		case 2:
			r.spilled = f.Uint != 0
		case 3:
			r.sources = append(r.sources, decodeSource(d, f.Bytes))
		case 4:
			r.hashes = f.Bytes
		case 5:
			r.erased = f.Uint != 0
		}
	}
	if len(r.hashes)%hashBytes != 0 || len(r.hashes) > RecordBytesMax || len(r.sources)*sourceBytes > RecordBytesMax ||
		slices.ContainsFunc(r.registers, func(p packed) bool { return !r.hasPartsOf(p) }) {
		d.Fail("invalid register")
	}
	return r
}

func decodeSource(d *table.Decoder, b []byte) source {
	var fields [5]table.Field
	for f := range d.Fields(b) {
		if int(f.Number) < len(fields) {
			fields[f.Number] = f
		}
	}
	return source{d.Author(fields[1].Bytes, fields[2].Bytes, fields[3].Uint), crdt.Epoch(fields[4].Uint)}
}

func decodeSpilled(d *table.Decoder, b []byte) recordRow {
	r := decodeRecord(d, b)
	if len(r.registers) != 1 {
		d.Fail("the row of a spilled register has none or several")
	}
	return r
}
