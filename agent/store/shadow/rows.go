package shadow

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	records    = table.Convert(table.Shadows, encodeRecord, decodeRecord)
	suspended  = table.Convert(table.SuspendedShadows, encodeRecord, decodeRecord)
	links      = table.Convert(table.Links, encodeLink, decodeLink)
	entryLinks = table.Convert(table.EntryLinks, encodeEntryLink, decodeEntryLink)
)

// link is the row that maps a local key to its shared record.
type link struct {
	record   crdt.RecordID
	inactive bool
}

func encodeLink(l link) *agentv1.Link {
	return &agentv1.Link{Record: l.record[:], Inactive: l.inactive}
}

func decodeLink(d *table.Decoder, m *agentv1.Link) link {
	return link{record: d.ID(m.Record), inactive: m.Inactive}
}

func encodeRecord(r *Record) *agentv1.Shadow {
	m := &agentv1.Shadow{
		Record: r.ID[:], Key: string(r.Key), Number: r.Number, Revision: r.Revision, HistoryId: r.HistoryID,
		UpdatedMillis: r.Updated, CreatedMillis: r.Created, Generation: r.Generation, State: uint32(r.state),
		Matched: r.Matched, SplitWrites: r.SplitWrites, Binding: r.Binding, KeySpace: r.KeySpace, FieldSerial: int64(r.FieldSerial),
		Fields: make([]*agentv1.ShadowField, 0, len(r.Fields)),
	}
	for name, f := range r.Fields {
		m.Fields = append(m.Fields, encodeField(name, f))
	}
	slices.SortFunc(m.Fields, func(a, b *agentv1.ShadowField) int { return strings.Compare(a.Name, b.Name) })
	return m
}

func decodeRecord(d *table.Decoder, m *agentv1.Shadow) *Record {
	r := &Record{
		ID: d.ID(m.Record), Key: connectors.Key(m.Key), Number: m.Number, Revision: m.Revision, HistoryID: m.HistoryId,
		Updated: m.UpdatedMillis, Created: m.CreatedMillis, Generation: m.Generation, state: State(m.State),
		Matched: m.Matched, SplitWrites: m.SplitWrites, Binding: m.Binding, KeySpace: m.KeySpace, FieldSerial: int(m.FieldSerial),
		Fields: make(map[crdt.Field]Field, len(m.Fields)),
	}
	if m.State >= uint32(numStates) {
		d.Fail("unknown lifecycle state")
	}
	for _, f := range m.Fields {
		r.Fields[crdt.Field(f.Name)] = decodeField(d, f)
	}
	return r
}

func encodeField(name crdt.Field, f Field) *agentv1.ShadowField {
	m := &agentv1.ShadowField{
		Name: string(name), Compared: f.Observed != nil, Observed: table.EncodeValues(f.Observed), Version: EncodeVersion(f.Version),
		WroteMillis: f.WroteMillis, EchoWritten: f.EchoWritten, EchoObserved: f.EchoObserved, Reverts: f.Reverts,
	}
	if t := f.Transition; t != nil {
		m.Transition = &agentv1.Transition{
			Target: table.EncodeOpID(t.Target), Visited: table.Map(t.Visited, table.EncodeValue), Via: table.EncodeValue(t.Via),
		}
	}
	if b := f.Debounce; b != nil {
		m.Debounce = &agentv1.Debounce{Digest: b.Digest, SeenMillis: b.SeenMillis, BeforeMillis: b.BeforeMillis, UpdatedMillis: b.UpdatedMillis}
	}
	return m
}

func decodeField(d *table.Decoder, m *agentv1.ShadowField) Field {
	f := Field{
		Observed: d.Values(m.Observed), Version: DecodeVersion(m.Version),
		WroteMillis: m.WroteMillis, EchoWritten: m.EchoWritten, EchoObserved: m.EchoObserved, Reverts: m.Reverts,
	}
	if m.Compared && f.Observed == nil {
		f.Observed = map[string]value.Value{}
	}
	if t := m.Transition; t != nil {
		f.Transition = &Transition{Target: d.OpID(t.Target), Visited: table.Map(t.Visited, d.Value), Via: d.Value(t.Via)}
	}
	if b := m.Debounce; b != nil {
		f.Debounce = &Debounce{Digest: b.Digest, SeenMillis: b.SeenMillis, BeforeMillis: b.BeforeMillis, UpdatedMillis: b.UpdatedMillis}
	}
	return f
}

// EncodeVersion converts v to its stored form. The zero Version becomes nil.
func EncodeVersion(v Version) *agentv1.Version {
	if v == (Version{}) {
		return nil
	}
	return &agentv1.Version{
		Site: string(v.ID.Author.Site), Agent: string(v.ID.Author.Agent), Incarnation: v.ID.Author.Incarnation, Seq: uint64(v.ID.Seq),
		Stamp: uint64(v.Stamp), OriginEpoch: uint64(v.Origin.Epoch), OriginOffset: uint64(v.Origin.Offset),
	}
}

// DecodeVersion reverses EncodeVersion.
func DecodeVersion(m *agentv1.Version) Version {
	author := crdt.Author{Site: crdt.Site(m.GetSite()), Agent: crdt.AgentName(m.GetAgent()), Incarnation: m.GetIncarnation()}
	return Version{
		ID: crdt.OpID{Author: author, Seq: crdt.Seq(m.GetSeq())}, Stamp: crdt.Stamp(m.GetStamp()),
		Origin: crdt.Position{Epoch: crdt.Epoch(m.GetOriginEpoch()), Offset: crdt.Offset(m.GetOriginOffset())},
	}
}

// encodeEntryLink omits Collection and Key, which are in the row's key.
func encodeEntryLink(e EntryLink) *agentv1.EntryLink {
	return &agentv1.EntryLink{
		Child: e.Child[:], ObservedDigest: e.ObservedDigest, SharedDigest: e.SharedDigest, MissingMillis: e.MissingMillis,
		Gone: e.Gone, AtMillis: e.AtMillis, CreatedHere: e.CreatedHere, Duplicate: e.Duplicate,
	}
}

func decodeEntryLink(d *table.Decoder, m *agentv1.EntryLink) EntryLink {
	return EntryLink{
		Child: d.ID(m.Child), ObservedDigest: m.ObservedDigest, SharedDigest: m.SharedDigest, MissingMillis: m.MissingMillis,
		Gone: m.Gone, AtMillis: m.AtMillis, CreatedHere: m.CreatedHere, Duplicate: m.Duplicate,
	}
}
