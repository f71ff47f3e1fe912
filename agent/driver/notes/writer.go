package notes

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	batchSize = 50
	// maxYield is how long links wait for a first load before one batch is written.
	maxYield     = time.Minute
	maxRetryWait = time.Hour
	// maxOutageWait is the longest wait after a failure of the whole system, so that notes and answers follow soon after its end.
	maxOutageWait = 20 * time.Second
)

// Object is a system that can be read and written. It may also be a connectors.Linker or a connectors.PairKeyWriter.
type Object interface {
	connectors.Object
	connectors.Source
	connectors.Sink
}

// CommandRunner is the type of Config.RunCommand.
type CommandRunner func(ctx context.Context, system string, ticket *connectors.Record, note *connectors.Entry, c notemark.Command) (string, error)

// Config configures the writer of one system. All fields are required.
type Config struct {
	Site   crdt.Site
	System string
	Pact   *pact.Pact
	Object Object
	Store  store.Store
	Gate   *systemio.AuthGate
	// IsDown reports whether the system's last poll has failed.
	IsDown func() bool
	// Core returns the core's current configuration.
	Core func() *model.Config
	// Keyring returns the current keyring.
	Keyring func() *keyring.Keyring
	// Settings and OnChange are the active binding's note settings and its notes for changes.
	Settings binding.Notes
	OnChange []binding.ChangeNote
	// Binding returns the active binding, adapted to the system's schema, and that schema. The
	// schema is nil until it is loaded.
	Binding func() (*binding.Binding, *connectors.Schema)
	// RunCommand runs the command in a note of a ticket, and returns the answer in CommonMark. It must be
	// idempotent, and return "" if the ticket has the answer already, or another note will be the answer. An error is temporary.
	RunCommand CommandRunner
	// History queries the hub for the versions of a field.
	History func(context.Context, wire.HistoryQuery) (wire.HistoryPage, error)
	// Delay is the debounce time of a note. Links are written once no record has been created for
	// this long.
	Delay time.Duration
	// AmbiguousWait is how long a note with an ambiguous result has to appear before it is retried.
	AmbiguousWait time.Duration
	Now           func() time.Time
	Log           *slog.Logger
}

// Writer writes the links and notes of one system, one call at a time. Its methods are
// safe for concurrent use. Except for Run, they do nothing on a nil Writer.
type Writer struct {
	config  Config
	caps    connectors.Capabilities
	started time.Time
	wake    chan struct{}

	// Only Run uses these.
	limiter       limiter
	backoff       retry.Backoff
	scanningLinks bool
	scanned       *connectors.Key // the position of that scan

	mu                       sync.Mutex
	links, edits             map[item]*queued
	rescanLinks, rescanEdits bool
	rescanSummaries          bool
	rescanCommands           bool
	scanning                 bool
	lastNewRecord            time.Time
	yieldingSince            time.Time
	writingKey               connectors.Key
	written                  chan struct{} // closed when the write to writingKey ends
}

// New returns a writer that starts by checking all records in the store. It makes no call before Run.
func New(c Config) *Writer {
	settings := c.Settings
	return &Writer{
		config: c, caps: c.Object.Capabilities(), started: c.Now(), wake: make(chan struct{}, 1),
		backoff: retry.Backoff{Min: c.Delay, Max: maxOutageWait},
		links:   map[item]*queued{}, edits: map[item]*queued{}, limiter: limiter{},
		rescanLinks: settings.Links || len(c.OnChange) > 0, rescanEdits: settings.Edits, rescanSummaries: settings.Edits,
		rescanCommands: true,
	}
}

// Run works until ctx ends, and then returns nil. It fails only if the store does.
func (w *Writer) Run(ctx context.Context) error {
	if err := w.registerRules(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if w.Pending() == 0 {
			select {
			case <-ctx.Done():
			case <-w.wake:
			}
			continue
		}
		progress, err := w.round(ctx)
		if err != nil {
			return err
		}
		if !progress {
			retry.Sleep(ctx, w.config.Delay/2)
		}
	}
	return nil
}

// round handles one batch, and reports whether there was anything to do.
func (w *Writer) round(ctx context.Context) (bool, error) {
	scanned, err := w.scan()
	if err != nil {
		return false, err
	}
	items := w.nextBatch()
	if len(items) == 0 {
		return scanned, nil
	}
	p := planner{Writer: w, caps: w.caps}
	if p.binding, p.schema = w.config.Binding(); p.schema != nil {
		p.caps.Audience = connectors.AudienceOf(w.caps, *p.schema)
	}
	var tasks []*task
	ready := false
	err = w.config.Store.View(func(tx store.Tx) (err error) {
		if ready, err = p.ready(tx); err != nil {
			return err
		}
		if ready {
			tasks, err = p.planAll(tx, items)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	return ready, w.execute(ctx, tasks, p.binding)
}

// ready reports whether the system may be written, and the store is up to date.
func (p *planner) ready(tx store.Tx) (bool, error) {
	_, paused, err := scan.GetPause(tx, p.config.System)
	if err != nil {
		return false, err
	}
	feed, err := localfeed.GetFeed(tx, p.config.Pact.Name)
	return !paused && feed.Ready() && p.schema != nil, err
}

// Wait blocks while the writer writes to the record key. The agent calls it before each of
// the core's writes, because some connectors identify a new comment as the account's latest.
func (w *Writer) Wait(key connectors.Key) {
	if w == nil || key == "" {
		return
	}
	w.mu.Lock()
	writing, written := w.writingKey == key, w.written
	w.mu.Unlock()
	if writing {
		<-written
	}
}

// lock keeps the core from writing to the record of t until unlock is called. The core
// commits a write before it calls Wait, so free is false if such a write has started.
func (w *Writer) lock(t *task) (unlock func(), free bool, err error) {
	written := make(chan struct{})
	w.mu.Lock()
	w.writingKey, w.written = t.key, written
	w.mu.Unlock()
	err = w.config.Store.View(func(tx store.Tx) error {
		_, paused, err := scan.GetPause(tx, w.config.System)
		if err != nil {
			return err
		}
		record := t.record
		if t.command != "" { // which may have linked the ticket
			if record, _, err = shadow.ByKey(tx, w.config.System, t.key); err != nil {
				return err
			}
		}
		open, err := intents.WriteOpen(tx, w.config.System, record)
		free = !paused && !open
		return err
	})
	return func() { close(written) }, free, err
}

// planner derives tasks from one state of the store and the binding.
type planner struct {
	*Writer
	binding *binding.Binding
	schema  *connectors.Schema
	caps    connectors.Capabilities // with the audience that the schema shows
}

// planAll returns the next task of each item, and removes or postpones those without one.
// An item stays queued after its task, because it may have another.
func (p *planner) planAll(tx store.Tx, items []item) ([]*task, error) {
	plan := map[itemKind]func(store.Tx, item) (*task, error){
		kindLinks: p.planLinks, kindConflicts: p.planConflicts, kindHold: p.planHold,
		kindUnapplied: p.planUnapplied, kindRemoteHolds: p.planRemoteHolds, kindRestricted: p.planRestricted,
		kindUnheard: p.planUnheard, kindChanges: p.planChanges, kindCommands: p.planCommand,
	}
	var tasks []*task
	for _, it := range items {
		t, err := plan[it.kind](tx, it)
		if err != nil {
			return nil, err
		}
		switch {
		case t == nil:
			p.finish(it)
		case t.early:
			p.postpone(it, p.config.Delay)
		default:
			t.item = it
			tasks = append(tasks, t)
		}
	}
	return tasks, nil
}

// ifPending returns t with its row, or nil if the ledger has an outcome for it.
func (p *planner) ifPending(tx store.Tx, t *task) (*task, error) {
	if err := p.loadRow(tx, t); err != nil {
		return nil, err
	}
	if t.row.Outcome != pending {
		return nil, nil
	}
	return t, nil
}

// synced returns the shadow of a record, or nil if it is not linked, not synced or held as a whole.
func (p *planner) synced(tx store.Tx, record crdt.RecordID) (*shadow.Record, error) {
	sh, linked, err := localfeed.Shadow(tx, p.config.System, record)
	if err != nil {
		return nil, err
	}
	if !linked || sh.State() != shadow.Synced {
		return nil, nil
	}
	_, held, err := waits.GetHold(tx, p.config.System, record, "")
	if held {
		return nil, err
	}
	return sh, err
}

func (p *planner) keyOf(record crdt.RecordID) crdt.Key {
	return crdt.Key{Pact: p.config.Pact.Name, Type: p.config.Pact.Record, Record: record}
}

// takesNotes reports whether notes may be written to the system.
func (p *planner) takesNotes() bool { return binding.TakesNotes(p.caps, p.binding.Notes()) }

// field returns the schema of a local field, or one with only its name.
func (p *planner) field(name string) connectors.FieldSchema {
	f, _ := p.schema.Field(name)
	f.Name = name
	return f
}
