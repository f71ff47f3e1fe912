package memory

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	syncAccount = "sync"       // the system's account
	automation  = "automation" // the actor of Automation faults
)

// Connector is an object of a System. It is a Source and a Sink, and implements
// Finder, Downloader, Discoverer, Checker, DryRunner and Clocked. A feature that
// is turned off fails with ClassInvalid.
type Connector struct {
	s       *System
	account string
	project string
	secret  *connectors.Secret // nil unless the connector was opened through Spec
	batched bool               // see inBatch
}

// Connector returns a connector that writes as the system's account.
func (s *System) Connector() *Connector { return s.ConnectorOf(syncAccount) }

// ConnectorOf returns a connector that writes as another account.
func (s *System) ConnectorOf(account string) *Connector { return &Connector{s: s, account: account} }

// In returns a connector for the records of another project. The methods of System
// create records in the default project, "".
func (c *Connector) In(project string) *Connector {
	other := *c
	other.project = project
	return &other
}

// Capabilities implements connectors.Object.
func (c *Connector) Capabilities() connectors.Capabilities { return c.s.Capabilities() }

// begin locks the system for one call, runs the automations that are due, and
// applies the faults that precede the call. key is empty if the call has none. The
// caller must unlock, even after an error.
func (c *Connector) begin(ctx context.Context, call Call, key connectors.Key) error {
	c.s.mu.Lock()
	if err := ctx.Err(); err != nil {
		return &connectors.Error{Class: connectors.ClassUnavailable, System: c.s.name, Op: string(call), Err: err}
	}
	c.s.runAutomations()
	c.s.counts.Calls[call]++
	if !c.batched {
		c.s.counts.Requests++
	}
	wrongSecret := c.secret != nil && c.s.cfg.Secret != "" && c.secret.Reveal() != c.s.cfg.Secret
	if wrongSecret || c.s.fire(Unauthenticated, call, key, "") != nil {
		return c.fail(connectors.ClassUnauthenticated, call, "", "the credentials were rejected")
	}
	if f := c.s.fire(FailBefore, call, key, ""); f != nil {
		class := cmp.Or(f.Class, connectors.ClassUnavailable)
		if isRead(call) && class == connectors.ClassAmbiguous {
			class = connectors.ClassUnavailable
		}
		return &connectors.Error{Class: class, System: c.s.name, Op: string(call), RetryAfter: f.Duration, Message: "fault before the call"}
	}
	if c.s.fire(Denied, call, key, "") != nil {
		return c.fail(connectors.ClassDenied, call, "", "no permission")
	}
	if key != "" && c.s.fire(Hidden, call, key, "") != nil {
		return c.fail(connectors.ClassNotFound, call, "", "no such record")
	}
	return nil
}

func isRead(call Call) bool {
	return call == CallList || call == CallRead || call == CallFind || call == CallDownload || call == CallAck
}

func (c *Connector) fail(class connectors.Class, call Call, field, message string) error {
	return &connectors.Error{Class: class, System: c.s.name, Op: string(call), Field: field, Message: message}
}

// reject returns an error of ClassInvalid that names no field.
func (c *Connector) reject(call Call, message string) error {
	return c.fail(connectors.ClassInvalid, call, "", message)
}

// reportedRevision returns the revision of r with the revision faults applied.
func (s *System) reportedRevision(r *record) string {
	text := s.revision(r)
	if text == "" || s.fire(RevisionNull, "", r.key, "") != nil {
		return ""
	}
	if s.fire(RevisionFlaky, "", r.key, "") != nil {
		text += fmt.Sprintf("~%d", s.random.Uint32())
	}
	return text
}

// Read implements connectors.Source.
func (c *Connector) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	results := make([]connectors.ReadResult, len(keys))
	for i, key := range keys {
		results[i].Record, results[i].Err = c.inBatch(i, c.s.caps.ReadBatch).read(ctx, key, sel)
	}
	return results
}

// inBatch returns the connector for item i of a call that is split into batches
// of the given size. Only the first item of a batch counts as a request.
func (c *Connector) inBatch(i, size int) *Connector {
	item := *c
	item.batched = i%max(size, 1) > 0
	return &item
}

// ReadOne reads one whole record.
func (c *Connector) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	return c.read(ctx, key, connectors.Selection{})
}

func (c *Connector) read(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
	err := c.begin(ctx, CallRead, key)
	defer c.s.mu.Unlock()
	if err != nil {
		return connectors.Record{}, err
	}
	r, err := c.find(CallRead, key)
	if err != nil {
		return connectors.Record{}, err
	}
	rec := c.visibleRecord(r, sel)
	rec.Revision = c.s.reportedRevision(r)
	if c.s.fire(Touch, CallRead, key, "") != nil {
		c.s.touchAny(key)
	}
	return *rec, nil
}

// visibleRecord returns the parts of r that the capabilities and the selection allow.
func (c *Connector) visibleRecord(r *record, sel connectors.Selection) *connectors.Record {
	caps := &c.s.caps
	if !c.s.cfg.Select {
		sel = connectors.Selection{}
	}
	rec := c.s.view(r, c.account)
	rec.Workflows = c.s.workflows
	maps.DeleteFunc(rec.Fields, func(name string, _ value.Value) bool { return !sel.HasField(name) })
	for name := range rec.Children {
		if !caps.Has(name) || !sel.HasCollection(name) {
			rec.SetEntries(name, nil)
		}
	}
	for _, name := range lists.SortedKeys(caps.Collections) {
		if caps.Collections[name].Complete && !sel.HasCollection(name) {
			rec.Partial = append(rec.Partial, name)
		}
	}
	if !caps.History {
		rec.History = nil
	} else if names := caps.HistoryFields; names != nil {
		rec.History = slices.DeleteFunc(rec.History, func(h connectors.Change) bool { return !slices.Contains(names, h.Field) })
	}
	return &rec
}

// find returns a record that is visible to the call.
func (c *Connector) find(call Call, key connectors.Key) (*record, error) {
	r := c.s.records[key]
	readsDeleted := call == CallRead && c.s.caps.DeleteEvidence && !c.s.cfg.Tombstones
	if r == nil || r.project != c.project || r.deleted && !readsDeleted {
		return nil, &connectors.Error{
			Class: connectors.ClassNotFound, System: c.s.name, Op: string(call), MergedInto: c.s.merged[key], Message: "no such record",
		}
	}
	return r, nil
}

// Find implements connectors.Finder.
func (c *Connector) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	err := c.begin(ctx, CallFind, "")
	defer c.s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if !c.s.caps.Correlation {
		return nil, c.reject(CallFind, "correlation keys are not supported")
	}
	var keys []connectors.Key
	for _, key := range c.s.sortedKeys() {
		r := c.s.records[key]
		if correlation != "" && r.correlation == correlation && r.project == c.project && !r.deleted && !r.findableAt.After(c.s.exactTime()) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// Discover implements connectors.Discoverer.
func (c *Connector) Discover(ctx context.Context) (connectors.Schema, error) {
	err := c.begin(ctx, CallRead, "")
	defer c.s.mu.Unlock()
	if err != nil {
		return connectors.Schema{}, err
	}
	var schema connectors.Schema
	for _, name := range lists.SortedKeys(c.s.schema) {
		f := c.s.schema[name]
		f.ReadOnly = f.ReadOnly || c.s.active(ReadOnly, f.Name) != nil
		f.Values = slices.Clone(f.Values)
		schema.Fields = append(schema.Fields, f)
	}
	return schema, nil
}

// Check implements connectors.Checker.
func (c *Connector) Check(ctx context.Context) error {
	err := c.begin(ctx, CallRead, "")
	c.s.mu.Unlock()
	return err
}

// ClockOffset implements connectors.Clocked.
func (c *Connector) ClockOffset() (time.Duration, bool) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if f := c.s.active(ClockSkew, ""); f != nil {
		return f.Duration, true
	}
	return 0, true
}
