package external

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Limits of the protocol; see connector.proto.
const (
	maxKeyBytes = 512
	maxBatch    = 1000
)

var errKey = errors.New("a key is missing, too long, or not the requested one")

func isKey(key string) bool { return key != "" && len(key) <= maxKeyBytes }

func encodeSelection(sel connectors.Selection) *connectorv1.Selection {
	return &connectorv1.Selection{
		AllFields: sel.Fields == nil, Fields: sel.Fields, AllCollections: sel.Collections == nil, Collections: lists.Strings(sel.Collections),
	}
}

func decodeTime(millis int64) time.Time {
	if millis == 0 {
		return time.Time{}
	}
	return time.UnixMilli(millis).UTC()
}

func decodeActor(in *connectorv1.Person) connectors.Actor {
	return connectors.Actor{
		Person: connectors.Person{ID: in.GetId(), Email: strings.ToLower(in.GetEmail()), Name: in.GetName()},
		Self:   in.GetOwnAccount(), Automation: in.GetAutomation(),
	}
}

// decodeRecord decodes the record with the given key. in may be nil, which is an error.
func decodeRecord(in *connectorv1.Record, key connectors.Key, caps *connectors.Capabilities) (connectors.Record, error) {
	if !isKey(in.GetKey()) || in.GetKey() != string(key) {
		return connectors.Record{}, errKey
	}
	out := connectors.Record{
		Key: key, Number: in.GetNumber(), URL: in.GetUrl(), Revision: in.GetRevision(), Correlation: in.GetCorrelation(),
		Deleted: in.GetDeleted(), Restricted: in.GetRestricted(),
		Created: decodeTime(in.GetCreatedMillis()), Updated: decodeTime(in.GetUpdatedMillis()), CreatedBy: decodeActor(in.GetCreatedBy()),
	}
	var err error
	if out.Fields, err = decodeValues(in.GetFields()); err != nil {
		return connectors.Record{}, err
	}
	if out.History, err = decodeAll(in.GetHistory(), decodeChange); err != nil {
		return connectors.Record{}, err
	}
	for name, list := range in.GetCollections() {
		entries, err := decodeAll(list.GetEntries(), decodeEntry)
		if err != nil {
			return connectors.Record{}, fmt.Errorf("collection %s: %w", name, err)
		}
		collection := connectors.Collection(name)
		for i := range entries {
			entries[i].Format = cmp.Or(entries[i].Format, caps.Collections[collection].Format)
		}
		out.SetEntries(collection, entries)
	}
	for _, name := range in.GetPartial() {
		out.Partial = append(out.Partial, connectors.Collection(name))
	}
	if len(in.GetPeople()) > 0 {
		out.People = map[string]connectors.Person{}
	}
	for _, p := range in.GetPeople() {
		person := decodeActor(p).Person
		out.People[person.Ref()] = person
	}
	return out, nil
}

func decodeChange(in *connectorv1.Change) (connectors.Change, error) {
	before, errBefore := decodeValue(in.GetOldValue(), 0)
	after, errAfter := decodeValue(in.GetNewValue(), 0)
	if err := cmp.Or(errBefore, errAfter); err != nil {
		return connectors.Change{}, fmt.Errorf("history of field %s: %w", in.GetField(), err)
	}
	return connectors.Change{ID: in.GetId(), At: decodeTime(in.GetAtMillis()), Actor: decodeActor(in.GetAuthor()), Field: in.GetField(), Old: before, New: after}, nil
}

func decodeEntry(in *connectorv1.Entry) (out connectors.Entry, err error) {
	if !isKey(in.GetKey()) || len(in.GetMergedFrom()) > maxKeyBytes {
		return out, errKey
	}
	if in.GetSize() < 0 {
		return out, errors.New("an entry has a negative size")
	}
	out = connectors.Entry{
		Key: in.GetKey(), At: decodeTime(in.GetAtMillis()), Edited: decodeTime(in.GetEditedMillis()), Author: decodeActor(in.GetAuthor()),
		Correlation: in.GetCorrelation(), Internal: in.GetInternal(), MergedFrom: connectors.Key(in.GetMergedFrom()),
		Body: in.GetBody(), Format: connectors.TextFormat(in.GetFormat()), Seconds: in.GetSeconds(),
		Name: in.GetName(), Media: in.GetMedia(), Bytes: in.GetSize(), URL: in.GetUrl(),
	}
	if len(in.GetFields()) > 0 {
		out.Fields, err = decodeValues(in.GetFields())
	}
	return out, err
}

// decodeFeatures sorts the lists, so that their order does not count as a change.
func decodeFeatures(in *connectorv1.Capabilities) features {
	sorted := func(list []string) []string { return slices.Sorted(slices.Values(list)) }
	caps := connectors.Capabilities{
		Revisions: in.GetRevisions(), ExactRevisions: in.GetExactRevisions(), Conditional: in.GetConditional(), WriteRevision: in.GetWriteRevision(),
		History: in.GetHistory(), HistoryFields: sorted(in.GetHistoryFields()), Correlation: in.GetCorrelation(), IdempotentCreate: in.GetIdempotentCreate(),
		Deletes: in.GetDeletes(), DeleteEvidence: in.GetDeleteEvidence(), Deltas: sorted(in.GetDeltas()), IdempotentDeltas: in.GetIdempotentDeltas(),
		Normalizes: sorted(in.GetNormalizes()), Quiet: in.GetQuiet(), MaxStaleness: time.Duration(in.GetMaxStalenessMillis()) * time.Millisecond,
		ReadBatch: int(min(in.GetReadBatch(), maxBatch)), WriteBatch: int(min(in.GetWriteBatch(), maxBatch)),
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{},
	}
	for name, c := range in.GetCollections() {
		caps.Collections[connectors.Collection(name)] = connectors.CollectionCapabilities{
			Add: c.GetAdd(), Update: c.GetUpdate(), Delete: c.GetDelete(), Internal: c.GetInternal(), Complete: c.GetComplete(), Quiet: c.GetQuiet(),
			Format: connectors.TextFormat(c.GetFormat()), MaxLength: int(c.GetMaxLength()), MaxBytes: int(c.GetMaxBytes()),
		}
	}
	return features{caps: caps, readOnly: in.GetReadOnly(), check: in.GetCheck(), watch: in.GetWatch()}
}

// decodeFields decodes the fields of a record or, unless top is set, the parts of an item.
func decodeFields(list []*connectorv1.Field, top bool) ([]connectors.FieldSchema, error) {
	seen := map[string]bool{}
	fields, err := decodeAll(list, func(in *connectorv1.Field) (out connectors.FieldSchema, err error) {
		// The names of the protocol's kinds are those of the port.
		kind, known := strings.CutPrefix(in.GetKind().String(), "FIELD_KIND_")
		out = connectors.FieldSchema{
			Name: in.GetName(), Label: in.GetLabel(), Kind: connectors.FieldKind(strings.ToLower(kind)), Values: in.GetValues(),
			Format: connectors.TextFormat(in.GetFormat()), MaxLength: int(in.GetMaxLength()), MaxBytes: int(in.GetMaxBytes()),
			ReadOnly: in.GetReadOnly(), Required: in.GetRequired(), Target: in.GetTarget(),
		}
		switch {
		case out.Name == "" || seen[out.Name]:
			err = fmt.Errorf("the field name %q is empty or given twice", out.Name)
		case !known || in.GetKind() == connectorv1.FieldKind_FIELD_KIND_UNSPECIFIED:
			err = fmt.Errorf("field %s has no known kind", out.Name)
		case out.Kind == connectors.FieldItems && !top:
			err = fmt.Errorf("field %s has items within items", out.Name)
		case out.Kind == connectors.FieldItems:
			out.Items, err = decodeFields(in.GetItems(), false)
		}
		seen[out.Name] = true
		return out, err
	})
	slices.SortFunc(fields, func(a, b connectors.FieldSchema) int { return cmp.Compare(a.Name, b.Name) })
	return fields, err
}
