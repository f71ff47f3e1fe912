package inbox

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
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
type inUse struct {
	sources, hashes       [256]bool
	numSources, numHashes int
}

func (u *inUse) add(p packed) {
	_, refs, _, _ := p.split()
	for i, at := range refs {
		if i < sourceRefs && !u.sources[at] {
			u.sources[at] = true
			u.numSources++
		} else if i >= sourceRefs && !u.hashes[at] {
			u.hashes[at] = true
			u.numHashes++
		}
	}
}

// sizeWith returns an upper bound for the size of s after a register with the given proof is packed.
func (s *shared) sizeWith(used *inUse, proof crdt.Proof) int {
	return max(len(s.hashes), used.numHashes*hashBytes+len(proof)) + max(len(s.sources), used.numSources+sourceRefs)*sourceBytes
}

func (s *shared) addSource(used *inUse, next source) byte {
	i := slices.Index(s.sources, next)
	if i < 0 {
		if i = slices.Index(used.sources[:], false); i == len(s.sources) {
			s.sources = append(s.sources, next)
		}
		s.sources[i] = next
	}
	used.sources[i] = true
	return byte(i)
}

func (s *shared) addHash(used *inUse, hash []byte) byte {
	at, first := len(s.hashes)-hashBytes, [8]byte(hash)
	for all := s.hashes; at >= 0 && ([8]byte(all[at:]) != first || !bytes.Equal(all[at:at+hashBytes], hash)); {
		at -= hashBytes
	}
	if at < 0 {
		if !s.ownsHashes {
			s.hashes, s.ownsHashes = append(make([]byte, 0, max(len(s.hashes), 2*crdt.ProofBytesMax)+crdt.ProofBytesMax), s.hashes...), true
		}
		if at = slices.Index(used.hashes[:], false) * hashBytes; at == len(s.hashes) {
			s.hashes = append(s.hashes, hash...)
		}
		copy(s.hashes[at:], hash)
	}
	used.hashes[at/hashBytes] = true
	return byte(at / hashBytes)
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
	for ; len(hashes) > 0; hashes = hashes[hashBytes:] {
		b = append(b, s.addHash(used, hashes[:hashBytes]))
	}
	b = binary.BigEndian.AppendUint64(append(b, leaf), uint64(op.Stamp))
	for _, n := range [packedNumbers]uint64{
		uint64(op.Seq), uint64(r.Origin.Offset), uint64(op.Base.Pred.Seq), uint64(op.Base.Origin.Offset),
		uint64(op.PactVersion), uint64(op.Binding), uint64(op.Evidence.Class), uint64(op.Evidence.UncertaintyMillis),
	} {
		b = binary.AppendUvarint(b, n)
	}
	return crdt.AppendWithoutProof(append(make([]byte, 0, len(b)+len(op.Value)-len(proof)), b...), op.Value)
}

// packedNumbers is the number of varints in a packed register.
const packedNumbers = 8

// unpack sets r to the register p, whose key is key, without its digest and its proof.
func (s *shared) unpack(p packed, key *crdt.Key, r *crdt.Register) error {
	const fixedBytes = 1 + 8 // leaf and stamp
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

// unpackSigned is like unpack, but restores the register exactly as it was received.
func (s *shared) unpackSigned(p packed, key *crdt.Key, r *crdt.Register) (err error) {
	if err := s.unpack(p, key, r); err != nil {
		return err
	}
	if _, refs, rest, _ := p.split(); len(refs) > sourceRefs {
		proof := append(make(crdt.Proof, 0, crdt.ProofBytesMax), rest[0])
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
func encodeRecord(e *table.Encoder, r Record) {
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
}

// The capacities with which the lists of a record start.
const (
	usualRegisters = 10
	usualSources   = 4
)

func newRecord() Record {
	return Record{registers: make([]packed, 0, usualRegisters), shared: shared{sources: make([]source, 0, usualSources)}}
}

func decodeRecord(d *table.Decoder, b []byte) Record {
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

func decodeSpilled(d *table.Decoder, b []byte) Record {
	r := decodeRecord(d, b)
	if len(r.registers) != 1 {
		d.Fail("the row of a spilled register has none or several")
	}
	return r
}
