package csv

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	cursorVersion = 1
	pageSize      = 1000
	// batchSize is as many calls as the agent keeps in progress.
	batchSize = 512
)

// Capabilities implements connectors.Object.
func (t *table) Capabilities() connectors.Capabilities {
	reads, writes := t.Access != WriteOnly, t.Access != ReadOnly
	return connectors.Capabilities{
		Revisions: reads, ExactRevisions: reads, DeleteEvidence: reads, Conditional: reads && writes, WriteRevision: reads && writes,
		File: reads, Deletes: writes, Quiet: writes, ReadBatch: batchSize, WriteBatch: batchSize,
	}
}

// Check implements connectors.Checker. It fails while the file is incomplete.
func (t *table) Check(ctx context.Context) error { return t.view(ctx, func(*version) {}) }

// Discover implements connectors.Discoverer.
func (t *table) Discover(ctx context.Context) (schema connectors.Schema, err error) {
	err = t.view(ctx, func(v *version) { schema = t.schema(slices.Collect(maps.Keys(v.columns))) })
	return schema, err
}

func (f *format) schema(columns []string) (schema connectors.Schema) {
	schema.Zone = cmp.Or(f.TimeZone, "UTC")
	for _, name := range slices.Sorted(slices.Values(columns)) {
		schema.Fields = append(schema.Fields, connectors.FieldSchema{
			Name: name, Kind: f.codec(name).kind, ReadOnly: f.Access == ReadOnly, Required: !f.GenerateKey && slices.Contains(f.Key, name),
		})
	}
	return schema
}

// source is an object that reads.
type source struct{ *table }

// position is a cursor. A listing is a pass over the keys in ascending order.
type position struct {
	Run string `json:"run,omitempty"`
	// Listed is the serial up to which all changes were listed, and Pass the serial at which the
	// unfinished pass began.
	Listed int            `json:"listed,omitempty"`
	Pass   int            `json:"pass,omitempty"`
	After  connectors.Key `json:"after,omitempty"`
}

// Scan implements connectors.Source.
func (t source) Scan(ctx context.Context, q connectors.Query) (page connectors.Page, err error) {
	at, err := cursor.Decode[position](t.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return page, err
	}
	err = t.view(ctx, func(v *version) {
		page = v.list(v.sortedKeys(), q, &at)
		page.Next = cursor.Encode(cursorVersion, at)
	})
	return page, err
}

// Changes implements connectors.Source. After a restart it lists every row again.
func (t source) Changes(ctx context.Context, q connectors.Query) (page connectors.Page, err error) {
	at, err := cursor.Decode[position](t.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return page, err
	}
	if at.Run != t.run {
		at = position{Run: t.run}
	}
	if err = t.lock(ctx); err == nil {
		err = t.startSyncing()
		t.unlock()
	}
	if err != nil {
		return page, t.classify("read "+t.File, err)
	}
	err = t.view(ctx, func(*version) {
		t.restoreLostRows(ctx)
		v := t.current
		at.Pass = cmp.Or(at.Pass, t.serial)
		page = v.list(t.changedKeys(at.Listed), q, &at)
		for _, item := range page.Items {
			if item.Deleted != nil {
				item.Deleted.Doubtful = t.doubted[item.Key]
			}
		}
		if !page.More {
			page.More = at.Pass < t.serial // the file changed during the pass
			at = position{Run: t.run, Listed: at.Pass}
		}
		page.Next = cursor.Encode(cursorVersion, at)
	})
	return page, err
}

// changedKeys returns the sorted keys that changed or were deleted after a serial.
func (t *table) changedKeys(serial int) (keys []connectors.Key) {
	if serial == t.serial {
		return nil
	}
	keys = lists.Without(t.current.sortedKeys(), func(key connectors.Key) bool { return t.current.entries[key].changed <= serial })
	for key, deleted := range t.deleted {
		if deleted > serial {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func (v *version) sortedKeys() []connectors.Key {
	if v.sorted == nil {
		v.sorted = lists.SortedKeys(v.entries)
	}
	return v.sorted
}

// list returns the page of keys after at, and advances at. A key without an entry was deleted.
func (v *version) list(keys []connectors.Key, q connectors.Query, at *position) connectors.Page {
	from, found := slices.BinarySearch(keys, at.After)
	if found {
		from++
	}
	to := min(from+cmp.Or(max(q.Limit, 0), pageSize), len(keys))
	page := connectors.Page{More: to < len(keys)}
	for _, key := range keys[from:to] {
		item := connectors.Item{Key: key}
		if e, ok := v.entries[key]; !ok {
			item.Deleted = &connectors.Tombstone{}
		} else if item.Revision = v.revision(e); !q.KeysOnly {
			item.Record, _ = v.record(key, q.Select) // without a record, the agent calls Read and gets the error
		}
		page.Items, at.After = append(page.Items, item), key
	}
	return page
}

// Ack implements connectors.Acker. It forgets the deletions that the agent has stored.
func (t source) Ack(ctx context.Context, c connectors.Cursor) error {
	at, err := cursor.Decode[position](t.env.Name, cursorVersion, c)
	if err != nil {
		return err
	}
	if at.Run != t.run {
		return nil
	}
	if err := t.lock(ctx); err != nil {
		return t.classify("acknowledge", err)
	}
	defer t.unlock()
	deleted, saved := maps.Clone(t.deleted), *t.saved
	maps.DeleteFunc(deleted, func(_ connectors.Key, serial int) bool { return serial <= at.Listed })
	return t.classify("acknowledge", t.saveState(&saved, deleted))
}

// Read implements connectors.Source. A malformed or duplicate row is ClassInvalid.
func (t source) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	results := make([]connectors.ReadResult, len(keys))
	err := t.view(ctx, func(v *version) {
		for i, key := range keys {
			if rec, err := v.record(key, sel); err != nil {
				results[i].Err = t.classify("read a row", err)
			} else {
				results[i].Record = *rec
			}
		}
	})
	if err != nil {
		return slices.Repeat([]connectors.ReadResult{{Err: err}}, len(keys))
	}
	return results
}
