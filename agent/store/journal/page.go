package journal

import (
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const (
	// A page takes no further record once it has reached one of these limits.
	pageRecordsMax   = 256
	pageTemplatesMax = 128
	pageLineBytesMax = 32 << 10
	// recentTemplates is how many templates a new line is compared with.
	recentTemplates = 32

	idBytes = len(crdt.RecordID{})
)

// page is an agentv1.JournalPage. Most readers need only its records, so the rest stays encoded.
type page struct {
	atMillis       int64
	records, lines []byte
	templates      [][]byte
}

func (p *page) len() int { return len(p.records) / idBytes }

func (p *page) record(i int) crdt.RecordID { return crdt.RecordID(p.records[i*idBytes:]) }

// find returns the position of a record, or -1.
func (p *page) find(record crdt.RecordID) int {
	head := binary.LittleEndian.Uint64(record[:])
	for i := p.len() - 1; i >= 0; i-- {
		if binary.LittleEndian.Uint64(p.records[i*idBytes:]) == head && p.record(i) == record {
			return i
		}
	}
	return -1
}

// scan calls fn for each line of a record.
func (p *page) scan(record crdt.RecordID, fn func(Line) error) error {
	at := p.find(record)
	for rest := p.lines; at >= 0 && len(rest) > 0; {
		var v [7]uint64
		for i := range v {
			var n int
			if v[i], n = binary.Uvarint(rest); n <= 0 || v[1] >= uint64(len(p.templates)) {
				return fmt.Errorf("%w: invalid journal line", table.ErrCorrupt)
			}
			rest = rest[n:]
		}
		if v[0] != uint64(at) {
			continue
		}
		l, err := table.Decode(p.templates[v[1]], decodeTemplate)
		if err != nil {
			return err
		}
		l.AtMillis, l.Op.Seq, l.Base.Seq, l.Stamp = p.atMillis, crdt.Seq(v[2]), crdt.Seq(v[3]), crdt.Stamp(v[4])
		l.Evidence.UncertaintyMillis, l.Intent = uint32(v[5]), v[6]
		if err := fn(l); err != nil {
			return err
		}
	}
	return nil
}

// pageBuilder is a page that is being filled.
type pageBuilder struct {
	page
	pact   crdt.Pact
	models []Line   // a line for each template
	counts []uint16 // of each record's lines
	// In a bulk change, each record has the same sequence of templates. successors has the one that last
	// followed each, and last is that of the previous line.
	successors []int
	last       int
}

// add adds or drops a line. It reports false if the line belongs in a new page.
func (p *pageBuilder) add(record crdt.RecordID, l *Line) bool {
	at := p.find(record)
	if at < 0 {
		if at = p.len(); at >= pageRecordsMax || len(p.templates) >= pageTemplatesMax || len(p.lines) >= pageLineBytesMax {
			return false
		}
		p.records, p.counts = append(p.records, record[:]...), append(p.counts, 0)
	}
	if p.counts[at] == LinesMax {
		return true
	}
	p.counts[at]++
	p.lines = slices.Grow(p.lines, 64)
	for _, v := range [...]uint64{
		uint64(at), uint64(p.templateOf(l)), uint64(l.Op.Seq), uint64(l.Base.Seq), uint64(l.Stamp), uint64(l.Evidence.UncertaintyMillis), l.Intent,
	} {
		p.lines = binary.AppendUvarint(p.lines, v)
	}
	return true
}

// templateOf returns the position of the template for l, which it may add.
func (p *pageBuilder) templateOf(l *Line) int {
	if len(p.models) > 0 && sameTemplate(&p.models[p.successors[p.last]], l) {
		p.last = p.successors[p.last]
		return p.last
	}
	i, oldest := len(p.models)-1, max(0, len(p.models)-recentTemplates)
	for i >= oldest && !sameTemplate(&p.models[i], l) {
		i--
	}
	if i < oldest {
		i = len(p.models)
		p.models, p.templates, p.successors = append(p.models, *l), append(p.templates, encodeTemplate(l)), append(p.successors, i)
	}
	p.successors[p.last], p.last = i, i
	return i
}

func sameTemplate(m, l *Line) bool {
	return m.Field == l.Field && m.Kind == l.Kind && m.System == l.System && m.Op.Author == l.Op.Author && m.Base.Author == l.Base.Author &&
		m.Evidence.Class == l.Evidence.Class && m.By == l.By && m.Binding == l.Binding && m.Code == l.Code && m.Note == l.Note
}

// encodeTemplate returns an agentv1.JournalTemplate.
func encodeTemplate(l *Line) []byte {
	b := appendText(make([]byte, 0, 128), 1, string(l.Kind))
	b = appendText(b, 2, l.System)
	b = appendText(b, 3, string(l.Field))
	b = appendAuthor(b, 4, l.Op.Author)
	b = appendAuthor(b, 5, l.Base.Author)
	b = appendUint(b, 6, uint64(l.Evidence.Class))
	b = appendText(b, 7, clip(l.By))
	b = appendUint(b, 8, uint64(l.Binding))
	b = appendText(b, 9, l.Code)
	return appendText(b, 10, clip(l.Note))
}

func appendText(b []byte, field protowire.Number, text string) []byte {
	if text == "" {
		return b
	}
	return protowire.AppendString(protowire.AppendTag(b, field, protowire.BytesType), text)
}

func appendUint(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), v)
}

// appendAuthor appends an agentv1.OpID without a seq.
func appendAuthor(b []byte, field protowire.Number, a crdt.Author) []byte {
	id := appendText(appendText(make([]byte, 0, 64), 1, string(a.Site)), 2, string(a.Agent))
	return appendText(b, field, string(appendUint(id, 3, a.Incarnation)))
}

func clip(text string) string { return text[:min(len(text), noteBytesMax)] }

func decodeTemplate(d *table.Decoder, b []byte) Line {
	m := table.Unmarshal(d, b, new(agentv1.JournalTemplate))
	return Line{
		Kind: Kind(m.Kind), System: m.System, Field: crdt.Field(m.Field), Op: d.OpID(m.Op), Base: d.OpID(m.Base),
		Evidence: crdt.Evidence{Class: crdt.EvidenceClass(m.EvidenceClass)}, By: m.By, Binding: m.Binding, Code: m.Code, Note: m.Note,
	}
}

func encodePage(e *table.Encoder, p *page) {
	e.Uint(1, uint64(p.atMillis))
	e.Bytes(2, p.records)
	for _, template := range p.templates {
		e.Bytes(3, template)
	}
	e.Bytes(4, p.lines)
}

func decodePage(d *table.Decoder, b []byte) *page {
	p := &page{}
	for f := range d.Fields(b) {
		switch f.Number {
		case 1:
			p.atMillis = int64(f.Uint)
		case 2:
			p.records = f.Bytes
		case 3:
			p.templates = append(p.templates, f.Bytes)
		case 4:
			p.lines = f.Bytes
		}
	}
	if len(p.records)%idBytes != 0 {
		d.Fail("invalid record IDs")
	}
	return p
}
