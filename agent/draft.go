package agent

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
)

// draft is a binding that runs read-only beside the one in force: it is shown what the
// core is about to take in, and what the two would do is compared.
type draft struct {
	kept    *plan.Beside
	binding *binding.Binding
	recent  plan.Recent // under the system's drafting
}

// loadDrafts takes up the drafts that ran before. One whose ground has changed ends.
func (a *Agent) loadDrafts() error {
	for name, s := range a.systems {
		var kept *plan.Beside
		if err := a.store.View(func(tx store.Tx) (err error) {
			kept, err = plan.BesideOf(tx, name)
			return err
		}); err != nil {
			return err
		}
		if kept == nil {
			continue
		}
		if b, err := a.loadDraft(kept.File, kept.Source); err == nil && !slices.Contains(a.changed, name) {
			s.draft.Store(&draft{kept: kept, binding: b})
			continue
		}
		a.config.Log.Warn("a draft is compared no more: the pact or the binding in force is another one", "system", name)
		if err := a.endDraft(name); err != nil {
			return err
		}
	}
	return nil
}

// TellDraft implements admin.Agent. A stop answers with all that was found.
func (a *Agent) TellDraft(v admin.DraftVerb) (admin.Draft, error) {
	switch v.Verb {
	case "start":
		return a.startDraft(&v)
	case "stop":
		all, err := a.Drafts()
		if i := slices.IndexFunc(all, func(d admin.Draft) bool { return d.System == v.System }); i >= 0 {
			return all[i], a.endDraft(v.System)
		}
		return admin.Draft{}, cmp.Or[error](err, planRefusal("plan.no_draft", http.StatusNotFound, fmt.Sprintf("no draft runs beside the binding of %q", v.System), "entente shadow status"))
	}
	return admin.Draft{}, fmt.Errorf("%w: no verb %q (known: start, stop)", admin.ErrInvalid, v.Verb)
}

func (a *Agent) startDraft(v *admin.DraftVerb) (admin.Draft, error) {
	kept := &plan.Beside{SinceMillis: a.config.Now().UnixMilli(), By: v.By, File: v.File, Source: []byte(v.Source)}
	b, err := a.loadDraft(kept.File, kept.Source)
	if err != nil {
		return admin.Draft{}, err
	}
	s, d := a.systems[b.System()], &draft{kept: kept, binding: b}
	s.drafting.Lock()
	defer s.drafting.Unlock()
	if err := a.store.Update(func(tx store.Tx) error { return plan.Begin(tx, b.System(), kept) }); err != nil {
		return admin.Draft{}, err
	}
	s.draft.Store(d)
	return a.showDraft(d, &plan.Comparison{}), nil
}

// endDraft forgets the draft of a system, if it has one.
func (a *Agent) endDraft(system string) error {
	s := a.systems[system]
	s.drafting.Lock()
	defer s.drafting.Unlock()
	s.draft.Store(nil)
	return a.store.Update(func(tx store.Tx) error { return plan.End(tx, system) })
}

// Drafts implements admin.Agent.
func (a *Agent) Drafts() ([]admin.Draft, error) {
	out := []admin.Draft{}
	err := a.store.View(func(tx store.Tx) error {
		for _, s := range a.config.Systems {
			if d := a.systems[s.Name].draft.Load(); d != nil {
				found, err := plan.Found(tx, s.Name)
				if err != nil {
					return err
				}
				out = append(out, a.showDraft(d, &found))
			}
		}
		return nil
	})
	return out, err
}

func (a *Agent) showDraft(d *draft, found *plan.Comparison) admin.Draft {
	return admin.Draft{
		Here: string(a.config.Site), System: d.binding.System(), File: d.kept.File, Revision: revisionText(d.binding), By: d.kept.By,
		Comparison: comparison(found, time.UnixMilli(d.kept.SinceMillis)),
	}
}

// compareRead shows a draft a record that was read, before the core takes it in.
func (a *Agent) compareRead(system string, rec connectors.Record, ahead time.Duration) {
	if a.systems[system].draft.Load() == nil {
		return
	}
	a.engine.Flush()
	read := event.Observed{System: system, Record: rec, ClockAhead: ahead}
	a.compare(system, rec.Key, func(tx store.Tx, cfg *model.Config, now int64) (dryrun.Result, error) {
		read.NowMillis = now
		return dryrun.PreviewChanges(tx, cfg, &read)
	})
}

// compareCreate shows a draft a record that is about to be created: no read comes before.
func (a *Agent) compareCreate(system string, intent model.IntentID) {
	a.compare(system, "", func(tx store.Tx, cfg *model.Config, now int64) (dryrun.Result, error) {
		id, err := intents.RecordOf(tx, intent)
		if err != nil {
			return dryrun.Result{}, err
		}
		return dryrun.PreviewCreate(tx, cfg, now, system, id)
	})
}

// compare notes what a system's draft and its binding make of one record. Nothing that
// goes wrong with a draft stops the agent.
func (a *Agent) compare(system string, key connectors.Key, preview func(store.Tx, *model.Config, int64) (dryrun.Result, error)) {
	s := a.systems[system]
	d := s.draft.Load()
	if d == nil {
		return
	}
	var drafted, now dryrun.Result
	at := a.config.Now().UnixMilli()
	err := a.store.View(func(tx store.Tx) (err error) {
		if drafted, err = preview(tx, a.coreWith(system, d.binding), at); err == nil {
			now, err = preview(tx, a.engine.Core(), at)
		}
		return err
	})
	key = cmp.Or(key, connectors.Key(now.Record.String()))
	edits := plan.Pair(key, at, &drafted, &now)
	s.drafting.Lock()
	defer s.drafting.Unlock()
	if err == nil && !now.Busy {
		edits = d.recent.News(key, edits)
	}
	if err == nil && len(edits) > 0 && s.draft.Load() == d {
		err = a.store.Update(func(tx store.Tx) error { return plan.Note(tx, system, edits) })
	}
	if err != nil {
		a.config.Log.Warn("a record was not compared under the draft", "system", system, "error", err)
	}
}

// comparison makes a comparison one for people.
func comparison(c *plan.Comparison, since time.Time) admin.Comparison {
	out := admin.Comparison{Since: since.UTC(), Edits: c.Edits}
	text := func(v plan.Verdict) *string {
		if v.Value.IsNull() && v.What != journal.Edited {
			return nil
		}
		return textOf(&v.Value)
	}
	for _, d := range c.Differences {
		first := &d.Examples[0]
		one := admin.Difference{
			Field: string(first.Field), Count: d.Count,
			Now:   admin.Verdict{What: string(first.Now.What), Code: first.Now.Code},
			Draft: admin.Verdict{What: string(first.Draft.What), Code: first.Draft.Code},
		}
		for _, e := range d.Examples {
			one.Examples = append(one.Examples, admin.EffectExample{Key: string(e.Key), At: time.UnixMilli(e.AtMillis).UTC(), From: text(e.Now), To: text(e.Draft)})
		}
		out.Differ += d.Count
		out.Differences = append(out.Differences, one)
	}
	return out
}
