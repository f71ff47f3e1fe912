package outbox

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	states  = table.Convert(table.OutboxStates, encodeState, decodeState).Buffered()
	pages   = table.ConvertWire(table.OutboxPages, encodePage, decodePage).Retained(3 << 20)
	ackRows = table.ConvertWire(table.OutboxAcks, encodeAcks, decodeAcks).Retained(256 << 10)
	tags    = table.ConvertWire(table.OutboxTags, encodeTags, decodeTags).Retained(128 << 10)
	authors = table.OutboxAuthors.Buffered()
	records = table.OutboxRecords.Buffered()
)

func tagsRow(pact crdt.Pact, position uint64) table.Row[*tagRow] {
	return tags.At(string(pact), table.Number(position/positionsPerRow))
}

func recordRow(key *crdt.Key) table.Row[*agentv1.OutboxRecord] {
	return records.At(string(key.Pact), string(key.Type), table.ID(key.Record))
}

func authorRow(pact crdt.Pact, a crdt.Author) table.Row[*agentv1.OutboxAuthor] {
	return authors.At(string(pact), string(a.Site), string(a.Agent), table.Number(a.Incarnation))
}

func encodeState(s State) *agentv1.OutboxState {
	newest := crdt.OpID{Author: s.Author, Seq: s.Seq}
	return &agentv1.OutboxState{
		Next: s.Next, Newest: table.EncodeOpID(newest), Last: table.EncodeOpID(s.Last), Len: s.Len, FirstUnsigned: s.FirstUnsigned,
		First: s.first, FirstUnacked: s.firstUnacked, Indexed: s.indexed, AppliedFrom: s.appliedFrom,
	}
}

func decodeState(d *table.Decoder, m *agentv1.OutboxState) State {
	newest := d.OpID(m.Newest)
	return State{
		Next: m.Next, Author: newest.Author, Seq: newest.Seq, Last: d.OpID(m.Last), Len: m.Len, FirstUnsigned: m.FirstUnsigned,
		first: m.First, firstUnacked: m.FirstUnacked, indexed: m.Indexed, appliedFrom: m.AppliedFrom,
	}
}

// encodePage writes an agentv1.OutboxPage.
func encodePage(e *table.Encoder, p page) {
	var previous crdt.EnvelopeProof
	for i := range p {
		s := &p[i]
		if s.Position == 0 {
			continue
		}
		entry, op := e.Begin(1), s.Op
		op.Value = nil
		e.Uint(1, s.Position)
		e.Op(2, &op)
		e.Uint(3, uint64(s.SinceMillis))
		if s.After != previousID(&s.Op) {
			e.Message(4, table.EncodeOpID(s.After))
		}
		previous = encodeValue(e, s.Op.Value, previous)
		if s.Rebase != nil {
			e.Message(7, table.EncodeBase(*s.Rebase))
		}
		e.Bool(8, s.Awaited)
		e.Bool(9, s.spilled)
		e.Bool(10, s.indexed)
		e.Bool(11, s.Applied)
		e.End(entry)
	}
}

// proofStart is the offset of the proof in an envelope.
const proofStart = 2

// encodeValue writes the fields for v, whose proof it returns. previous is the proof of the entry before.
func encodeValue(e *table.Encoder, v []byte, previous crdt.EnvelopeProof) crdt.EnvelopeProof {
	proof, shared := crdt.ProofOf(v), 0
	for n := sha256.Size; n < min(len(proof), len(previous)) && [sha256.Size]byte(proof[len(proof)-n:]) == [sha256.Size]byte(previous[len(previous)-n:]); n += sha256.Size {
		shared = n
	}
	end := min(proofStart+len(proof), len(v))
	e.Bytes(5, v[:end-shared])
	e.Uint(6, uint64(shared))
	e.Bytes(12, v[end:])
	return proof
}

func decodePage(d *table.Decoder, b []byte) page {
	p := new([pageSize]slot)
	var previous crdt.EnvelopeProof
	for f := range d.Fields(b) {
		if f.Number == 1 {
			s := decodeSlot(d, f.Bytes, previous)
			p[s.Position%pageSize], previous = s, crdt.ProofOf(s.Op.Value)
		}
	}
	return p
}

func decodeSlot(d *table.Decoder, b []byte, previous crdt.EnvelopeProof) (s slot) {
	var f [13]table.Field
	for next := range d.Fields(b) {
		if int(next.Number) < len(f) {
			f[next.Number] = next
		}
	}
	s.Position, s.Op, s.SinceMillis = f[1].Uint, d.Op(f[2].Bytes), int64(f[3].Uint)
	if s.Position == 0 || s.Op.Seq == 0 || f[6].Uint > uint64(len(previous)) {
		d.Fail("invalid entry")
		return s
	}
	if s.After = previousID(&s.Op); f[4].Number != 0 {
		s.After = d.OpID(table.Unmarshal(d, f[4].Bytes, new(agentv1.OpID)))
	}
	s.Op.Value = slices.Concat(f[5].Bytes, previous[len(previous)-int(f[6].Uint):], f[12].Bytes)
	if f[7].Number != 0 {
		s.Rebase = new(d.Base(table.Unmarshal(d, f[7].Bytes, new(agentv1.Base))))
	}
	s.Awaited, s.spilled, s.indexed, s.Applied = f[8].Uint != 0, f[9].Uint != 0, f[10].Uint != 0, f[11].Uint != 0
	return s
}

// encodeAcks writes an agentv1.OutboxAcks.
func encodeAcks(e *table.Encoder, all acks) {
	packed := make([]byte, 0, pageSize*binary.MaxVarintLen64)
	for _, ack := range all {
		packed = binary.AppendUvarint(packed, ack)
	}
	e.Bytes(1, packed)
}

func decodeAcks(d *table.Decoder, b []byte) (all acks) {
	offsets := table.Unmarshal(d, b, new(agentv1.OutboxAcks)).Offsets
	if copy(all[:], offsets); len(offsets) != pageSize {
		d.Fail("wrong number of acknowledgments")
	}
	return all
}

// encodeTags writes an agentv1.OutboxTags.
func encodeTags(e *table.Encoder, r *tagRow) { e.Bytes(1, r.tags) }

func decodeTags(d *table.Decoder, b []byte) *tagRow {
	r := new(tagRow)
	for f := range d.Fields(b) {
		r.tags = slices.Clip(f.Bytes) // appending must not modify b
	}
	if len(r.tags)%tagBytes != 0 {
		d.Fail("invalid tags")
		return r
	}
	for tag := range slices.Chunk(r.tags, tagBytes) {
		r.addToFilter(tag)
	}
	return r
}

// previousID returns the usual value of Entry.After.
func previousID(op *crdt.Op) crdt.OpID { return crdt.OpID{Author: op.Author, Seq: op.Seq - 1} }
