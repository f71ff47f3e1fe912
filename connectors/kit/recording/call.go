package recording

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/scrub"
)

// Source returns source with its calls made known to the recording of its connection, if there is one, so that
// they can be replayed. The result has none of the optional interfaces.
func Source(source connectors.Source) connectors.Source { return recordedSource{source} }

// Sink is like Source for writes.
func Sink(sink connectors.Sink) connectors.Sink { return recordedSink{sink} }

// Check calls checker.Check, as Source does.
func Check(ctx context.Context, checker connectors.Checker) error {
	ctx, c := begin(ctx, checker, MethodCheck, nil)
	err := checker.Check(ctx)
	c.end(ctx, err)
	return err
}

// Discover calls d.Discover, as Source does.
func Discover(ctx context.Context, d connectors.Discoverer) (connectors.Schema, error) {
	ctx, c := begin(ctx, d, MethodDiscover, nil)
	schema, err := d.Discover(ctx)
	c.end(ctx, err)
	return schema, err
}

type recordedSource struct{ source connectors.Source }

// Scan implements connectors.Source.
func (r recordedSource) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return r.list(ctx, MethodScan, r.source.Scan, q)
}

// Changes implements connectors.Source.
func (r recordedSource) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return r.list(ctx, MethodChanges, r.source.Changes, q)
}

type listFunc func(context.Context, connectors.Query) (connectors.Page, error)

func (r recordedSource) list(ctx context.Context, method string, list listFunc, q connectors.Query) (connectors.Page, error) {
	ctx, c := begin(ctx, r.source, method, func(s *scrub.Scrubber, out *Call) {
		out.Query, out.Select = scrubQuery(s, q), scrubSelection(s, q.Select)
	})
	page, err := list(ctx, q)
	c.end(ctx, err)
	return page, err
}

// Read implements connectors.Source.
func (r recordedSource) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	ctx, c := begin(ctx, r.source, MethodRead, func(s *scrub.Scrubber, out *Call) {
		out.Keys, out.Select = scrubList(keys, s.ID), scrubSelection(s, sel)
	})
	results := r.source.Read(ctx, keys, sel)
	errs := make([]error, len(results))
	for i := range results {
		errs[i] = results[i].Err
	}
	c.end(ctx, errs...)
	return results
}

type recordedSink struct{ sink connectors.Sink }

// Write implements connectors.Sink.
func (r recordedSink) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	ctx, c := begin(ctx, r.sink, MethodWrite, func(s *scrub.Scrubber, out *Call) {
		for _, w := range ws {
			out.Writes = append(out.Writes, scrubWrite(s, w))
		}
	})
	results := r.sink.Write(ctx, ws)
	errs := make([]error, len(results))
	for i := range results {
		errs[i] = results[i].Err
	}
	c.end(ctx, errs...)
	return results
}

// Outcome returns the text of an error in Call.Outcomes.
func Outcome(err error) string {
	if err == nil {
		return OutcomeOK
	}
	return string(connectors.ClassOf(err))
}

// call collects the exchanges of one call of an object. It travels in the context, and stays empty unless a
// recording's transport finds it there.
type call struct {
	object    any
	method    string
	arguments func(*scrub.Scrubber, *Call) // may be nil

	mu        sync.Mutex
	file      *file
	exchanges []*exchange
	bytes     int
	// partial means that some exchanges were written by themselves, so that the call cannot be replayed.
	partial, ended bool
}

type callKey struct{}

func begin(ctx context.Context, object any, method string, arguments func(*scrub.Scrubber, *Call)) (context.Context, *call) {
	c := &call{object: object, method: method, arguments: arguments}
	return context.WithValue(ctx, callKey{}, c), c
}

// add keeps x until the call ends, and reports whether it does.
func (c *call) add(f *file, x *exchange) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes += len(x.requestBody) + x.responseBody.Len()
	if c.ended || c.bytes > MaxBytes || x.incomplete {
		c.partial = true
		return false
	}
	c.file, c.exchanges = f, append(c.exchanges, x)
	return true
}

// end writes the call, if any of its requests were recorded.
func (c *call) end(ctx context.Context, errs ...error) {
	c.mu.Lock()
	c.ended = true
	f, exchanges, partial := c.file, c.exchanges, c.partial
	c.exchanges = nil
	c.mu.Unlock()
	if f == nil {
		return
	}
	config, registered := f.configOf(c.object)
	if partial || !registered || ctx.Err() != nil {
		f.write(exchanges, nil)
		return
	}
	f.write(exchanges, func(s *scrub.Scrubber) *Call {
		out := &Call{
			Method: c.method, At: exchanges[0].sent.UTC().Truncate(time.Millisecond), Requests: len(exchanges),
			Object: s.Value(config.Type), Scope: scrubSettings(s, config.Scope),
		}
		if c.arguments != nil {
			c.arguments(s, out)
		}
		for _, err := range errs {
			out.Outcomes = append(out.Outcomes, Outcome(err))
			if text := describe(s, err); text != "" && !slices.Contains(out.Errors, text) {
				out.Errors = append(out.Errors, text)
			}
		}
		return out
	})
}

// describe returns the scrubbed text of an error without the connection's name, or "" for nil.
func describe(s *scrub.Scrubber, err error) string {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		anonymous := *e
		anonymous.System, anonymous.Status = "", 0
		return s.Message(strings.TrimPrefix(anonymous.Error(), ": "))
	}
	return s.Message(err.Error())
}
