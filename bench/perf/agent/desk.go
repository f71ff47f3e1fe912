package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/crdt/value"
)

// bound is how many fields of a record the binding maps.
const bound = 5

func fields() []string { return workload.Fields()[:bound] }

// desk is a system that costs next to nothing, so that what is measured is the
// agent: texts are made when they are asked for, and only what was written to it is
// kept. Safe for concurrent use.
type desk struct {
	mu   sync.Mutex
	rows []row
	log  []uint32 // records in the order of their changes
	fed  []int64  // Unix nanoseconds of each slice of the feed

	listed atomic.Int64 // place in the log that a listing has gone on from, so that it is committed
	wrote  chan written // what was written, while somebody asks
}

// row is one record. Without given it holds texts of its own.
type row struct {
	version     uint32
	edited      int64 // Unix nanoseconds of the newest edit by a person
	correlation string
	given       []string
}

// written is one write of the agent.
type written struct {
	at   time.Time
	text string // of the first field
}

const pageRefs = 1000

func newDesk() *desk { return &desk{wrote: make(chan written, 1<<14)} }

func (*desk) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{Revisions: true, Conditional: true, WriteRevision: true, Correlation: true}
}

// add makes n records, as people would have.
func (d *desk) add(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for range n {
		d.log = append(d.log, uint32(len(d.rows)))
		d.rows = append(d.rows, row{version: 1})
	}
}

// edit changes one field of n records, spread over all of them.
func (d *desk) edit(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now().UnixNano()
	for i := range n {
		at := i * len(d.rows) / n
		d.rows[at].version++
		d.rows[at].edited = now
		d.log = append(d.log, uint32(at))
	}
}

// again lists every record anew, though none has changed.
func (d *desk) again() (end int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.rows {
		d.log = append(d.log, uint32(i))
	}
	return int64(len(d.log))
}

func (d *desk) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return d.Changes(ctx, q)
}

func (d *desk) Changes(_ context.Context, q connectors.Query) (connectors.Page, error) {
	cursor := q.Cursor
	d.mu.Lock()
	defer d.mu.Unlock()
	from := 0
	if len(cursor) == 8 {
		from = int(binary.BigEndian.Uint64(cursor))
	}
	d.listed.Store(int64(from))
	to := min(from+pageRefs, len(d.log))
	page := connectors.Page{Next: binary.BigEndian.AppendUint64(nil, uint64(to)), More: to < len(d.log)}
	for _, at := range d.log[from:to] {
		page.Items = append(page.Items, connectors.Item{Key: keyOf(at), Revision: revisionOf(&d.rows[at])})
	}
	return page, nil
}

// heard notes that a slice of the feed came in.
func (d *desk) heard(nanos int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fed = append(d.fed, nanos)
}

// fedSince is when the first slice of the feed came in that can hold an edit of that
// time; 0 if none did.
func (d *desk) fedSince(edited int64) int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i, _ := slices.BinarySearch(d.fed, edited); i < len(d.fed) {
		return d.fed[i]
	}
	return 0
}

func keyOf(at uint32) connectors.Key { return connectors.Key(strconv.Itoa(int(at) + 1)) }
func revisionOf(r *row) string       { return strconv.Itoa(int(r.version)) }

func (d *desk) row(key connectors.Key) (uint32, *row, error) {
	n, err := strconv.Atoi(string(key))
	if err != nil || n < 1 || n > len(d.rows) {
		return 0, nil, &connectors.Error{Class: connectors.ClassNotFound, System: system, Op: "find", Err: errors.New("no such record")}
	}
	return uint32(n - 1), &d.rows[n-1], nil
}

func (d *desk) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, d.read)
}

func (d *desk) read(_ context.Context, key connectors.Key, _ connectors.Selection) (connectors.Record, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	at, r, err := d.row(key)
	if err != nil {
		return connectors.Record{}, err
	}
	rec := connectors.Record{
		Key: key, Revision: revisionOf(r), Correlation: r.correlation, Fields: make(map[string]value.Value, bound),
		Created: epoch, Updated: epoch.Add(time.Duration(r.version) * time.Second),
	}
	for i, name := range fields() {
		rec.Fields[name] = value.Text(textOf(at, r, i))
	}
	return rec, nil
}

// epoch is when every record was made.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func textOf(at uint32, r *row, field int) string {
	switch {
	case r.given != nil:
		return r.given[field]
	case field == 0: // the one that people edit
		return fmt.Sprintf("%d printer %d is on fire, version %d", r.edited, at, r.version)
	}
	return fmt.Sprintf("what %s says of record %d has some forty bytes", fields()[field][:4], at)
}

func (d *desk) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		return batch.Result(d.write(ctx, w))
	})
}

func (d *desk) write(_ context.Context, w connectors.Write) (connectors.Receipt, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var r *row
	var at uint32
	if w.Kind == connectors.WriteCreate {
		at = uint32(len(d.rows))
		d.rows = append(d.rows, row{correlation: w.Correlation, given: make([]string, bound)})
		r = &d.rows[at]
	} else {
		var err error
		if at, r, err = d.row(w.Key); err != nil {
			return connectors.Receipt{}, err
		}
		if w.IfRevision != "" && w.IfRevision != revisionOf(r) {
			return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassConflict, System: system, Op: "write", Err: errors.New("the record moved")}
		}
	}
	if r.given == nil {
		for i := range fields() {
			r.given = append(r.given, textOf(at, r, i))
		}
	}
	for i, name := range fields() {
		if v, ok := w.Fields[name]; ok {
			r.given[i] = v.AsText()
		}
	}
	r.version++
	d.log = append(d.log, at)
	select {
	case d.wrote <- written{time.Now(), r.given[0]}:
	default: // nobody has asked for long
	}
	return connectors.Receipt{Key: keyOf(at), Revision: revisionOf(r)}, nil
}

func (d *desk) Find(_ context.Context, correlation string) ([]connectors.Key, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.rows, func(r row) bool { return r.correlation == correlation })
	if i < 0 {
		return nil, nil
	}
	return []connectors.Key{keyOf(uint32(i))}, nil
}
