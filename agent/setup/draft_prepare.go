package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Preparation is what a database lacks to sync a pact.
type Preparation struct {
	sqlschema.Script
	database *database
}

// SQL returns the statements as input for the database's command-line client.
func (p *Preparation) SQL() string { return sqlschema.Format(p.database.schema.Dialect, p.All()) }

// errOptional is wrapped by the error of Apply if only optional statements remain.
var errOptional = errors.New("the sync can start without the remaining statements")

// Apply runs the statements as the connection's user, and stops at the first that fails.
func (p *Preparation) Apply(ctx context.Context) error {
	reportStep(ctx, "running %d statements", len(p.All()))
	if err := p.database.Exec(ctx, p.Statements); err != nil {
		return err
	}
	if err := p.database.Exec(ctx, p.Optional); err != nil {
		return fmt.Errorf("%w; %w", err, errOptional)
	}
	return nil
}

// Prepare returns what the database lacks to sync p. It needs Options.Prepare. A record type that has a binding
// already is looked for where that says. other replaces Options.Other.
func (d *Source) Prepare(ctx context.Context, p *pact.Pact, other *sqlschema.Schema) (*Preparation, error) {
	db := d.database
	if db == nil {
		return nil, optionErrorf("from", "connection %s is not a database, so it has nothing to prepare", d.Name)
	}
	var listed []scaffold.Table
	for _, a := range db.listed {
		t := scaffold.Table{Record: crdt.Type(a.record), Scope: d.scopeOf(a.table)}
		for _, name := range a.children { // the account may not be able to describe them yet
			if child := db.schema.Table(tables.Name(db.schema, name)); child != nil {
				prefix := "children/" + t.ChildField(name)
				t.Scope[prefix+"/table"], t.Scope[prefix+"/parent"] = name, tables.ParentColumn(child, tables.Name(db.schema, a.table))
			}
		}
		listed = append(listed, t)
	}
	choices, _, err := d.choose(p, listed)
	if err != nil {
		return nil, err
	}
	if err := d.followBindings(p, choices); err != nil {
		return nil, err
	}
	places, err := d.locate(p, choices)
	if err != nil {
		return nil, err
	}
	return d.preparePlaces(ctx, places, choices, tables.Role{Site: d.role(), Other: other})
}

func (d *Source) preparePlaces(ctx context.Context, places []*tables.Place, choices map[crdt.Type]tables.Choice, role tables.Role) (_ *Preparation, err error) {
	reportStep(ctx, "finding out what %s lacks", d.Name)
	db := d.database
	out := &Preparation{database: db}
	if out.Script, err = tables.Prepare(ctx, db.Database, db.schema, places, role); err != nil {
		if _, called := errors.AsType[*connectors.Error](err); called {
			return nil, &SystemError{err}
		}
		return nil, optionErrorf("from", "%v", err)
	}
	for _, place := range places {
		if place.New || place.SendsOnly() {
			continue
		}
		layout, _, err := d.describe(ctx, d.existingScope(place, choices[place.View.Record]))
		if err != nil {
			return nil, err
		}
		if place.Before == nil {
			d.noteTable(place, layout)
		}
		for _, statement := range layout.TriggerSetup() {
			// Access has the grants that every table needs.
			isCovered := strings.HasPrefix(statement, "GRANT TRIGGER ") || strings.HasPrefix(statement, "GRANT ") && slices.Contains(out.Statements, statement)
			if !isCovered {
				out.Statements = append(out.Statements, statement)
			}
		}
	}
	out.Remarks = append(db.notes.Lines(), out.Remarks...)
	return out, nil
}

// existingScope returns the scope of a place's binding, if it has one, or else that of a new binding.
func (d *Source) existingScope(place *tables.Place, choice tables.Choice) map[string]string {
	if choice.Columns != nil {
		return choice.Scope
	}
	return d.bindingScope(place, choice.Scope)
}

// followBindings replaces the choices that name no table by those of the connection's bindings. The others get
// only their direction.
func (d *Source) followBindings(p *pact.Pact, choices map[crdt.Type]tables.Choice) error {
	neighbors, err := d.readNeighbors(p.Name)
	if err != nil {
		return err
	}
	for _, h := range neighbors.Bindings {
		choice, selected := choices[h.RecordIn(p)]
		if !selected || h.Pact() != p.Name || h.Connection() != d.Name {
			continue
		}
		if choice.Scope != nil {
			choice.Direction = h.Direction()
			choices[h.RecordIn(p)] = choice
			continue
		}
		choices[h.RecordIn(p)] = tables.Choice{Scope: h.Scope(), Direction: h.Direction()}
		if b, _ := h.Compile(p); b != nil { // doctor reports the findings
			choices[h.RecordIn(p)] = tables.ChoiceOf(b)
		}
	}
	return nil
}

// templateFor returns the template that gives a binding the direction, or else the default.
func templateFor(direction mapping.Direction) Template {
	all := Templates()
	return all[max(0, slices.IndexFunc(all, func(t Template) bool { return t.direction == direction }))]
}
