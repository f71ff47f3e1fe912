package agent

import (
	"fmt"
	"maps"
	"sync/atomic"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/bound"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/revision"
)

// inForce is the binding of each system: what the file said, or what was applied
// since. Reading is safe for concurrent use; put is called by one at a time.
type inForce map[string]*atomic.Pointer[binding.Binding]

// loadBindings decides which bindings are in force: what was applied, unless the file
// was changed after that. It notes a changed file as a version of its own; changed
// names the systems whose records must be compared again.
func (a *Agent) loadBindings() (changed []string, err error) {
	a.bindings = inForce{}
	err = a.store.Update(func(tx store.Tx) error {
		for _, s := range a.config.Systems {
			b, renewed, err := a.loadBinding(tx, &s)
			if err != nil {
				return err
			}
			a.bindings[s.Name] = &atomic.Pointer[binding.Binding]{}
			a.bindings[s.Name].Store(b)
			if renewed {
				changed = append(changed, s.Name)
			}
		}
		return nil
	})
	return changed, err
}

func (a *Agent) loadBinding(tx store.Tx, s *System) (b *binding.Binding, changed bool, err error) {
	state, err := revision.StateOf(tx, s.Name)
	if err != nil {
		return nil, false, err
	}
	if state.Number == 0 || state.File != s.Binding.Revision() {
		file, source := s.Binding.Source()
		_, err := revision.Put(tx, s.Name, &revision.Version{
			Revision: s.Binding.Revision(), AtMillis: a.config.Now().UnixMilli(), File: file, Source: source,
		}, s.Binding.Revision())
		return s.Binding, state.Number > 0, err
	}
	v, err := revision.Get(tx, s.Name, state.Number)
	if err != nil || v.Revision == s.Binding.Revision() {
		return s.Binding, false, err
	}
	b, findings := binding.Load(v.File, v.Source, a.config.Pacts...)
	if b == nil {
		return nil, false, fmt.Errorf("system %s: the binding that was applied (version %d) does not fit the pact any more: %w; change %s, which then comes before it",
			s.Name, v.Number, findings[0], s.Binding.Name())
	}
	return b, false, nil
}

// binding returns the binding in force of a system, nil for an unknown one.
func (a *Agent) binding(system string) *binding.Binding {
	p := a.bindings[system]
	if p == nil {
		return nil
	}
	return p.Load()
}

// coreWith is the core's configuration with one binding replaced; nil replaces none.
func (a *Agent) coreWith(system string, b *binding.Binding) *model.Config {
	out := a.config.core()
	systems := maps.Clone(out.Systems)
	for name, s := range systems {
		use := a.binding(name)
		if name == system && b != nil {
			use = b
		}
		use, s.SchemaPending = a.forSystem(name, use)
		s.Binding, s.OnInitialSync, s.Brakes = bound.Adapt(use), model.InitialSyncPolicy(use.OnMeet(a.config.Site)), brakeLimits(use)
		s.OnDelete, s.KeepOutOfScope = model.DeletePolicy(use.OnDelete()), use.KeepsLeavers()
		s.ShareNumber, s.ShareHolds, s.Manual = use.SharesNumber(), use.SharesHolds(), use.Manual()
		systems[name] = s
	}
	out.Systems = systems
	return out
}

// compareAgain has the records of a system compared under the binding in force: now, or
// when its job has ended.
func (a *Agent) compareAgain(system, by string) error {
	return a.engine.Step(func(now int64) event.Event {
		return event.StartJobCommand{NowMillis: now, System: system, Kind: model.JobRebind, By: by}
	})
}
