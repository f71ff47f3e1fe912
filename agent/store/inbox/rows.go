package inbox

import (
	"cmp"
	"reflect"
	"slices"
	"sync"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	feeds   = table.Convert(table.Feeds, encodeFeed, decodeFeed).Buffered()
	records = table.Convert(table.Records, encodeRecord, decodeRecord).Retained(4 << 20)
	spilled = table.Convert(table.Registers, encodeRecord, decodeSpilled)
)

// keyParts returns the key parts of a register. The first three identify its record.
func keyParts(key crdt.Key) []string {
	return []string{string(key.Pact), string(key.Type), table.ID(key.Record), string(key.Field)}
}

// stackRegisters is the number of registers up to which the temporary lists of a row need no allocation.
const stackRegisters = 48

func encodeRecord(r recordRow) *agentv1.RecordRegisters {
	inOrder := make([]*crdt.Register, 0, stackRegisters) // the ops of each change become adjacent
	for i := range r.registers {
		inOrder = append(inOrder, &r.registers[i])
	}
	slices.SortStableFunc(inOrder, func(a, b *crdt.Register) int {
		if a.Op.Author != b.Op.Author {
			return a.Op.Author.Compare(b.Op.Author)
		}
		return cmp.Compare(a.Op.Seq, b.Op.Seq)
	})
	m := &agentv1.RecordRegisters{Spilled: r.spilled, Erased: r.erased}
	ops := make([]*crdt.Op, 0, stackRegisters)
	var expected crdt.Position
	for i, next := range inOrder {
		if ops = append(ops, &next.Op); i > 0 && next.Origin == expected {
			m.Origins[len(m.Origins)-1].Following++
		} else {
			m.Origins = append(m.Origins, &agentv1.RecordRegisters_Origins{Epoch: uint64(next.Origin.Epoch), Offset: uint64(next.Origin.Offset)})
		}
		expected = crdt.Position{Epoch: next.Origin.Epoch, Offset: next.Origin.Offset + 1}
	}
	m.Changes = crdt.AppendChangesOf(make([]byte, 0, r.size()), ops)
	return m
}

// opBuffers holds lists of zero ops for decodeRecord.
var opBuffers = sync.Pool{New: func() any { return new([]crdt.Op) }}

func decodeRecord(d *table.Decoder, m *agentv1.RecordRegisters) recordRow {
	buffer := opBuffers.Get().(*[]crdt.Op)
	ops := d.AppendOps((*buffer)[:0], m.Changes)
	r := recordRow{registers: toRegisters(ops, decodeOrigins(d, m.Origins, len(ops))), spilled: m.Spilled, erased: m.Erased}
	clear(ops)
	*buffer = ops
	opBuffers.Put(buffer)
	return r
}

// decodeOrigins returns the origins of n registers, or nil if runs has another number of them.
func decodeOrigins(d *table.Decoder, runs []*agentv1.RecordRegisters_Origins, n int) []crdt.Position {
	origins := make([]crdt.Position, 0, n)
	for _, run := range runs {
		if int(run.Following) >= n-len(origins) {
			d.Fail("more origins than registers")
			return nil
		}
		for i := range 1 + uint64(run.Following) {
			origins = append(origins, crdt.Position{Epoch: crdt.Epoch(run.Epoch), Offset: crdt.Offset(run.Offset + i)})
		}
	}
	if len(origins) < n {
		d.Fail("fewer origins than registers")
		return nil
	}
	return origins
}

// toRegisters returns a register for each origin and the decoded op with the same index, ordered by
// compareFields. It sorts the indexes, because registers are expensive to move.
func toRegisters(ops []crdt.Op, origins []crdt.Position) []crdt.Register {
	order := make([]int, 0, stackRegisters)
	for i := range origins {
		order = append(order, i)
	}
	slices.SortFunc(order, func(a, b int) int { return compareFields(ops[a].Key.Field, ops[b].Key.Field) })
	registers := make([]crdt.Register, len(order), len(order)+1)
	for at, i := range order {
		registers[at] = crdt.DecodedRegister(&ops[i], origins[i])
	}
	return registers
}

func decodeSpilled(d *table.Decoder, m *agentv1.RecordRegisters) recordRow {
	r := decodeRecord(d, m)
	if len(r.registers) != 1 {
		d.Fail("the row of a spilled register has none or several")
	}
	return r
}

func encodeFeed(f Feed) *agentv1.Feed {
	m := &agentv1.Feed{
		Epoch: uint64(f.Epoch), Offset: uint64(f.Offset), Head: uint64(f.Head), Lineage: table.Map(f.Lineage, encodeFork),
		CaughtUp: f.CaughtUp, HandledIncarnation: f.HandledIncarnation, RestoreHead: uint64(f.RestoreHead),
		CompleteThrough: uint64(f.CompleteThrough), PastEpochs: table.Map(f.PastEpochs, table.EncodePosition),
		CaughtUpVersion: f.Keys.CaughtUpVersion, CaughtUpMillis: f.Keys.CaughtUpMillis, ClosedVersion: f.Keys.ClosedVersion,
		RestartMillis: f.RestartMillis, FirstHead: uint64(f.FirstHead), MaxHead: uint64(f.MaxHead),
	}
	if r := f.Reseed; !reflect.ValueOf(r).IsZero() { // saves an allocation in each of the many reads
		m.Reseed = &agentv1.Reseed{
			Active: r.Active, Next: r.Next, Head: uint64(r.Head),
			PrevLineage: table.Map(r.PrevLineage, encodeFork), Accepted: r.Accepted, Refused: r.Refused,
		}
	}
	return m
}

func decodeFeed(d *table.Decoder, m *agentv1.Feed) Feed {
	return Feed{
		Epoch: crdt.Epoch(m.Epoch), Offset: crdt.Offset(m.Offset), Head: crdt.Offset(m.Head), Lineage: table.Map(m.Lineage, decodeFork),
		CaughtUp: m.CaughtUp, HandledIncarnation: m.HandledIncarnation, RestoreHead: crdt.Offset(m.RestoreHead),
		CompleteThrough: crdt.Offset(m.CompleteThrough), PastEpochs: table.Map(m.PastEpochs, d.Position),
		Keys:          KeyCutoff{CaughtUpVersion: m.CaughtUpVersion, CaughtUpMillis: m.CaughtUpMillis, ClosedVersion: m.ClosedVersion},
		RestartMillis: m.RestartMillis, FirstHead: crdt.Offset(m.FirstHead), MaxHead: crdt.Offset(m.MaxHead),
		Reseed: Reseed{
			Active: m.Reseed.GetActive(), Next: m.Reseed.GetNext(), Head: crdt.Offset(m.Reseed.GetHead()),
			PrevLineage: table.Map(m.Reseed.GetPrevLineage(), decodeFork), Accepted: m.Reseed.GetAccepted(), Refused: m.Reseed.GetRefused(),
		},
	}
}

func encodeFork(f crdt.Fork) *agentv1.Fork {
	return &agentv1.Fork{Child: uint64(f.Child), Parent: uint64(f.Parent), At: uint64(f.At), From: uint64(f.From)}
}

func decodeFork(m *agentv1.Fork) crdt.Fork {
	return crdt.Fork{Child: crdt.Epoch(m.Child), Parent: crdt.Epoch(m.Parent), At: crdt.Offset(m.At), From: crdt.Offset(m.From)}
}
