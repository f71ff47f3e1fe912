package localfeed

import (
	"reflect"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var (
	feeds   = table.Convert(table.Feeds, encodeFeed, decodeFeed).Buffered()
	records = table.Pack(table.Records, writeRow, readRow).Buffered()
	spilled = table.Pack(table.Registers, writeRow, readRow)
)

// keyParts returns the key parts of a register. The first three identify its record.
func keyParts(key crdt.Key) []string {
	return []string{string(key.Pact), string(key.Type), table.ID(key.Record), string(key.Field)}
}

// writeRow packs r. Numbers that are usually consecutive are stored as differences.
func writeRow(w *table.Writer, r *recordRow) {
	w.Flags(r.spilled, r.erased)
	w.Uint(uint64(len(r.pending)))
	var last uint64
	for _, position := range r.pending {
		w.Uint(position - last)
		last = position
	}
	sources := make([]*source, 0, usualRegisters)
	for v := range r.all {
		sources = lists.Add(sources, v.source)
	}
	w.Uint(uint64(len(sources)))
	for _, s := range sources {
		w.OpID(crdt.OpID{Author: s.author})
		for _, n := range [...]uint64{uint64(s.stamp), uint64(s.pactVersion), uint64(s.binding), uint64(s.evidence.Class), uint64(s.evidence.UncertaintyMillis), s.batch} {
			w.Uint(n)
		}
		w.Bytes(s.header)
	}
	w.Uint(uint64(len(r.registers) + len(r.expected)))
	previous := &version{}
	for v := range r.all {
		w.Uint(uint64(slices.Index(sources, v.source)))
		v.write(w, previous)
		previous = v
	}
	w.Uint(uint64(len(r.copies)))
	known := r.appendKnown(make([]shadow.Known, 0, 2*usualRegisters))
	for _, c := range r.copies {
		w.Text(c.system)
		if w.Flags(c.spilled); !c.spilled {
			shadow.Write(w, c.shadow, known)
		}
	}
}

func readRow(in *table.Reader) *recordRow {
	r := new(recordRow)
	in.Flags(&r.spilled, &r.erased)
	n := in.Count()
	r.pending = slices.Grow(r.pending, n)
	for last := uint64(0); len(r.pending) < n; {
		last += in.Uint()
		r.pending = append(r.pending, last)
	}
	sources := make([]source, in.Count())
	for i := range sources {
		sources[i] = source{
			author: in.OpID().Author, stamp: crdt.Stamp(in.Uint()), pactVersion: uint32(in.Uint()), binding: uint32(in.Uint()),
			evidence: crdt.Evidence{Class: crdt.EvidenceClass(in.Uint()), UncertaintyMillis: uint32(in.Uint())}, batch: in.Uint(), header: in.Bytes(),
		}
	}
	all, current, previous := make([]version, in.Count()), 0, &version{}
	for i := range all {
		number := in.Uint()
		if number >= uint64(len(sources)) {
			in.Fail("unknown source of a register")
			return r
		}
		all[i].read(in, previous)
		if all[i].source, previous = &sources[number], &all[i]; all[i].position == 0 {
			current++
		}
	}
	r.registers, r.expected, r.copies = all[:current:current], all[current:], make([]localCopy, in.Count())
	known := r.appendKnown(make([]shadow.Known, 0, 2*usualRegisters))
	for i := range r.copies {
		c := &r.copies[i]
		c.system = in.Text()
		if in.Flags(&c.spilled); !c.spilled {
			c.shadow = shadow.Read(in, known)
			c.indexed = c.shadow.Index()
		}
	}
	return r
}

// appendKnown appends the versions of r, to which its shadows can refer.
func (r *recordRow) appendKnown(known []shadow.Known) []shadow.Known {
	for v := range r.all {
		known = append(known, shadow.Known{Field: v.field, Version: shadow.Version{ID: v.id(), Stamp: v.stamp, Origin: v.origin}, Value: v.value})
	}
	return known
}

// write packs all of v but its source.
func (v *version) write(w *table.Writer, previous *version) {
	w.Text(string(v.field))
	w.Int(int64(v.seq - previous.seq))
	w.Int(int64(v.origin.Epoch - previous.origin.Epoch))
	w.Int(int64(v.origin.Offset - previous.origin.Offset))
	w.Int(int64(v.position - previous.position))
	w.Bytes(v.digest[:])
	w.Bytes(v.value)
	w.Uint(uint64(v.envelopeBytes))
	if w.Flags(v.base != nil); v.base != nil {
		w.OpID(v.base.Pred)
		w.Position(v.base.Origin)
	}
}

func (v *version) read(in *table.Reader, previous *version) {
	v.field, v.seq = crdt.Field(in.Text()), previous.seq+crdt.Seq(in.Int())
	v.origin = crdt.Position{Epoch: previous.origin.Epoch + crdt.Epoch(in.Int()), Offset: previous.origin.Offset + crdt.Offset(in.Int())}
	v.position = previous.position + uint64(in.Int())
	in.Fixed(v.digest[:], in.Bytes())
	v.value, v.envelopeBytes = in.Bytes(), int(in.Uint())
	var hasBase bool
	if in.Flags(&hasBase); hasBase {
		v.base = &crdt.Base{Pred: in.OpID(), Origin: in.Position()}
	}
}

func encodeFeed(f Feed) *agentv1.Feed {
	m := &agentv1.Feed{
		Epoch: uint64(f.Epoch), Offset: uint64(f.Offset), Head: uint64(f.Head), Lineage: lists.Map(f.Lineage, encodeFork),
		CaughtUp: f.CaughtUp, HandledIncarnation: f.HandledIncarnation, RestoreHead: uint64(f.RestoreHead),
		CompleteThrough: uint64(f.CompleteThrough), PastEpochs: lists.Map(f.PastEpochs, table.EncodePosition),
		CaughtUpVersion: f.Keys.CaughtUpVersion, CaughtUpMillis: f.Keys.CaughtUpMillis, ClosedVersion: f.Keys.ClosedVersion,
		RestartMillis: f.RestartMillis, FirstHead: uint64(f.FirstHead), MaxHead: uint64(f.MaxHead),
	}
	if r := f.Reseed; !reflect.ValueOf(r).IsZero() { // saves an allocation in each of the many reads
		m.Reseed = &agentv1.Reseed{
			Active: r.Active, Next: r.Next, Head: uint64(r.Head),
			PrevLineage: lists.Map(r.PrevLineage, encodeFork), Accepted: r.Accepted, Refused: r.Refused,
		}
	}
	return m
}

func decodeFeed(d *table.Decoder, m *agentv1.Feed) Feed {
	return Feed{
		Epoch: crdt.Epoch(m.Epoch), Offset: crdt.Offset(m.Offset), Head: crdt.Offset(m.Head), Lineage: lists.Map(m.Lineage, decodeFork),
		CaughtUp: m.CaughtUp, HandledIncarnation: m.HandledIncarnation, RestoreHead: crdt.Offset(m.RestoreHead),
		CompleteThrough: crdt.Offset(m.CompleteThrough), PastEpochs: lists.Map(m.PastEpochs, d.Position),
		Keys:          KeyCutoff{CaughtUpVersion: m.CaughtUpVersion, CaughtUpMillis: m.CaughtUpMillis, ClosedVersion: m.ClosedVersion},
		RestartMillis: m.RestartMillis, FirstHead: crdt.Offset(m.FirstHead), MaxHead: crdt.Offset(m.MaxHead),
		Reseed: Reseed{
			Active: m.Reseed.GetActive(), Next: m.Reseed.GetNext(), Head: crdt.Offset(m.Reseed.GetHead()),
			PrevLineage: lists.Map(m.Reseed.GetPrevLineage(), decodeFork), Accepted: m.Reseed.GetAccepted(), Refused: m.Reseed.GetRefused(),
		},
	}
}

func encodeFork(f crdt.Fork) *agentv1.Fork {
	return &agentv1.Fork{Child: uint64(f.Child), Parent: uint64(f.Parent), At: uint64(f.At), From: uint64(f.From)}
}

func decodeFork(m *agentv1.Fork) crdt.Fork {
	return crdt.Fork{Child: crdt.Epoch(m.Child), Parent: crdt.Epoch(m.Parent), At: crdt.Offset(m.At), From: crdt.Offset(m.From)}
}
