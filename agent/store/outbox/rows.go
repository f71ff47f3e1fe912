package outbox

import (
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	states  = table.Convert(table.OutboxStates, encodeState, decodeState).Buffered()
	pages   = table.ConvertWire(table.OutboxPages, encodePage, decodePage).Buffered()
	authors = table.OutboxAuthors.Buffered()
	records = table.OutboxRecords.Buffered()
)

func pageRow(pact crdt.Pact, position uint64) table.Row[page] {
	return pages.At(string(pact), table.Number(position/pageSize))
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
		First: s.first, FirstUnacked: s.firstUnacked,
	}
}

func decodeState(d *table.Decoder, m *agentv1.OutboxState) State {
	newest := d.OpID(m.Newest)
	return State{
		Next: m.Next, Author: newest.Author, Seq: newest.Seq, Last: d.OpID(m.Last), Len: m.Len, FirstUnsigned: m.FirstUnsigned,
		first: m.First, firstUnacked: m.FirstUnacked,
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
		e.End(entry)
	}
}

func decodePage(d *table.Decoder, b []byte) page {
	p := make(page, 0, pageSize)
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
		}
	}
	if s.Op.Seq == 0 {
		d.Fail("entry has no op")
	}
	if !hasAfter {
		s.After = previousID(&s.Op)
	}
}

// previousID returns the usual value of Entry.After.
func previousID(op *crdt.Op) crdt.OpID { return crdt.OpID{Author: op.Author, Seq: op.Seq - 1} }
