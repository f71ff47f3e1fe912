package intents

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	openIntents        = table.Convert(table.Intents, Encode, Decode).Buffered()
	suspendedIntents   = table.Convert(table.SuspendedIntents, Encode, Decode)
	unconfirmedIntents = table.Convert(table.UnconfirmedIntents, Encode, Decode)
)

// Encode converts an intent to its stored form. Of an attachment it keeps only the name and size.
func Encode(in *Intent) *agentv1.Intent {
	m := &agentv1.Intent{
		Id: uint64(in.ID), Kind: uint32(in.Kind), State: uint32(in.State), Record: in.Record[:], Child: in.Child[:],
		Key: string(in.Key), Revision: in.Revision, Mark: in.Mark, Correlation: in.Correlation,
		CalledMillis: in.CalledMillis, SinceMillis: in.SinceMillis, Attempts: in.Attempts, MayExist: in.MayExist,
		ReceiptKey: string(in.Receipt.Key), ReceiptRevision: in.Receipt.Revision, ReceiptEntry: in.Receipt.Entry,
		Collection: string(in.Collection), ContentDigest: in.ContentDigest, EntryVersion: table.EncodeOpID(in.EntryVersion),
		Entry: &agentv1.EntryInput{
			Key: in.Entry.Key, AtMillis: model.Millis(in.Entry.At), Body: in.Entry.Body, Internal: in.Entry.Internal,
			Seconds: in.Entry.Seconds, Name: in.Entry.Name, Bytes: in.Entry.Bytes,
		},
	}
	for _, name := range slices.Sorted(maps.Keys(in.Fields)) {
		f := in.Fields[name]
		m.Fields = append(m.Fields, &agentv1.IntentField{
			Name: string(name), Before: table.EncodeValues(f.Before), Writes: table.EncodeValues(f.Writes), Version: shadow.EncodeVersion(f.Version),
		})
	}
	return m
}

// Decode reverses Encode.
func Decode(d *table.Decoder, m *agentv1.Intent) *Intent {
	if state := State(m.GetState()); state < StateInFlight || state > StateLookingUp {
		d.Fail("invalid intent state")
		return nil
	}
	in := &Intent{
		ID: model.IntentID(m.Id), Kind: connectors.WriteKind(m.Kind), State: State(m.State), Record: d.ID(m.Record), Child: d.ID(m.Child),
		Key: connectors.Key(m.Key), Revision: m.Revision, Mark: m.Mark, Correlation: m.Correlation,
		CalledMillis: m.CalledMillis, SinceMillis: m.SinceMillis, Attempts: m.Attempts, MayExist: m.MayExist,
		Receipt:    connectors.Receipt{Key: connectors.Key(m.ReceiptKey), Revision: m.ReceiptRevision, Entry: m.ReceiptEntry},
		Collection: connectors.Collection(m.Collection), ContentDigest: m.ContentDigest, EntryVersion: d.OpID(m.EntryVersion),
		Entry: connectors.EntryInput{
			Key: m.Entry.GetKey(), Body: m.Entry.GetBody(), Internal: m.Entry.GetInternal(),
			Seconds: m.Entry.GetSeconds(), Name: m.Entry.GetName(), Bytes: m.Entry.GetBytes(),
		},
		Fields: make(map[crdt.Field]Field, len(m.Fields)),
	}
	if at := m.Entry.GetAtMillis(); at != 0 {
		in.Entry.At = time.UnixMilli(at).UTC()
	}
	for _, f := range m.Fields {
		in.Fields[crdt.Field(f.Name)] = Field{Before: d.Values(f.Before), Writes: d.Values(f.Writes), Version: shadow.DecodeVersion(f.Version)}
	}
	return in
}
