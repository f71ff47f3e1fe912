package outbox

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	states = table.Convert(table.OutboxStates, encodeState, decodeState).Buffered()
	pages  = table.Convert(table.OutboxPages, (*page).encode, decodePage).Buffered()
)

func pageRow(pact crdt.Pact, number uint64) table.Row[*page] {
	return pages.At(string(pact), table.Number(number))
}

func encodeState(s State) *agentv1.OutboxState {
	newest := crdt.OpID{Author: s.Author, Seq: s.Seq}
	return &agentv1.OutboxState{
		Next: s.Next, Newest: table.EncodeOpID(newest), Last: table.EncodeOpID(s.Last), Len: s.Len, FirstUnsigned: s.FirstUnsigned,
		First: s.first, FirstUnacked: s.firstUnacked, AppliedFrom: s.appliedFrom,
	}
}

func decodeState(d *table.Decoder, m *agentv1.OutboxState) State {
	newest := d.OpID(m.Newest)
	return State{
		Next: m.Next, Author: newest.Author, Seq: newest.Seq, Last: d.OpID(m.Last), Len: m.Len, FirstUnsigned: m.FirstUnsigned,
		first: m.First, firstUnacked: m.FirstUnacked, appliedFrom: m.AppliedFrom,
	}
}

// encode brings p.m up to date with the entries, and returns it.
func (p *page) encode() *agentv1.OutboxPage {
	m := p.m
	if p.entries == nil {
		return m
	}
	m.Flags, m.Offsets, m.Exceptions = make([]byte, len(p.entries)), make([]uint64, len(p.entries)), nil
	for i, e := range p.entries {
		if m.Flags[i] = flagsOf(e); e == nil {
			continue
		}
		m.Offsets[i] = uint64(e.Offset)
		if e.After == previousID(&e.Op) && e.Rebase == nil {
			continue
		}
		x := &agentv1.OutboxPage_Exception{Index: uint32(i), After: table.EncodeOpID(e.After)}
		if e.Rebase != nil {
			x.Rebase = table.EncodeBase(*e.Rebase)
		}
		m.Exceptions = append(m.Exceptions, x)
	}
	return m
}

func decodePage(d *table.Decoder, m *agentv1.OutboxPage) *page {
	outside := func(x *agentv1.OutboxPage_Exception) bool { return int(x.Index) >= len(m.Flags) }
	if len(m.Flags) > pageSize || len(m.Offsets) != len(m.Flags) || slices.ContainsFunc(m.Exceptions, outside) {
		d.Fail("invalid entries")
	}
	return &page{first: d.OpID(m.First), m: &agentv1.OutboxPage{
		First: m.First, SinceMillis: m.SinceMillis, Flags: m.Flags, Offsets: m.Offsets, Exceptions: m.Exceptions, Echoed: m.Echoed,
	}}
}

// decodeEntries sets p.entries from p.m and the ops of the page with a number. It uses the memory of all, which may be nil.
func (p *page) decodeEntries(number uint64, ops []*crdt.Op, all []Entry) error {
	entries, all := make([]*Entry, len(p.m.Flags)), slices.Grow(all[:0], len(p.m.Flags))[:len(p.m.Flags)]
	for i, flags := range p.m.Flags {
		if flags&flagPresent == 0 {
			continue
		}
		for len(ops) > 0 && ops[0].Seq < p.first.Seq+crdt.Seq(i) {
			ops = ops[1:]
		}
		if len(ops) == 0 || ops[0].Seq != p.first.Seq+crdt.Seq(i) {
			return fmt.Errorf("%w: the op of outbox entry %d is missing", table.ErrCorrupt, number*pageSize+uint64(i))
		}
		entries[i], all[i] = &all[i], Entry{
			Position: number*pageSize + uint64(i), Op: *ops[0], SinceMillis: p.m.SinceMillis, After: previousID(ops[0]),
			Offset: crdt.Offset(p.m.Offsets[i]), Acked: flags&flagAcked != 0, Awaited: flags&flagAwaited != 0, Applied: flags&flagApplied != 0,
		}
	}
	var d table.Decoder
	for _, x := range p.m.Exceptions {
		if all[x.Index].After = d.OpID(x.After); x.Rebase != nil {
			all[x.Index].Rebase = new(d.Base(x.Rebase))
		}
	}
	p.entries = entries
	return nil
}

// previousID returns the usual value of Entry.After.
func previousID(op *crdt.Op) crdt.OpID { return crdt.OpID{Author: op.Author, Seq: op.Seq - 1} }
