package run

import (
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/crdt"
)

// System is the runtime state of one configured system.
type System struct {
	service.System
	config *spec.System
	Writer *systemio.Writer

	// columns is the columnsOf the system when its schema was loaded.
	columns atomic.Pointer[string]
	// lookedUp has the unknown values for which the schema was loaded again.
	lookedUp cache.Map[string, struct{}]
	// fileChanged means that the binding file has changed since the agent last ran.
	fileChanged bool
	// behind means that the pact's feed may have been read without this system.
	behind bool
	// isNew means that the system has never run with this store.
	isNew bool
	// accountShared means that the log has a warning about edits under the agent's account.
	accountShared atomic.Bool
	// incomplete means that a record has lacked some of its comments or files since watchHidden last looked.
	incomplete atomic.Bool
	isOutdated atomic.Bool // the core lacks its schema

	source                    shadow.Source
	hasFormerLinks, hasTraces bool // when the system was loaded
}

// HandleNotice updates the counters, the lag and the notes of the system that a notice is about. It returns the notice
// for the log.
func (set *Systems) HandleNotice(e effect.Notice, counts *health.Activity) effect.Notice {
	s := set.Running[e.System]
	if s == nil {
		return e
	}
	s.countNotice(e.Kind, counts, set.config.Now)
	if took, measured := s.Lag.Handle(e); measured {
		set.config.Hooks.Metrics.ObserveLag(s.Pact.Name, s.Name, took)
	}
	s.Notes.HandleNotice(e)
	if e.Kind == effect.NoticeHoldOpened || e.Kind == effect.NoticeUnapplied {
		for _, other := range set.Running {
			if other != s && other.Pact.Name == s.Pact.Name {
				other.Notes.CheckRefusals()
			}
		}
	}
	if e.Kind == effect.NoticeSharedAccount {
		e.Repeated = s.accountShared.Swap(true)
	}
	return e
}

func (s *System) countNotice(kind effect.NoticeKind, counts *health.Activity, now func() time.Time) {
	switch kind {
	case effect.NoticeEdit, effect.NoticeShared:
		s.Sent.Add(1)
		counts.Add(s.Name, now(), 1, 0)
		s.LastSentMillis.Store(now().UnixMilli())
	case effect.NoticeUpdated, effect.NoticeCreated, effect.NoticeEntryWritten:
		s.Written.Add(1)
		counts.Add(s.Name, now(), 0, 1)
		s.LastWriteMillis.Store(now().UnixMilli())
	}
}

// MetricsScope returns the systems and the given pacts as the metrics need them.
func (set *Systems) MetricsScope(pacts []crdt.Pact) metrics.Scope {
	scope := metrics.Scope{Pacts: pacts, Systems: map[string]crdt.Pact{}}
	for name, s := range set.Running {
		scope.Systems[name] = s.Pact.Name
	}
	return scope
}

// Inherit continues the counters of the systems of an agent that has stopped.
func (set *Systems) Inherit(previous *Systems) {
	set.known = previous.known
	for name, s := range set.Running {
		if old := previous.Running[name]; old != nil {
			s.Sent.Store(old.Sent.Load())
			s.Written.Store(old.Written.Load())
			s.LastWriteMillis.Store(old.LastWriteMillis.Load())
			s.Hidden.Store(old.Hidden.Load())
			s.Lag = old.Lag
			s.Reach.Inherit(old.Reach)
			s.Streak.Inherit(old.Streak)
		}
	}
}
