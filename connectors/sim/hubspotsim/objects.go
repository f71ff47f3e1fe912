package hubspotsim

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// maxSearchResults is the offset beyond which a search fails.
const maxSearchResults = 10_000

type input struct {
	ID, ObjectWriteTraceID string
	Properties             map[string]string
	Associations           []linkInput
}

func (a *Account) list(c *call) (any, error) {
	limit, archived := int(min(cmp.Or(number(c.Param("limit")), 10), 100)), c.Param("archived") == "true"
	results, out := []object{}, object{}
	for _, r := range c.typ.records {
		if r.id < number(c.Param("after")) || r.mergedInto != nil || r.archived.IsZero() == archived {
			continue
		}
		if len(results) == limit {
			out["paging"] = object{"next": object{"after": text(r.id)}}
			break
		}
		results = append(results, r.render(r.updated, strings.Split(c.Param("properties"), ","), nil))
	}
	out["results"] = results
	return out, nil
}

type filter struct{ PropertyName, Operator, Value string }

var operators = map[string]string{"EQ": "=", "GT": ">", "GTE": ">=", "LT": "<"}

// matches compares numbers and times by value, and anything else as text.
func (f filter) matches(stored string) bool {
	order := strings.Compare(stored, f.Value)
	if !strings.HasSuffix(stored, "Z") { // a failed attempt to parse a time is slow
		if n := number(stored); n != 0 {
			order = cmp.Compare(n, number(f.Value))
		}
	} else if at, err := time.Parse(time.RFC3339, stored); err == nil {
		order = cmp.Compare(at.UnixMilli(), number(f.Value))
	}
	return stored != "" && simkit.Holds(operators[f.Operator], order)
}

// search supports one filter group with EQ, GT, GTE and LT, and the order of ids.
func (a *Account) search(c *call) (any, error) {
	var in struct {
		FilterGroups []struct{ Filters []filter }
		Sorts        []struct{ PropertyName, Direction string }
		Properties   []string
		Limit        int
		After        json.Number
	}
	if err := cmp.Or(c.decode(&in), a.limitSearch()); err != nil {
		return nil, err
	}
	from, limit := int(number(in.After.String())), cmp.Or(in.Limit, 10)
	unsupported := len(in.FilterGroups) > 1 || len(in.Sorts) > 1 || limit < 0 || limit > 200 || from < 0 || from+limit > maxSearchResults
	for _, s := range in.Sorts {
		unsupported = unsupported || s.PropertyName != "hs_object_id" || s.Direction != "ASCENDING"
	}
	var filters []filter
	for _, g := range in.FilterGroups {
		filters = g.Filters
	}
	floor := int64(0) // checked first, because that is fast
	for _, f := range filters {
		if f.PropertyName == "hs_object_id" && f.Operator == "GT" {
			floor = number(f.Value)
		}
		_, known := c.typ.property(f.PropertyName)
		unsupported = unsupported || !known || operators[f.Operator] == ""
	}
	if unsupported {
		return nil, invalid("There was a problem with the request.")
	}
	indexed := a.lastChange
	if a.server.SearchLag > 0 {
		indexed = a.server.Now().Add(-a.server.SearchLag)
	}
	results, total := []object{}, 0
	for _, r := range c.typ.records {
		if r.id <= floor || !r.active() || r.created.After(indexed) || slices.ContainsFunc(filters, func(f filter) bool { return !f.matches(r.getAt(f.PropertyName, indexed)) }) {
			continue
		}
		if total++; total > from && total <= from+limit {
			results = append(results, r.render(indexed, in.Properties, nil))
		}
	}
	out := object{"total": total, "results": results}
	if total > from+limit {
		out["paging"] = object{"next": object{"after": text(int64(from + limit))}}
	}
	return out, nil
}

func checkBatch(inputs []input, limit int) error {
	if len(inputs) > limit {
		return invalid("The batch has more than " + text(int64(limit)) + " inputs")
	}
	for i, in := range inputs {
		if in.ID != "" && slices.ContainsFunc(inputs[:i], func(other input) bool { return other.ID == in.ID }) {
			return invalid("Duplicate IDs found in batch input: [" + in.ID + "]. IDs must be unique")
		}
	}
	return nil
}

// batchResult answers a batch. HubSpot does not keep the order of the inputs.
func (a *Account) batchResult(status int, results, errs []object) (any, error) {
	slices.Reverse(results)
	now := formatTime(a.server.Now())
	out := object{"status": "COMPLETE", "startedAt": now, "completedAt": now, "results": append([]object{}, results...)}
	if len(errs) > 0 {
		status, out["errors"], out["numErrors"] = http.StatusMultiStatus, errs, len(errs)
	}
	return simkit.Status(status, out), nil
}

func batchError(category, message, key, id string) object {
	return object{"status": "error", "category": category, "message": message, "context": object{key: []string{id}}}
}

func missing(t *objectType, id string) object {
	return batchError("OBJECT_NOT_FOUND", "Could not get some "+strings.ToUpper(t.singular)+" objects, they may be deleted or not exist. Check that ids are valid.", "ids", id)
}

type readInput struct {
	Inputs                            []input
	IDProperty                        string
	Properties, PropertiesWithHistory []string
}

func (a *Account) batchRead(c *call, in readInput) (any, error) {
	limit := 100
	if len(in.PropertiesWithHistory) > 0 {
		limit = 50
	}
	if p, _ := c.typ.property(in.IDProperty); in.IDProperty != "" && !p.unique {
		return nil, invalid("Unable to perform operation: the property " + in.IDProperty + " is not unique")
	}
	if err := checkBatch(in.Inputs, limit); err != nil {
		return nil, err
	}
	var results, errs []object
	for _, one := range in.Inputs {
		r := a.find(c.typ, one.ID)
		if in.IDProperty != "" {
			r = c.typ.findBy(in.IDProperty, one.ID)
		} else if c.Param("archived") == "true" {
			if r = a.records[number(one.ID)]; r != nil && (r.typ != c.typ || r.archived.IsZero()) {
				r = nil
			}
		}
		if r == nil {
			errs = append(errs, missing(c.typ, one.ID))
			continue
		}
		results = append(results, r.render(r.updated, in.Properties, in.PropertiesWithHistory))
	}
	return a.batchResult(http.StatusOK, results, errs)
}

// checkCreate returns the values of a new record.
func (a *Account) checkCreate(t *objectType, in input) (map[string]string, error) {
	for _, l := range in.Associations {
		if _, _, err := a.resolve(t, l); err != nil {
			return nil, err
		}
	}
	return (&record{typ: t}).validate(in.Properties)
}

func (a *Account) insert(t *objectType, in input, by source) (*record, error) {
	values, err := a.checkCreate(t, in)
	if err != nil {
		return nil, err
	}
	r := a.create(t, values, by)
	for _, l := range in.Associations {
		other, primary, _ := a.resolve(t, l) // checked above
		a.link(r, other, primary, by)
	}
	return r, nil
}

func (a *Account) createOne(c *call, in input) (any, error) {
	r, err := a.insert(c.typ, in, c.source)
	if err != nil {
		return nil, err
	}
	return simkit.Created(r.renderAll()), nil
}

// batchCreate fails as a whole for an invalid value. A conflict fails only its input if that has a trace id.
func (a *Account) batchCreate(c *call, in batch[input]) (any, error) {
	if err := checkBatch(in.Inputs, 100); err != nil {
		return nil, err
	}
	for _, one := range in.Inputs {
		if _, err := a.checkCreate(c.typ, one); err != nil && (one.ObjectWriteTraceID == "" || !isConflict(err)) {
			return nil, err
		}
	}
	var results, errs []object
	for _, one := range in.Inputs {
		r, err := a.insert(c.typ, one, c.source)
		if err != nil {
			errs = append(errs, batchError("CONFLICT", err.Error(), "objectWriteTraceId", one.ObjectWriteTraceID))
			continue
		}
		results = append(results, r.renderAll())
	}
	return a.batchResult(http.StatusCreated, results, errs)
}

func (a *Account) edit(r *record, values map[string]string, by source) error {
	if r == nil {
		return errNotFound()
	}
	stored, err := r.validate(values)
	if err == nil {
		a.update(r, stored, by)
	}
	return err
}

func (a *Account) updateOne(c *call, in input) (any, error) {
	r := a.find(c.typ, c.PathValue("id"))
	if err := a.edit(r, in.Properties, c.source); err != nil {
		return nil, err
	}
	return r.renderAll(), nil
}

func (a *Account) batchUpdate(c *call, in batch[input]) (any, error) {
	if err := checkBatch(in.Inputs, 100); err != nil {
		return nil, err
	}
	for _, one := range in.Inputs {
		if r := a.find(c.typ, one.ID); r != nil {
			if _, err := r.validate(one.Properties); err != nil {
				return nil, err
			}
		}
	}
	var results, errs []object
	for _, one := range in.Inputs {
		r := a.find(c.typ, one.ID)
		if r == nil {
			errs = append(errs, missing(c.typ, one.ID))
		} else if err := a.edit(r, one.Properties, c.source); err != nil {
			errs = append(errs, batchError("VALIDATION_ERROR", err.Error(), "ids", one.ID))
		} else {
			results = append(results, r.renderAll())
		}
	}
	return a.batchResult(http.StatusOK, results, errs)
}

// deleteOne succeeds for any id.
func (a *Account) deleteOne(c *call) (any, error) {
	if r := a.find(c.typ, c.PathValue("id")); r != nil {
		a.archive(r, c.source)
	}
	return nil, nil
}
