package servicenow

import (
	"context"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// SLAs and catalog variables are rows of other tables. They cost a call, so they are read only if a selection names
// them. They change without the record's revision, and are not in its audit.

// selectsRelated reports whether sel names an SLA or a variable.
func selectsRelated(t *table, sel connectors.Selection) bool {
	return len(selectedSLAs(t, sel))+len(selectedVariables(t, sel)) > 0
}

// fetchRelated adds the rows of the selected SLAs and variables to the records.
func (o *object) fetchRelated(ctx context.Context, t *table, records map[string]*stored, sel connectors.Selection) error {
	var qs []query
	var items []string
	for _, id := range lists.SortedKeys(records) {
		if item := records[id].row[variableOwner(t)]; isID(item) {
			items = append(items, item)
		}
	}
	if len(records) > 0 && len(selectedSLAs(t, sel)) > 0 {
		qs = append(qs, slaQuery(lists.SortedKeys(records)))
	}
	if len(items) > 0 && len(selectedVariables(t, sel)) > 0 {
		qs = append(qs, answerQuery(items))
	}
	results, err := o.getAll(ctx, qs...)
	if err != nil {
		return err
	}
	for i, q := range qs {
		if err := o.distribute(t, records, q, results[i]); err != nil {
			return err
		}
	}
	return nil
}

// setRelated sets the selected SLAs and variables. A value whose row an ACL may hide is unknown, not empty.
func setRelated(rec *connectors.Record, t *table, s *stored, sel connectors.Selection) {
	for _, name := range selectedSLAs(t, sel) {
		if v := slaValue(name, s.slas); !v.IsNull() || !s.slasHidden {
			rec.Fields[name] = v
		}
	}
	_, ownerKnown := s.row[variableOwner(t)]
	for _, name := range selectedVariables(t, sel) {
		if v, ok := variableValue(name, s.answers); ok && ownerKnown && (!s.answersHidden || len(answersTo(name, s.answers)) > 0) {
			rec.Fields[name] = v
		}
	}
}

// relatedFeeds returns the feeds of the selected SLAs and variables.
func relatedFeeds(t *table, sel connectors.Selection) (feeds []feed) {
	if len(selectedSLAs(t, sel)) > 0 {
		feeds = append(feeds, feed{
			timeField: fieldUpdated, owner: "task",
			query: newQuery(tableSLAs, in("task."+fieldClass, t.classes...), "task", fieldUpdated, fieldModCount),
		})
	}
	if updated := tableAnswers + "." + fieldUpdated; len(selectedVariables(t, sel)) > 0 {
		feeds = append(feeds, feed{timeField: updated, owner: fieldRequestItem, ownerIn: variableOwner(t), query: query{
			table: tableOwnership, fields: []string{fieldRequestItem, updated, tableAnswers + "." + fieldModCount},
		}})
	}
	return feeds
}
