package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/crdt/value"
)

// fieldNames are the fields of a record, which the pact shares and the binding maps.
var fieldNames = []string{"attribute_01", "attribute_02", "attribute_03", "attribute_04", "attribute_05"}

// stub is an in-memory system with negligible cost, so that the benchmark measures the agent. It
// generates field values on demand and stores only those that the agent wrote. It is safe for
// concurrent use.
type stub struct {
	bulk bool // listings include the records and reads are batched, as with a database

	mu    sync.Mutex
	Rows  []row
	Log   []uint32 // row indexes in order of change
	edits int      // calls of edit

	writes chan writeEvent // the agent's writes; dropped when full
}

// row is one record. If Values is nil, its field values are generated.
type row struct {
	Version     uint32
	Edited      int64 // time of the latest user edit, in Unix nanoseconds
	Correlation string
	Values      []string
}

// writeEvent is one write by the agent.
type writeEvent struct {
	at   time.Time
	text string // value of the first field
}

const pageSize = 1000

// save stores the records in a file, for the next start of the agent process.
func (d *stub) save(file string) error {
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

// load reads the file of save, if there is one.
func (d *stub) load(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, d)
}

func (d *stub) Capabilities() connectors.Capabilities {
	c := connectors.Capabilities{Revisions: true, Conditional: true, WriteRevision: true, Correlation: true}
	if d.bulk {
		c.ReadBatch = pageSize / 2
	}
	return c
}

// add creates n records as a user.
func (d *stub) add(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for range n {
		d.Log = append(d.Log, uint32(len(d.Rows)))
		d.Rows = append(d.Rows, row{Version: 1})
	}
}

// edit changes one field in n evenly spaced records. Unless n is 1, each call takes the records next
// to those of the previous call, so that the agent has not read them recently.
func (d *stub) edit(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now().UnixNano()
	d.edits++
	for i := range n {
		index := i * len(d.Rows) / n
		if n > 1 {
			index = (index + d.edits) % len(d.Rows)
		}
		d.Rows[index].Version++
		d.Rows[index].Edited = now
		d.Log = append(d.Log, uint32(index))
	}
}

func (d *stub) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return d.Changes(ctx, q)
}

func (d *stub) Changes(_ context.Context, q connectors.Query) (connectors.Page, error) {
	cursor := q.Cursor
	d.mu.Lock()
	defer d.mu.Unlock()
	from := 0
	if len(cursor) == 8 {
		from = int(binary.BigEndian.Uint64(cursor))
	}
	to := min(from+pageSize, len(d.Log))
	page := connectors.Page{Next: binary.BigEndian.AppendUint64(nil, uint64(to)), More: to < len(d.Log)}
	for _, index := range d.Log[from:to] {
		item := connectors.Item{Key: keyOf(index), Revision: revisionOf(&d.Rows[index])}
		if d.bulk {
			item.Record = new(d.recordOf(index, &d.Rows[index]))
		}
		page.Items = append(page.Items, item)
	}
	return page, nil
}

func keyOf(index uint32) connectors.Key { return connectors.Key(strconv.Itoa(int(index) + 1)) }
func revisionOf(r *row) string          { return strconv.Itoa(int(r.Version)) }

func (d *stub) row(key connectors.Key) (uint32, *row, error) {
	n, err := strconv.Atoi(string(key))
	if err != nil || n < 1 || n > len(d.Rows) {
		return 0, nil, &connectors.Error{Class: connectors.ClassNotFound, System: system, Op: "find", Err: errors.New("no such record")}
	}
	return uint32(n - 1), &d.Rows[n-1], nil
}

func (d *stub) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, d.read)
}

func (d *stub) read(_ context.Context, key connectors.Key, _ connectors.Selection) (connectors.Record, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	index, r, err := d.row(key)
	if err != nil {
		return connectors.Record{}, err
	}
	return d.recordOf(index, r), nil
}

func (d *stub) recordOf(index uint32, r *row) connectors.Record {
	rec := connectors.Record{
		Key: keyOf(index), Revision: revisionOf(r), Correlation: r.Correlation, Fields: make(map[string]value.Value, len(fieldNames)),
		Created: createdAt, Updated: createdAt.Add(time.Duration(r.Version) * time.Second),
	}
	for i, name := range fieldNames {
		rec.Fields[name] = value.Text(textOf(index, r, i))
	}
	return rec
}

// createdAt is the creation time of all records.
var createdAt = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func textOf(index uint32, r *row, field int) string {
	switch {
	case r.Values != nil:
		return r.Values[field]
	case field == 0: // the field that edit changes
		return fmt.Sprintf("%d printer %d is on fire, version %d", r.Edited, index, r.Version)
	}
	return fmt.Sprintf("field %04d of record %d: about forty bytes of it", field, index)
}

func (d *stub) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		return batch.Result(d.write(ctx, w))
	})
}

func (d *stub) write(_ context.Context, w connectors.Write) (connectors.Receipt, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var r *row
	var index uint32
	if w.Kind == connectors.WriteCreate {
		index = uint32(len(d.Rows))
		d.Rows = append(d.Rows, row{Correlation: w.Correlation, Values: make([]string, len(fieldNames))})
		r = &d.Rows[index]
	} else {
		var err error
		if index, r, err = d.row(w.Key); err != nil {
			return connectors.Receipt{}, err
		}
		if w.IfRevision != "" && w.IfRevision != revisionOf(r) {
			return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassConflict, System: system, Op: "write", Err: errors.New("the revision has changed")}
		}
	}
	if r.Values == nil {
		values := make([]string, len(fieldNames))
		for i := range values {
			values[i] = textOf(index, r, i)
		}
		r.Values = values
	}
	for i, name := range fieldNames {
		if v, ok := w.Fields[name]; ok {
			r.Values[i] = v.AsText()
		}
	}
	r.Version++
	d.Log = append(d.Log, index)
	select {
	case d.writes <- writeEvent{time.Now(), r.Values[0]}:
	default: // the channel is full
	}
	return connectors.Receipt{Key: keyOf(index), Revision: revisionOf(r)}, nil
}

func (d *stub) Find(_ context.Context, correlation string) ([]connectors.Key, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.Rows, func(r row) bool { return r.Correlation == correlation })
	if i < 0 {
		return nil, nil
	}
	return []connectors.Key{keyOf(uint32(i))}, nil
}
