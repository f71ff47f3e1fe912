package systemio

import (
	"context"
	"errors"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Read adds a read that the core requested to a batch, and does not block. If that is a new batch, it
// returns the function that performs it and passes the core the results. The caller must run that
// once it has added all reads that are available now. A read that is cut off by the end of ctx gets
// no answer; the core requests it again at the next start.
func (l *Poller) Read(ctx context.Context, r effect.Read) (run func() error) {
	if record := l.config.Listed.take(r.Key); record != nil && r.Listed {
		l.config.Listed.Invalidate(r.Key)
		if batch := l.cached.Add(record); batch != nil {
			return func() error { return l.cached.Run(batch, l.reportCached) }
		}
		return nil
	}
	reads := &l.reads[r.Priority]
	if batch := reads.Add(r); batch != nil {
		return func() error { return reads.Run(batch, func(all []effect.Read) error { return l.readBatch(ctx, all) }) }
	}
	return nil
}

func (l *Poller) reportCached(records []*connectors.Record) error {
	l.noteMissingFields(records[len(records)-1], l.config.Select())
	return Report(l.config.Engine, lists.Map(records, l.observed))
}

func (l *Poller) readBatch(ctx context.Context, batch []effect.Read) error {
	l.config.Gate.Wait(ctx)
	l.awaitLog(ctx)
	events, err := l.fetchBatch(ctx, batch)
	if err != nil || ctx.Err() != nil {
		return err
	}
	defer l.unmarked.Store(true)
	return Report(l.config.Engine, events)
}

// awaitLog waits briefly until the listing has caught up with a table's log, after a start or an outage. A read that overtook
// it would lack the time of the edit, which would then win over newer ones.
func (l *Poller) awaitLog(ctx context.Context) {
	const interval, waitMax = 20 * time.Millisecond, 10 * time.Second
	if _, logged := l.config.Connector.(changeLog); !logged || l.current.Load() {
		return
	}
	before := l.ListFailure()
	l.PollNow()
	for waited := interval; !l.current.Load() && retry.Sleep(ctx, interval); waited += interval {
		if failure := l.ListFailure(); failure != nil && failure != before {
			return
		}
		if waited >= waitMax {
			l.current.Store(true) // so that a long backlog does not delay every read
		}
	}
}

// fetchBatch reads records, and returns the builder of each one's event. The result is incomplete if ctx has ended.
func (l *Poller) fetchBatch(ctx context.Context, batch []effect.Read) ([]func(int64) event.Event, error) {
	l.config.Listed.expectRows()
	keys := make([]connectors.Key, len(batch))
	for i, r := range batch {
		keys[i] = r.Key
	}
	sel, rollbacks := l.config.Select(), l.rollbacks.Load()
	read := func(keys []connectors.Key) []connectors.ReadResult {
		return ReadAll(connectors.WithPriority(ctx, batch[0].Priority), l.config.Connector, keys, sel)
	}
	results := read(keys)
	probe := len(failedTogether(results)) > 1
	for i, r := range batch {
		probe = probe || r.Expected && isAbsence(results[i].Err)
	}
	outage := l.Outage(ctx, probe)
	var alone map[connectors.Key]bool
	if outage == nil {
		errs := make([]*error, len(results))
		for i := range results {
			errs[i] = &results[i].Err
		}
		l.readLimit.ReportBatch(l.config.ReadBatch, errs)
		alone = isolateFailures(keys, results, read)
	}
	found := make([]connectors.Item, len(results))
	for i := range results {
		found[i] = connectors.Item{Key: keys[i], Revision: results[i].Record.Revision, Record: &results[i].Record}
	}
	isStale, unchecked := l.detectRestore(ctx, rollbacks, found)
	if ctx.Err() != nil {
		return nil, nil
	}
	if _, failed := errors.AsType[*connectors.Error](unchecked); failed {
		results, found, alone = slices.Repeat([]connectors.ReadResult{{Err: unchecked}}, len(keys)), nil, nil
	} else if unchecked != nil {
		return nil, unchecked
	} else if isStale {
		return l.fetchBatch(ctx, batch)
	}
	l.config.Gate.Report(results[0].Err)
	l.markUnchanged(ctx, found)
	events := make([]func(int64) event.Event, len(batch))
	for i, r := range batch {
		l.config.Listed.Invalidate(r.Key)
		if err := results[i].Err; err != nil {
			events[i] = l.readFailed(r, err, outage, alone[r.Key])
		} else {
			l.inspect(ctx, &results[i].Record)
			l.noteMissingFields(&results[i].Record, sel)
			events[i] = l.observed(&results[i].Record)
		}
	}
	return events, nil
}

// ReadAll calls source.Read and returns exactly one result per key. A missing
// result, or a record with another key, becomes a ClassMalformed error. It sets
// Record.ReadAt if the source uses HTTP.
func ReadAll(ctx context.Context, source connectors.Source, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	malformed := connectors.ReadResult{Err: &connectors.Error{
		Class: connectors.ClassMalformed, Op: "read", Message: "Entente's results do not match the requested keys",
	}}
	var firstResponse atomic.Pointer[time.Time]
	results := recording.Source(source).Read(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: func() {
		now := time.Now()
		firstResponse.CompareAndSwap(nil, &now)
	}}), keys, sel)
	if len(results) != len(keys) {
		return slices.Repeat([]connectors.ReadResult{malformed}, len(keys))
	}
	for i := range results {
		if results[i].Err == nil && results[i].Record.Key != keys[i] {
			results[i] = malformed
		} else if at := firstResponse.Load(); at != nil {
			results[i].Record.ReadAt = *at
		}
	}
	if sel.OptionalComments {
		readWithoutComments(ctx, source, keys, sel, results)
	}
	return results
}

// readWithoutComments repeats the reads that were denied, since the account may lack only the
// permission for comments.
func readWithoutComments(ctx context.Context, source connectors.Source, keys []connectors.Key, sel connectors.Selection, results []connectors.ReadResult) {
	var denied []connectors.Key
	var places []int
	for i := range results {
		if connectors.ClassOf(results[i].Err) == connectors.ClassDenied {
			denied, places = append(denied, keys[i]), append(places, i)
		}
	}
	if denied == nil {
		return
	}
	sel.OptionalComments = false
	sel.Collections = lists.Without(sel.Collections, func(c connectors.Collection) bool { return c == connectors.Comments })
	for i, result := range ReadAll(ctx, source, denied, sel) {
		results[places[i]] = result
	}
}

// readFailed records a failed read for the status, and returns the builder of its event. outage is
// the result of Outage, and alone is as in event.ReadFailed.
func (l *Poller) readFailed(r effect.Read, err error, outage *connectors.Error, alone bool) func(nowMillis int64) event.Event {
	ahead, fault := ClockOffset(l.config.Connector), model.FaultOf(err)
	if fault.Class != connectors.ClassNotFound { // not found is normal after a delete; in other cases the core opens a hold
		l.config.Failures.Record(err)
		l.config.Log.Debug("reading a record failed", "key", r.Key, "error", err)
	}
	ExcuseByOutage(fault, outage)
	return func(now int64) event.Event {
		return event.ReadFailed{NowMillis: now, System: r.System, Key: r.Key, Fault: *fault, Priority: r.Priority, ClockAhead: ahead, Alone: alone}
	}
}

// observed returns the builder of the event for a record that was read.
func (l *Poller) observed(record *connectors.Record) func(nowMillis int64) event.Event {
	ahead := ClockOffset(l.config.Connector)
	return func(now int64) event.Event {
		return event.Observed{NowMillis: now, System: l.config.System, Record: *record, ClockAhead: ahead}
	}
}

func (l *Poller) inspect(ctx context.Context, record *connectors.Record) {
	if record == nil {
		return
	}
	record.KeysKept = l.keepsKeys(ctx, record.KeySpace)
	if l.config.Inspect != nil {
		l.config.Inspect(ctx, record)
	}
}

func (l *Poller) noteMissingFields(record *connectors.Record, sel connectors.Selection) {
	if record.Deleted {
		return
	}
	var missing []string
	for _, name := range sel.Fields {
		if _, ok := record.Fields[name]; !ok && !slices.Contains(record.Inapplicable, name) && !slices.Contains(record.Computed, name) {
			missing = append(missing, name)
		}
	}
	l.missing.Store(&missing)
}

// MissingFields returns the selected fields that the record read last did not have, although its type can have them.
// The caller must not change the result.
func (l *Poller) MissingFields() []string {
	if missing := l.missing.Load(); missing != nil {
		return *missing
	}
	return nil
}
