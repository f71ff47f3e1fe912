package shadow

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Known is a version that is stored in the same row as a shadow. A field that has it refers to that, instead of repeating it.
type Known struct {
	Field crdt.Field
	Version
	Value []byte // its canonical encoding, or nil
}

// Write packs r. [Read] must get the same known versions.
func Write(w *table.Writer, r *Record, known []Known) {
	w.Flags(r.Exempt, r.SplitWrites, r.Partial, r.IsFollower())
	w.Bytes(r.ID[:])
	for _, text := range [...]string{string(r.Key), r.Number, r.Revision, r.HistoryID, r.Rules, r.KeySpace, string(r.Existence)} {
		w.Text(text)
	}
	for _, n := range [...]int64{r.Updated, r.Created, int64(r.FieldSerial), int64(r.Generation), int64(r.Binding), int64(r.state)} {
		w.Int(n)
	}
	if r.IsFollower() {
		w.Bytes(r.Follows.Record[:])
		w.Text(r.Follows.System)
	}
	w.Uint(uint64(r.Accounts.Len()))
	for account, millis := range r.Accounts.All() {
		w.Text(account)
		w.Int(millis)
	}
	w.Uint(uint64(r.Fields.Len()))
	var wrote int64
	for i := range r.Fields.entries {
		e := &r.Fields.entries[i]
		writeField(w, e.key, &e.value, known)
		w.Int(e.value.WroteMillis - wrote)
		wrote = e.value.WroteMillis
	}
}

// usualValueBytes is the length of most fields' Values.
const usualValueBytes = 32

// Read reverses Write.
func Read(in *table.Reader, known []Known) *Record {
	r, follower := new(Record), false
	in.Flags(&r.Exempt, &r.SplitWrites, &r.Partial, &follower)
	if r.ID = in.ID(in.Bytes()); r.ID.IsZero() {
		in.Fail("no record ID")
	}
	r.Key, r.Number, r.Revision, r.HistoryID, r.Rules, r.KeySpace = connectors.Key(in.Text()), in.Text(), in.Text(), in.Text(), in.Text(), in.Text()
	r.Existence = Past(in.Text())
	r.Updated, r.Created, r.FieldSerial, r.Generation, r.Binding = in.Int(), in.Int(), int(in.Int()), uint64(in.Int()), uint32(in.Int())
	state := uint64(in.Int())
	if r.state = State(state); state >= uint64(numStates) {
		in.Fail("unknown lifecycle state")
	}
	if follower {
		r.Follows = Followed{in.ID(in.Bytes()), in.Text()}
	}
	for range in.Count() {
		r.Accounts.Set(in.Text(), in.Int())
	}
	n := in.Count()
	r.Fields.entries = slices.Grow(r.Fields.entries, n)[:n]
	var wrote int64
	var values strings.Builder // of all fields, in one allocation
	values.Grow(usualValueBytes * n)
	for i := range r.Fields.entries {
		e := &r.Fields.entries[i]
		if e.key = readField(in, &e.value, known, &values); i > 0 && e.key <= r.Fields.entries[i-1].key {
			in.Fail("fields out of order")
		}
		wrote += in.Int()
		e.value.WroteMillis = wrote
	}
	return r
}

// writeField packs all of f but WroteMillis.
func writeField(w *table.Writer, name crdt.Field, f *Field, known []Known) {
	at, v := len(known)-1, &f.Version
	for at >= 0 && (known[at].ID != v.ID || known[at].Stamp != v.Stamp || known[at].Field != name) {
		at--
	}
	observed, sameOrigin, sameValue, details := string(f.Observed), false, false, encodeDetails(f)
	if w.Uint(uint64(at + 1)); at < 0 {
		w.Text(string(name))
		w.OpID(v.ID)
		w.Uint(uint64(v.Stamp))
	} else {
		start := len(observed) - len(known[at].Value)
		if sameValue = start >= 0 && observed[start:] == string(known[at].Value); sameValue {
			observed = observed[:start]
		}
		sameOrigin = v.Origin == known[at].Origin
	}
	hasPast := f.Past != "" || f.Restored != ""
	w.Flags(sameOrigin, sameValue, details != nil, hasPast)
	w.Text(observed)
	if !sameOrigin {
		w.Position(v.Origin)
	}
	if details != nil {
		encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(details) // it has no field that can be invalid
		w.Bytes(encoded)
	}
	if hasPast {
		w.Text(string(f.Past))
		w.Text(string(f.Restored))
	}
}

func readField(in *table.Reader, f *Field, known []Known, values *strings.Builder) (name crdt.Field) {
	var k Known
	switch number := in.Uint(); {
	case number == 0:
		k.Field, k.ID, k.Stamp = crdt.Field(in.Text()), in.OpID(), crdt.Stamp(in.Uint())
	case number <= uint64(len(known)):
		k = known[number-1]
	default:
		in.Fail("unknown version of a field")
	}
	var sameOrigin, sameValue, hasDetails, hasPast bool
	in.Flags(&sameOrigin, &sameValue, &hasDetails, &hasPast)
	observed := in.Text()
	if sameValue {
		start := values.Len()
		values.WriteString(observed)
		values.Write(k.Value)
		observed = values.String()[start:]
	}
	if !sameOrigin {
		k.Origin = in.Position()
	}
	if hasDetails {
		m := new(agentv1.ShadowFieldDetails)
		if proto.Unmarshal(in.Bytes(), m) != nil {
			in.Fail("invalid details of a field")
		}
		*f = decodeDetails(&in.Decoder, m)
	}
	if hasPast {
		f.Past, f.Restored = Past(in.Text()), Fingerprint(in.Text())
	}
	f.Observed, f.Version = Values(observed), k.Version
	return k.Field
}

// encodeDetails returns nil if f has only what writeField and Write pack themselves.
func encodeDetails(f *Field) *agentv1.ShadowFieldDetails {
	if *f == (Field{Observed: f.Observed, Version: f.Version, WroteMillis: f.WroteMillis, Past: f.Past, Restored: f.Restored}) {
		return nil
	}
	m := &agentv1.ShadowFieldDetails{
		EchoWritten: f.EchoWritten, EchoObserved: f.EchoObserved, Reverts: f.Reverts, Unshared: string(f.Unshared), Reverting: f.Reverting,
		Person: uint32(f.Person), PartnerHasOwn: f.PartnerHasOwn, Derived: f.Derived,
	}
	if t := f.Transition; t != nil {
		m.Transition = &agentv1.Transition{
			Target: table.EncodeOpID(t.Target), Visited: lists.Map(t.Visited, table.EncodeValue), Via: table.EncodeValue(t.Via),
		}
	}
	if b := f.Debounce; b != nil {
		m.Debounce = &agentv1.Debounce{Digest: b.Digest, SeenMillis: b.SeenMillis, BeforeMillis: b.BeforeMillis, UpdatedMillis: b.UpdatedMillis}
	}
	return m
}

func decodeDetails(d *table.Decoder, m *agentv1.ShadowFieldDetails) Field {
	f := Field{
		EchoWritten: m.EchoWritten, EchoObserved: m.EchoObserved, Reverts: m.Reverts, Unshared: Unshared(m.Unshared), Reverting: m.Reverting,
		Person: PersonState(m.Person), PartnerHasOwn: m.PartnerHasOwn, Derived: m.Derived,
	}
	if t := m.Transition; t != nil {
		f.Transition = &Transition{Target: d.OpID(t.Target), Visited: lists.Map(t.Visited, d.Value), Via: d.Value(t.Via)}
	}
	if b := m.Debounce; b != nil {
		f.Debounce = &Debounce{Digest: b.Digest, SeenMillis: b.SeenMillis, BeforeMillis: b.BeforeMillis, UpdatedMillis: b.UpdatedMillis}
	}
	return f
}
