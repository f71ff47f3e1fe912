package agent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/jobs"
	"github.com/entente-sync/entente/agent/driver/authgate"
	"github.com/entente-sync/entente/agent/driver/mirror"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/driver/transfer/spool"
	"github.com/entente-sync/entente/agent/driver/writer"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
)

// openSystems creates the read and write loops of each system.
func (a *Agent) openSystems(files *spool.Spool) {
	c := &a.config
	a.gates = map[string]*authgate.Gate{}
	for _, conn := range c.Connections {
		a.gates[conn.Name] = authgate.New(conn.Secret)
	}
	for _, s := range c.Systems {
		if a.gates[s.Connection] == nil {
			a.gates[s.Connection] = authgate.New(connectors.Secret{})
		}
		caps, source := s.capabilities(), a.sourceOf(&s)
		failures, listed := &poller.Failures{Now: c.Now}, &poller.ListedRecords{}
		slots := make(chan struct{}, s.Concurrency)
		selection := func() connectors.Selection { return a.readSelection(s.Name) }
		readGate := a.gates[s.Connection]
		if _, mirrored := source.(*mirror.Object); mirrored {
			readGate = nil // reading the copy does not show that the credentials work
		}
		a.systems[s.Name] = &system{
			source: source, failures: failures,
			capture: poller.New(poller.Config{
				System: s.Name, Connector: source, ReadBatch: caps.ReadBatch, Select: selection, Poll: s.Poll, IdlePoll: s.IdlePoll,
				Engine: a.engine, Cursors: a.memory, Now: c.Now, Log: c.Log, OnRead: a.compareRead,
				Failures: failures, Gate: readGate, Listed: listed, Slots: slots,
			}),
			apply: writer.New(writer.Config{
				System: s.Name, Connector: source, WriteBatch: caps.WriteBatch, Select: selection, Engine: a.engine, Spool: files,
				Failures: failures, Gate: a.gates[s.Connection], Listed: listed, Slots: slots,
			}),
		}
	}
}

// sourceOf returns the system's object, or a mirror of it if it is write-only.
func (a *Agent) sourceOf(s *System) connectors.Source {
	if source, ok := s.Object.(connectors.Source); ok {
		return source
	}
	sink := s.Object.(connectors.Sink) // Config.Validate requires one of the two
	return mirror.New(s.Name, sink, s.Object.Capabilities(), a.store, func() []string { return a.binding(s.Name).Selection().Fields })
}

// readSelection returns the parts of a record that the core needs. A draft binding
// and the filter of a job may use any field.
func (a *Agent) readSelection(system string) connectors.Selection {
	if a.systems[system].draft.Load() != nil {
		return connectors.Selection{}
	}
	var job jobs.Job
	err := a.store.View(func(tx store.Tx) (err error) {
		job, _, err = jobs.Get(tx, system)
		return err
	})
	sel := a.binding(system).Selection()
	if err != nil || job.Open() && job.Filter != "" {
		sel.Fields = nil
	}
	return sel
}

// Hint makes the systems of a connection read the hinted records, or poll if a
// hint names no record. It blocks until the hints are stored. Call it only while
// Run is running.
func (a *Agent) Hint(connection string, hints []connectors.Hint) error {
	for _, s := range a.config.Systems {
		if s.Connection != connection {
			continue
		}
		partition := s.capabilities().Partition
		var keys []connectors.Key
		revisions := map[connectors.Key]string{}
		for _, h := range hints {
			switch {
			case h.Partition != "" && partition != "" && !strings.EqualFold(h.Partition, partition):
			case h.Key == "":
				a.systems[s.Name].capture.PollNow()
			case !slices.Contains(keys, h.Key):
				keys, revisions[h.Key] = append(keys, h.Key), h.Revision
			case revisions[h.Key] != h.Revision:
				revisions[h.Key] = "" // which one is newer is unknown
			}
		}
		if len(keys) == 0 {
			continue
		}
		if err := a.engine.Step(func(now int64) event.Event {
			return event.Hinted{NowMillis: now, System: s.Name, Keys: keys, Revisions: revisions}
		}); err != nil {
			return err
		}
	}
	return nil
}

// connectionNames returns the sorted names of the connections in use.
func (a *Agent) connectionNames() []string {
	var names []string
	for _, s := range a.config.Systems {
		names = append(names, s.Connection)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// connectionStatus returns the state of each connection.
func (a *Agent) connectionStatus() []admin.ConnectionStatus {
	var all []admin.ConnectionStatus
	for _, name := range a.connectionNames() {
		status := admin.ConnectionStatus{Connection: name, Webhooks: a.webhooks.Status(name)}
		if f := a.gates[name].Failure(); f != nil {
			status.Paused = &admin.Failure{At: f.Since.UTC(), Code: "system.unauthenticated", Message: describeAuthFailure(f)}
		}
		for _, c := range a.config.Connections {
			if reporter, ok := c.Connection.(connectors.QuotaReporter); ok && c.Name == name {
				if q, known := reporter.Quota(); known {
					status.Quota = &admin.Quota{Limit: q.Limit, Remaining: q.Remaining, ResetUnix: q.ResetUnix}
				}
			}
		}
		all = append(all, status)
	}
	return all
}

func describeAuthFailure(f *authgate.Failure) string {
	text := "authentication failed"
	if f.Status != 0 {
		text += fmt.Sprintf(" (HTTP %d)", f.Status)
	}
	return text + ": " + cmp.Or(f.Message, "the system rejected the credentials")
}
