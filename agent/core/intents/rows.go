package intents

import (
	"cmp"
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
	fields, previous := make([]agentv1.IntentField, in.Fields.Len()), crdt.Author{} // one allocation for all
	for name, f := range in.Fields.All() {
		out, v := &fields[len(m.Fields)], &f.Version
		out.Name, out.Before, out.Writes = string(name), encodeValues(f.Before), encodeValues(f.Writes)
		out.Seq, out.Stamp, out.OriginEpoch, out.OriginOffset = uint64(v.ID.Seq), uint64(v.Stamp), uint64(v.Origin.Epoch), uint64(v.Origin.Offset)
		if v.ID.Author != previous {
			out.Author, previous = cmp.Or(table.EncodeOpID(crdt.OpID{Author: v.ID.Author}), new(agentv1.OpID)), v.ID.Author
		}
		m.Fields = append(m.Fields, out)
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
	var author crdt.Author
	for _, f := range m.Fields {
		if f.Author != nil {
			author = d.OpID(f.Author).Author
		}
		in.Fields.Set(crdt.Field(f.Name), plan.FieldWrite{Before: shadow.Values(f.Before).Tuple(), Writes: shadow.Values(f.Writes).Tuple(), Version: shadow.Version{
			ID: crdt.OpID{Author: author, Seq: crdt.Seq(f.Seq)}, Stamp: crdt.Stamp(f.Stamp),
			Origin: crdt.Position{Epoch: crdt.Epoch(f.OriginEpoch), Offset: crdt.Offset(f.OriginOffset)},
		}})
	}
	if e := m.Entry; e != nil {
		in.Entry = connectors.EntryInput{Key: e.Key, Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, Name: e.Name, Bytes: e.Bytes}
		if e.AtMillis != 0 {
			in.Entry.At = time.UnixMilli(e.AtMillis).UTC()
		}
	}
	return in
}

// encodeValues makes no difference between an empty map and nil.
func encodeValues(values model.Tuple) string {
	if len(values) == 0 {
		return ""
	}
	return string(shadow.ValuesOf(values))
}

var duplicates = table.Convert(table.Duplicates,
	func(d *plan.Duplicate) *agentv1.Duplicate {
		return &agentv1.Duplicate{Create: Encode(d.Create), CreatedMillis: d.CreatedMillis, Deleted: d.Deleted}
	},
	func(d *table.Decoder, m *agentv1.Duplicate) *plan.Duplicate {
		if m.Create == nil {
			d.Fail("a duplicate without its write")
			return nil
		}
		return &plan.Duplicate{Create: Decode(d, m.Create), CreatedMillis: m.CreatedMillis, Deleted: m.Deleted}
	})

// DuplicateRow returns the row that marks a local record as the duplicate that a late create has made.
func DuplicateRow(system string, key connectors.Key) table.Row[*plan.Duplicate] {
	return duplicates.At(system, string(key))
}
