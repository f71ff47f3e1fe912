package servicenow

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The answer to a catalog item's question is a row of sc_item_option, which a row of sc_item_option_mtom assigns to a
// requested item. It is the text field variable_NAME.
const (
	variablePrefix = "variable_"

	tableQuestions = "item_option_new"
	tableAnswers   = "sc_item_option"
	tableOwnership = "sc_item_option_mtom"

	fieldRequestItem = "request_item"
	answerValue      = tableAnswers + ".value"
	answerName       = tableAnswers + "." + tableQuestions + ".name"
	answerType       = tableAnswers + "." + tableQuestions + ".type"

	maxAnswerLength = 4000
)

// omittedTypes are the types of variables that only lay out the form, masked ones, and attachments.
var omittedTypes = []string{"11", "12", "14", "15", "17", "19", "20", "24", "25", "32", "33"}

// variableOwner returns the field that has the sys_id of the requested item, or "" if the table has no variables.
func variableOwner(t *table) string {
	switch {
	case slices.Contains(t.lineage, "sc_req_item"):
		return fieldID
	case slices.Contains(t.lineage, "sc_task"):
		return fieldRequestItem
	}
	return ""
}

func isVariable(t *table, name string) bool {
	return strings.HasPrefix(name, variablePrefix) && variableOwner(t) != "" && !t.has(name)
}

// selectedVariables returns the variables that sel names.
func selectedVariables(t *table, sel connectors.Selection) []string {
	return lists.Filter(sel.Fields, func(name string) bool { return isVariable(t, name) })
}

// variableField describes a variable. A catalog task shows those of its requested item, which has other tasks too.
func variableField(t *table, name string) schema.Field {
	return schema.Field{Codec: textCodec(maxAnswerLength), FieldSchema: connectors.FieldSchema{
		Name: name, Kind: connectors.FieldText, MaxLength: maxAnswerLength, Custom: true, NoCreate: true, ReadOnly: variableOwner(t) != fieldID,
	}}
}

// discoverVariables returns the variables of all catalog items, or none if the account may not list them.
func (o *object) discoverVariables(ctx context.Context, t *table) ([]connectors.FieldSchema, error) {
	if variableOwner(t) == "" {
		return nil, nil
	}
	rows, err := o.getRows(ctx, newQuery(tableQuestions, "active=true", "name", "question_text", "type"))
	if err != nil && !httpx.IsDenied(err) {
		return nil, err
	}
	byName := map[string]connectors.FieldSchema{}
	for _, r := range rows {
		if f := variableField(t, variablePrefix+r["name"]).FieldSchema; r["name"] != "" && isVariable(t, f.Name) && !slices.Contains(omittedTypes, r["type"]) {
			f.Label = r["question_text"]
			byName[f.Name] = f
		}
	}
	return slices.Collect(maps.Values(byName)), nil
}

func answerQuery(items []string) query {
	return newQuery(tableOwnership, in(fieldRequestItem, items...), fieldRequestItem, tableAnswers, answerName, answerType, answerValue)
}

// answersTo returns the rows of a requested item that belong to a variable. Two variable sets may use one name.
func answersTo(name string, rows []row) []row {
	return lists.Without(rows, func(r row) bool {
		return variablePrefix+r[answerName] != name || slices.Contains(omittedTypes, r[answerType])
	})
}

// variableValue returns null for a variable that the item lacks. ok is false if the name is ambiguous.
func variableValue(name string, rows []row) (v value.Value, ok bool) {
	answers := answersTo(name, rows)
	if len(answers) != 1 {
		return value.Null(), len(answers) == 0
	}
	return schema.Text(unescapeValue(answers[0][answerValue])), true
}

// updateWithVariables updates the record's own fields, and then its variables.
func (o *object) updateWithVariables(ctx context.Context, t *table, w connectors.Write) error {
	columns, variables := map[string]value.Value{}, map[string]value.Value{}
	for name, v := range w.Fields {
		if isVariable(t, name) {
			variables[name] = v
		} else {
			columns[name] = v
		}
	}
	w.Fields = columns
	if err := o.update(ctx, t, w); err != nil { // it also checks the scope
		return err
	}
	if len(variables) == 0 {
		return nil
	}
	name, err := o.writeVariables(ctx, t, w.Key, variables)
	return httpx.StepFailed(err, name, len(w.Fields)+len(variables) > 1)
}

// writeVariables returns the name of the variable at which it stopped.
func (o *object) writeVariables(ctx context.Context, t *table, key connectors.Key, variables map[string]value.Value) (string, error) {
	names := lists.SortedKeys(variables)
	if variableField(t, names[0]).ReadOnly {
		return names[0], o.Invalid("", "the variable belongs to the requested item, so it is read-only here")
	}
	rows, err := o.getRows(ctx, answerQuery([]string{string(key)}))
	if err != nil {
		return names[0], connectors.NotWritten(err)
	}
	rows = slices.DeleteFunc(rows, func(r row) bool { return r[fieldRequestItem] != string(key) })
	for _, name := range names {
		if err := o.writeVariable(ctx, variableField(t, name), answersTo(name, rows), variables[name]); err != nil {
			return name, err
		}
	}
	return "", nil
}

func (o *object) writeVariable(ctx context.Context, f schema.Field, answers []row, v value.Value) error {
	raw, err := f.Encode(v)
	switch {
	case err != nil:
		return o.Invalid(f.Name, err.Error())
	case len(answers) == 0 && v.IsNull():
		return nil
	case len(answers) != 1 || !isID(answers[0][tableAnswers]):
		return o.Invalid(f.Name, fmt.Sprintf("the requested item has %d variables with this name, want 1; only an order from the catalog gives it variables", len(answers)))
	}
	path := tablePath + httpx.Path(tableAnswers, answers[0][tableAnswers])
	after, err := o.save(ctx, httpx.Patch("update "+tableAnswers, path, map[string]any{"value": raw}), "value")
	if err != nil {
		return err
	}
	if sent, _ := raw.(string); after["value"] == answers[0][answerValue] && normalize(after["value"]) != normalize(sent) {
		return o.discarded(f.Name)
	}
	return nil
}
