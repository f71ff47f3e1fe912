package salesforce

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// histories is the relationship to the field history, such as CaseHistory.
const histories = "Histories"

var historyColumns = []string{"Id", "Field", "DataType", "OldValue", "NewValue", "CreatedDate", "CreatedById"}

// historyName returns the name of f in the history. A standard lookup loses its suffix Id.
func (f *field) historyName() string {
	if f.column.Type == "reference" {
		return strings.TrimSuffix(f.column.Name, "Id")
	}
	return f.column.Name
}

// changes converts history rows. It returns people as ids.
func (o *object) changes(m *metadata, rows []row) []connectors.Change {
	var changes []connectors.Change
	for _, r := range rows {
		for _, name := range o.scope.HistoryFields {
			f := m.fields[name]
			// A lookup has a second row, with names instead of ids.
			if f == nil || f.historyName() != r.text("Field") || f.column.Type == "reference" && r.text("DataType") != "EntityId" {
				continue
			}
			before, oldErr := f.decode(r["OldValue"])
			after, newErr := f.decode(r["NewValue"])
			if oldErr != nil || newErr != nil {
				continue // the field had another type then
			}
			changes = append(changes, connectors.Change{
				ID: r.id() + "/" + name, At: r.time("CreatedDate"), Actor: actorOf(r), Field: name, Old: before, New: after,
			})
		}
	}
	return changes
}

// actorOf returns the creator of a row, of whom only the id is known yet.
func actorOf(r row) connectors.Actor {
	return connectors.Actor{Person: connectors.Person{ID: r.text("CreatedById")}}
}

// checkHistory verifies that Salesforce records the values of the fields in
// Scope.HistoryFields, because the agent relies on that history being complete.
func (o *object) checkHistory(ctx context.Context, m *metadata) error {
	const op, key = "check field history", "scope.history_fields"
	if len(o.scope.HistoryFields) == 0 {
		return nil
	}
	rows, err := o.queryRows(ctx, op, selectFrom([]string{"QualifiedApiName", "IsFieldHistoryTracked"}, "FieldDefinition",
		"EntityDefinition.QualifiedApiName = "+quote(m.Name)))
	if err != nil {
		return err
	}
	for _, name := range o.scope.HistoryFields {
		var problem string
		switch f := m.fields[name]; {
		case f == nil:
			problem = "the object has no field %s that the user can see"
		case f.parts != nil || f.column.Length > 255:
			problem = "Salesforce does not record the values of %s; remove it from the setting"
		case !slices.ContainsFunc(rows, func(r row) bool {
			tracked := r.text("QualifiedApiName") // the parts of a name or an address are tracked as a whole
			return r.is("IsFieldHistoryTracked") && (tracked == f.column.Name || tracked == f.column.CompoundFieldName)
		}):
			problem = "history tracking is off for %s; turn it on, or remove the field from the setting"
		default:
			continue
		}
		return o.Rejected(op, key, fmt.Sprintf(problem, name))
	}
	return nil
}
