package sim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// desk is one business system with its people and its connector.
type desk struct {
	w       *world
	plan    *deskPlan
	words   *vocabulary
	agent   *agent
	name    string // of the system in its agent's configuration
	binding *binding.Binding
	sys     *memory.System
	conn    *memory.Connector

	// read is what the core last took in of each record's fields, by marker.
	known  map[fieldAt][]string
	writes int // calls that were made
	doubts int // of these, with an unknown outcome
}

type fieldAt struct {
	key   connectors.Key
	field string
}

func newDesk(w *world, p *deskPlan, name string, seed uint64) *desk {
	d := &desk{
		w: w, plan: p, words: vocabularies()[p.vocabulary], name: name,
		binding: w.agreed.bindings[p.vocabulary], known: map[fieldAt][]string{},
	}
	d.sys = memory.New(memory.Config{
		Name: name, Capabilities: &p.caps, Schema: d.words.schema, Seed: seed, EntryCorrelation: p.commentKeys,
		Tombstones: p.caps.DeleteEvidence && w.seed%5 == 1,
		Faults:     append(append([]memory.Fault{}, p.standing...), p.faults...),
		Now:        func() time.Time { return time.UnixMilli(w.nowMillis).Add(p.skew).UTC() },
	})
	d.conn = d.sys.Connector()
	return d
}

// String names the system in traces.
func (d *desk) String() string { return string(d.agent.site()) + "/" + d.name }

// at names a record of the system in traces.
func (d *desk) at(key connectors.Key) string { return fmt.Sprintf("%s#%s.", d, key) }

// ahead is how far the system's clock is ahead of the agent's.
func (d *desk) ahead() time.Duration {
	return d.plan.skew - time.Duration(d.agent.clock()-d.w.nowMillis)*time.Millisecond
}

func (d *desk) heal() { d.sys.SetFaults(d.plan.standing...) }

func (d *desk) read(key connectors.Key) task {
	return func() (task, *answer) {
		rec, err := d.call().ReadOne(context.Background(), key)
		if err != nil {
			fault := *model.FaultOf(err)
			return nil, &answer{event: func(now int64) event.Event {
				return event.ReadFailed{NowMillis: now, System: d.name, Key: key, Fault: fault}
			}}
		}
		ahead := d.ahead()
		return nil, &answer{after: d.learns(&rec), event: func(now int64) event.Event {
			return event.Observed{NowMillis: now, System: d.name, Record: rec, ClockAhead: ahead}
		}}
	}
}

// learns notes what the core knows of a record once it has taken rec in.
func (d *desk) learns(rec *connectors.Record) func() {
	return func() {
		for _, f := range d.texts() {
			d.known[fieldAt{rec.Key, f}] = markers(rec.Fields[f])
		}
	}
}

// texts are the fields whose edits the oracle follows.
func (d *desk) texts() []string { return []string{d.words.title, d.words.description} }

// write makes a write, and then reads the record back, which may fail.
func (d *desk) write(e effect.Write) task {
	return func() (task, *answer) {
		d.writes++
		if d.w.apart == (place{d, e.Write.Key}) {
			d.w.fail("13 authorisation", []string{d.at(e.Write.Key)}, "%s is written, and was unlinked", d.at(e.Write.Key))
		}
		before, _ := d.sys.Get(e.Write.Key)
		e.Write.Fields = d.spelled(e.Write.Fields)
		receipt, err := d.call().WriteOne(context.Background(), e.Write)
		d.ranOver(&e.Write, &before)
		fault := model.FaultOf(err)
		if d.w.trace.keep {
			d.w.trace.logf(d.w.nowMillis, "%s write %d: %+v, fault %+v", d.at(e.Write.Key), e.Intent, receipt, fault)
		}
		ahead := d.ahead()
		var back *connectors.Record
		done := &answer{event: func(now int64) event.Event {
			return event.Written{
				NowMillis: now, System: e.System, Intent: e.Intent, Receipt: receipt, Fault: fault,
				Record: back, ClockAhead: ahead,
			}
		}}
		if fault != nil {
			d.doubts++
		}
		key := e.Write.Key
		if key == "" {
			key = receipt.Key
		}
		d.w.ring(place{d, key})
		if key == "" || fault != nil && fault.Class != connectors.ClassAmbiguous && fault.Class != connectors.ClassConflict ||
			d.w.stormy(true, 8) {
			return nil, done
		}
		return func() (task, *answer) {
			if rec, err := d.call().ReadOne(context.Background(), key); err == nil {
				back = &rec
				done.after = d.learns(back)
			}
			return nil, done
		}, nil
	}
}

// ranOver excuses what nothing can mend: a write without compare-and-set landed
// on an edit that the agent had not read, and the system keeps no history of it.
func (d *desk) ranOver(w *connectors.Write, before *connectors.Record) {
	deletes := w.Kind == connectors.WriteDelete
	if w.Kind != connectors.WriteUpdate && !deletes || d.sys.Capabilities().Conditional && (w.IfRevision != "" || d.revisions()) {
		return
	}
	for _, f := range d.texts() {
		for _, m := range markers(before.Fields[f]) {
			if _, named := w.Fields[f]; (named && !d.remembers(f) || deletes) && !slices.Contains(d.known[fieldAt{w.Key, f}], m) {
				d.w.truth.excuse(m)
			}
		}
	}
}

// revisions reports whether the system shows a revision at every look.
func (d *desk) revisions() bool {
	for _, f := range d.plan.faults {
		if f.Kind == memory.RevisionNull {
			return false
		}
	}
	return true
}

// remembers reports whether the system's history has every change of a field.
func (d *desk) remembers(field string) bool {
	if !d.plan.caps.History {
		return false
	}
	for _, f := range d.plan.caps.HistoryFields {
		if f == field {
			return true
		}
	}
	return d.plan.caps.HistoryFields == nil
}

// page answers the listing of a sweep.
func (d *desk) page(e effect.List) task {
	return func() (task, *answer) {
		page, err := d.conn.List(context.Background(), e.Cursor, 0)
		return nil, &answer{event: func(now int64) event.Event {
			return event.JobListed{NowMillis: now, System: d.name, Job: e.Job, Items: page.Items, Next: page.Next, More: page.More, Fault: model.FaultOf(err)}
		}}
	}
}

func (d *desk) find(e effect.Find) task {
	return func() (task, *answer) {
		keys, err := d.conn.Find(context.Background(), e.Correlation)
		return nil, &answer{event: func(now int64) event.Event {
			return event.Found{NowMillis: now, System: d.name, Intent: e.Intent, Keys: keys, Fault: model.FaultOf(err)}
		}}
	}
}

// normal is v as the system shows it once it stands in field; answered, as its
// automation leaves it.
func (d *desk) normal(field string, v value.Value, answered bool) value.Value {
	var faults []memory.Fault
	for _, f := range d.plan.standing {
		if f.Kind == memory.Normalize || answered && f.Kind == memory.Automation {
			faults = append(faults, memory.Fault{Kind: memory.Normalize, Field: f.Field, Form: f.Form})
		}
	}
	v = d.spelled(map[string]value.Value{field: v})[field]
	s := memory.New(memory.Config{Schema: d.words.schema, Faults: faults})
	rec, _ := s.Get(s.Create("somebody", map[string]value.Value{field: v}, time.Time{}))
	return rec.Fields[field]
}
