package agent

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/revision"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// schemaInterval is how often the agent reloads the fields of a system.
const schemaInterval = time.Hour

// Codes of the reasons why a system is stopped.
const (
	codeMisfit    = "binding.misfit"
	codeOtherPact = "binding.other_pact"
	codeUnloaded  = "connector.not_started"
	codeWaiting   = "binding.waiting"
)

// loadBinding returns the active binding of a system: that of its file, which is stored as the next
// version if it is new. Only an agent without files can have another, which an operator has
// applied. If the system cannot run, loadBinding returns the reason instead.
func (a *Agent) loadBinding(tx store.Tx, s *system) (b *binding.Binding, stopped string, err error) {
	h, pacts := s.config.header(), a.config.Pacts
	if !h.HasPact(pacts) {
		return nil, describeWait(h, a.config.pact(h.Pact())), nil
	}
	owner, err := pactrows.PactOf(tx, s.config.Name)
	if err != nil {
		return nil, "", err
	}
	if owner != "" && owner != h.Pact() {
		return nil, fmt.Sprintf(codeOtherPact+": its stored links belong to pact %s, but %s names pact %s; give the binding a new system.name",
			owner, h.File(), h.Pact()), nil
	}
	state, err := revision.StateOf(tx, s.config.Name)
	if err != nil {
		return nil, "", err
	}
	misfit := fmt.Sprintf("does not fit version %d of pact %s", a.config.pact(h.Pact()).Version, h.Pact())
	fileKnown := state.Number > 0 && state.File == h.Revision()
	if state.Number > 0 {
		v, err := revision.Get(tx, s.config.Name, state.Number)
		if err != nil {
			return nil, "", err
		}
		p := a.config.pact(h.Pact())
		if last, _ := binding.LoadHeader(v.File, v.Source, binding.Sources{}); last != nil && last.Pact() == h.Pact() && last.RecordIn(p) != h.RecordIn(p) {
			return nil, fmt.Sprintf(codeOtherPact+": its stored links belong to records of type %s, but %s names the type %s; give the binding a new system.name",
				last.RecordIn(p), h.File(), h.RecordIn(p)), nil
		}
		if fileKnown && v.Revision != h.Revision() {
			applied, findings := s.config.compile(a.config.Site, v.File, v.Source, pacts)
			if applied == nil {
				stopped = fmt.Sprintf(codeMisfit+": the applied binding (version %d) %s: %v; edit %s, which then replaces it", v.Number, misfit, findings[0], h.File())
			}
			return applied, stopped, nil
		}
	}
	b, findings := s.config.fileBinding(a.config.Site, pacts)
	if b == nil {
		return nil, fmt.Sprintf(codeMisfit+": its binding %s: %v; the system starts when the file is corrected", misfit, yamlfile.Errors(findings)[0]), nil
	}
	if !fileKnown {
		s.fileChanged = state.Number > 0
		_, err = revision.Put(tx, s.config.Name, a.newVersion(b), h.Revision())
	}
	return b, "", err
}

// describeWait returns why a binding waits for its pact. active is nil if no version is active.
func describeWait(h *binding.Header, active *pact.Pact) string {
	if active != nil {
		return fmt.Sprintf(codeWaiting+": %s is for version %d of pact %s, but version %d is active; the system starts when all members have accepted that version",
			h.File(), h.PactVersion(), h.Pact(), active.Version)
	}
	return fmt.Sprintf(codeWaiting+": pact %s is not active (see entente pact show); the system starts when it is. "+
		"If the pact has not been created or accepted yet, one site runs entente pact invite and the other entente pact accept; "+
		"if it has ended, remove %s", h.Pact(), h.File())
}

// stoppedSystem is a configured system that does not run.
type stoppedSystem struct {
	name, why string
	header    *binding.Header
}

// stoppedSystems describes a.stopped. A pact that is not active can end without the agent being
// rebuilt, so that is checked on each call.
func (a *Agent) stoppedSystems() (all []*adminv1.AgentProblem) {
	for _, s := range a.stopped {
		if u := a.unloaded[s.name]; u != nil {
			s.why = *u.why.Load()
		}
		if h := s.header; a.config.isOver != nil && a.config.isOver(h.Pact()) {
			s.why = fmt.Sprintf(codeWaiting+": this agent no longer takes part in pact %s; remove %s", h.Pact(), h.File())
		}
		all = append(all, &adminv1.AgentProblem{Kind: adminv1.AgentProblem_KIND_SYSTEM_STOPPED, Subject: s.name, Message: "system " + s.name + " is stopped: " + s.why})
	}
	return all
}

// catchUp starts the work that changes of the configuration require. It must run before the uplink
// does. The feed is read again for a system that was not running, because the core queues a
// received change only for the running ones.
func (a *Agent) catchUp(s *system) error {
	if s.behind {
		if err := a.engine.Step(func(now int64) event.Event { return event.RereadFeed{NowMillis: now, Pact: s.Pact.Name} }); err != nil {
			return err
		}
		if err := a.store.Update(func(tx store.Tx) error { return pactrows.MarkCurrent(tx, s.Name, s.Pact.Name) }); err != nil {
			return err
		}
	}
	if !s.fileChanged {
		return nil
	}
	a.config.Log.Info("the binding file has changed; comparing all records under the new binding", "system", s.Name)
	return a.startRebind(s.Name, "")
}

func (a *Agent) newVersion(b *binding.Binding) *revision.Version {
	file, source := b.Source()
	return &revision.Version{Revision: b.Revision(), AtMillis: a.config.Now().UnixMilli(), File: file, Source: source}
}

// startRebind starts a job that compares all records of a system under its active
// binding. If the system has an unfinished job, the rebind follows it.
func (a *Agent) startRebind(system, by string) error {
	return a.engine.Step(func(now int64) event.Event {
		return event.StartJobCommand{NowMillis: now, System: system, Kind: model.JobRebind, By: by}
	})
}

// withSchema adapts b to the system's schema. If that is not loaded yet, it returns b and nil.
func (s *system) withSchema(b *binding.Binding) (*binding.Binding, *connectors.Schema) {
	schema := s.schema.Load()
	if schema == nil {
		return b, nil
	}
	return b.ForSystem(*schema, s.Capabilities()), schema
}

// watchSchema keeps the text formats and length limits of a system current until ctx
// ends. The core does not read or write the system before the first success, because it
// would misread texts.
func (a *Agent) watchSchema(ctx context.Context, s *system) {
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: 30 * time.Second}
	for {
		s.Gate.Wait(ctx)
		err := a.loadSchema(ctx, s)
		if ctx.Err() != nil {
			return
		}
		s.Gate.Report(err)
		wait := schemaInterval
		if fault := model.FaultOf(err); fault != nil {
			s.Failures.Record(err)
			a.config.Log.Warn("cannot load the system's fields; retrying", "system", s.Name, "error", err)
			wait = max(backoff.Next(), fault.RetryAfter)
		} else {
			backoff.Reset()
		}
		if !retry.Sleep(ctx, wait) {
			return
		}
	}
}

// loadSchema discovers the fields of a system and applies them to its binding. It does
// nothing for an object that is not a Discoverer.
func (a *Agent) loadSchema(ctx context.Context, s *system) error {
	d, ok := s.Object.(connectors.Discoverer)
	if !ok {
		return nil
	}
	schema, err := d.Discover(ctx)
	if err != nil {
		return err
	}
	if old := s.schema.Swap(&schema); !reflect.DeepEqual(old, &schema) {
		a.reconfigure()
	}
	return nil
}

// learnValues reloads the schema if a record has a status or a priority that an administrator has added
// since, so that the core maps it by its category. It does so at most once a schemaInterval for each
// value, because old records may have one that no longer exists.
func (a *Agent) learnValues(ctx context.Context, s *system, rec *connectors.Record) {
	schema := s.schema.Load()
	if schema == nil {
		return
	}
	for _, unknown := range s.Binding().UnknownValues(*schema, rec.Fields) {
		if _, err := s.lookedUp.Get(ctx, unknown, func(ctx context.Context) (struct{}, error) { return struct{}{}, a.loadSchema(ctx, s) }); err != nil {
			a.config.Log.Warn("cannot load the system's fields for a new status or priority", "system", s.Name, "error", err)
		}
	}
}

// reconfigure passes the current bindings and schemas to the core.
func (a *Agent) reconfigure() {
	a.configureMu.Lock()
	defer a.configureMu.Unlock()
	a.engine.Configure(a.coreConfig(nil))
	a.wakeTimer.schedule(a.config.Now().UnixMilli()) // work may have become possible in any system
}

// coreConfig returns a new configuration for the core. A candidate that is not nil
// replaces the active binding of its system.
func (a *Agent) coreConfig(candidate *binding.Binding) *model.Config {
	c := &a.config
	out := &model.Config{
		Site: c.Site, Agent: c.Name, JournalRetention: c.JournalRetention, JournalBytes: c.JournalBytes, MemberStoredBytes: c.MemberStoredBytes,
		Systems: map[string]model.System{}, Pacts: map[crdt.Pact]*pact.Pact{},
		Keyring: a.keyring.Load(), Seed: c.Recovery.Seed, Draining: a.draining.Load(),
		HeadInterval: c.HeadInterval, Failover: c.tenure != nil,
	}
	for _, p := range c.Pacts {
		out.Pacts[p.Name] = p
	}
	active := a.activeBindings()
	for name, s := range a.systems {
		b := s.Binding()
		if candidate != nil && candidate.System() == name {
			b = candidate
		}
		b, schema := s.withSchema(b)
		b = b.Isolate(c.Site, a.neighborsOf(s))
		limits := map[model.BrakeKind]int{}
		for kind, limit := range b.Brakes() {
			limits[model.BrakeKind(kind)] = limit
		}
		targets, _ := b.Targets(active) // checked by stopUnresolved, or for a candidate by its plan
		var neighbors []string
		for _, n := range s.config.Neighbors {
			neighbors = append(neighbors, n.System())
		}
		var excludes func(map[string]value.Value) bool
		if schema != nil { // otherwise the match would see markup
			excludes = b.Excludes
		}
		onExisting, linkBy := binding.OnExisting(b)
		out.Systems[name] = model.System{
			KeyTargets: binding.KeyTargets(b, active), OnExisting: onExisting, LinkBy: linkBy,
			Record: b.Record(), Targets: targets, Siblings: b.Siblings(active), Neighbors: neighbors, LinkOnly: b.LinkOnly(),
			Capabilities: s.Capabilities(), Concurrency: s.config.Concurrency, AmbiguousWait: s.config.AmbiguousWait,
			RefusalGrace:  refusalGracePolls * min(s.config.Poll, DefaultPoll),
			SweepInterval: s.config.Sweep, BackfillBefore: s.config.BackfillBefore, Filter: newJobFilter(b), SchemaPending: schema == nil,
			Binding: b, Brakes: limits, OnInitialSync: model.InitialSyncPolicy(b.OnInitialSync(c.Site)), OnDelete: b.OnDelete(), OnAutomation: b.OnAutomation(),
			KeepOutOfScope: b.KeepsOutOfScope(), ShareNumber: b.SharesNumber(), ShareHolds: b.SharesHolds(), Manual: b.Manual(), Excludes: excludes,
		}
	}
	return out
}

// neighborsOf returns the current bindings of a system's neighbors. One that does not run yet counts too,
// because it will share the records that match when it starts.
func (a *Agent) neighborsOf(s *system) (all []binding.Neighbor) {
	for _, n := range s.config.Neighbors {
		if running := a.systems[n.System()]; running != nil {
			n.Header = &running.Binding().Header
		}
		all = append(all, n)
	}
	return all
}

// newJobFilter returns an evaluator of job filters that caches the last compiled filter.
func newJobFilter(b *binding.Binding) model.Filter {
	var compiledSource string
	var compiled *binding.Filter
	return func(source string, local map[string]value.Value) (bool, *model.Problem) {
		if compiled == nil || compiledSource != source {
			f, err := binding.NewFilter(source)
			if err != nil {
				return false, &model.Problem{Code: "job.filter", Message: err.Error()}
			}
			compiledSource, compiled = source, f
		}
		return compiled.Passes(b, local)
	}
}
