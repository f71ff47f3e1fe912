package outbox

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	states  = table.Convert(table.OutboxStates, encodeState, decodeState).Buffered()
	pages   = table.ConvertWire(table.OutboxPages, encodePage, decodePage).Buffered()
	values  = table.ConvertWire(table.OutboxPageValues, encodeValues, decodeValues).Buffered()
	tags    = table.ConvertWire(table.OutboxTags, encodeTags, decodeTags).Buffered()
	authors = table.OutboxAuthors.Buffered()
	records = table.OutboxRecords.Buffered()
)

func pageRow(pact crdt.Pact, position uint64) table.Row[page] {
	return pages.At(string(pact), table.Number(position/pageSize))
}

func valuesRow(pact crdt.Pact, position uint64) table.Row[pageValues] {
	return values.At(string(pact), table.Number(position/pageSize))
}

func tagsRow(pact crdt.Pact, position uint64) table.Row[[]byte] {
	return tags.At(string(pact), table.Number(position/tagsPerRow))
}

func recordRow(key crdt.Key) table.Row[*agentv1.OutboxRecord] {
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
	for i := range p {
		s, entry := &p[i], e.Begin(1)
		e.Uint(1, s.Position)
		e.Op(2, &s.Op)
		e.Uint(3, uint64(s.SinceMillis))
		if s.After != previousID(&s.Op) {
			e.Message(4, table.EncodeOpID(s.After))
		}
		e.Bool(5, s.Acked)
		e.Uint(6, uint64(s.Offset))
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

func decodePage(d *table.Decoder, b []byte) page {
	const usualSlotBytes = 96 // or more
	p := make(page, 0, min(len(b)/usualSlotBytes+1, pageSize))
	for f := range d.Fields(b) {
		if f.Number == 1 {
			p = append(p, slot{})
			decodeSlot(d, f.Bytes, &p[len(p)-1])
		}
	}
	return p
}

func decodeSlot(d *table.Decoder, b []byte, s *slot) {
	hasAfter := false
	for f := range d.Fields(b) {
		switch f.Number {
		case 1:
			s.Position = f.Uint
		case 2:
			s.Op = d.Op(f.Bytes)
			s.Op.Value = nil
		case 3:
			s.SinceMillis = int64(f.Uint)
		case 4:
			s.After, hasAfter = d.OpID(table.Unmarshal(d, f.Bytes, new(agentv1.OpID))), true
		case 5:
			s.Acked = f.Uint != 0
		case 6:
			s.Offset = crdt.Offset(f.Uint)
		case 7:
			s.Rebase = new(d.Base(table.Unmarshal(d, f.Bytes, new(agentv1.Base))))
		case 8:
			s.Awaited = f.Uint != 0
		case 9:
			s.spilled = f.Uint != 0
		case 10:
			s.indexed = f.Uint != 0
		case 11:
			s.Applied = f.Uint != 0
		}
	}
	if s.Op.Seq == 0 {
		d.Fail("entry has no op")
	}
	if !hasAfter {
		s.After = previousID(&s.Op)
	}
}

// proofStart is the offset of the proof in an envelope.
const proofStart = 2

// encodeValues writes an agentv1.OutboxPageValues.
func encodeValues(e *table.Encoder, all pageValues) {
	var previous crdt.Proof
	for i, v := range all {
		if v == nil {
			continue
		}
		proof, shared := crdt.ProofOf(v), 0
		for n := sha256.Size; n < min(len(proof), len(previous)) && [sha256.Size]byte(proof[len(proof)-n:]) == [sha256.Size]byte(previous[len(previous)-n:]); n += sha256.Size {
			shared = n
		}
		start, end := e.Begin(1), min(proofStart+len(proof), len(v))
		e.Uint(1, uint64(i))
		e.Bytes(2, v[:end-shared])
		e.Uint(3, uint64(shared))
		e.Bytes(4, v[end:])
		e.End(start)
		previous = proof
	}
}

func decodeValues(d *table.Decoder, b []byte) pageValues {
	all := new([pageSize][]byte)
	var previous crdt.Proof
	for value := range d.Fields(b) {
		var f [5]table.Field
		for next := range d.Fields(value.Bytes) {
			if int(next.Number) < len(f) {
				f[next.Number] = next
			}
		}
		index, shared := f[1].Uint, f[3].Uint
		if index >= pageSize || shared > uint64(len(previous)) {
			d.Fail("invalid value")
			break
		}
		all[index] = bytes.Join([][]byte{f[2].Bytes, previous[len(previous)-int(shared):], f[4].Bytes}, nil)
		previous = crdt.ProofOf(all[index])
	}
	return all
}

// encodeTags writes an agentv1.OutboxTags.
func encodeTags(e *table.Encoder, tags []byte) { e.Bytes(1, tags) }

func decodeTags(d *table.Decoder, b []byte) (tags []byte) {
	for f := range d.Fields(b) {
		tags = slices.Clip(f.Bytes) // appending must not modify b
	}
	return tags
}

// previousID returns the usual value of Entry.After.
func previousID(op *crdt.Op) crdt.OpID { return crdt.OpID{Author: op.Author, Seq: op.Seq - 1} }
