package run

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Drivers are the parts of an agent that its systems use.
type Drivers struct {
	Engine *engine.Engine
	Spool  *transfer.Spool
	// Wake makes the core run at a time. It must not block.
	Wake func(atMillis int64)
	Hubs service.Hubs
	// Context returns a context that ends when the agent stops. It is called only while the agent runs.
	Context func() context.Context
	// RunCommand is called only while the agent runs.
	RunCommand notes.CommandRunner
}

// Connect creates the drivers of the running systems.
func (set *Systems) Connect(d Drivers) {
	set.drivers = d
	for _, s := range set.Running {
		set.buildDrivers(s)
	}
}

// buildDrivers creates the poller, the writer and the note writer of a system.
func (set *Systems) buildDrivers(s *System) {
	c, hub := set.config, set.drivers.Hubs.Of(s.Pact.Name)
	listed, slots := &systemio.ListedRecords{}, make(chan struct{}, s.config.Concurrency)
	selection := func() connectors.Selection { return set.readSelection(s) }
	_, mirrored := s.Source.(*systemio.Mirror)
	s.Reach, s.Lag = systemio.NewReachability(c.Now, mirrored || s.AwaitStart), health.NewLag(s.Name, c.Now)
	readGate, readReach, writeReach := s.Gate, s.Reach, (*systemio.Reachability)(nil)
	if mirrored { // reading the mirror does not show that the system is up or that the credentials work
		readGate, readReach, writeReach = nil, nil, s.Reach
	}
	s.Failures, s.Streak = &systemio.Failures{Now: c.Now}, systemio.NewStreak(c.Now)
	s.lookedUp.TTL, s.lookedUp.Now = schemaInterval, c.Now
	var shadows systemio.Shadows
	if s.Capabilities().Table {
		shadows = engine.Shadows{Engine: set.drivers.Engine, System: s.Name}
	}
	s.Poller = systemio.NewPoller(systemio.PollerConfig{
		System: s.Name, Connector: s.Source, ReadBatch: s.Capabilities().ReadBatch, Select: selection, Poll: s.Poll, IdlePoll: s.IdlePoll,
		Engine: set.drivers.Engine, Cursors: engine.Queries{DB: set.store}, Now: c.Now, Log: c.Log, Failures: s.Failures, Gate: readGate, Reach: readReach, Listed: listed, Slots: slots,
		Pace: func() { set.paceListing(s.Pact.Name) }, AwaitRun: func(ctx context.Context) { set.awaitRun(ctx, s) },
		Inspect: func(ctx context.Context, rec *connectors.Record) {
			set.noteIncomplete(s, rec)
			set.learnValues(ctx, s, rec)
		},
		Explain: func(ctx context.Context, failure *connectors.Error) *connectors.Error {
			bound := *s.config
			bound.Binding = s.Binding
			return check.CompleteFailure(ctx, c, &bound, failure)
		},
		PageSize: s.Capabilities().PageSize, Summarize: s.summaryFields, Past: set.pastOf(s), Shadows: shadows,
	})
	s.Writer = systemio.NewWriter(systemio.WriterConfig{
		System: s.Name, Pact: s.Pact, Connector: s.Source, WriteBatch: s.Capabilities().WriteBatch, Select: selection, Engine: set.drivers.Engine, Spool: set.drivers.Spool,
		Streak: s.Streak, Failures: s.Failures, Gate: s.Gate, Reach: writeReach, Listed: listed, Slots: slots,
		Large:         hub.Transfers,
		DailyQuota:    s.config.Connector.DailyQuota,
		CreateMissing: func() []string { return binding.CreateMissing(s.Binding) },
		Inspect:       func(ctx context.Context, rec *connectors.Record) { set.learnValues(ctx, s, rec) },
		Rejected:      func(ctx context.Context, w *connectors.Write) { set.learnFromRejection(ctx, s, w) },
		Outage:        s.Poller.Outage, Report: s.Poller.ReportWrite, AwaitRecord: func(key connectors.Key) { s.Notes.Wait(key) },
	})
	if object, ok := s.Object.(notes.Object); ok {
		s.Notes = notes.New(notes.Config{
			Core: set.drivers.Engine.Core, Site: c.Site, System: s.Name, Pact: s.Pact, Object: object, Store: set.store, Gate: s.Gate,
			Keyring:  func() *keyring.Keyring { return txn.StoredKeys(set.store, set.keyring.Load()) },
			Settings: s.Binding.Notes(), OnChange: binding.OnChange(s.Binding),
			Binding: func() (*binding.Binding, *connectors.Schema) { return s.WithSchema(s.Binding) },
			Delay:   min(max(s.Poll, 100*time.Millisecond), spec.DefaultPoll), AmbiguousWait: s.config.AmbiguousWait, Now: c.Now, Log: c.Log,
			RunCommand: set.drivers.RunCommand, History: hub.Uplink.History, IsDown: func() bool { return s.Poller.ListFailure() != nil },
		})
	}
}

// summaryFields is systemio.PollerConfig.Summarize.
func (s *System) summaryFields() []string {
	b := s.Binding
	fields := binding.MatchFields(b)
	switch {
	case len(s.Pact.Key) > 0: // every record is read, to index its natural key
		return nil
	case fields == nil && (b.Manual() || !s.config.BackfillBefore.IsZero()):
		fields = []string{}
	}
	if fields != nil && binding.SharesChildren(b) {
		fields = lists.Add(fields, b.Locals(model.Parent)[0])
	}
	return fields
}

// pastOf returns systemio.PollerConfig.Past.
func (set *Systems) pastOf(s *System) func() (*connectors.Query, bool, error) {
	if !s.Capabilities().TimeRanges {
		return nil
	}
	return func() (q *connectors.Query, ready bool, err error) {
		err = set.store.View(func(tx store.Tx) (err error) {
			q, ready, err = core.PastQuery(tx, set.drivers.Engine.Core(), s.Name)
			return err
		})
		return q, ready, err
	}
}

// PaceFeed delays a bulk of changes from a pact's feed while its systems are about to have room for them.
func (set *Systems) PaceFeed(pact crdt.Pact) {
	for _, s := range set.Running {
		if s.Pact.Name == pact {
			s.Writer.AwaitRoom(set.drivers.Context())
		}
	}
}

// paceListing delays a bulk of local changes while the hub is working off a pact's outbox. A long outbox
// costs more per op, and delays the edits that follow.
func (set *Systems) paceListing(pact crdt.Pact) {
	const opsMax, interval, checksMax = 6000, 5 * time.Millisecond, 40
	for range checksMax {
		state, err := store.Read(set.store, func(tx store.Tx) (outbox.State, error) { return outbox.GetState(tx, pact) })
		if err != nil || state.Len <= opsMax || !set.drivers.Hubs.IsConnected(pact) || !retry.Sleep(set.drivers.Context(), interval) {
			return // the next step reports a failing store
		}
	}
}

// readSelection returns the parts of a record that the core needs. While a job has a filter, that
// includes all fields, because the filter may use any.
func (set *Systems) readSelection(s *System) connectors.Selection {
	var job scan.Scan
	err := set.store.View(func(tx store.Tx) (err error) {
		job, _, err = scan.Get(tx, s.Name, model.JobSlot)
		return err
	})
	sel := s.Binding.Selection()
	if schema := s.Schema.Load(); schema != nil {
		sel.Abbreviate = binding.LargeValues{Binding: s.Binding}.Abbreviated(*schema)
	}
	if err != nil || job.Open() && job.Filter != "" {
		sel.Fields = nil
	}
	return sel
}

// maxHintsPerStep keeps the queue rows of one step within a transaction.
const maxHintsPerStep = 512

// Hint makes the systems of a connection read the hinted records, or poll if a
// hint names no record. It blocks until the hints are stored. Call it only while
// the agent runs.
func (set *Systems) Hint(connection string, hints []connectors.Hint) error {
	for _, c := range set.config.Systems {
		if c.Connection != connection {
			continue
		}
		s := set.Running[c.Name]
		partition := s.Capabilities().Partition
		var keys []connectors.Key
		revisions := map[connectors.Key]string{}
		for _, h := range hints {
			switch {
			case h.Partition != "" && partition != "" && !strings.EqualFold(h.Partition, partition): // for another system
			case h.Key == "":
				s.Poller.PollNow()
			case !slices.Contains(keys, h.Key):
				keys, revisions[h.Key] = append(keys, h.Key), h.Revision
			case revisions[h.Key] != h.Revision:
				revisions[h.Key] = "" // the hints disagree, and revisions cannot be ordered
			}
		}
		for part := range slices.Chunk(keys, maxHintsPerStep) {
			if err := set.drivers.Engine.Step(func(now int64) event.Event {
				return event.Hinted{NowMillis: now, System: s.Name, Keys: part, Revisions: revisions}
			}); err != nil {
				return err
			}
		}
	}
	return nil
}
