package run

import (
	"context"
	"sync"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
)

const reasonStartedPaused = "Entente was started paused"

// InitialPauses returns the pauses with which the agent starts.
func (set *Systems) InitialPauses() (all []event.PauseCommand) {
	isRestored := datadir.IsRestored(set.config.Dir)
	for _, s := range set.config.Systems {
		if s.AwaitStart {
			all = append(all, event.PauseCommand{System: s.Name, By: pausedBySetup, Reason: admin.ReasonAwaitStart})
		} else if isRestored && set.Running[s.Name].isNew {
			all = append(all, event.PauseCommand{System: s.Name, By: audit.ByAgent, Reason: admin.ReasonRestored})
		} else if by := set.config.PausedBy; by != "" && !set.known[s.Name] {
			all = append(all, event.PauseCommand{System: s.Name, By: by, Reason: reasonStartedPaused})
		}
	}
	return all
}

// CatchUp applies the changes of the configuration since the systems last ran. Call it after the core's first step,
// and before the uplinks start.
func (set *Systems) CatchUp() error {
	reread := map[crdt.Pact]bool{}
	for _, c := range set.config.Systems {
		if err := set.endSetupPause(&c); err != nil {
			return err
		}
		set.known[c.Name] = set.known[c.Name] || !c.AwaitStart
		if err := set.catchUp(set.Running[c.Name], reread); err != nil {
			return err
		}
	}
	if len(set.stopped) == 0 { // otherwise a system has yet to get its pause
		if err := datadir.SetRestored(set.config.Dir, false); err != nil {
			return err
		}
	}
	return set.store.Update(func(tx store.Tx) error {
		for _, s := range set.Running {
			source := s.source
			if len(source.Partners) == 0 && len(s.Pact.Key) > 0 { // rows and contacts from a system of this site are its own once the sync has ended
				source.Account = ""
			}
			if err := pactrows.MarkCurrent(tx, s.Name, source); err != nil {
				return err
			}
		}
		return nil
	})
}

// Start passes the background tasks of all systems to spawn.
func (set *Systems) Start(spawn func(func(context.Context) error)) {
	spawn(set.watchLag)
	spawn(func(ctx context.Context) error {
		var waiting sync.WaitGroup
		shared := sqlkit.WithMemo(ctx)
		for _, s := range set.Running {
			if s.AwaitStart {
				waiting.Go(func() { set.watchSchema(ctx, shared, s) })
			}
		}
		waiting.Wait()
		return nil
	})
	for _, s := range set.Running {
		if s.AwaitStart { // only a preview or a dry run reads its records; starting it replaces this agent
			continue
		}
		spawn(func(ctx context.Context) error { set.watchSchema(ctx, ctx, s); return nil })
		spawn(func(ctx context.Context) error { return set.runSchedule(ctx, s) })
		spawn(s.Poller.Run)
		spawn(func(ctx context.Context) error { return s.Poller.WatchScope(ctx, engine.Queries{DB: set.store}) })
		spawn(s.Poller.WatchDeletes)
		spawn(func(ctx context.Context) error { return systemio.WatchGuards(ctx, s.Poller) })
		spawn(s.Poller.RunPast)
		if s.Notes != nil {
			spawn(s.Notes.Run)
		}
		spawn(func(ctx context.Context) error { s.Poller.Watch(ctx); return nil })
		spawn(func(ctx context.Context) error { set.probe(ctx, s); return nil })
		spawn(func(ctx context.Context) error { set.watchHidden(ctx, s); return nil })
	}
	for _, conn := range set.config.Connections {
		spawn(func(ctx context.Context) error { set.watchTables(ctx, conn); return nil })
		spawn(func(ctx context.Context) error { set.watchKeptLog(ctx, conn); return nil })
		spawn(func(ctx context.Context) error { set.estimateRows(ctx, conn); return nil })
	}
	for _, s := range set.unloaded {
		spawn(func(ctx context.Context) error { set.awaitObject(ctx, s); return nil })
	}
}

// catchUp starts the work that changes of the configuration require. It must run before the uplink
// does. The feed is read again for a system that was not running, because the core queues a
// received change only for the running ones. reread has the pacts for which that is done.
func (set *Systems) catchUp(s *System, reread map[crdt.Pact]bool) error {
	if s.behind && !reread[s.Pact.Name] {
		reread[s.Pact.Name] = true
		if err := set.drivers.Engine.Step(func(now int64) event.Event { return event.RereadFeed{NowMillis: now, Pact: s.Pact.Name} }); err != nil {
			return err
		}
	}
	if !s.fileChanged || s.AwaitStart { // the latter has read no records yet
		return nil
	}
	set.config.Log.Info("the binding file has changed; comparing all records under the new binding", "system", s.Name)
	return set.drivers.Engine.Step(func(now int64) event.Event {
		return event.StartScanCommand{NowMillis: now, System: s.Name, Kind: model.Rebind, By: set.config.Hooks.Change.By}
	})
}

// pausedBySetup is the operator of the pause that System.AwaitStart causes.
const pausedBySetup = "setup"

// endSetupPause resumes a system that was paused by System.AwaitStart and no longer has it. If the
// agent was started paused, that pause takes its place.
func (set *Systems) endSetupPause(s *spec.System) error {
	var by string
	err := set.store.View(func(tx store.Tx) error {
		p, _, err := scan.GetPause(tx, s.Name)
		by = p.GetBy()
		return err
	})
	if err != nil {
		return err
	}
	if s.AwaitStart || by != pausedBySetup {
		return nil
	}
	return set.drivers.Engine.Step(func(now int64) event.Event {
		if set.config.PausedBy != "" && !set.known[s.Name] {
			return event.PauseCommand{NowMillis: now, System: s.Name, By: set.config.PausedBy, Reason: reasonStartedPaused}
		}
		return event.ResumeCommand{NowMillis: now, System: s.Name}
	})
}
