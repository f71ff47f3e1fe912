package servicedeskplussim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// ListInfo is the parsed query of a listing.
type ListInfo struct {
	RowCount   int      `json:"row_count"`
	StartIndex int      `json:"start_index"`
	SortField  string   `json:"sort_field"`
	SortOrder  string   `json:"sort_order"`
	Fields     []string `json:"fields_required"`
	Criteria   Criteria `json:"search_criteria"`
	View       struct {
		Name string `json:"name"`
	} `json:"filter_by"`
}

// Criteria is a sequence of conditions, in which AND binds more tightly than OR.
type Criteria []Criterion

// Criterion is one condition. Together with its children it is in parentheses.
type Criterion struct {
	Field     string   `json:"field"`
	Condition string   `json:"condition"`
	Value     *string  `json:"value"`
	Values    []string `json:"values"`
	Operator  string   `json:"logical_operator"`
	Children  Criteria `json:"children"`
}

// idFloor returns an id that no matching record is below.
func (c Criteria) idFloor() string {
	hasOr := slices.ContainsFunc(c, func(c Criterion) bool { return strings.EqualFold(c.Operator, "or") })
	if len(c) == 0 || hasOr || c[0].Field != "id" || c[0].Condition != "greater than" || c[0].Value == nil || len(c[0].Children)+len(c[0].Values) > 0 {
		return "0"
	}
	return *c[0].Value
}

// ParseListInfo parses the input_data parameter of a listing, and applies the defaults.
func ParseListInfo(inputData string) (ListInfo, error) {
	var input struct {
		Info ListInfo `json:"list_info"`
	}
	decoder := json.NewDecoder(strings.NewReader(inputData))
	decoder.DisallowUnknownFields()
	if inputData != "" && decoder.Decode(&input) != nil || input.Info.RowCount < 0 || input.Info.StartIndex < 0 {
		return ListInfo{}, invalid("list_info")
	}
	info := input.Info
	info.RowCount, info.StartIndex = min(cmp.Or(info.RowCount, 10), 100), cmp.Or(info.StartIndex, 1)
	return info, nil
}

// paginate returns the requested page of a list, and the list_info of the response.
func paginate[T any](info ListInfo, list []T) ([]T, object) {
	list = list[min(info.StartIndex-1, len(list)):]
	page := list[:min(info.RowCount, len(list))]
	return page, object{"has_more_rows": len(page) < len(list), "start_index": info.StartIndex, "row_count": len(page)}
}

func (c *call) listResponse(member string, rows []object) (any, error) {
	info, err := ParseListInfo(c.FormValue("input_data"))
	if err != nil {
		return nil, err
	}
	page, listInfo := paginate(info, rows)
	return object{member: append([]object{}, page...), "list_info": listInfo}, nil
}

func (c *call) listRecords() (any, error) {
	info, err := ParseListInfo(c.FormValue("input_data"))
	if err != nil {
		return nil, err
	}
	inTrash := info.View.Name == "TRASH" && !c.NoTrashView
	if info.View.Name != "" && !inTrash {
		return nil, invalid("filter_by")
	}
	matches, err := c.compile(info.Criteria)
	if err != nil {
		return nil, err
	}
	if info.SortField != "" && info.SortField != "id" { // only the order of creation is simulated
		return nil, invalid("sort_field")
	}
	candidates, enough := c.module.records, len(c.module.records)
	if info.SortField == "id" && info.SortOrder == "asc" { // the order of the records, so a large module needs no full search
		skipped, _ := slices.BinarySearchFunc(candidates, info.Criteria.idFloor(), func(r *record, id string) int { return compare(r.id, id) })
		candidates, enough = candidates[skipped:], info.StartIndex+info.RowCount
	}
	var found []*record
	for _, r := range candidates {
		if len(found) == enough {
			break
		}
		if r.trashed.IsZero() != inTrash && matches(r) {
			found = append(found, r)
		}
	}
	if info.SortOrder != "asc" {
		slices.Reverse(found)
	}
	page, listInfo := paginate(info, found)
	fields := info.Fields
	if fields == nil {
		fields = []string{c.module.title, c.module.requester, "status", "technician", "group", "created_time", "display_id"}
	}
	rows := []object{}
	for _, r := range page {
		full, row := c.render(r), object{"id": r.id}
		for _, name := range fields {
			if v, ok := full[name]; name != "attachments" && (ok || name == "closure_info") {
				row[name] = v
			}
		}
		rows = append(rows, row)
	}
	return object{c.module.plural: rows, "list_info": listInfo}, nil
}

// accessor returns the function that yields a searchable field as text, or nil if there
// is no such field. Only requests can be searched by their update time.
func (c *call) accessor(path string) func(*record) string {
	switch {
	case path == "id":
		return func(r *record) string { return r.id }
	case path == "display_id" && c.cloud:
		return func(r *record) string { return strconv.Itoa(r.number) }
	case path == "created_time":
		return func(r *record) string { return searchText(r.created) }
	case path == "last_updated_time" && c.module.isRequest():
		return func(r *record) string { return searchText(r.updated) }
	}
	for _, f := range c.module.fields {
		name := strings.TrimPrefix(c.parentOf(f)+"."+f.name, ".") + map[kind]string{kindLookup: ".name", kindUser: ".email_id"}[f.kind]
		if name == path {
			return func(r *record) string { return searchText(r.values[f.name]) }
		}
	}
	return nil
}

// searchText returns "" for null.
func searchText(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case *user:
		return v.email
	case int64, bool:
		return fmt.Sprint(v)
	case time.Time:
		if !v.IsZero() {
			return strconv.FormatInt(v.UnixMilli(), 10)
		}
	}
	return ""
}

// compare orders integers by value, and other texts without regard to case.
func compare(a, b string) int {
	x, errA := strconv.ParseInt(a, 10, 64)
	y, errB := strconv.ParseInt(b, 10, 64)
	if errA == nil && errB == nil {
		return cmp.Compare(x, y)
	}
	return cmp.Compare(strings.ToLower(a), strings.ToLower(b))
}

// conditions has only those that the connector sends. A search with another one is refused.
var conditions = map[string]func(stored, given string) bool{
	"is":           strings.EqualFold,
	"greater than": func(s, g string) bool { return compare(s, g) > 0 },
	"lesser than":  func(s, g string) bool { return compare(s, g) < 0 },
}

type predicate = func(*record) bool

func (c *call) compile(criteria Criteria) (predicate, error) {
	alternatives := [][]predicate{nil}
	for i, criterion := range criteria {
		p, err := c.compileOne(criterion)
		if err != nil {
			return nil, err
		}
		if i > 0 && strings.EqualFold(criterion.Operator, "or") {
			alternatives = append(alternatives, nil)
		} else if i > 0 && !strings.EqualFold(criterion.Operator, "and") {
			return nil, invalid("logical_operator")
		}
		last := len(alternatives) - 1
		alternatives[last] = append(alternatives[last], p)
	}
	return simkit.AnyOf(simkit.Map(alternatives, simkit.AllOf)), nil
}

func (c *call) compileOne(criterion Criterion) (predicate, error) {
	if rest := criterion.Children; len(rest) > 0 {
		criterion.Children = nil
		return c.compile(append(Criteria{criterion}, rest...))
	}
	get, test, values := c.accessor(criterion.Field), conditions[criterion.Condition], criterion.Values
	if criterion.Value != nil {
		values = append(values, *criterion.Value)
	}
	if get == nil || test == nil || len(values) == 0 {
		return nil, invalid("search_criteria")
	}
	return func(r *record) bool {
		stored := get(r)
		return stored != "" && slices.ContainsFunc(values, func(given string) bool { return test(stored, given) }) // null matches nothing
	}, nil
}
