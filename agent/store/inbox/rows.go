package inbox

import (
	"reflect"
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	feeds   = table.Convert(table.Feeds, encodeFeed, decodeFeed).Buffered()
	records = table.Convert(table.Records, encodeRecord, decodeRecord).Buffered()
	spilled = table.Convert(table.Registers, encodeRegisters, decodeRegisters) // also encodes a part of a record's row
)

// keyParts returns the key parts of a register. The first three identify its record.
func keyParts(key crdt.Key) []string {
	return []string{string(key.Pact), string(key.Type), table.ID(key.Record), string(key.Field)}
}

func encodeRecord(r recordRow) *agentv1.Record {
	if r.encoded == nil && r.decoded != nil {
		r.encoded, _ = spilled.Encode(r.decoded) // it has no field that can be invalid
	}
	return &agentv1.Record{Registers: r.encoded, Copies: r.copies}
}

func decodeRecord(_ *table.Decoder, m *agentv1.Record) recordRow {
	return recordRow{encoded: m.Registers, copies: m.Copies}
}

// source is the part of a version that an agentv1.RecordRegisters_Source holds.
type source struct {
	author               crdt.Author
	pactVersion, binding uint32
	evidence             crdt.Evidence
	stamp                crdt.Stamp
	epoch                crdt.Epoch
	batch                uint64
}

func encodeRegisters(r *registerSet) *agentv1.RecordRegisters {
	all := make([]agentv1.RecordRegisters_Register, len(r.registers)+len(r.expected))
	m := &agentv1.RecordRegisters{Registers: make([]*agentv1.RecordRegisters_Register, 0, len(all)), Pending: r.pending, Spilled: r.spilled, Erased: r.erased}
	sources := make([]source, 0, 8)
	for _, list := range [][]version{r.registers, r.expected} {
		for i := range list {
			v, op, out := &list[i], &list[i].Op, &all[len(m.Registers)]
			s := source{op.Author, op.PactVersion, op.Binding, op.Evidence, op.Stamp, v.Origin.Epoch, v.batch}
			number := slices.Index(sources, s)
			if number < 0 {
				number, sources = len(sources), append(sources, s)
				m.Sources = append(m.Sources, &agentv1.RecordRegisters_Source{
					Site: string(s.author.Site), Agent: string(s.author.Agent), Incarnation: s.author.Incarnation, PactVersion: s.pactVersion, Binding: s.binding,
					EvidenceClass: uint32(s.evidence.Class), UncertaintyMs: s.evidence.UncertaintyMillis, Stamp: uint64(s.stamp), OriginEpoch: uint64(s.epoch), Batch: s.batch,
				})
			}
			out.Field, out.Source, out.Seq, out.OriginOffset = string(op.Key.Field), uint32(number), uint64(op.Seq), uint64(v.Origin.Offset)
			out.Digest, out.Envelope, out.Base, out.Position = v.Digest[:], op.Value, crdt.EncodeBase(op.Base), v.position
			if op.Opened != nil {
				out.Opened, out.EnvelopeBytes = op.Opened.Value, uint32(op.Opened.EnvelopeBytes)
			}
			m.Registers = append(m.Registers, out)
		}
	}
	return m
}

// decodeRegisters leaves out the record's key, which the message lacks; see registerSet.setKey.
func decodeRegisters(d *table.Decoder, m *agentv1.RecordRegisters) *registerSet {
	all, opened, received := make([]version, len(m.Registers)), make([]crdt.Opened, len(m.Registers)), 0
	for i, in := range m.Registers {
		if int(in.Source) >= len(m.Sources) {
			d.Fail("unknown source of a register")
			break
		}
		v, op, s := &all[i], &all[i].Op, m.Sources[in.Source]
		op.Author = crdt.Author{Site: crdt.Site(s.Site), Agent: crdt.AgentName(s.Agent), Incarnation: s.Incarnation}
		op.Key.Field, op.Seq, op.Stamp, op.Value = crdt.Field(in.Field), crdt.Seq(in.Seq), crdt.Stamp(s.Stamp), in.Envelope
		op.PactVersion, op.Binding, op.Base = s.PactVersion, s.Binding, crdt.DecodeBase(in.Base)
		op.Evidence = crdt.Evidence{Class: crdt.EvidenceClass(s.EvidenceClass), UncertaintyMillis: s.UncertaintyMs}
		if in.Opened != nil {
			opened[i], op.Opened = crdt.Opened{Value: in.Opened, EnvelopeBytes: int(in.EnvelopeBytes)}, &opened[i]
		}
		d.Fixed(v.Digest[:], in.Digest)
		v.Origin, v.batch, v.position = crdt.Position{Epoch: crdt.Epoch(s.OriginEpoch), Offset: crdt.Offset(in.OriginOffset)}, s.Batch, in.Position
		if v.position == 0 {
			received++
		}
	}
	return &registerSet{registers: all[:received:received], expected: all[received:], pending: m.Pending, spilled: m.Spilled, erased: m.Erased}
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
