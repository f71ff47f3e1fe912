package run

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Systems is the systems of one agent. Create it with [LoadSystems], and then call [Systems.Connect]. Its exported fields do not
// change afterward.
type Systems struct {
	Running    map[string]*System
	Configured []spec.System                               // including the stopped ones
	Gates      map[string]*systemio.AuthGate               // by connection
	KeptLogs   map[string]*atomic.Pointer[adminv1.KeptLog] // by connection, like Gates

	config   *spec.Config
	store    store.Store
	drivers  Drivers
	stopped  []stoppedSystem            // the configured systems that do not run
	unloaded map[string]*unloadedSystem // the stopped systems whose connector has not started
	known    map[string]bool            // the systems that an agent of this process has started

	keyring     atomic.Pointer[keyring.Keyring]
	draining    atomic.Bool
	configureMu sync.Mutex // keeps a stale core configuration from replacing a newer one
}

// LoadSystems returns the systems of c, and removes those that cannot run from c.Systems. c must be valid and have its
// defaults.
func LoadSystems(c *spec.Config, db store.Store) (*Systems, error) {
	set := &Systems{Running: map[string]*System{}, Gates: map[string]*systemio.AuthGate{}, config: c, store: db, known: map[string]bool{}}
	set.KeptLogs = map[string]*atomic.Pointer[adminv1.KeptLog]{}
	set.keyring.Store(c.Keyring)
	set.loadObjects()
	dropDraftNeighbors(set)
	set.Configured = slices.Clone(c.Systems)
	if err := db.Update(set.selectSystems); err != nil {
		return nil, err
	}
	c.Systems = slices.DeleteFunc(c.Systems, func(s spec.System) bool { return set.Running[s.Name] == nil })
	for _, conn := range c.Connections {
		set.Gates[conn.Name] = systemio.NewAuthGate(conn.Secret)
	}
	for _, s := range set.Running {
		c := s.config
		if set.Gates[c.Connection] == nil {
			set.Gates[c.Connection] = systemio.NewAuthGate(connectors.Secret{})
		}
		set.KeptLogs[c.Connection] = &atomic.Pointer[adminv1.KeptLog]{}
		s.System = service.System{
			Name: c.Name, Connection: c.Connection, Pact: set.config.Pact(c.BindingHeader().Pact()).ViewFor(s.Binding.Record()),
			Connector: c.Connector.Name, Object: c.Object, Capabilities: c.Capabilities, Binding: s.Binding, AwaitStart: c.AwaitStart,
			Gate: set.Gates[c.Connection], Poll: c.Poll, IdlePoll: c.IdlePoll,
		}
		if s.ObjectType = c.BindingHeader().Object(); s.ObjectType == "" && len(c.Connector.Objects) > 0 {
			s.ObjectType = c.Connector.Objects[0]
		}
		for _, n := range c.Neighbors {
			if hasSameKeys(c.BindingHeader(), n.Header) {
				s.Neighbors = append(s.Neighbors, n.System())
			}
		}
		var readable bool
		if s.Source, readable = c.Object.(connectors.Source); !readable {
			sink := c.Object.(connectors.Sink) // Config.Validate requires one of the two
			s.Source = systemio.NewMirror(c.Name, sink, c.Object.Capabilities(), set.store, func() []string { return s.Binding.Selection().Fields })
		}
		if _, discovers := c.Object.(connectors.Discoverer); !discovers {
			s.Schema.Store(&connectors.Schema{})
		}
	}
	return set, db.View(set.loadSources)
}

// isDraft reports whether a system belongs to a setup that has neither been started nor an active pact. That is no sync yet.
func isDraft(set *Systems, s *spec.System) bool {
	return s.AwaitStart && set.config.Pact(s.BindingHeader().Pact()) == nil
}

// dropDraftNeighbors keeps the drafts from affecting the syncs of the same records.
func dropDraftNeighbors(set *Systems) {
	drafts := map[string]bool{}
	for i := range set.config.Systems {
		drafts[set.config.Systems[i].Name] = isDraft(set, &set.config.Systems[i])
	}
	set.config.Systems = slices.Clone(set.config.Systems) // the next agent may have their pacts
	for i, s := range set.config.Systems {
		set.config.Systems[i].Neighbors = lists.Without(s.Neighbors, func(n binding.Neighbor) bool { return drafts[n.System()] })
	}
}

// selectSystems adds each configured system to set.Running or set.stopped, except for the drafts.
func (set *Systems) selectSystems(tx store.Tx) error {
	withinCompany := ownersOf(set).WithinCompany(headersOf(set), set.config.Pacts)
	for _, c := range set.config.Systems {
		if isDraft(set, &c) {
			continue
		}
		if c.IsDeferred() {
			set.stopped = append(set.stopped, stoppedSystem{name: c.Name, header: c.BindingHeader()}) // set.unloaded has the reason
			continue
		}
		s := &System{config: &c}
		b, why, err := set.loadBinding(tx, s)
		if err != nil {
			return err
		}
		if reason := findUnseparable(&c, withinCompany); reason != "" && b != nil {
			b, why = nil, reason
		}
		if b == nil {
			level := slog.LevelWarn
			if strings.HasPrefix(why, spec.CodeWaiting) { // as at every first start
				level = slog.LevelInfo
			}
			set.config.Log.Log(context.Background(), level, "a system is stopped", "system", c.Name, "reason", why)
			set.stopped = append(set.stopped, stoppedSystem{c.Name, why, c.BindingHeader()})
			continue
		}
		s.Binding = b
		set.Running[c.Name] = s
		if s.behind, err = pactrows.IsBehind(tx, c.Name); err != nil {
			return err
		}
		last, err := pactrows.SourceOf(tx, c.Name)
		if err != nil {
			return err
		}
		s.isNew = last.Pact == ""
	}
	set.stopUnresolved()
	return pactrows.MarkBehind(tx, func(name string) bool { return set.Running[name] == nil })
}

// stopUnresolved stops the systems whose references no running system can resolve.
func (set *Systems) stopUnresolved() {
	active := set.activeBindings()
	for _, c := range set.config.Systems {
		s := set.Running[c.Name]
		if s == nil {
			continue
		}
		if _, findings := s.Binding.Targets(active); len(findings) > 0 {
			why := fmt.Sprintf(codeMisfit+": %v; the system starts when that is corrected", findings[0])
			set.config.Log.Warn("a system is stopped", "system", c.Name, "reason", why)
			set.stopped = append(set.stopped, stoppedSystem{c.Name, why, c.BindingHeader()})
			delete(set.Running, c.Name)
			set.stopUnresolved() // earlier systems may refer to this one
			return
		}
	}
}

// activeBindings returns the bindings of the running systems, sorted by system.
func (set *Systems) activeBindings() (all []*binding.Binding) {
	for _, name := range lists.SortedKeys(set.Running) {
		all = append(all, set.Running[name].Binding)
	}
	return all
}

// viewKeys has the keys of a scope that, like a query, only choose what a binding sees of the same records, or may do to them.
var viewKeys = []string{"cascades", "leads", "resolutions", "type"}

// hasSameKeys reports whether a local key means the same record in two bindings of one object. Two files or
// tables, for example, may use the same keys for different records.
func hasSameKeys(a, b *binding.Header) bool {
	place := func(h *binding.Header) map[string]string {
		scope := maps.Clone(h.Scope())
		maps.DeleteFunc(scope, func(key, _ string) bool { return binding.IsQueryKey(key) || slices.Contains(viewKeys, key) })
		return scope
	}
	return a.Connection() == b.Connection() && maps.Equal(place(a), place(b))
}
