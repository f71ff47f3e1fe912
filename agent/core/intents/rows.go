package intents

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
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

// Encode returns the row of an intent. Of an attachment it keeps only the name and size.
func Encode(in *plan.Intent) *agentv1.Intent {
	m := &agentv1.Intent{
		Id: uint64(in.ID), Kind: uint32(in.Kind), State: uint32(in.State), Record: in.Record[:],
		Key: string(in.Key), Revision: in.Revision, Mark: in.Mark,
		CalledMillis: in.CalledMillis, SinceMillis: in.SinceMillis, Attempts: in.Attempts,
		ReceiptKey: string(in.Receipt.Key), ReceiptRevision: in.Receipt.Revision, ReceiptEntry: in.Receipt.Entry,
		MayExist: in.MayExist, Correlation: in.Correlation, Reply: uint32(in.Reply),
		Collection: string(in.Collection), ContentDigest: in.ContentDigest, EntryVersion: table.EncodeOpID(in.EntryVersion),
		Fields: make([]*agentv1.IntentField, 0, in.Fields.Len()),
	}
	if !in.Child.IsZero() {
		m.Child = in.Child[:]
	}
	for name, f := range in.Fields.All() {
		m.Fields = append(m.Fields, &agentv1.IntentField{
			Name: string(name), Before: table.EncodeValues(f.Before), Writes: table.EncodeValues(f.Writes), Version: encodeVersion(f.Version),
		})
	}
	if e := &in.Entry; in.IsEntryWrite() {
		m.Entry = &agentv1.EntryInput{
			Key: e.Key, AtMillis: model.Millis(e.At), Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, Name: e.Name, Bytes: e.Bytes,
		}
	}
	return m
}

// Decode reverses Encode.
func Decode(d *table.Decoder, m *agentv1.Intent) *plan.Intent {
	in := &plan.Intent{
		ID: model.IntentID(m.Id), Kind: connectors.WriteKind(m.Kind), State: plan.IntentState(m.State), Record: d.ID(m.Record),
		Key: connectors.Key(m.Key), Revision: m.Revision, Mark: m.Mark,
		CalledMillis: m.CalledMillis, SinceMillis: m.SinceMillis, Attempts: m.Attempts,
		Receipt:  connectors.Receipt{Key: connectors.Key(m.ReceiptKey), Revision: m.ReceiptRevision, Entry: m.ReceiptEntry},
		MayExist: m.MayExist, Correlation: m.Correlation, Reply: plan.Reply(m.Reply),
		Collection: connectors.Collection(m.Collection), ContentDigest: m.ContentDigest, EntryVersion: d.OpID(m.EntryVersion),
	}
	if in.State < plan.IntentInFlight || in.State > plan.IntentLookingUp {
		d.Fail("invalid intent state")
	}
	if len(m.Child) > 0 {
		in.Child = d.ID(m.Child)
	}
	for _, f := range m.Fields {
		in.Fields.Set(crdt.Field(f.Name), plan.FieldWrite{Before: d.Values(f.Before), Writes: d.Values(f.Writes), Version: decodeVersion(f.Version)})
	}
	if e := m.Entry; e != nil {
		in.Entry = connectors.EntryInput{Key: e.Key, Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, Name: e.Name, Bytes: e.Bytes}
		if e.AtMillis != 0 {
			in.Entry.At = time.UnixMilli(e.AtMillis).UTC()
		}
	}
	return in
}

func encodeVersion(v shadow.Version) *agentv1.Version {
	author := v.ID.Author
	return &agentv1.Version{
		Site: string(author.Site), Agent: string(author.Agent), Incarnation: author.Incarnation, Seq: uint64(v.ID.Seq),
		Stamp: uint64(v.Stamp), OriginEpoch: uint64(v.Origin.Epoch), OriginOffset: uint64(v.Origin.Offset),
	}
}

func decodeVersion(m *agentv1.Version) shadow.Version {
	author := crdt.Author{Site: crdt.Site(m.GetSite()), Agent: crdt.AgentName(m.GetAgent()), Incarnation: m.GetIncarnation()}
	return shadow.Version{
		ID: crdt.OpID{Author: author, Seq: crdt.Seq(m.GetSeq())}, Stamp: crdt.Stamp(m.GetStamp()),
		Origin: crdt.Position{Epoch: crdt.Epoch(m.GetOriginEpoch()), Offset: crdt.Offset(m.GetOriginOffset())},
	}
}
