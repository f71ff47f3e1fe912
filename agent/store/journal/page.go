package journal

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// A page takes no further record once it has reached one of these limits.
	pageRecordsMax   = 256
	pageTemplatesMax = 128
	pageLinesMax     = 2048
	pageOldBytesMax  = 64 << 10
	// recentTemplates is how many templates a new line is compared with. If the lines of one record need
	// more, the next record finds none of them.
	recentTemplates = pageTemplatesMax

	idBytes = len(crdt.RecordID{})
	// lineNumbers is the length of a line in agentv1.JournalLines.Numbers.
	lineNumbers = 7
)

// page is an agentv1.JournalPage. Most readers need only its records, so the lines stay encoded.
type page struct {
	atMillis       int64
	records, lines []byte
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

// scan calls fn for each line of the records for which match returns true.
func (p *page) scan(match func(crdt.RecordID) bool, fn func(crdt.RecordID, Line) error) error {
	var m agentv1.JournalLines
	if err := proto.Unmarshal(p.lines, &m); err != nil {
		return fmt.Errorf("%w: journal lines: %w", table.ErrCorrupt, err)
	}
	var v [lineNumbers]uint64
	for rest := m.Numbers; len(rest) > 0; {
		for i := range v {
			difference, n := binary.Varint(rest)
			if n <= 0 {
				return fmt.Errorf("%w: invalid journal line", table.ErrCorrupt)
			}
			v[i], rest = v[i]+uint64(difference), rest[n:]
		}
		if v[0] >= uint64(p.len()) || v[1] >= uint64(len(m.Templates)) {
			return fmt.Errorf("%w: invalid journal line", table.ErrCorrupt)
		}
		var old []byte
		if Kind(m.Templates[v[1]].Kind).KeepsValue() {
			if len(m.OldValues) == 0 {
				return fmt.Errorf("%w: a journal line lacks its value", table.ErrCorrupt)
			}
			old, m.OldValues = m.OldValues[0], m.OldValues[1:]
		}
		record := p.record(int(v[0]))
		if !match(record) {
			continue
		}
		l := decodeTemplate(m.Templates[v[1]])
		l.AtMillis, l.Op.Seq, l.Base.Seq, l.Stamp = p.atMillis, crdt.Seq(v[2]), crdt.Seq(v[3]), crdt.Stamp(v[4])
		l.Evidence.UncertaintyMillis, l.Intent, l.Old = uint32(v[5]), v[6], string(old)
		if err := fn(record, l); err != nil {
			return err
		}
	}
	return nil
}

// pageBuilder is a page that is being filled. Its lines are encoded by finish.
type pageBuilder struct {
	page
	pact     crdt.Pact
	models   []Line                   // a line for each template
	numbers  []byte                   // see agentv1.JournalLines
	old      [][]byte                 // see agentv1.JournalLines
	oldBytes int                      // the size of old
	previous [lineNumbers]uint64      // the numbers of the last line
	length   int                      // in lines
	counts   []uint16                 // of each record's lines
	seen     [4 * pageRecordsMax]bool // by a hash of each record, which saves most searches for a new one
	// In a bulk change, each record has the same sequence of templates. successors has the one that last
	// followed each, and last is that of the previous line.
	successors []int
	last       int
}

// isFull reports whether the page takes no further record.
func (p *pageBuilder) isFull() bool {
	return p.len() >= pageRecordsMax || len(p.models) >= pageTemplatesMax || p.length >= pageLinesMax || p.oldBytes >= pageOldBytesMax
}

// add adds a line, or drops it if its record has LinesMax already.
func (p *pageBuilder) add(record crdt.RecordID, l *Line) {
	at, seen := -1, &p.seen[binary.LittleEndian.Uint16(record[idBytes-2:])%uint16(len(p.seen))]
	if *seen {
		at = p.find(record)
	}
	*seen = true
	if at < 0 {
		at = p.len()
		p.records, p.counts = append(p.records, record[:]...), append(p.counts, 0)
	}
	switch {
	case l.Kind.KeepsValue():
		p.old, p.oldBytes = append(p.old, []byte(l.Old)), p.oldBytes+len(l.Old)
	case p.counts[at] == LinesMax:
		return
	default:
		p.counts[at]++
	}
	line := [...]uint64{uint64(at), uint64(p.templateOf(l)), uint64(l.Op.Seq), uint64(l.Base.Seq), uint64(l.Stamp), uint64(l.Evidence.UncertaintyMillis), l.Intent}
	encoded := make([]byte, 0, lineNumbers*binary.MaxVarintLen64)
	for i, n := range line {
		encoded = binary.AppendVarint(encoded, int64(n-p.previous[i]))
	}
	p.numbers = append(p.numbers, encoded...)
	p.previous, p.length = line, p.length+1
}

// finish returns the page with the lines that were added, which happened at atMillis.
func (p *pageBuilder) finish(atMillis int64) (*page, error) {
	lines, err := proto.Marshal(&agentv1.JournalLines{Templates: lists.Map(p.models, encodeTemplate), Numbers: p.numbers, OldValues: p.old})
	return &page{atMillis: atMillis, records: p.records, lines: lines}, err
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
		p.models, p.successors = append(p.models, *l), append(p.successors, i)
	}
	p.successors[p.last], p.last = i, i
	return i
}

func sameTemplate(m, l *Line) bool {
	return m.Field == l.Field && m.Kind == l.Kind && m.System == l.System && m.Op.Author == l.Op.Author && m.Base.Author == l.Base.Author &&
		m.Evidence.Class == l.Evidence.Class && m.By == l.By && m.Binding == l.Binding && m.Code == l.Code && m.Note == l.Note && m.Type == l.Type
}

func encodeTemplate(l Line) *agentv1.JournalTemplate {
	return &agentv1.JournalTemplate{
		Kind: string(l.Kind), System: l.System, Field: string(l.Field),
		Op: table.EncodeOpID(crdt.OpID{Author: l.Op.Author}), Base: table.EncodeOpID(crdt.OpID{Author: l.Base.Author}),
		EvidenceClass: uint32(l.Evidence.Class), By: clip(l.By), Binding: l.Binding, Code: l.Code, Note: clip(l.Note), Type: string(l.Type),
	}
}

func clip(text string) string { return text[:min(len(text), noteBytesMax)] }

func decodeTemplate(m *agentv1.JournalTemplate) Line {
	var d table.Decoder
	return Line{
		Kind: Kind(m.Kind), System: m.System, Field: crdt.Field(m.Field), Op: d.OpID(m.Op), Base: d.OpID(m.Base),
		Evidence: crdt.Evidence{Class: crdt.EvidenceClass(m.EvidenceClass)}, By: m.By, Binding: m.Binding, Code: m.Code, Note: m.Note,
		Type: crdt.Type(m.Type),
	}
}

func encodePage(p *page) *agentv1.JournalPage {
	return &agentv1.JournalPage{AtMillis: p.atMillis, Records: p.records, Lines: p.lines}
}

func decodePage(d *table.Decoder, m *agentv1.JournalPage) *page {
	if len(m.Records)%idBytes != 0 {
		d.Fail("invalid record IDs")
	}
	return &page{atMillis: m.AtMillis, records: m.Records, lines: m.Lines}
}
