package shadow

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// source is the part of a Version that most fields of a record have in common.
type source struct {
	author crdt.Author
	epoch  crdt.Epoch
}

func encodeRecord(r *Record) *agentv1.Shadow {
	m := &agentv1.Shadow{
		Revision: r.Revision, Record: r.ID[:], Key: string(r.Key), Number: r.Number, HistoryId: r.HistoryID,
		UpdatedMillis: r.Updated, CreatedMillis: r.Created, Generation: r.Generation, State: uint32(r.state),
		Exempt: r.Exempt, SplitWrites: r.SplitWrites, Partial: r.Partial,
		Binding: r.Binding, Rules: r.Rules, KeySpace: r.KeySpace, FieldSerial: int64(r.FieldSerial),
		Fields: make([]*agentv1.ShadowField, 0, r.Fields.Len()),
	}
	if r.IsFollower() {
		m.Followed, m.FollowedSystem = r.Follows.Record[:], r.Follows.System
	}
	sources := make([]source, 1, 4)                       // the zero source is not stored
	fields := make([]agentv1.ShadowField, r.Fields.Len()) // one allocation for all
	for name, f := range r.Fields.All() {
		v := f.Version
		s := source{v.ID.Author, v.Origin.Epoch}
		number := slices.Index(sources, s)
		if number < 0 {
			number, sources = len(sources), append(sources, s)
			m.Sources = append(m.Sources, &agentv1.Shadow_Source{
				Site: string(s.author.Site), Agent: string(s.author.Agent), Incarnation: s.author.Incarnation, Epoch: uint64(s.epoch),
			})
		}
		field := &fields[len(m.Fields)]
		field.Name, field.Observed, field.WroteMillis, field.Details = string(name), string(f.Observed), f.WroteMillis, encodeDetails(&f)
		field.Source, field.Seq, field.Stamp, field.OriginOffset = uint32(number), uint64(v.ID.Seq), uint64(v.Stamp), uint64(v.Origin.Offset)
		m.Fields = append(m.Fields, field)
	}
	return m
}

func decodeRecord(d *table.Decoder, m *agentv1.Shadow) *Record {
	r := &Record{
		Revision: m.Revision, ID: d.ID(m.Record), Key: connectors.Key(m.Key), Number: m.Number, HistoryID: m.HistoryId,
		Updated: m.UpdatedMillis, Created: m.CreatedMillis, Generation: m.Generation, state: State(m.State),
		Exempt: m.Exempt, SplitWrites: m.SplitWrites, Partial: m.Partial,
		Binding: m.Binding, Rules: m.Rules, KeySpace: m.KeySpace, FieldSerial: int(m.FieldSerial),
	}
	if r.ID.IsZero() {
		d.Fail("no record ID")
	}
	if m.State >= uint32(numStates) {
		d.Fail("unknown lifecycle state")
	}
	if len(m.Followed) > 0 {
		r.Follows = Followed{d.ID(m.Followed), m.FollowedSystem}
	}
	sources := make([]source, 1, 4)
	for _, s := range m.Sources {
		author := crdt.Author{Site: crdt.Site(s.Site), Agent: crdt.AgentName(s.Agent), Incarnation: s.Incarnation}
		sources = append(sources, source{author, crdt.Epoch(s.Epoch)})
	}
	r.Fields.Grow(len(m.Fields))
	for _, f := range m.Fields {
		if f.Source >= uint32(len(sources)) {
			d.Fail("unknown source of a version")
			break
		}
		r.Fields.Set(crdt.Field(f.Name), decodeField(d, f, sources[f.Source]))
	}
	return r
}

func decodeField(d *table.Decoder, m *agentv1.ShadowField, s source) Field {
	f := decodeDetails(d, m.Details)
	f.Observed, f.WroteMillis = Values(m.Observed), m.WroteMillis
	f.Version = Version{
		ID: crdt.OpID{Author: s.author, Seq: crdt.Seq(m.Seq)}, Stamp: crdt.Stamp(m.Stamp),
		Origin: crdt.Position{Epoch: s.epoch, Offset: crdt.Offset(m.OriginOffset)},
	}
	return f
}

// encodeDetails returns nil if f has nothing beyond the fields of agentv1.ShadowField.
func encodeDetails(f *Field) *agentv1.ShadowFieldDetails {
	if *f == (Field{Observed: f.Observed, Version: f.Version, WroteMillis: f.WroteMillis}) {
		return nil
	}
	m := &agentv1.ShadowFieldDetails{
		EchoWritten: f.EchoWritten, EchoObserved: f.EchoObserved, Reverts: f.Reverts, Unshared: string(f.Unshared), Reverting: f.Reverting,
		Person: uint32(f.Person), PartnerHasOwn: f.PartnerHasOwn,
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

func decodeDetails(d *table.Decoder, m *agentv1.ShadowFieldDetails) Field {
	if m == nil {
		return Field{}
	}
	f := Field{
		EchoWritten: m.EchoWritten, EchoObserved: m.EchoObserved, Reverts: m.Reverts, Unshared: Unshared(m.Unshared), Reverting: m.Reverting,
		Person: PersonState(m.Person), PartnerHasOwn: m.PartnerHasOwn,
	}
	if t := m.Transition; t != nil {
		f.Transition = &Transition{Target: d.OpID(t.Target), Visited: table.Map(t.Visited, d.Value), Via: d.Value(t.Via)}
	}
	if b := m.Debounce; b != nil {
		f.Debounce = &Debounce{Digest: b.Digest, SeenMillis: b.SeenMillis, BeforeMillis: b.BeforeMillis, UpdatedMillis: b.UpdatedMillis}
	}
	return f
}
