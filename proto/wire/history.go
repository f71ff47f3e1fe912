package wire

import (
	"cmp"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// HistoryQuery selects versions of one register; see HistoryRequest in sync.proto.
type HistoryQuery struct {
	Key                  crdt.Key
	FromMillis, ToMillis int64       // 0 means unbounded
	After                crdt.Offset // HistoryPage.Next of the previous page, or 0
	Limit                int         // page size, at most MaxFeedEntries; 0 means the maximum
}

// AsOfQuery selects a record at a point in time, or one register if Key has a field.
type AsOfQuery struct {
	Key    crdt.Key
	Millis int64
	After  crdt.Field // AsOfPage.Next of the previous page, or empty
	Limit  int        // page size, at most MaxFeedEntries; 0 means the maximum
}

// Version is a current or past version of a register.
type Version struct {
	Entry
	Millis   int64       // log time at which it became current; 0 if before the history started
	Replaced crdt.Offset // offset of the previous version; 0 if there is none or Millis is 0
}

// HistoryBounds is the range of time that the responding node's history covers.
type HistoryBounds = syncv1.HistoryBounds

// HistoryPage is one page of a register's versions.
type HistoryPage struct {
	Versions []Version // ascending by offset
	Next     crdt.Offset
	Bounds   *HistoryBounds
}

// AsOfPage is one page of a record's registers at a point in time.
type AsOfPage struct {
	Versions []Version    // sorted by field
	Unknown  []crdt.Field // fields whose version at that time is older than the history
	Next     crdt.Field
	Bounds   *HistoryBounds
}

func encodeHistoryQuery(query *HistoryQuery) *syncv1.HistoryRequest {
	return &syncv1.HistoryRequest{
		Pact: string(query.Key.Pact), Type: string(query.Key.Type), Record: query.Key.Record[:], Field: string(query.Key.Field),
		FromMs: query.FromMillis, ToMs: query.ToMillis, After: uint64(query.After), Limit: uint32(query.Limit),
	}
}

func decodeHistoryQuery(m *syncv1.HistoryRequest) (HistoryQuery, error) {
	key, err := decodeKey(m.GetPact(), m.GetType(), m.GetRecord(), m.GetField())
	if err != nil {
		return HistoryQuery{}, err
	}
	query := HistoryQuery{Key: key, FromMillis: m.GetFromMs(), ToMillis: m.GetToMs(), After: crdt.Offset(m.GetAfter())}
	if query.FromMillis < 0 || query.ToMillis < 0 || query.ToMillis != 0 && query.ToMillis < query.FromMillis {
		return HistoryQuery{}, Errorf(ReasonMalformed, "invalid time range %d to %d", query.FromMillis, query.ToMillis)
	}
	query.Limit, err = decodeLimit(m.GetLimit())
	return query, err
}

func encodeAsOfQuery(query *AsOfQuery) *syncv1.AsOfRequest {
	return &syncv1.AsOfRequest{
		Pact: string(query.Key.Pact), Type: string(query.Key.Type), Record: query.Key.Record[:], Field: string(query.Key.Field),
		AtMs: query.Millis, After: string(query.After), Limit: uint32(query.Limit),
	}
}

func decodeAsOfQuery(m *syncv1.AsOfRequest) (AsOfQuery, error) {
	field := cmp.Or(m.GetField(), string(crdt.FieldLifecycle)) // any valid field, so that the rest of the key can be validated
	key, err := decodeKey(m.GetPact(), m.GetType(), m.GetRecord(), field)
	if err != nil {
		return AsOfQuery{}, err
	}
	key.Field = crdt.Field(m.GetField())
	if n := len(m.GetAfter()); n > crdt.FieldBytesMax {
		return AsOfQuery{}, Errorf(ReasonMalformed, "cursor is too long: %d bytes", n)
	}
	if m.GetAtMs() < 0 {
		return AsOfQuery{}, Errorf(ReasonMalformed, "invalid time %d ms", m.GetAtMs())
	}
	limit, err := decodeLimit(m.GetLimit())
	return AsOfQuery{Key: key, Millis: m.GetAtMs(), After: crdt.Field(m.GetAfter()), Limit: limit}, err
}

func decodeLimit(n uint32) (int, error) {
	if n > MaxFeedEntries {
		return 0, Errorf(ReasonMalformed, "page size %d, limit %d", n, MaxFeedEntries)
	}
	if n == 0 {
		n = MaxFeedEntries
	}
	return int(n), nil
}

func decodeKey(pact, typ string, record []byte, field string) (k crdt.Key, err error) {
	if len(record) != len(k.Record) {
		return k, Errorf(ReasonMalformed, "record id of %d bytes, want %d", len(record), len(k.Record))
	}
	k = crdt.Key{Pact: crdt.Pact(pact), Type: crdt.Type(typ), Record: crdt.RecordID(record), Field: crdt.Field(field)}
	if err := k.Validate(); err != nil {
		return crdt.Key{}, Errorf(ReasonMalformed, "%w", err)
	}
	return k, nil
}

func encodeVersions(in []Version) []*syncv1.Version {
	out := make([]*syncv1.Version, len(in))
	for i := range in {
		v := &in[i]
		out[i] = &syncv1.Version{
			Entry: &syncv1.Entry{
				Offset: uint64(v.Offset), Origin: encodePosition(v.Register.Origin), Changes: crdt.EncodeOp(&v.Register.Op),
			},
			AtMs: v.Millis, Replaced: uint64(v.Replaced),
		}
	}
	return out
}

// decodeVersions decodes and hashes versions, and checks that they belong to key. If key has no
// field, any register of its record matches.
func decodeVersions(key crdt.Key, in []*syncv1.Version) ([]Version, error) {
	if n := len(in); n > MaxFeedEntries {
		return nil, Errorf(ReasonMalformed, "%d versions, limit %d", n, MaxFeedEntries)
	}
	out := make([]Version, len(in))
	for i, m := range in {
		e := m.GetEntry()
		ops, err := decodeOps(key.Pact, e.GetChanges(), 1)
		if err != nil {
			return nil, Errorf(ReasonOf(err), "version %d at offset %d: %w", i, e.GetOffset(), err)
		}
		if len(ops) == 0 {
			return nil, Errorf(ReasonOpMalformed, "version %d at offset %d has no op", i, e.GetOffset())
		}
		op := ops[0]
		want := key
		if want.Field == "" {
			want.Field = op.Key.Field
		}
		if op.Key != want || e.GetOffset() == 0 || m.GetAtMs() < 0 || m.GetReplaced() >= e.GetOffset() {
			return nil, Errorf(ReasonMalformed, "version %d at offset %d of %s does not match the query", i, e.GetOffset(), op.Key)
		}
		out[i] = Version{
			Entry:  Entry{Offset: crdt.Offset(e.GetOffset()), Register: crdt.NewRegister(op, decodePosition(e.GetOrigin()))},
			Millis: m.GetAtMs(), Replaced: crdt.Offset(m.GetReplaced()),
		}
	}
	return out, nil
}

func encodeHistoryPage(page *HistoryPage) *syncv1.HistoryResponse {
	return &syncv1.HistoryResponse{Versions: encodeVersions(page.Versions), Next: uint64(page.Next), Bounds: page.Bounds}
}

func decodeHistoryPage(key crdt.Key, m *syncv1.HistoryResponse) (page HistoryPage, err error) {
	if page.Versions, err = decodeVersions(key, m.GetVersions()); err != nil {
		return HistoryPage{}, err
	}
	for i := 1; i < len(page.Versions); i++ {
		if page.Versions[i-1].Offset >= page.Versions[i].Offset {
			return HistoryPage{}, Errorf(ReasonMalformed, "version %d: offset %d after %d", i, page.Versions[i].Offset, page.Versions[i-1].Offset)
		}
	}
	page.Next, page.Bounds = crdt.Offset(m.GetNext()), m.GetBounds()
	return page, nil
}

func encodeAsOfPage(p *AsOfPage) *syncv1.AsOfResponse {
	m := &syncv1.AsOfResponse{Versions: encodeVersions(p.Versions), Next: string(p.Next), Bounds: p.Bounds}
	for _, f := range p.Unknown {
		m.Unknown = append(m.Unknown, string(f))
	}
	return m
}

func decodeAsOfPage(key crdt.Key, m *syncv1.AsOfResponse) (p AsOfPage, err error) {
	if p.Versions, err = decodeVersions(key, m.GetVersions()); err != nil {
		return AsOfPage{}, err
	}
	if n := len(m.GetUnknown()); n > MaxFeedEntries {
		return AsOfPage{}, Errorf(ReasonMalformed, "%d fields, limit %d", n, MaxFeedEntries)
	}
	for _, name := range append(m.GetUnknown(), m.GetNext()) {
		if len(name) > crdt.FieldBytesMax {
			return AsOfPage{}, Errorf(ReasonMalformed, "field name is too long: %d bytes", len(name))
		}
	}
	for _, name := range m.GetUnknown() {
		p.Unknown = append(p.Unknown, crdt.Field(name))
	}
	p.Next, p.Bounds = crdt.Field(m.GetNext()), m.GetBounds()
	return p, nil
}
