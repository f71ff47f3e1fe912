package reports

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file defines the content and the encoding of an attestation. An agent divides the records of a pact into buckets, and
// attests a short form of each bucket. Partners compare the buckets with their own, to detect a hub that withholds ops.
//
// A record always falls into the same bucket. Stamps only grow, so the sum of a bucket's stamps shows which of two agents lacks an
// op.

// attestation is an agent's statement of what it has received in one pact. See docs/develop/formats.md.
type attestation struct {
	// position is how far the agent had read the feed. Its local feed was complete up to there.
	position crdt.Position
	// version is the agent's version of the pact.
	version uint32
	// versionHash is the hash of that version's document.
	versionHash [32]byte
	buckets     [localfeed.NumBuckets]bucket
	// excused has the buckets that may differ from a partner's even if the hub is honest, because the agent has dropped an op or
	// the hub has refused a part of the agent's reseed.
	excused bucketSet
	// otherEpochs lists the epochs that the agent has been in or has seen in an attestation, except for the epoch of position.
	otherEpochs []crdt.Epoch
	// summary is a sealed [Summary], or empty.
	summary []byte
}

// bucket is the short form of a localfeed.Bucket: the sum of the stamps of its registers, and a hash of their ops.
type bucket struct {
	stamps localfeed.StampSum
	hash   [16]byte
}

// bucketSet has one bit for each bucket.
type bucketSet = uint32

const (
	allBuckets     bucketSet = 1<<localfeed.NumBuckets - 1
	bucketBytes              = 32
	maxOtherEpochs           = 16
	digestBytes              = 10
)

func shorten(b *localfeed.Bucket) bucket {
	ops := b.Ops.Bytes()
	sum := sha256.Sum256(ops[:])
	return bucket{b.Stamps, [16]byte(sum[:])}
}

func (h *attestation) appendBuckets(out []byte) []byte {
	for _, b := range h.buckets {
		out = binary.BigEndian.AppendUint64(out, b.stamps.High)
		out = binary.BigEndian.AppendUint64(out, b.stamps.Low)
		out = append(out, b.hash[:]...)
	}
	return out
}

// digest identifies the epoch, the pact version and the registers.
func (h *attestation) digest() []byte {
	in := binary.BigEndian.AppendUint64(nil, uint64(h.position.Epoch))
	in = binary.BigEndian.AppendUint32(in, h.version)
	sum := sha256.Sum256(h.appendBuckets(append(in, h.versionHash[:]...)))
	return sum[:digestBytes]
}

// fingerprint changes whenever a new attestation is needed. Receiving an attestation never changes the fingerprint, so two agents
// do not answer each other's attestations forever.
//
// It is unrelated to the fingerprint of an agent's keys.
func (h *attestation) fingerprint() []byte {
	return binary.BigEndian.AppendUint32(h.digest(), h.excused)
}

func (h *attestation) encode() value.Value {
	var epochs []value.Value
	for _, e := range h.otherEpochs {
		epochs = append(epochs, value.Int(int64(e)))
	}
	return value.Map(map[string]value.Value{
		"epoch": value.Int(int64(h.position.Epoch)), "offset": value.Int(int64(h.position.Offset)),
		"version": value.Int(int64(h.version)), "version_hash": value.Bytes(h.versionHash[:]),
		"buckets": value.Bytes(h.appendBuckets(nil)), "excused": value.Int(int64(h.excused)), "other_epochs": value.List(epochs...),
		"summary": value.Bytes(h.summary),
	})
}

// decodeAttestation decodes the result of encode. ok is false if v is not a valid attestation. Unknown keys are ignored.
func decodeAttestation(v value.Value) (h attestation, ok bool) {
	ok = true
	get := func(key string, kind value.Kind) value.Value {
		part, _ := v.Get(key)
		ok = ok && part.Kind() == kind
		return part
	}
	epoch, offset := get("epoch", value.KindInt).AsInt(), get("offset", value.KindInt).AsInt()
	version, excused := get("version", value.KindInt).AsInt(), get("excused", value.KindInt).AsInt()
	hash, buckets := get("version_hash", value.KindBytes).AsBytes(), get("buckets", value.KindBytes).AsBytes()
	epochs := get("other_epochs", value.KindList)
	summary := get("summary", value.KindBytes).AsBytes()
	numbersValid := epoch != 0 && version >= 1 && version <= math.MaxUint32 && excused >= 0 && excused <= int64(allBuckets)
	sizesValid := len(hash) == len(h.versionHash) && len(buckets) == localfeed.NumBuckets*bucketBytes
	if !ok || !numbersValid || !sizesValid || epochs.Len() > maxOtherEpochs {
		return attestation{}, false
	}
	h = attestation{
		position: crdt.Position{Epoch: crdt.Epoch(epoch), Offset: crdt.Offset(offset)},
		version:  uint32(version), versionHash: [32]byte(hash), excused: bucketSet(excused), summary: summary,
	}
	for i := range h.buckets {
		b := buckets[i*bucketBytes:]
		h.buckets[i] = bucket{localfeed.StampSum{High: binary.BigEndian.Uint64(b), Low: binary.BigEndian.Uint64(b[8:])}, [16]byte(b[16:])}
	}
	for i := range epochs.Len() {
		h.otherEpochs = append(h.otherEpochs, crdt.Epoch(epochs.At(i).AsInt()))
	}
	return h, true
}

// addEpoch adds e to otherEpochs, unless it is known or the list is full.
func (h *attestation) addEpoch(e crdt.Epoch) {
	if e != h.position.Epoch && len(h.otherEpochs) < maxOtherEpochs {
		h.otherEpochs = lists.Add(h.otherEpochs, e)
	}
}
