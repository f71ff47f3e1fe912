package journal

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// encodeLines writes an agentv1.JournalLines.
func encodeLines(e *table.Encoder, lines []Line) {
	for i := range lines {
		l, line := &lines[i], e.Begin(1)
		e.Text(1, string(l.Kind))
		e.Text(2, l.System)
		e.Text(3, string(l.Field))
		encodeOpID(e, 4, l.Op)
		encodeOpID(e, 5, l.Base)
		e.Fixed64(6, uint64(l.Stamp))
		e.Uint(7, uint64(l.Evidence.Class))
		e.Uint(8, uint64(l.Evidence.UncertaintyMillis))
		e.Text(9, clip(l.By))
		e.Uint(10, uint64(l.Binding))
		e.Uint(11, l.Intent)
		e.Text(12, l.Code)
		e.Text(13, clip(l.Note))
		e.End(line)
	}
}

// encodeOpID writes an agentv1.OpID, unless id is zero.
func encodeOpID(e *table.Encoder, field protowire.Number, id crdt.OpID) {
	if id.IsZero() {
		return
	}
	start := e.Begin(field)
	e.Text(1, string(id.Author.Site))
	e.Text(2, string(id.Author.Agent))
	e.Uint(3, id.Author.Incarnation)
	e.Uint(4, uint64(id.Seq))
	e.End(start)
}

func clip(text string) string { return text[:min(len(text), noteBytesMax)] }

// decodeLines leaves Line.AtMillis zero, because the time is in the row's key.
func decodeLines(d *table.Decoder, b []byte) []Line {
	return table.Map(table.Unmarshal(d, b, new(agentv1.JournalLines)).Lines, func(m *agentv1.JournalLine) Line {
		return Line{
			Kind: Kind(m.Kind), System: m.System, Field: crdt.Field(m.Field),
			Op: d.OpID(m.Op), Base: d.OpID(m.Base), Stamp: crdt.Stamp(m.Stamp),
			Evidence: crdt.Evidence{Class: crdt.EvidenceClass(m.EvidenceClass), UncertaintyMillis: m.UncertaintyMillis},
			By:       m.By, Binding: m.Binding, Intent: m.Intent, Code: m.Code, Note: m.Note,
		}
	})
}

func encodeStep(s step) *agentv1.JournalStep {
	m := &agentv1.JournalStep{Records: make([][]byte, len(s.records)), Bytes: s.bytes}
	for i := range s.records {
		m.Records[i] = s.records[i][:]
	}
	return m
}

func decodeStep(d *table.Decoder, m *agentv1.JournalStep) step {
	return step{records: table.Map(m.Records, d.ID), bytes: m.Bytes}
}
