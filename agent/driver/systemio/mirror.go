package systemio

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Mirror is a Source, Sink and Finder on top of a write-only object.
type Mirror struct {
	system string
	sink   connectors.Sink
	caps   connectors.Capabilities
	store  store.Store
	fields func() []string
}

// NewMirror wraps a sink that has the given capabilities. fields returns the names of
// the bound fields; those that were never written read as null.
func NewMirror(system string, sink connectors.Sink, caps connectors.Capabilities, s store.Store, fields func() []string) *Mirror {
	return &Mirror{system: system, sink: sink, caps: MirrorCapabilities(caps), store: s, fields: fields}
}

// MirrorCapabilities returns the capabilities of the mirror of a sink.
func MirrorCapabilities(sink connectors.Capabilities) connectors.Capabilities {
	return connectors.Capabilities{
		// Only the agent changes the copy, so its revisions are exact.
		Revisions: true, Conditional: true, WriteRevision: true, Correlation: true,
		IdempotentCreate: true, MaxStaleness: sink.MaxStaleness,
		Deletes: sink.Deletes, DeleteEvidence: true, Collections: sink.Collections,
		Quiet: sink.Quiet, QuietAdvice: sink.QuietAdvice, WriteBatch: sink.WriteBatch,
	}
}

// Capabilities implements connectors.Object.
func (o *Mirror) Capabilities() connectors.Capabilities { return o.caps }

// Scan implements connectors.Source. It lists nothing, because the core knows all
// records of the copy.
func (*Mirror) Scan(context.Context, connectors.Query) (connectors.Page, error) {
	return connectors.Page{Next: connectors.Cursor{1}}, nil
}

// Changes implements connectors.Source, like Scan.
func (o *Mirror) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.Scan(ctx, q)
}

// Read implements connectors.Source. A record without a copy is empty.
func (o *Mirror) Read(_ context.Context, keys []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	results := make([]connectors.ReadResult, len(keys))
	for i, key := range keys {
		rec, err := o.read(key)
		o.addNulls(&rec)
		results[i] = connectors.ReadResult{Record: rec, Err: err}
	}
	return results
}

func (o *Mirror) read(key connectors.Key) (connectors.Record, error) {
	rec, err := store.Read(o.store, func(tx store.Tx) (connectors.Record, error) { return o.load(tx, key) })
	if err != nil {
		return rec, o.fail(connectors.ClassUnavailable, err)
	}
	return rec, nil
}

// addNulls adds the bound fields that were never written.
func (o *Mirror) addNulls(rec *connectors.Record) {
	for _, name := range o.fields() {
		if _, ok := rec.Fields[name]; !ok && rec.Fields != nil {
			rec.Fields[name] = value.Null()
		}
	}
}

// Find implements connectors.Finder.
func (o *Mirror) Find(_ context.Context, correlation string) (keys []connectors.Key, err error) {
	err = o.store.View(func(tx store.Tx) error {
		m, ok, err := table.MirrorKeys.At(o.system, correlation).Get(tx)
		if ok {
			keys = append(keys, connectors.Key(m.Key))
		}
		return err
	})
	if err != nil {
		return nil, o.fail(connectors.ClassUnavailable, err)
	}
	return keys, nil
}

// apply updates the copy with a successful write and completes its result.
func (o *Mirror) apply(tx store.Tx, w *connectors.Write, result *connectors.WriteResult) error {
	if w.Kind != connectors.WriteCreate {
		result.Key = w.Key
	} else if result.Key == "" {
		result.Key = connectors.Key(w.Correlation)
	}
	rec, err := o.load(tx, result.Key)
	if err != nil {
		return err
	}
	revision, _ := strconv.Atoi(rec.Revision)
	rec.Revision = strconv.Itoa(revision + 1)
	maps.Copy(rec.Fields, w.Fields)
	switch w.Kind {
	case connectors.WriteCreate:
		rec.Correlation = w.Correlation
		if err := table.MirrorKeys.At(o.system, w.Correlation).Put(tx, &agentv1.MirrorKey{Key: string(rec.Key)}); err != nil {
			return err
		}
	case connectors.WriteDelete:
		rec.Deleted = true
	case connectors.WriteAddEntry, connectors.WriteUpdateEntry, connectors.WriteDeleteEntry:
		if w.Kind == connectors.WriteAddEntry && result.Entry == "" {
			result.Entry = rec.Revision
		}
		rec.SetEntries(w.Collection, applyEntry(rec.Children[w.Collection], w, result.Entry))
	}
	if err := records.At(o.system, string(rec.Key)).Put(tx, rec); err != nil {
		return err
	}
	o.addNulls(&rec)
	result.Revision, result.Record = rec.Revision, &rec
	return nil
}

func applyEntry(entries []connectors.Entry, w *connectors.Write, added string) []connectors.Entry {
	in := &w.Entry
	entry := connectors.Entry{
		Key: in.Key, Author: self, Body: in.Body, Internal: in.Internal, Seconds: in.Seconds, Name: in.Name, Bytes: in.Bytes,
	}
	i := slices.IndexFunc(entries, func(e connectors.Entry) bool { return e.Key == in.Key })
	switch {
	case w.Kind == connectors.WriteAddEntry:
		entry.Key, entry.Correlation = added, w.Correlation
		return append(entries, entry)
	case i < 0:
		return entries
	case w.Kind == connectors.WriteDeleteEntry:
		return slices.Delete(entries, i, i+1)
	}
	entry.Correlation = entries[i].Correlation
	entries[i] = entry
	return entries
}

var self = connectors.Actor{Self: true}

func (o *Mirror) fail(class connectors.Class, err error) error {
	return &connectors.Error{Class: class, System: o.system, Op: "use the copy of written records", Err: err}
}

// load returns the copy of a record. It is empty, with revision 0, if there is none.
func (o *Mirror) load(tx store.Tx, key connectors.Key) (connectors.Record, error) {
	rec, ok, err := records.At(o.system, string(key)).Get(tx)
	if !ok {
		rec.Revision = "0"
	}
	if rec.Fields == nil {
		rec.Fields = map[string]value.Value{}
	}
	rec.Key, rec.CreatedBy = key, self
	return rec, err
}

var records = table.Convert(table.MirrorRecords, encodeRecord, decodeRecord)

func encodeRecord(rec connectors.Record) *agentv1.MirrorRecord {
	m := &agentv1.MirrorRecord{Revision: rec.Revision, Correlation: rec.Correlation, Deleted: rec.Deleted, Fields: table.EncodeValues(rec.Fields)}
	for _, name := range lists.SortedKeys(rec.Children) {
		entries := lists.Map(rec.Children[name], func(e connectors.Entry) *agentv1.MirrorEntry {
			return &agentv1.MirrorEntry{Key: e.Key, Correlation: e.Correlation, Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, Name: e.Name, Bytes: e.Bytes}
		})
		m.Collections = append(m.Collections, &agentv1.MirrorCollection{Name: string(name), Entries: entries})
	}
	return m
}

func decodeRecord(d *table.Decoder, m *agentv1.MirrorRecord) connectors.Record {
	rec := connectors.Record{Revision: m.Revision, Correlation: m.Correlation, Deleted: m.Deleted, Fields: d.Values(m.Fields)}
	for _, c := range m.Collections {
		rec.SetEntries(connectors.Collection(c.Name), lists.Map(c.Entries, func(e *agentv1.MirrorEntry) connectors.Entry {
			return connectors.Entry{Key: e.Key, Correlation: e.Correlation, Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, Name: e.Name, Bytes: e.Bytes, Author: self}
		}))
	}
	return rec
}
