package sim

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// system is a simulated business system with its connector and binding.
type system struct {
	w       *world
	plan    *scenario.System
	profile *scenario.Profile
	agent   *agent
	name    string // in the agent's configuration
	binding *binding.Binding
	mem     *memory.System
	conn    *memory.Connector

	// lastRead has the markers of each text field in the last read that the core committed.
	lastRead      map[localField][]string
	created       map[string]crdt.RecordID // the record of each create, by correlation key
	writes        int                      // write calls
	refusedWrites int                      // write calls that were rejected as invalid
	failedWrites  int                      // write calls that returned an error
}

type localField struct {
	key   connectors.Key
	field string
}

func newSystem(w *world, p *scenario.System, name string, seed uint64) *system {
	sys := &system{
		created: map[string]crdt.RecordID{},
		w:       w, plan: p, profile: scenario.Profiles()[p.Profile], name: name,
		binding: w.config.Bindings[p.Profile], lastRead: map[localField][]string{},
	}
	sys.mem = memory.New(memory.Config{
		Name: name, Capabilities: &p.Caps, Schema: sys.profile.Schema(), Seed: seed, EntryCorrelation: p.EntryCorrelation,
		Tombstones: p.Caps.DeleteEvidence && w.seed%5 == 1,
		Faults:     slices.Concat(p.Quirks, p.Faults),
		Now:        func() time.Time { return time.UnixMilli(w.nowMillis).Add(p.Skew).UTC() },
	})
	sys.conn = sys.mem.Connector()
	return sys
}

// String returns the name of the system in traces.
func (sys *system) String() string { return string(sys.agent.site()) + "/" + sys.name }

// recordName returns the name of a record in traces.
func (sys *system) recordName(key connectors.Key) string { return fmt.Sprintf("%s#%s.", sys, key) }

// clockAhead returns how far the system's clock is ahead of the agent's.
func (sys *system) clockAhead() time.Duration {
	return sys.plan.Skew - time.Duration(sys.agent.clock()-sys.w.nowMillis)*time.Millisecond
}

// hint makes the agent read records, as a webhook does.
func (sys *system) hint(keys ...connectors.Key) {
	sys.agent.step(event.Hinted{NowMillis: sys.agent.clock(), System: sys.name, Keys: keys})
}

func (sys *system) read(key connectors.Key) task {
	return func() (task, *taskResult) {
		rec, err := sys.client().ReadOne(context.Background(), key)
		if err != nil {
			fault := *model.FaultOf(err)
			return nil, &taskResult{event: func(now int64) event.Event {
				return event.ReadFailed{NowMillis: now, System: sys.name, Key: key, Fault: fault}
			}}
		}
		ahead := sys.clockAhead()
		return nil, &taskResult{after: sys.rememberRead(&rec), event: func(now int64) event.Event {
			return event.Observed{NowMillis: now, System: sys.name, Record: rec, ClockAhead: ahead}
		}}
	}
}

// rememberRead returns a function that updates lastRead from rec.
func (sys *system) rememberRead(rec *connectors.Record) func() {
	return func() {
		for _, f := range sys.textFields() {
			sys.lastRead[localField{rec.Key, f}] = markers(rec.Fields[f])
		}
	}
}

// textFields returns the local fields whose edits the oracle tracks.
func (sys *system) textFields() []string { return []string{sys.profile.Title, sys.profile.Description} }

// write returns a task that makes a write and then usually reads the record back.
func (sys *system) write(e effect.Write) task {
	return func() (task, *taskResult) {
		sys.writes++
		if e.Write.Kind == connectors.WriteCreate && e.Write.Correlation != "" {
			sys.created[e.Write.Correlation] = e.Intent.Record
		}
		if sys.w.unlinkedPlace == (place{sys, e.Write.Key}) {
			sys.w.fail("authorization", []string{sys.recordName(e.Write.Key)}, "%s was written while unlinked", sys.recordName(e.Write.Key))
		}
		before, _ := sys.mem.Get(e.Write.Key)
		e.Write.Fields = sys.applyUndeclared(e.Write.Fields)
		receipt, err := sys.client().WriteOne(context.Background(), e.Write)
		sys.recordUnavoidableLosses(&e.Write, &before)
		fault := model.FaultOf(err)
		if sys.w.trace.Keep {
			sys.w.tracef("%s write %d: %+v, fault %+v", sys.recordName(e.Write.Key), e.Intent.ID, receipt, fault)
		}
		ahead := sys.clockAhead()
		var readBack *connectors.Record
		done := &taskResult{event: func(now int64) event.Event {
			return event.Written{
				NowMillis: now, System: e.System, Intent: e.Intent, Receipt: receipt, Fault: fault,
				Record: readBack, ClockAhead: ahead,
			}
		}}
		if fault != nil {
			sys.failedWrites++
			if fault.Class == connectors.ClassInvalid {
				sys.refusedWrites++
			}
		}
		key := cmp.Or(e.Write.Key, receipt.Key)
		sys.w.sendWebhook(place{sys, key})
		rejected := fault != nil && fault.Class != connectors.ClassAmbiguous && fault.Class != connectors.ClassConflict
		if key == "" || rejected || sys.w.faultOccurs(true, 8) { // the last case skips the read-back at random
			return nil, done
		}
		return func() (task, *taskResult) {
			if rec, err := sys.client().ReadOne(context.Background(), key); err == nil {
				readBack = &rec
				done.after = sys.rememberRead(readBack)
			}
			return nil, done
		}, nil
	}
}

// recordUnavoidableLosses records the edits whose loss no agent could prevent: a write without
// compare-and-set overwrote an edit that the agent had not read, and the system keeps no history of
// it.
func (sys *system) recordUnavoidableLosses(w *connectors.Write, before *connectors.Record) {
	deletes := w.Kind == connectors.WriteDelete
	if w.Kind != connectors.WriteUpdate && !deletes || sys.mem.Capabilities().Conditional && (w.IfRevision != "" || sys.alwaysHasRevision()) {
		return
	}
	for _, f := range sys.textFields() {
		for _, m := range markers(before.Fields[f]) {
			if _, present := w.Fields[f]; (present && !sys.hasHistory(f) || deletes) && !slices.Contains(sys.lastRead[localField{w.Key, f}], m) {
				sys.w.truth.unavoidablyLost[m] = true
			}
		}
	}
}

// alwaysHasRevision reports whether every read returns a revision.
func (sys *system) alwaysHasRevision() bool {
	for _, f := range sys.plan.Faults {
		if f.Kind == memory.RevisionNull {
			return false
		}
	}
	return true
}

// hasHistory reports whether the system's history records every change of a field.
func (sys *system) hasHistory(field string) bool {
	c := &sys.plan.Caps
	return c.History && (c.HistoryFields == nil || slices.Contains(c.HistoryFields, field))
}

// listPage returns a task that lists one page for a sweep.
func (sys *system) listPage(e effect.List) task {
	return func() (task, *taskResult) {
		page, err := sys.conn.List(context.Background(), e.Cursor, 0)
		return nil, &taskResult{event: func(now int64) event.Event {
			return event.ScanListed{NowMillis: now, System: sys.name, Scan: e.Scan, Items: page.Items, Next: page.Next, More: page.More, Fault: model.FaultOf(err)}
		}}
	}
}

func (sys *system) find(e effect.Find) task {
	return func() (task, *taskResult) {
		keys, err := sys.conn.Find(context.Background(), e.Correlation)
		return nil, &taskResult{event: func(now int64) event.Event {
			return event.Found{NowMillis: now, System: sys.name, Intent: e.Intent, Keys: keys, Fault: model.FaultOf(err)}
		}}
	}
}

// normalize returns v as the system stores it in field, optionally after its automation has run.
func (sys *system) normalize(field string, v value.Value, withAutomation bool) value.Value {
	var faults []memory.Fault
	for _, f := range sys.plan.Quirks {
		if f.Kind == memory.Normalize || withAutomation && f.Kind == memory.Automation {
			faults = append(faults, memory.Fault{Kind: memory.Normalize, Field: f.Field, Form: f.Form})
		}
	}
	v = sys.applyUndeclared(map[string]value.Value{field: v})[field]
	s := memory.New(memory.Config{Schema: sys.profile.Schema(), Faults: faults})
	rec, _ := s.Get(s.Create(userName, map[string]value.Value{field: v}, time.Time{}))
	return rec.Fields[field]
}

// applyUndeclared applies the undeclared normalizer to fields. The declared ones run afterwards.
func (sys *system) applyUndeclared(fields map[string]value.Value) map[string]value.Value {
	v, present := fields[sys.profile.Description]
	if !present || len(sys.plan.Normalizer) == 0 {
		return fields
	}
	out := maps.Clone(fields)
	out[sys.profile.Description] = sys.plan.Normalizer.Apply(v)
	return out
}

// echoDetectable reports whether the agent can recognize its own writes to a field: the field has
// no undeclared normalizer, or it has a history.
func (sys *system) echoDetectable(field string) bool {
	return len(sys.plan.Normalizer) == 0 || field != sys.profile.Description || sys.hasHistory(field)
}

// records returns all records of the system that are not deleted.
func (sys *system) records() (all []connectors.Record) {
	for _, key := range sys.mem.Keys() {
		rec, _ := sys.mem.Get(key)
		all = append(all, rec)
	}
	return all
}

// hasHold reports whether a record has a hold with the given code.
func (sys *system) hasHold(id crdt.RecordID, code string) bool {
	return slices.ContainsFunc(load(sys.agent, waits.ListHolds, sys.name), func(h model.Hold) bool { return h.Record == id && h.Code == code })
}
