package external

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// deferred is an object that the program has not described yet.
type deferred struct {
	conn   *connection
	scope  map[string]string
	loaded atomic.Pointer[connectors.Object]
}

// Capabilities implements connectors.Object. They are unknown until Load.
func (*deferred) Capabilities() connectors.Capabilities { return connectors.Capabilities{} }

// Load implements connectors.Deferred. The result is a Sink and a Watcher only if the program says so.
func (d *deferred) Load(ctx context.Context) (connectors.Object, error) {
	if loaded := d.loaded.Load(); loaded != nil {
		return *loaded, nil
	}
	k, err := d.conn.begin(ctx, "describe")
	if err != nil {
		return nil, err
	}
	defer k.end()
	o := &object{conn: d.conn, scope: d.scope}
	if o.features, _, err = o.describe(k); err != nil {
		return nil, err
	}
	o.described.Store(k.program)
	var loaded connectors.Object = o
	switch {
	case !o.readOnly && o.watch:
		loaded = struct {
			*object
			sink
			watcher
		}{o, sink{o}, watcher{o}}
	case !o.readOnly:
		loaded = sink{o}
	case o.watch:
		loaded = watcher{o}
	}
	d.loaded.CompareAndSwap(nil, &loaded)
	return *d.loaded.Load(), nil
}

// features is what a program declares for a scope.
type features struct {
	caps                   connectors.Capabilities
	readOnly, check, watch bool
}

// object is a Source, a Discoverer and a Checker. It is also a Finder and a Downloader, which the
// agent uses only with the corresponding capabilities.
type object struct {
	conn  *connection
	scope map[string]string
	features
	// described is the last run of the program that has declared the same features.
	described atomic.Pointer[program]
}

// Capabilities implements connectors.Object.
func (o *object) Capabilities() connectors.Capabilities { return o.caps }

func (o *object) describe(k *call) (features, connectors.Schema, error) {
	response, err := unary(k, k.program.client.Describe, &connectorv1.DescribeRequest{Scope: o.scope})
	if err != nil {
		return features{}, connectors.Schema{}, err
	}
	fields, err := decodeFields(response.GetFields(), true)
	if err != nil {
		return features{}, connectors.Schema{}, k.malformed(err)
	}
	declared, audience := decodeFeatures(response.GetCapabilities()), o.conn.options.Audience
	if audience == "customer" || audience == "public" {
		declared.caps.Audience = connectors.AudienceCustomer
	}
	return declared, connectors.Schema{Fields: fields, Public: audience == "public"}, nil
}

// redescribe fails if the features have changed, as they may when the program was upgraded. The agent
// would otherwise rely on guarantees that are gone, such as conditional writes.
func (o *object) redescribe(k *call) (connectors.Schema, error) {
	now, schema, err := o.describe(k)
	if err != nil {
		return schema, err
	}
	if !reflect.DeepEqual(now, o.features) {
		o.described.Store(nil)
		e := o.conn.fail(connectors.ClassUnavailable, k.op, "the connector's program has changed its capabilities; run entente agent reload")
		e.Hint = "run entente agent reload"
		return connectors.Schema{}, e
	}
	o.described.Store(k.program)
	return schema, nil
}

// begin prepares a call to a program that has described the scope. The caller must call its end.
func (o *object) begin(ctx context.Context, op string) (*call, error) {
	k, err := o.conn.begin(ctx, op)
	if err != nil {
		return nil, err
	}
	if o.described.Load() == k.program {
		return k, nil
	}
	if _, err := o.redescribe(k); err != nil {
		k.end()
		if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class != connectors.ClassUnauthenticated && e.Class != connectors.ClassThrottled {
			e.Class = connectors.ClassUnavailable // the failure does not concern the call's record
		}
		return nil, err
	}
	return k, nil
}

// Discover implements connectors.Discoverer.
func (o *object) Discover(ctx context.Context) (connectors.Schema, error) {
	k, err := o.conn.begin(ctx, "describe")
	if err != nil {
		return connectors.Schema{}, err
	}
	defer k.end()
	return o.redescribe(k)
}

// Check implements connectors.Checker.
func (o *object) Check(ctx context.Context) error {
	if !o.check {
		_, err := o.Scan(ctx, connectors.Query{Limit: 1, KeysOnly: true})
		return err
	}
	k, err := o.begin(ctx, "check")
	if err != nil {
		return err
	}
	defer k.end()
	_, err = unary(k, k.program.client.Check, &connectorv1.CheckRequest{Scope: o.scope})
	return err
}

// Scan implements connectors.Source. It drops deletions, because the program may answer as for Changes.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	page, err := o.list(ctx, q, true)
	page.Items = slices.DeleteFunc(page.Items, func(item connectors.Item) bool { return item.Deleted != nil })
	return page, err
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, false)
}

const maxCursorBytes = 64 << 10

func (o *object) list(ctx context.Context, q connectors.Query, scan bool) (connectors.Page, error) {
	if !utf8.Valid(q.Cursor) {
		return connectors.Page{}, o.conn.fail(connectors.ClassCursorExpired, "list", "the cursor is not from this connector")
	}
	k, err := o.begin(ctx, "list")
	if err != nil {
		return connectors.Page{}, err
	}
	defer k.end()
	request := &connectorv1.ListRequest{Scope: o.scope, Cursor: string(q.Cursor), Limit: uint32(min(max(q.Limit, 0), 1<<20)), Scan: scan}
	if !q.KeysOnly {
		request.Selection = encodeSelection(q.Select)
	}
	response, err := unary(k, k.program.client.List, request)
	if err != nil {
		return connectors.Page{}, err
	}
	if next := response.GetNext(); next == "" || len(next) > maxCursorBytes || response.GetMore() && next == request.GetCursor() {
		return connectors.Page{}, k.malformed(errors.New("the next cursor is empty, too long, or does not advance"))
	}
	page := connectors.Page{Next: connectors.Cursor(response.GetNext()), More: response.GetMore()}
	for _, in := range response.GetItems() {
		if !isKey(in.GetKey()) {
			return connectors.Page{}, k.malformed(errKey)
		}
		item := connectors.Item{Key: connectors.Key(in.GetKey()), Revision: in.GetRevision(), Provisional: in.GetProvisional()}
		if in.GetDeleted() {
			item.Deleted = &connectors.Tombstone{}
		} else {
			item.Record = o.optionalRecord(in.GetRecord(), item.Key)
		}
		page.Items = append(page.Items, item)
	}
	return page, nil
}

// optionalRecord returns nil for an invalid record too. The agent then reads it, which fails for that
// record alone.
func (o *object) optionalRecord(in *connectorv1.Record, key connectors.Key) *connectors.Record {
	record, err := decodeRecord(in, key, &o.caps)
	if err != nil {
		return nil
	}
	return &record
}

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	var results []connectors.ReadResult
	for chunk := range slices.Chunk(keys, max(o.caps.ReadBatch, 1)) {
		some, err := o.read(ctx, chunk, sel)
		if err != nil {
			some = slices.Repeat([]connectors.ReadResult{{Err: err}}, len(chunk))
		}
		results = append(results, some...)
	}
	return results
}

func (o *object) read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]connectors.ReadResult, error) {
	k, err := o.begin(ctx, "read")
	if err != nil {
		return nil, err
	}
	defer k.end()
	request := &connectorv1.ReadRequest{Scope: o.scope, Selection: encodeSelection(sel)}
	for _, key := range keys {
		request.Keys = append(request.Keys, validText(string(key)))
	}
	response, err := unary(k, k.program.client.Read, request)
	if err != nil {
		return nil, err
	}
	if n := len(response.GetResults()); n != len(keys) {
		return nil, k.malformed(fmt.Errorf("%d results for %d keys", n, len(keys)))
	}
	results := make([]connectors.ReadResult, len(keys))
	for i, in := range response.GetResults() {
		if results[i].Err = k.reported(in.GetError()); results[i].Err != nil {
			continue
		}
		results[i].Record, err = decodeRecord(in.GetRecord(), keys[i], &o.caps)
		if invalid, ok := errors.AsType[*fieldError](err); ok { // holds only this record
			e := o.conn.fail(connectors.ClassInvalid, k.op, "the connector's program sent an invalid value: "+invalid.err.Error())
			e.Field, results[i].Err = oneLine(invalid.field), e
		} else if err != nil {
			results[i].Err = k.malformed(fmt.Errorf("record %s: %w", keys[i], err))
		}
	}
	return results, nil
}

// validText replaces invalid UTF-8, which protobuf cannot encode.
func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// Find implements connectors.Finder.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if !o.caps.Correlation {
		return nil, o.undeclared("find", "correlation")
	}
	k, err := o.begin(ctx, "find")
	if err != nil {
		return nil, err
	}
	defer k.end()
	response, err := unary(k, k.program.client.Find, &connectorv1.FindRequest{Scope: o.scope, Correlation: correlation})
	if err != nil {
		return nil, err
	}
	var keys []connectors.Key
	for _, key := range response.GetKeys() {
		if !isKey(key) {
			return nil, k.malformed(errKey)
		}
		keys = append(keys, connectors.Key(key))
	}
	return keys, nil
}

func (o *object) undeclared(op, capability string) error {
	return o.conn.fail(connectors.ClassInvalid, op, "the connector's program does not declare "+capability)
}

// watcher is an object that declares watch.
type watcher struct{ *object }

// Watch implements connectors.Watcher. It has no timeout, because the program may stay silent.
func (w watcher) Watch(ctx context.Context, notify func()) error {
	k, err := w.begin(ctx, "watch")
	if err != nil {
		return err
	}
	defer k.end()
	stream, err := k.program.client.Watch(k.ctx, &connectorv1.WatchRequest{Scope: w.scope})
	for err == nil {
		if _, err = stream.Recv(); err == nil {
			notify()
		}
	}
	return k.classify(err)
}
