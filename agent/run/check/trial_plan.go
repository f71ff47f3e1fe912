package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// trialText is the content of the trial record's long texts, of its comments and of its files.
	trialText = "Entente created this to test a sync. It can be deleted."
	// markLength is the room that a text needs for the mark and an edit of it.
	markLength = 40
)

// trialDay is the date of a trial record. It is past, so that it causes no reminder.
var trialDay = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// trialObject is a system whose writes can be read back.
type trialObject interface {
	connectors.Source
	connectors.Sink
	connectors.Discoverer
}

// side is one of the agent's systems in a trial.
type side struct {
	*spec.System
	// object is nil if the system cannot be both written and read.
	object trialObject
	schema connectors.Schema
	b      *binding.Binding // adapted to the schema
	pact   *pact.Pact       // the view for the record type
	// isOrigin means that a trial begins in this system.
	isOrigin bool
	// rec is the record as it was last read. It has no key until the record exists.
	rec connectors.Record
}

func openSide(ctx context.Context, c *spec.Config, system *spec.System) (*side, error) {
	system, err := load(ctx, system)
	if err != nil {
		return nil, err
	}
	s := &side{System: system, b: system.Binding, pact: c.Pact(system.Binding.Pact()).ViewFor(system.Binding.Record())}
	if s.object, _ = system.Object.(trialObject); s.object == nil {
		return s, nil
	}
	if s.schema, err = s.object.Discover(ctx); err != nil {
		return nil, err
	}
	s.b = s.b.ForSystem(s.schema, s.Capabilities())
	return s, nil
}

// withTrialAdvice sets the next step of a result about something that only a write can test, and returns the result.
func withTrialAdvice(p *adminv1.Problem, s *spec.System) *adminv1.Problem {
	p.Remedy = "after the first writes, look at the inbox"
	if s.Binding != nil && !s.Binding.SendsOnly() {
		p.Remedy, p.Command = "run a trial", []string{"doctor", "--trial", s.Name}
	}
	return p
}

func (s *side) creates() bool { return binding.CreatesRecords(s.b) }

// isTable reports whether the system can prove that a record was deleted.
func (s *side) isTable() bool {
	_, ok := s.Object.(connectors.AbsenceChecker)
	return ok
}

// local returns the only local field of f, unless the trial could not write it.
func (s *side) local(f crdt.Field) (local connectors.FieldSchema, ok bool) {
	if locals := s.b.Locals(f); len(locals) == 1 {
		local, ok = s.schema.Field(locals[0])
	}
	return local, ok && !local.ReadOnly && !local.Governed
}

// isFreeText reports whether the local field of f takes the mark.
func (s *side) isFreeText(f crdt.Field) bool {
	local, ok := s.local(f)
	return ok && (local.Kind == connectors.FieldText || local.Kind == connectors.FieldRichText) && (local.MaxLength == 0 || local.MaxLength >= markLength)
}

// statuses returns the field for the record's status, and the result of statusOrder. There are none without such a field.
func (s *side) statuses() (crdt.Field, []string) {
	for _, f := range s.pact.Fields {
		local, ok := s.local(f.Name)
		if choices := writableChoices(s.b, &f); ok && len(choices) > 0 && isStatus(s.b, f.Name, &local) {
			return f.Name, statusOrder(s.b, f.Name, choices, &local)
		}
	}
	return "", nil
}

// planTrials returns the trials of one record type, and the steps that explain the systems and types without one.
func planTrials(ctx context.Context, c *spec.Config, req TrialRequest) (trials []*trial, steps []*adminv1.Problem) {
	var types []crdt.Type
	for _, view := range c.Pact(req.Pact).Views() {
		if slices.ContainsFunc(systemsOf(c, req.Pact, view.Record), func(s *spec.System) bool { return req.System == "" || req.System == s.Name }) {
			types = append(types, view.Record)
		}
	}
	for i, record := range types {
		var reasons []*adminv1.Problem
		if trials, reasons = planType(ctx, c, systemsOf(c, req.Pact, record)); i == 0 || len(trials) > 0 {
			steps = reasons
		}
		if len(trials) > 0 {
			break
		}
	}
	if len(types) > 1 {
		step := skipped("", "the sync's other %d record types", len(types)-1)
		step.Remedy = "change a record of each, and look for it on the other side"
		steps = append(steps, step)
	}
	return trials, steps
}

func systemsOf(c *spec.Config, name crdt.Pact, record crdt.Type) (systems []*spec.System) {
	for i := range c.Systems {
		if b := c.Systems[i].Binding; b != nil && b.Pact() == name && b.Record() == record {
			systems = append(systems, &c.Systems[i])
		}
	}
	return systems
}

// planType returns a trial for each of the systems in which one can begin, and the reasons of the others.
func planType(ctx context.Context, c *spec.Config, systems []*spec.System) (trials []*trial, steps []*adminv1.Problem) {
	var sides []*side
	for _, system := range systems {
		s, err := openSide(ctx, c, system)
		if err != nil {
			return nil, []*adminv1.Problem{stepIn(system.Name, problem.Critical, phrase.Format("%s", describeError(err)), adviceFor(err))}
		}
		sides = append(sides, s)
	}
	for _, s := range sides {
		t, err := newTrial(c, s, sides)
		if s.isOrigin = err == nil; s.isOrigin {
			trials = append(trials, t)
		} else {
			steps = append(steps, skipped(s.Name, "a new record, because %v", err))
		}
	}
	for _, t := range trials { // each has records of its own
		t.origin = new(*t.origin)
		for i, s := range t.targets {
			t.targets[i] = new(*s)
		}
	}
	return trials, steps
}

// newTrial returns the trial that begins in origin, or the reason why there is none.
func newTrial(c *spec.Config, origin *side, sides []*side) (*trial, error) {
	switch {
	case origin.b.SendsOnly():
		return nil, errors.New("this system only sends, and is never written; a verification compares the real records")
	case origin.object == nil:
		return nil, errors.New("the system cannot be both written and read")
	case origin.b.Match() == "false" || !slices.ContainsFunc(origin.b.Fields(), origin.b.Sends):
		return nil, errors.New("this system shares no records of its own")
	case len(origin.pact.Members) == 1 && !slices.ContainsFunc(sides, func(s *side) bool { return s != origin && s.creates() }):
		return nil, errors.New("no other system receives new records")
	}
	plan, err := planRecord(c, origin)
	if err != nil {
		return nil, err
	}
	t := &trial{trialPlan: plan, origin: origin}
	for _, s := range sides {
		placement, problem := binding.NewIntake(s.b, false).Place(plan.shared, c.Site)
		if s != origin && s.creates() && (problem != nil || placement.Interest > model.Elsewhere) {
			t.targets = append(t.targets, s)
		}
	}
	for _, site := range origin.pact.Members {
		if site != c.Site {
			t.partners = append(t.partners, string(site))
		}
	}
	if len(t.targets)+len(t.partners) == 0 {
		return nil, errors.New("no other system would accept it")
	}
	return t, nil
}

// trialPlan has the values of a trial's record. They are all made up, because those of a real record could
// notify a customer or change a stock.
type trialPlan struct {
	site crdt.Site
	// mark is the text that identifies the record.
	mark string
	// shared has the values of the pact, and create the local ones.
	shared map[crdt.Field]value.Value
	create map[string]value.Value
	// texts are the fields that an edit may change, the best first.
	texts []crdt.Field
}

// planRecord chooses the values of a new record in s. The error states why there can be none.
func planRecord(c *spec.Config, s *side) (*trialPlan, error) {
	id, marked := randomHex(6), chooseMarked(c, s)
	if marked == "" {
		return nil, errors.New("it could not be marked: this system sends no free text, such as a title, that all its rules read")
	}
	p := &trialPlan{site: c.Site, mark: connectors.TrialText + id, shared: map[crdt.Field]value.Value{}, create: map[string]value.Value{}}
	status, statuses := s.statuses()
	for _, field := range s.pact.Fields {
		f := field.Name
		if len(s.b.Locals(f)) == 0 {
			continue
		}
		local, exists := s.schema.Field(s.b.Locals(f)[0])
		switch choices := writableChoices(s.b, &field); {
		case !exists || local.ReadOnly || local.Governed:
		case f == marked && field.Type == pact.TypeEmail:
			p.shared[f] = value.Text(p.mark + "@example.com")
		case f == marked:
			p.shared[f] = value.Text(p.mark)
			if !slices.Contains(s.pact.Key, f) {
				p.texts = slices.Insert(p.texts, 0, f)
			}
		case f == status:
			if !s.b.UsesTransitions(f) {
				p.shared[f] = value.Text(statuses[0])
			}
		case slices.Contains(choices, "draft"): // a store would offer the product otherwise
			p.shared[f] = value.Text("draft")
		case len(choices) > 0 && (local.Required || field.Required || isPriority(&local)):
			p.shared[f] = value.Text(priorityOrder(s.b, f, choices, &local)[0]) // a high priority may page somebody
		case field.Type == pact.TypeRichText:
			p.shared[f], p.texts = value.Text(trialText), append(p.texts, f)
		case f == "last_name" && field.Type == pact.TypeText:
			p.shared[f], p.texts = value.Text("Trial"), append(p.texts, f)
		case local.Required || field.Required && !field.Exact:
			v, ok := madeUp(&field, &local, id)
			if ok {
				p.shared[f] = v
			} else if local.Required {
				return nil, fmt.Errorf("no value can be made up for the required field %s", local.Name)
			}
		}
	}
	maps.Copy(p.create, s.b.OnCreate())
	for f, v := range p.shared {
		writes, _ := s.b.Put(f, v, nil) // the system's default takes the place of a value that does not convert
		maps.Insert(p.create, writes.All())
	}
	return p, satisfyMatch(s.b, p.create)
}

// satisfyMatch adds the label that a binding's match asks for to the values of a create. It fails unless the record
// would then satisfy the match, and have its mark.
func satisfyMatch(b *binding.Binding, create map[string]value.Value) error {
	rec := &connectors.Record{Fields: map[string]value.Value{}}
	for _, name := range b.Selection().Fields {
		rec.Fields[name] = create[name]
	}
	if field, label := binding.MissingLabel(b, rec); field != "" {
		create[field] = connectors.SetOf(append(connectors.Elements(create[field]), label))
		rec.Fields[field] = create[field]
	}
	if matches, _ := b.InScope(b.WithNumberAndURL(rec).Fields); !matches {
		return errors.New("made-up values do not satisfy the match " + b.Match())
	}
	if !rec.IsTrial() {
		return errors.New("the rules would remove its mark")
	}
	return nil
}

// chooseMarked returns the field for the mark, or "". Another binding of the same records must read it too, so that it
// leaves the record alone.
func chooseMarked(c *spec.Config, s *side) (best crdt.Field) {
	bestRank := 0
	for _, field := range s.pact.Fields {
		local, _ := s.local(field.Name)
		isText := (field.Type == pact.TypeText || field.Type == pact.TypeEmail) && !field.IsForeignKey() && local.Kind == connectors.FieldText
		if !isText || !s.b.Sends(field.Name) || !s.isFreeText(field.Name) || local.NoCreate || !isReadByAll(c, s.b, local.Name) {
			continue
		}
		rank := 1
		for _, good := range []bool{field.Required, local.Required, slices.Contains([]crdt.Field{"title", "name", "email"}, field.Name)} {
			if good {
				rank++
			}
		}
		if rank > bestRank {
			best, bestRank = field.Name, rank
		}
	}
	return best
}

// isReadByAll reports whether a local field is read by every binding that may see the records of b.
func isReadByAll(c *spec.Config, b *binding.Binding, local string) bool {
	return !slices.ContainsFunc(c.Systems, func(s spec.System) bool {
		other := s.Binding
		if other == nil || other.Connection() != b.Connection() || other.Object() != b.Object() {
			return false
		}
		isNeighbor := slices.ContainsFunc(s.Neighbors, func(n binding.Neighbor) bool { return n.System() == b.System() && n.Apart == "" })
		return (isNeighbor || maps.Equal(other.Scope(), b.Scope())) && !other.Selection().HasField(local)
	})
}

// madeUp returns a harmless value of a field. A text is unique, so that it cannot name an existing record.
func madeUp(f *pact.Field, local *connectors.FieldSchema, id string) (value.Value, bool) {
	switch {
	case f.IsForeignKey():
	case f.Type == pact.TypeText && f.Pattern == "":
		return value.Text(id[:min(len(id), cmp.Or(local.MaxLength, len(id)), cmp.Or(f.MaxLength, len(id)))]), true
	case f.Type == pact.TypeEmail:
		return value.Text(id + "@example.com"), true
	case f.Type == pact.TypeNumber, f.Type == pact.TypeDecimal, f.Type == pact.TypeCounter:
		return value.Int(0), true
	case f.Type == pact.TypeBool:
		return value.Bool(false), true
	case f.Type == pact.TypeDate:
		return value.Date(trialDay), true
	case f.Type == pact.TypeDateTime:
		return value.Millis(trialDay.UnixMilli()), true
	case f.Type == pact.TypeJSON && f.Name == "schedule": // as in the pact event
		return value.Map(map[string]value.Value{"start": value.Text("2000-01-01")}), true
	}
	return value.Null(), false
}

// writableChoices returns the values of an enum that the binding can write.
func writableChoices(b *binding.Binding, f *pact.Field) []string {
	return lists.Without(f.Values, func(choice string) bool {
		_, p := b.Put(f.Name, value.Text(choice), nil)
		return p != nil
	})
}

func isPriority(local *connectors.FieldSchema) bool {
	return len(local.Categories[connectors.CategoryNormal])+len(local.Categories[connectors.CategoryLow]) > 0
}

func isStatus(b *binding.Binding, f crdt.Field, local *connectors.FieldSchema) bool {
	return b.UsesTransitions(f) || len(local.Categories[connectors.CategoryOpen]) > 0 || f == "status" && len(local.Categories) == 0 && b.Record() == "ticket"
}

// inCategories returns the choices whose local values are in the categories, in the order of those.
func inCategories(b *binding.Binding, f crdt.Field, choices []string, local *connectors.FieldSchema, categories ...connectors.Category) (found []string) {
	for _, category := range categories {
		for _, choice := range choices {
			writes, _ := b.Put(f, value.Text(choice), nil) // writableChoices has tried it
			if local.CategoryOf(mapping.StatusText(writes.Get(local.Name))) == category {
				found = append(found, choice)
			}
		}
	}
	return found
}

// priorityOrder returns the choices from the lowest to the highest.
func priorityOrder(b *binding.Binding, f crdt.Field, choices []string, local *connectors.FieldSchema) []string {
	return append(inCategories(b, f, choices, local, connectors.CategoryLow, connectors.CategoryNormal), choices...)
}

// statusOrder returns the statuses of an ordinary life, up to the first that ends it.
func statusOrder(b *binding.Binding, f crdt.Field, choices []string, local *connectors.FieldSchema) []string {
	ends := inCategories(b, f, choices, local, connectors.CategoryDone, connectors.CategoryClosed, connectors.CategoryCanceled)
	if len(ends) == 0 {
		return choices
	}
	return append(inCategories(b, f, choices, local, connectors.CategoryOpen, connectors.CategoryInProgress, connectors.CategoryWaiting), ends[0])
}
