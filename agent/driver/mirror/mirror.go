// Package mirror makes a write-only system readable for the core. It stores what
// was written successfully and serves reads from that copy, so a write's receipt
// is its confirmation.
//
// A write with an ambiguous outcome is not stored. The core therefore sends it
// again with the same Write.Correlation, which the system must deduplicate.
//
// If the store is lost, the core restores its links from the hub, finds the copies
// empty, and writes each record's fields and comments again.
package mirror

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	tableRecord      = 'X' // system, key -> record
	tableCorrelation = 'Y' // system, correlation -> key
	tablePending     = 'Z' // system, key or correlation -> write that may have taken effect
	version          = 1
)

// Object is a Source, Sink and Finder on top of a write-only object.
type Object struct {
	system string
	sink   connectors.Sink
	caps   connectors.Capabilities
	store  store.Store
	fields func() []string
}

// New wraps a sink that has the given capabilities. fields returns the names of
// the bound fields; those that were never written read as null.
func New(system string, sink connectors.Sink, caps connectors.Capabilities, s store.Store, fields func() []string) *Object {
	return &Object{system: system, sink: sink, caps: Capabilities(caps), store: s, fields: fields}
}

// Capabilities returns the capabilities of the mirror of a sink.
func Capabilities(sink connectors.Capabilities) connectors.Capabilities {
	return connectors.Capabilities{
		// Only the agent changes the copy, so its revisions are exact.
		Revisions: true, Conditional: true, WriteRevision: true, Correlation: true,
		IdempotentCreate: true, MaxStaleness: sink.MaxStaleness,
		Deletes: sink.Deletes, DeleteEvidence: true, Collections: sink.Collections,
		Quiet: sink.Quiet, QuietAdvice: sink.QuietAdvice,
	}
}

// Capabilities implements connectors.Object.
func (o *Object) Capabilities() connectors.Capabilities { return o.caps }

// Scan implements connectors.Source. It lists nothing, because the core knows all
// records of the copy.
func (*Object) Scan(context.Context, connectors.Query) (connectors.Page, error) {
	return connectors.Page{Next: connectors.Cursor{version}}, nil
}

// Changes implements connectors.Source, like Scan.
func (o *Object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.Scan(ctx, q)
}

// Read implements connectors.Source. A record without a copy is empty.
func (o *Object) Read(_ context.Context, keys []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	results := make([]connectors.ReadResult, len(keys))
	for i, key := range keys {
		rec, err := o.read(key)
		o.addNulls(&rec)
		results[i] = connectors.ReadResult{Record: rec, Err: err}
	}
	return results
}

func (o *Object) read(key connectors.Key) (rec connectors.Record, err error) {
	err = o.store.View(func(tx store.Tx) (err error) {
		rec, err = o.load(tx, key)
		return err
	})
	if err != nil {
		return rec, o.fail(connectors.ClassUnavailable, err)
	}
	return rec, nil
}

// addNulls adds the bound fields that were never written.
func (o *Object) addNulls(rec *connectors.Record) {
	for _, name := range o.fields() {
		if _, ok := rec.Fields[name]; !ok && rec.Fields != nil {
			rec.Fields[name] = value.Null()
		}
	}
}

// Find implements connectors.Finder.
func (o *Object) Find(_ context.Context, correlation string) (keys []connectors.Key, err error) {
	err = o.store.View(func(tx store.Tx) error {
		key, ok, err := tx.Get(pack.Key(tableCorrelation, o.system, correlation))
		if ok {
			keys = append(keys, connectors.Key(key))
		}
		return err
	})
	if err != nil {
		return nil, o.fail(connectors.ClassUnavailable, err)
	}
	return keys, nil
}

// apply updates the copy with a successful write and completes its result.
func (o *Object) apply(tx store.Tx, w *connectors.Write, result *connectors.WriteResult) error {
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
		if err := tx.Set(pack.Key(tableCorrelation, o.system, w.Correlation), []byte(rec.Key)); err != nil {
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
	encoded := encode(&rec)
	o.addNulls(&rec)
	result.Revision, result.Record = rec.Revision, &rec
	return tx.Set(pack.Key(tableRecord, o.system, string(rec.Key)), encoded)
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

func (o *Object) fail(class connectors.Class, err error) error {
	return &connectors.Error{Class: class, System: o.system, Op: "use the copy of written records", Err: err}
}

// load returns the copy of a record. It is empty, with revision 0, if there is none.
func (o *Object) load(tx store.Tx, key connectors.Key) (connectors.Record, error) {
	rec := connectors.Record{Key: key, Revision: "0", CreatedBy: self, Fields: map[string]value.Value{}}
	b, ok, err := tx.Get(pack.Key(tableRecord, o.system, string(key)))
	if err != nil {
		return rec, err
	}
	if !ok {
		return rec, nil
	}
	r := pack.NewReader(b, version)
	rec.Revision, rec.Correlation, rec.Deleted = r.String(), r.String(), r.Bool()
	maps.Copy(rec.Fields, r.Values())
	for range r.Count() {
		name := connectors.Collection(r.String())
		var entries []connectors.Entry
		for range r.Count() {
			entries = append(entries, connectors.Entry{
				Key: r.String(), Correlation: r.String(), Body: r.String(), Internal: r.Bool(), Seconds: r.Int(),
				Name: r.String(), Bytes: r.Int(), Author: self,
			})
		}
		rec.SetEntries(name, entries)
	}
	return rec, r.Close("mirrored record")
}

func encode(rec *connectors.Record) []byte {
	w := pack.NewWriter(version)
	w.String(rec.Revision)
	w.String(rec.Correlation)
	w.Bool(rec.Deleted)
	w.Values(rec.Fields)
	w.Uint(uint64(len(rec.Children)))
	for _, name := range slices.Sorted(maps.Keys(rec.Children)) {
		w.String(string(name))
		w.Uint(uint64(len(rec.Children[name])))
		for _, e := range rec.Children[name] {
			w.String(e.Key)
			w.String(e.Correlation)
			w.String(e.Body)
			w.Bool(e.Internal)
			w.Int(e.Seconds)
			w.String(e.Name)
			w.Int(e.Bytes)
		}
	}
	return w.Bytes()
}
