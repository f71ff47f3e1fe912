package table

import "github.com/entente-sync/entente/hub/prefetch"

// index is an extendible hash table of nonzero ids. Its directory points to fixed-size segments,
// and a full segment is split, so growing never moves more than one segment. It uses about 8 bytes
// per id and stores no keys: the caller compares candidates, and rehashes the ids that a split
// moves. Ids are never removed.
type index struct {
	segments []segment // indexed by the upper bits of the hash; several entries may share buckets
	bits     uint8     // len(segments) == 1<<bits
	count    int
}

// segment is stored by value in the directory, so that a lookup touches only one more cache line.
type segment struct {
	buckets []bucket
	meta    *segmentMeta
}

type segmentMeta struct {
	used int
	bits uint8 // number of upper hash bits that all ids in the segment share
}

func newSegment(bits uint8) segment {
	return segment{make([]bucket, segmentBuckets), &segmentMeta{bits: bits}}
}

// bucket is one cache line of slots. Linear probing continues in the next bucket.
type bucket struct {
	ids  [bucketSlots]uint32
	tags [bucketSlots]uint8 // part of each id's hash; 0 marks a free slot
	_    [4]uint8
}

const (
	bucketSlots    = 12
	segmentBuckets = 76 // fills a size class of the Go allocator
	segmentSlots   = segmentBuckets * bucketSlots
	segmentFull    = segmentSlots * 13 / 16
)

// slot is a position within a segment.
type slot struct{ bucket, at uint32 }

// slotOf returns the first slot to probe for a hash.
func slotOf(h uint64) slot {
	i := uint32(uint64(uint32(h)) * segmentSlots >> 32)
	return slot{i / bucketSlots, i % bucketSlots}
}

func (s *slot) next() {
	if s.at++; s.at == bucketSlots {
		s.bucket, s.at = (s.bucket+1)%segmentBuckets, 0
	}
}

// probe iterates over the candidate ids for one hash.
type probe struct {
	buckets []bucket
	slot
	tag uint8
}

func tagOf(h uint64) uint8 { return uint8(h) | 0x80 }

// find starts a probe for a hash.
func (x *index) find(h uint64) probe {
	if len(x.segments) == 0 {
		return probe{}
	}
	return probe{buckets: x.segments[h>>(64-x.bits)].buckets, slot: slotOf(h), tag: tagOf(h)}
}

// prefetch loads the bucket that find reads first.
func (x *index) prefetch(h uint64) {
	if len(x.segments) > 0 {
		prefetch.Fetch(&x.segments[h>>(64-x.bits)].buckets[slotOf(h).bucket])
	}
}

// next returns the next candidate id, or 0 if there are no more.
func (p *probe) next() uint32 {
	if len(p.buckets) == 0 {
		return 0
	}
	for {
		b := &p.buckets[p.slot.bucket]
		at := p.at
		t := b.tags[at]
		if t == 0 {
			return 0
		}
		p.slot.next()
		if t == p.tag {
			return b.ids[at]
		}
	}
}

// add inserts id, which must not be present. hash returns the hash of an existing id.
func (x *index) add(h uint64, id uint32, hash func(id uint32) uint64) {
	if len(x.segments) == 0 {
		x.segments = []segment{newSegment(0)}
	}
	x.count++
	for {
		s := x.segments[h>>(64-x.bits)]
		if s.meta.used < segmentFull {
			s.put(h, id)
			return
		}
		x.split(h, s, hash)
	}
}

func (s segment) put(h uint64, id uint32) {
	at := slotOf(h)
	for s.buckets[at.bucket].tags[at.at] != 0 {
		at.next()
	}
	b := &s.buckets[at.bucket]
	b.tags[at.at], b.ids[at.at] = tagOf(h), id
	s.meta.used++
}

// split replaces s, the segment of hash h, by two segments that use one more hash bit.
func (x *index) split(h uint64, s segment, hash func(id uint32) uint64) {
	bits := s.meta.bits
	if bits == x.bits {
		wider := make([]segment, 2*len(x.segments))
		for i, t := range x.segments {
			wider[2*i], wider[2*i+1] = t, t
		}
		x.segments, x.bits = wider, x.bits+1
	}
	halves := [2]segment{newSegment(bits + 1), newSegment(bits + 1)}
	for i := range s.buckets {
		for at, id := range s.buckets[i].ids {
			if s.buckets[i].tags[at] != 0 {
				moved := hash(id)
				halves[moved>>(63-bits)&1].put(moved, id)
			}
		}
	}
	// Replace the directory entries that pointed to s.
	width := 1 << (x.bits - bits)
	first := int(h>>(64-x.bits)) &^ (width - 1)
	for i := range width {
		x.segments[first+i] = halves[2*i/width]
	}
}

// reserve sizes an empty index for about n ids.
func (x *index) reserve(n int) {
	if x.count > 0 {
		return
	}
	x.bits = 0
	for n > segmentSlots*5/8<<x.bits {
		x.bits++
	}
	x.segments = make([]segment, 1<<x.bits)
	for i := range x.segments {
		x.segments[i] = newSegment(x.bits)
	}
}
