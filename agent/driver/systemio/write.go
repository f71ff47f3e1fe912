package systemio

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// stopGrace is how long a write in progress may continue after the agent was asked to stop. A write
// that is cut off then is ambiguous.
const stopGrace = 10 * time.Second

// WriterConfig configures the loop of one system.
type WriterConfig struct {
	System string
	Pact   *pact.Pact // the view for the system's record type
	// Connector reads records back. If it is not also a Sink, all writes are rejected.
	Connector connectors.Source
	// WriteBatch is Capabilities.WriteBatch.
	WriteBatch int
	// DailyQuota is as in connectors.Spec.
	DailyQuota bool
	Engine     Engine
	// Spool holds the content of attachments.
	Spool *transfer.Spool
	// Large has the content of the values that are too large for an op. Only a write that has or replaces some uses it.
	Large *transfer.Service
	// Streak receives the result of each write that was sent. It may be nil.
	Streak *Streak
	// AwaitRecord, unless it is nil, is called before each write, and blocks while the agent writes
	// something else to that record.
	AwaitRecord func(connectors.Key)
	// Outage and Report are [Poller.Outage] and [Poller.ReportWrite] of the system. They may be nil.
	Outage func(ctx context.Context, probe bool) *connectors.Error
	Report func(error)

	// CreateMissing returns connectors.Write.CreateMissing. It may be nil.
	CreateMissing func() []string
	// Rejected, unless it is nil, is called with each invalid write before the core gets its result. It may call the system.
	Rejected func(context.Context, *connectors.Write)

	// The following are as in PollerConfig, and may be nil.
	Inspect  func(context.Context, *connectors.Record)
	Select   func() connectors.Selection
	Failures *Failures
	Gate     *AuthGate
	Listed   *ListedRecords
	Reach    *Reachability
	Slots    chan struct{}
}

// Writer writes to one system. Its methods are safe for concurrent use.
type Writer struct {
	config WriterConfig
	writes [connectors.PrioritySweep + 1]Batcher[*effect.Write] // by priority
	single Batcher[*effect.Write]                               // for suspects and large values
	// gathered has, by priority, the creates of a steady flow into a system with a daily quota.
	gathered [connectors.PrioritySweep + 1]Batcher[*effect.Write]
	creates  flow
	// suspects were in a batch that caused an internal server error. One of them may be the cause.
	suspects suspects
	// blocked need a unique value that another record has. A database can apply a swap only as one batch, so
	// their updates wait for each other in swaps.
	blocked suspects
	swaps   Batcher[*effect.Write]
	pacer   pacer
	limit   BatchLimit
}

// NewWriter returns a loop.
func NewWriter(c WriterConfig) *Writer {
	if c.Select == nil {
		c.Select = func() connectors.Selection { return connectors.Selection{} }
	}
	if c.CreateMissing == nil {
		c.CreateMissing = func() []string { return nil }
	}
	l := &Writer{config: c}
	l.single.Slots = c.Slots
	l.swaps.Size, l.swaps.Slots, l.swaps.BulkSize, l.swaps.BulkWait = c.WriteBatch, c.Slots, 1, swapWait
	for priority := range l.writes {
		b := &l.writes[priority]
		b.Size, b.Slots, b.MaxWait = c.WriteBatch, c.Slots, MaxBatchWait(connectors.Priority(priority))
		b.Limit = &l.limit
		switch {
		case c.WriteBatch >= minPacedBatch:
			b.BulkSize, b.BulkWait = bulkSize, bulkWait
		case c.WriteBatch >= minAPIBatch:
			b.BulkSize, b.BulkWait = apiBulkSize, apiBulkWait
		}
		g := &l.gathered[priority]
		g.Size, g.Slots, g.Limit, g.BulkSize, g.BulkWait = c.WriteBatch, c.Slots, &l.limit, 1, flowGap
	}
	return l
}

// Write adds a write to a batch, and does not block. If that is a new batch, it returns the function
// that performs it and passes the core each outcome with the record as it is afterward. The caller
// must run that once it has added all writes that are available now. If ctx has ended, the writes
// are reported as not sent.
func (l *Writer) Write(ctx context.Context, w effect.Write) (run func() error) {
	l.pacer.add()
	writes := &l.writes[w.Priority]
	switch {
	case l.suspects.has(w.Intent.Record) || len(w.Large)+len(w.Replaced) > 0:
		writes = &l.single
	case w.Write.Kind == connectors.WriteUpdate && l.blocked.has(w.Intent.Record):
		writes = &l.swaps
	case w.Write.Kind == connectors.WriteCreate && l.config.DailyQuota && l.creates.add(time.Now()):
		writes = &l.gathered[w.Priority]
	}
	batch := writes.Add(&w)
	for i := 0; w.EndsBatch && i < len(l.writes); i++ {
		l.writes[i].EndBatch()
	}
	if batch != nil {
		return func() error {
			defer context.AfterFunc(ctx, writes.EndBatch)()
			return writes.Run(batch, func(all []*effect.Write) error { return l.writeBatch(ctx, all) })
		}
	}
	return nil
}

func (l *Writer) writeBatch(ctx context.Context, batch []*effect.Write) error {
	defer l.pacer.remove(len(batch))
	ctx = connectors.WithPriority(ctx, batch[0].Priority)
	if l.config.AwaitRecord != nil {
		for _, w := range batch {
			l.config.AwaitRecord(w.Write.Key)
		}
	}
	waited := l.config.Gate.Wait(ctx)
	call, cancel := withGracePeriod(ctx, stopGrace)
	defer cancel()
	sel := l.config.Select()
	results := make([]connectors.WriteResult, len(batch))
	writes := make([]connectors.Write, 0, len(batch))
	sent := make([]int, 0, len(batch)) // the index in batch of each element of writes
	for i, w := range batch {
		w.Write.Select, w.Write.CreateMissing = sel, l.config.CreateMissing()
		switch {
		case ctx.Err() != nil:
			results[i].Err = notSent("Entente is stopping")
			continue
		case waited && w.Write.Kind != connectors.WriteCreate:
			// The write was planned from a read that is now too old to rely on.
			results[i].Err = notSent("the system was paused")
			continue
		case l.wouldBeAmbiguous(ctx, &w.Write):
			results[i].Err = notSent("the system does not answer the polls; the write is sent once it does")
			continue
		}
		closeFiles, err := l.openFiles(w)
		defer func() { closeFiles(results[i].Err) }()
		if err != nil { // the core fetches it again
			results[i].Err = &connectors.Error{Class: connectors.ClassUnavailable, Op: "write", Message: "a file must be fetched again", Err: model.ErrEvicted}
			continue
		}
		write, err := l.expandLarge(ctx, w)
		if err != nil {
			results[i].Err = err
			continue
		}
		writes, sent = append(writes, write), append(sent, i)
	}
	var calls connectors.CallLog
	began := time.Now()
	for i, result := range l.send(l.withRecheck(connectors.WithCallLog(call, &calls), batch), writes) {
		result.Err = errorForWrite(batch[sent[i]], result.Err)
		results[sent[i]] = result
		l.config.Streak.record(batch[sent[i]], result.Err)
	}
	faults := l.faultsOf(ctx, batch, results, time.Since(began), calls.String())
	l.suspects.update(batch, faults, isCrash)
	l.blocked.update(batch, faults, isTaken)
	l.readBack(call, batch, results, sel)
	l.inspect(ctx, batch, results)
	l.pacer.observe(time.Since(began))
	return l.report(batch, results, faults, calls.String())
}

func notSent(reason string) error {
	return &connectors.Error{Class: connectors.ClassUnavailable, Op: "write", Message: reason}
}

// openFiles sets the content of each file that w adds. The caller passes the outcome of the write to closeFiles, also
// after an error.
func (l *Writer) openFiles(w *effect.Write) (closeFiles func(error), err error) {
	var closers []func(release bool)
	closeFiles = func(outcome error) {
		class := connectors.ClassOf(outcome)
		// After a refusal, the files of a comment are written again one by one.
		isRefused := (class == connectors.ClassInvalid || class == connectors.ClassDenied) && len(w.Files) == 0
		for _, closeFile := range closers {
			closeFile(class == "" || isRefused)
		}
	}
	open := func(child crdt.RecordID, file *connectors.EntryInput) error {
		owner := transfer.Owner{Pact: l.config.Pact.Name, Record: w.Intent.Record, System: w.System, Entry: child}
		content, err := l.config.Spool.Open(owner, file.Sum)
		if err != nil {
			return err
		}
		file.Content = content
		closers = append(closers, func(release bool) {
			_ = content.Close() // read-only
			if release {
				l.config.Spool.Release(owner, file.Sum)
			}
		})
		return nil
	}
	entry := &w.Write.Entry
	// The core supplies the file of a shortened text.
	if w.Write.Kind == connectors.WriteAddEntry && w.Write.Collection == connectors.Attachments && entry.Content == nil {
		err = open(w.Entry, entry)
	}
	for i := 0; i < len(w.Files) && err == nil; i++ {
		err = open(w.Files[i], &entry.Files[i])
	}
	return closeFiles, err
}

// send returns exactly one result per write.
func (l *Writer) send(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	failAll := func(class connectors.Class, message string) []connectors.WriteResult {
		err := &connectors.Error{Class: class, System: l.config.System, Op: "write", Message: message}
		return slices.Repeat([]connectors.WriteResult{{Err: err}}, len(writes))
	}
	sink, ok := l.config.Connector.(connectors.Sink)
	if !ok || len(writes) == 0 {
		return failAll(connectors.ClassInvalid, "the system is read-only")
	}
	l.config.Listed.expectRows()
	l.config.Reach.Begin()
	results := recording.Sink(sink).Write(ctx, writes)
	if len(results) != len(writes) {
		l.config.Reach.End(nil)
		return failAll(connectors.ClassAmbiguous, "the system returned the wrong number of results")
	}
	l.config.Reach.End(results[0].Err)
	l.config.Gate.Report(results[0].Err)
	if l.config.Report != nil {
		l.config.Report(results[0].Err)
	}
	errs := make([]*error, len(results))
	for i := range results {
		errs[i] = &results[i].Err
	}
	l.limit.ReportBatch(l.config.WriteBatch, errs)
	return results
}

// readBack sets Record in the results of the writes that took effect, may have, or found a changed
// record. If the read fails, the core requests another.
func (l *Writer) readBack(ctx context.Context, batch []*effect.Write, results []connectors.WriteResult, sel connectors.Selection) {
	var keys []connectors.Key
	var indexes []int
	for i := range results {
		class := connectors.ClassOf(results[i].Err)
		if class != "" {
			results[i].Record = nil
		}
		key := cmp.Or(batch[i].Write.Key, results[i].Key)
		needed := class == "" || class == connectors.ClassAmbiguous || class == connectors.ClassConflict
		if needed && key != "" && results[i].Record == nil {
			keys, indexes = append(keys, key), append(indexes, i)
		}
	}
	if len(keys) == 0 {
		return
	}
	for i, read := range ReadAll(ctx, l.config.Connector, keys, sel) {
		if read.Err == nil {
			results[indexes[i]].Record = &read.Record
		}
	}
}

func (l *Writer) inspect(ctx context.Context, batch []*effect.Write, results []connectors.WriteResult) {
	for i := range results {
		if connectors.ClassOf(results[i].Err) == connectors.ClassInvalid && l.config.Rejected != nil {
			l.config.Rejected(ctx, &batch[i].Write)
		}
		if rec := results[i].Record; rec != nil && l.config.Inspect != nil {
			l.config.Inspect(ctx, rec)
		}
	}
}

// isFailure reports whether a write's result belongs into the system's status. An invalid value does not:
// it either has a hold, which names its record, or is routine, like a person whom the system does not know.
func isFailure(kind connectors.WriteKind, fault *model.Fault) bool {
	if fault == nil || fault.Class == connectors.ClassInvalid {
		return false
	}
	return fault.Class != connectors.ClassNotFound || kind != connectors.WriteDelete
}

// report passes the results to the core.
func (l *Writer) report(batch []*effect.Write, results []connectors.WriteResult, faults []*model.Fault, calls string) error {
	ahead := ClockOffset(l.config.Connector)
	events := make([]func(int64) event.Event, len(batch))
	described := ""
	for i, w := range batch {
		result, fault := &results[i], faults[i]
		if isFailure(w.Write.Kind, fault) {
			l.config.Failures.Record(result.Err)
		}
		l.config.Listed.Invalidate(cmp.Or(w.Write.Key, result.Key))
		if fault == nil {
			l.config.Listed.noteReadBack(result.Record)
		}
		if i == 0 || !sameKeys(w.Write.Fields, batch[i-1].Write.Fields) || !sameKeys(w.Write.Deltas, batch[i-1].Write.Deltas) {
			described = describeCalls(calls, &w.Write)
		}
		calls := described
		events[i] = func(now int64) event.Event {
			return event.Written{
				NowMillis: now, System: w.System, Intent: w.Intent, Receipt: result.Receipt, Fault: fault,
				Record: result.Record, Deleted: result.Deleted, ClockAhead: ahead, Calls: calls,
			}
		}
	}
	return Report(l.config.Engine, events)
}

func sameKeys[V any](a, b map[string]V) bool {
	return maps.EqualFunc(a, b, func(V, V) bool { return true })
}

// describeCalls returns the requests of a write and the names of the fields that they carried, for
// the journal. The values are masked.
func describeCalls(calls string, w *connectors.Write) string {
	if calls == "" || len(w.Fields)+len(w.Deltas) == 0 {
		return calls
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(w.Fields)), maps.Keys(w.Deltas))
	slices.Sort(names)
	return calls + ", sent " + strings.Join(names, "=*** ") + "=***"
}

// Find looks up a correlation key and passes the result to the core.
func (l *Writer) Find(ctx context.Context, f effect.Find) error {
	var keys []connectors.Key
	err := error(&connectors.Error{
		Class: connectors.ClassInvalid, System: f.System, Op: "find",
		Message: "Entente cannot look up correlation keys",
	})
	if finder, ok := l.config.Connector.(connectors.Finder); ok {
		l.config.Gate.Wait(ctx)
		keys, err = finder.Find(ctx, f.Correlation)
		l.config.Gate.Report(err)
	}
	if ctx.Err() != nil {
		return nil
	}
	fault := model.FaultOf(err)
	return l.config.Engine.StepAll(func(now int64) event.Event {
		return event.Found{NowMillis: now, System: f.System, Intent: f.Intent, Keys: keys, Fault: fault}
	})
}

// withGracePeriod returns a context that ends grace after ctx does.
func withGracePeriod(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	call, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		retry.Sleep(call, grace)
		cancel()
	})
	return call, func() { stop(); cancel() }
}
