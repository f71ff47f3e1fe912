package agent

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/activity"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	corejobs "github.com/entente-sync/entente/agent/core/jobs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/authgate"
	"github.com/entente-sync/entente/agent/driver/mirror"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/driver/writer"
	"github.com/entente-sync/entente/agent/keyring"
	"github.com/entente-sync/entente/agent/lag"
	"github.com/entente-sync/entente/agent/notes"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/status"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// system is the runtime state of one configured system.
type system struct {
	status.System
	config *System
	writer *writer.Loop

	binding atomic.Pointer[binding.Binding]   // the active binding: that of the file, or one applied since
	schema  atomic.Pointer[connectors.Schema] // nil until it is loaded
	// lookedUp has the unknown values for which the schema was loaded again.
	lookedUp cache.Map[string, struct{}]
	// fileChanged means that the binding file has changed since the agent last ran.
	fileChanged bool
	// behind means that the pact's feed may have been read without this system.
	behind bool
	// accountShared means that the log has a warning about edits under the agent's account.
	accountShared atomic.Bool
}

func (s *system) countNotice(kind effect.NoticeKind, counts *activity.Counts, now func() time.Time) {
	switch kind {
	case effect.NoticeEdit, effect.NoticeShared:
		s.Sent.Add(1)
		counts.Add(s.Name, now(), 1, 0)
	case effect.NoticeUpdated, effect.NoticeCreated, effect.NoticeEntryWritten:
		s.Written.Add(1)
		counts.Add(s.Name, now(), 0, 1)
		s.LastWriteMillis.Store(now().UnixMilli())
	}
}

// failing is an element of monitor.Scope.Failing.
func (s *system) failing() (polls, writes bool) {
	_, writes = s.Streak.Failing()
	return s.Poller.Failing() && s.Gate.Failure() == nil, writes
}

// loadSystems loads the active bindings, and creates the systems that can run and the
// authentication gates of their connections. It removes the others from a.config.Systems.
func (a *Agent) loadSystems() error {
	a.systems, a.gates = map[string]*system{}, map[string]*authgate.Gate{}
	a.loadObjects()
	a.configured = slices.Clone(a.config.Systems)
	if err := a.store.Update(a.selectSystems); err != nil {
		return err
	}
	a.config.Systems = slices.DeleteFunc(a.config.Systems, func(c System) bool { return a.systems[c.Name] == nil })
	for _, conn := range a.config.Connections {
		a.gates[conn.Name] = authgate.New(conn.Secret)
	}
	for _, s := range a.systems {
		c := s.config
		if a.gates[c.Connection] == nil {
			a.gates[c.Connection] = authgate.New(connectors.Secret{})
		}
		a.gates[c.Connection].Guard = a.checkLock
		s.Gate, s.Poll, s.IdlePoll = a.gates[c.Connection], c.Poll, c.IdlePoll
		s.System.System = &service.System{
			Name: c.Name, Connection: c.Connection, Pact: a.config.pact(c.header().Pact()).ViewFor(s.binding.Load().Record()),
			Object: c.Object, Capabilities: c.capabilities, Binding: s.binding.Load, AwaitStart: c.AwaitStart,
		}
		for _, n := range c.Neighbors {
			if hasSameKeys(c.header(), n.Header) {
				s.Neighbors = append(s.Neighbors, n.System())
			}
		}
		var readable bool
		if s.Source, readable = c.Object.(connectors.Source); !readable {
			sink := c.Object.(connectors.Sink) // Config.Validate requires one of the two
			s.Source = mirror.New(c.Name, sink, c.Object.Capabilities(), a.store, func() []string { return s.Binding().Selection().Fields })
		}
		if _, discovers := c.Object.(connectors.Discoverer); !discovers {
			s.schema.Store(&connectors.Schema{})
		}
	}
	return nil
}

// selectSystems adds each configured system to a.systems or a.stopped.
func (a *Agent) selectSystems(tx store.Tx) error {
	for _, c := range a.config.Systems {
		if c.isDeferred() {
			a.stopped = append(a.stopped, stoppedSystem{name: c.Name, header: c.header()}) // a.unloaded has the reason
			continue
		}
		s := &system{config: &c}
		b, why, err := a.loadBinding(tx, s)
		if err != nil {
			return err
		}
		if b == nil {
			level := slog.LevelWarn
			if strings.HasPrefix(why, codeWaiting) { // as at every first start
				level = slog.LevelInfo
			}
			a.config.Log.Log(context.Background(), level, "a system is stopped", "system", c.Name, "reason", why)
			a.stopped = append(a.stopped, stoppedSystem{c.Name, why, c.header()})
			continue
		}
		s.binding.Store(b)
		a.systems[c.Name] = s
		if s.behind, err = pactrows.IsBehind(tx, c.Name); err != nil {
			return err
		}
	}
	a.stopUnresolved()
	return pactrows.MarkBehind(tx, func(name string) bool { return a.systems[name] == nil })
}

// stopUnresolved stops the systems whose references no running system can resolve.
func (a *Agent) stopUnresolved() {
	for _, c := range a.config.Systems {
		s := a.systems[c.Name]
		if s == nil {
			continue
		}
		if _, findings := s.binding.Load().Targets(a.activeBindings()); len(findings) > 0 {
			why := fmt.Sprintf(codeMisfit+": %v; the system starts when that is corrected", findings[0])
			a.config.Log.Warn("a system is stopped", "system", c.Name, "reason", why)
			a.stopped = append(a.stopped, stoppedSystem{c.Name, why, c.header()})
			delete(a.systems, c.Name)
			a.stopUnresolved() // earlier systems may refer to this one
			return
		}
	}
}

// activeBindings returns the bindings of the running systems, sorted by system.
func (a *Agent) activeBindings() (all []*binding.Binding) {
	for _, name := range slices.Sorted(maps.Keys(a.systems)) {
		all = append(all, a.systems[name].binding.Load())
	}
	return all
}

// buildDrivers creates the poller, the writer and the note writer of a system.
func (a *Agent) buildDrivers(s *system) {
	c := &a.config
	listed, slots := &poller.ListedRecords{}, make(chan struct{}, s.config.Concurrency)
	selection := func() connectors.Selection { return a.readSelection(s) }
	_, mirrored := s.Source.(*mirror.Object)
	s.Reach, s.Lag = poller.NewReachability(c.Now, mirrored || s.AwaitStart), lag.New(s.Name, c.Now)
	readGate, readReach, writeReach := s.Gate, s.Reach, (*poller.Reachability)(nil)
	if mirrored { // reading the mirror does not show that the system is up or that the credentials work
		readGate, readReach, writeReach = nil, nil, s.Reach
	}
	s.Failures, s.Streak = &poller.Failures{Now: c.Now}, writer.NewStreak(c.Now)
	s.lookedUp.TTL, s.lookedUp.Now = schemaInterval, c.Now
	var shadows poller.Shadows
	if s.Capabilities().Table {
		shadows = shadowReader{a.engine, s.Name}
	}
	s.Poller = poller.New(poller.Config{
		System: s.Name, Connector: s.Source, ReadBatch: s.Capabilities().ReadBatch, Select: selection, Poll: s.Poll, IdlePoll: s.IdlePoll,
		Engine: a.engine, Cursors: storeReader{a.store}, Now: c.Now, Log: c.Log, Failures: s.Failures, Gate: readGate, Reach: readReach, Listed: listed, Slots: slots,
		Pace:     func() { a.paceListing(s.Pact.Name) },
		Inspect:  func(ctx context.Context, rec *connectors.Record) { a.learnValues(ctx, s, rec) },
		PageSize: s.Capabilities().PageSize, Summarize: s.summaryFields, Past: a.pastOf(s), Shadows: shadows,
	})
	s.writer = writer.New(writer.Config{
		System: s.Name, Pact: s.Pact, Connector: s.Source, WriteBatch: s.Capabilities().WriteBatch, Select: selection, Engine: a.engine, Spool: a.spool,
		Streak: s.Streak, Failures: s.Failures, Gate: s.Gate, Reach: writeReach, Listed: listed, Slots: slots,
		Large: func() (writer.LargeValues, binding.LargeValues) {
			return a.hubs.of(s.Pact.Name).transfers, attachmentReader{a.engine}.LargeValues(s.Name)
		},
		Outage: s.Poller.Outage, AwaitRecord: func(key connectors.Key) { s.Notes.Wait(key) },
	})
	if object, ok := s.Object.(notes.Object); ok {
		s.Notes = notes.New(notes.Config{
			Core: a.engine.Core, Site: c.Site, System: s.Name, Pact: s.Pact, Object: object, Store: a.store, Gate: s.Gate,
			Keyring:  func() *keyring.Keyring { return txn.StoredKeys(a.store, a.keyring.Load()) },
			Settings: func() binding.Notes { return s.Binding().Notes() },
			Binding:  func() (*binding.Binding, *connectors.Schema) { return s.withSchema(s.Binding()) },
			Delay:    min(max(s.Poll, 100*time.Millisecond), DefaultPoll), AmbiguousWait: s.config.AmbiguousWait, Now: c.Now, Log: c.Log,
		})
	}
}

// summaryFields is poller.Config.Summarize.
func (s *system) summaryFields() []string {
	b := s.Binding()
	switch fields := b.MatchFields(); {
	case len(s.Pact.Key) > 0: // every record is read, to index its natural key
		return nil
	case fields == nil && (b.Manual() || !s.config.BackfillBefore.IsZero()):
		return []string{}
	default:
		return fields
	}
}

// pastOf returns poller.Config.Past.
func (a *Agent) pastOf(s *system) func() (*connectors.Query, bool, error) {
	if !s.Capabilities().TimeRanges {
		return nil
	}
	return func() (q *connectors.Query, ready bool, err error) {
		err = a.store.View(func(tx store.Tx) (err error) {
			q, ready, err = core.PastQuery(tx, a.engine.Core(), s.Name)
			return err
		})
		return q, ready, err
	}
}

// paceFeed delays a bulk of changes from a pact's feed while its systems are about to have room for them.
func (a *Agent) paceFeed(pact crdt.Pact) {
	for _, s := range a.systems {
		if s.Pact.Name == pact {
			s.writer.AwaitRoom(a.ctx)
		}
	}
}

// paceListing delays a bulk of local changes while the hub is working off a pact's outbox. A long outbox
// costs more per op, and delays the edits that follow.
func (a *Agent) paceListing(pact crdt.Pact) {
	const opsMax, interval, checksMax = 6000, 5 * time.Millisecond, 40
	for range checksMax {
		var state outbox.State
		err := a.store.View(func(tx store.Tx) (err error) {
			state, err = outbox.GetState(tx, pact)
			return err
		})
		if err != nil || state.Len <= opsMax || !a.hubs.of(pact).uplink.Status().Connected || !retry.Sleep(a.ctx, interval) {
			return // the next step reports a failing store
		}
	}
}

// readSelection returns the parts of a record that the core needs. While a job has a filter, that
// includes all fields, because the filter may use any.
func (a *Agent) readSelection(s *system) connectors.Selection {
	var job corejobs.Job
	err := a.store.View(func(tx store.Tx) (err error) {
		job, _, err = corejobs.Get(tx, s.Name)
		return err
	})
	sel := s.Binding().Selection()
	if schema := s.schema.Load(); schema != nil {
		sel.Abbreviate = binding.LargeValues{Binding: s.Binding()}.Abbreviated(*schema)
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
// Run is running.
func (a *Agent) Hint(connection string, hints []connectors.Hint) error {
	for _, c := range a.config.Systems {
		if c.Connection != connection {
			continue
		}
		s := a.systems[c.Name]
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
			if err := a.engine.Step(func(now int64) event.Event {
				return event.Hinted{NowMillis: now, System: s.Name, Keys: part, Revisions: revisions}
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// notesLimitations returns a remark if the binding asks for notes that the system cannot show.
func notesLimitations(s *System) []string {
	settings := s.Binding.Notes()
	_, writable := s.Object.(notes.Object)
	if !writable || notes.CanComment(s.capabilities(), settings) || !s.Object.Capabilities().Collections[connectors.Comments].Add {
		return nil
	}
	const advice = "; the system has no internal comments (see notes.public in docs/guides/ticket-users.md)"
	_, native := s.Object.(connectors.Linker)
	switch {
	case settings.Links && !native && settings.LinkField == "":
		return []string{"users see no partner links and no notes about lost or held edits" + advice}
	case settings.Edits:
		return []string{"users see no notes about lost or held edits" + advice}
	}
	return nil
}

// hasSameKeys reports whether a local key means the same record in two bindings of one object. Two files or
// tables, for example, may use the same keys for different records.
func hasSameKeys(a, b *binding.Header) bool {
	place := func(h *binding.Header) map[string]any {
		scope := map[string]any{}
		for key, v := range h.Scope() {
			if !binding.IsQueryKey(key) {
				scope[key] = v
			}
		}
		return scope
	}
	return a.Connection() == b.Connection() && reflect.DeepEqual(place(a), place(b))
}
