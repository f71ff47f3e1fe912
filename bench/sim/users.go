package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// userAction creates or changes a record in sys.
func (w *world) userAction(sys *system) {
	keys := sys.editableKeys()
	if len(keys) == 0 || len(keys) < 4 && w.rng.IntN(8) == 0 {
		w.create(sys)
		return
	}
	w.changeRecord(place{sys, keys[min(w.rng.IntN(len(keys)), w.rng.IntN(len(keys)))]}) // older records are edited more often
}

// changeRecord makes a random change to a record as a user.
func (w *world) changeRecord(p place) {
	sys := p.system
	rec, _ := sys.mem.Get(p.key)
	w.sendWebhook(p)
	if w.plan.Policies.ScopeChanges && w.rng.IntN(10) == 0 {
		w.toggleScope(p, &rec)
		return
	}
	if w.plan.Policies.References && w.rng.IntN(6) == 0 {
		w.setParent(p, &rec)
		return
	}
	if w.plan.Assignees && w.rng.IntN(4) == 0 {
		w.assign(p)
		return
	}
	if w.plan.CommentEdits && w.rng.IntN(4) == 0 {
		w.editComment(p, &rec)
		return
	}
	switch w.rng.IntN(16) {
	case 12, 13:
		w.changeLabels(p, &rec)
	case 14, 15:
		w.changeStock(p, &rec)
	case 0, 1:
		w.addComment(p)
	case 2:
		w.set(p, sys.profile.Status, oneOf(w, sys.profile.Statuses))
	case 3:
		w.set(p, sys.profile.Priority, oneOf(w, sys.profile.Priorities))
	case 4:
		w.rareChange(p, &rec)
	case 5:
		w.editTexts(p, &rec, sys.profile.Title, sys.profile.Description)
	case 6, 7:
		w.editTexts(p, &rec, sys.profile.Title)
	default:
		w.editTexts(p, &rec, sys.profile.Description)
	}
}

// decorate surrounds a marker with text that normalizers change.
func (w *world) decorate(id string) string {
	t := []string{id, "About " + id, "  " + id + " \n", "**" + id + "** is bold", "One\n* " + id + "\n", "\r\nTwo\r\n" + id}
	return oneOf(w, t)
}

func (w *world) create(sys *system) {
	title, description := w.truth.newMarker(), w.truth.newMarker()
	fields := map[string]value.Value{
		sys.profile.Title: value.Text(title), sys.profile.Description: value.Text(w.decorate(description)), sys.profile.Status: sys.profile.Statuses[0],
		sys.profile.Stock: value.Int(initialStock),
	}
	if w.rng.IntN(3) == 0 {
		delete(fields, sys.profile.Description)
	}
	if w.plan.FollowUp == scenario.RecordMove {
		fields[scenario.KeyField] = value.Text(fmt.Sprint("thing ", w.truth.creates))
	}
	parent := w.pickParent(sys)
	if parent != "" {
		fields[sys.profile.Parent] = value.Text(string(parent))
	}
	p := place{sys, sys.mem.Create(userName, sys.applyUndeclared(fields), time.Time{})}
	if parent != "" {
		w.truth.parentEdits = append(w.truth.parentEdits, parentEdit{p, parent})
	}
	w.truth.edits = append(w.truth.edits, edit{marker: title, place: p, field: sys.profile.Title})
	if _, filled := fields[sys.profile.Description]; filled {
		w.truth.edits = append(w.truth.edits, edit{marker: description, place: p, field: sys.profile.Description})
	}
	w.truth.changes++
	w.truth.creates++
	w.sendWebhook(p)
	w.logf(p, "user creates %v", fields)
}

// editTexts changes the named text fields in one save.
func (w *world) editTexts(p place, rec *connectors.Record, names ...string) {
	writes := map[string]value.Value{}
	for _, name := range names {
		saw := marker(rec.Fields[name])
		for _, other := range markers(rec.Fields[name]) { // a text from a three-way merge has several markers
			if other != saw {
				w.truth.seen[other] = true
			}
		}
		if name == p.system.profile.Description && w.rng.IntN(10) == 0 {
			w.truth.seen[saw] = true
			writes[name] = value.Null()
			continue
		}
		id := w.truth.newMarker()
		w.truth.edits = append(w.truth.edits, edit{id, saw, p, name})
		text := w.decorate(id)
		if name == p.system.profile.Title {
			text = strings.Join(strings.Fields(text), " ")
		} else if w.plan.Policies.Conflict == pact.PolicyMerge && w.rng.IntN(2) == 0 {
			text = rec.Fields[name].AsText() + "\n" + text
		}
		writes[name] = value.Text(text)
	}
	w.save(p, writes)
}

func (w *world) save(p place, writes map[string]value.Value) {
	w.truth.changes += len(writes)
	w.must("edit", p.system.mem.Edit(userName, p.key, p.system.applyUndeclared(writes), time.Time{}))
	w.logf(p, "user saves %v", writes)
}

func (w *world) set(p place, name string, v value.Value) { w.save(p, map[string]value.Value{name: v}) }

// oneOf returns a random element.
func oneOf[T any](w *world, list []T) T { return list[w.rng.IntN(len(list))] }

// rareChange sets the due date, an unmapped priority or the unbound field, or deletes the record.
func (w *world) rareChange(p place, rec *connectors.Record) {
	switch w.rng.IntN(4) {
	case 0:
		day := time.Date(2026, 3, 1+w.rng.IntN(28), 0, 0, 0, 0, time.UTC)
		w.set(p, p.system.profile.Due, value.Date(day))
	case 1:
		w.set(p, p.system.profile.Priority, p.system.profile.UnmappedPriority)
	case 2:
		s := w.truth.newSecret()
		w.truth.unboundValues[p] = s
		w.set(p, p.system.profile.Unbound, value.Text(s))
	default:
		if !w.inFollowUp {
			w.remove(p, rec)
		}
	}
}

func (w *world) remove(p place, rec *connectors.Record) {
	for _, name := range p.system.textFields() {
		for _, id := range markers(rec.Fields[name]) {
			w.truth.seen[id] = true
		}
	}
	w.truth.deleted[p] = true
	w.must("delete", p.system.mem.Delete(p.key))
	w.logf(p, "user deletes the record")
}

// userName is the author of all user changes.
const userName = "jane"
