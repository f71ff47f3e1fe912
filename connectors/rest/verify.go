package rest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Many APIs report success for members that they do not know. The agent would take the old value
// for a user's edit and send it to the partners, so every create and update is read back.

var (
	errIgnored = errors.New("the API reported success, but the field still has its old value; " +
		"compare the update request and the field's write path with the API's documentation")
	errDropped = errors.New("the API reported success for the create and an update, but the field is empty; " +
		"correct these requests or the field's write path, and enter the partner's value in this record")
)

// valuesOf returns the fields of the record d that are named in fields.
func (o *object) valuesOf(ctx context.Context, key connectors.Key, d document, fields fieldValues) (fieldValues, error) {
	rec, err := o.decodeRecord(ctx, key, d, connectors.Selection{
		Fields: slices.AppendSeq([]string{}, maps.Keys(fields)), Collections: []connectors.Collection{},
	})
	return rec.Fields, err
}

// isStoredAs reports whether got is the written value, apart from white space, the precision of
// times, and zeros that the API omits.
func (f *field) isStoredAs(written, got value.Value) bool {
	switch {
	case f.isText():
		return slices.Equal(strings.Fields(written.AsText()), strings.Fields(got.AsText()))
	case written.Kind() == value.KindTime && got.Kind() == value.KindTime:
		return f.times.format(written.AsTime()) == f.times.format(got.AsTime())
	case f.Optional && got.IsNull() && (written.Equal(value.Bool(false)) || decimalText(written) == "0"):
		return true
	}
	return written.Equal(got)
}

// verifyUpdate returns the record after an update, if it can be read. It fails if a written field
// still has the value that it had in before. after is zero unless the response has the record.
func (o sink) verifyUpdate(ctx context.Context, op string, w connectors.Write, before fieldValues, after document) (*connectors.Record, error) {
	var got fieldValues
	var err error
	if after.json != nil {
		got, err = o.valuesOf(ctx, w.Key, after, w.Fields)
	}
	if after.json == nil || err != nil {
		if after, err = o.fetch(ctx, op, w.Key); err == nil {
			got, err = o.valuesOf(ctx, w.Key, after, w.Fields)
		}
	}
	switch class := connectors.ClassOf(err); {
	case class == connectors.ClassNotFound || class == connectors.ClassInvalid:
		return nil, nil // the agent's own read reports it
	case err != nil:
		return nil, o.conn.reclassify(op, connectors.ClassAmbiguous, err)
	}
	for _, name := range lists.SortedKeys(got) {
		if old, ok := before[name]; ok && old.Equal(got[name]) && !o.fields[name].isStoredAs(w.Fields[name], old) {
			return nil, o.reject(op, name, errIgnored)
		}
	}
	if rec, err := o.record(ctx, w.Key, after, w.Select); err == nil {
		return &rec, nil
	}
	return nil, nil
}

// verifyCreate writes the fields again that are empty in a new record. A create cannot fail once the
// record exists, so reads of the record fail instead while such a field stays empty.
func (o sink) verifyCreate(ctx context.Context, op string, key connectors.Key, written fieldValues) error {
	d, err := o.fetch(ctx, op, key)
	var got fieldValues
	if err == nil {
		got, err = o.valuesOf(ctx, key, d, written)
	}
	dropped := fieldValues{}
	for name, v := range got {
		if v.IsNull() && !o.fields[name].isStoredAs(written[name], v) {
			dropped[name] = written[name]
		}
	}
	if err == nil && len(dropped) > 0 {
		if err := o.memory.setDropped(key, lists.SortedKeys(dropped)); err != nil {
			return err
		}
		if w := (connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: dropped}); o.validate(op, w) == nil {
			_, _ = o.updateRecord(ctx, op, w) // the next read shows the outcome
		}
	}
	return nil
}
