package outbox

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	states  = table.Convert(table.OutboxStates, encodeState, decodeState).Buffered()
	pages   = table.Convert(table.OutboxPages, encodePage, decodePage).Retained(3 << 20)
	ackRows = table.Convert(table.OutboxAcks, encodeAcks, decodeAcks).Retained(256 << 10)
	tags    = table.Convert(table.OutboxTags, encodeTags, decodeTags).Retained(128 << 10)
	opRows  = table.Convert(table.OutboxOps,
		func(op crdt.Op) *agentv1.OutboxOp { return &agentv1.OutboxOp{Change: crdt.EncodeOp(&op)} },
		func(d *table.Decoder, m *agentv1.OutboxOp) crdt.Op { return d.Op(m.Change) })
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

func encodePage(p page) *agentv1.OutboxPage {
	m := &agentv1.OutboxPage{Entries: make([]*agentv1.OutboxEntry, 0, pageSize)}
	entries, ops, size := make([]agentv1.OutboxEntry, pageSize), make([]*crdt.Op, 0, pageSize), 0
	for i := range p {
		s, e := &p[i], &entries[i]
		if s.Position == 0 {
			continue
		}
		e.Position, e.SinceMillis = s.Position, s.SinceMillis
		e.Awaited, e.Spilled, e.Indexed, e.Applied = s.Awaited, s.spilled, s.indexed, s.Applied
		if s.After != previousID(&s.Op) {
			e.After = cmp.Or(table.EncodeOpID(s.After), new(agentv1.OpID))
		}
		if s.Rebase != nil {
			e.Rebase = table.EncodeBase(*s.Rebase)
		}
		m.Entries, ops, size = append(m.Entries, e), append(ops, &s.Op), size+int(quota.Size(&s.Op))
	}
	m.Changes = crdt.AppendChangesOf(make([]byte, 0, size), ops)
	return m
}

func decodePage(d *table.Decoder, m *agentv1.OutboxPage) page {
	p, ops := new([pageSize]slot), d.Changes(m.Changes)
	if len(ops) != len(m.Entries) {
		d.Fail("the numbers of entries and ops differ")
		return p
	}
	for i, e := range m.Entries {
		if e.Position == 0 || ops[i].Seq == 0 {
			d.Fail("invalid entry")
		}
		s := &p[e.Position%pageSize]
		s.Position, s.Op, s.SinceMillis, s.After = e.Position, ops[i], e.SinceMillis, previousID(&ops[i])
		s.Awaited, s.spilled, s.indexed, s.Applied = e.Awaited, e.Spilled, e.Indexed, e.Applied
		if len(s.Op.Value) == 0 {
			s.Op.Value = nil // as in setOp
		}
		if e.After != nil {
			s.After = d.OpID(e.After)
		}
		if e.Rebase != nil {
			s.Rebase = new(d.Base(e.Rebase))
		}
	}
	return p
}

func encodeAcks(all acks) *agentv1.OutboxAcks { return &agentv1.OutboxAcks{Offsets: all[:]} }

func decodeAcks(d *table.Decoder, m *agentv1.OutboxAcks) (all acks) {
	if copy(all[:], m.Offsets); len(m.Offsets) != pageSize {
		d.Fail("wrong number of acknowledgments")
	}
	return all
}

func encodeTags(r *tagRow) *agentv1.OutboxTags { return &agentv1.OutboxTags{Tags: r.tags} }

func decodeTags(d *table.Decoder, m *agentv1.OutboxTags) *tagRow {
	r := &tagRow{tags: m.Tags}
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
