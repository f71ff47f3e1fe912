package salesforcesim

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	timeLayout = "2006-01-02T15:04:05.000-0700"
	// queryPage is the most rows in one response, and subqueryPage in one subquery result.
	queryPage, subqueryPage = 2000, 200
)

var idSyntax = regexp.MustCompile(`^[a-zA-Z0-9]{15}([A-Z0-5]{3})?$`)

// plan is a query whose names are resolved.
type plan struct {
	*query
	table *table
	// all includes deleted rows, as the resource queryAll does.
	all      bool
	paths    []path
	children map[string]*plan
	filter   func(*row) bool
	sortBy   []path
}

// path is a chain of lookups that ends in any column.
type path []*column

func (o *Org) resolve(t *table, name string) (path, *apiError) {
	first, rest, nested := strings.Cut(name, ".")
	if c := t.column(name); c != nil {
		return path{c}, nil
	}
	for _, c := range t.columns {
		if nested && strings.EqualFold(c.relationship(), first) {
			tail, err := o.resolve(o.table(c.references[len(c.references)-1]), rest)
			return append(path{c}, tail...), err
		}
	}
	return nil, badRequest("INVALID_FIELD", "\nERROR at Row:1:Column:1\nNo such column '%s' on entity '%s'.", name, t.name)
}

func (o *Org) follow(r *row, p path) any {
	for _, c := range p[:len(p)-1] {
		if r = o.byID[r.text(c.name)]; r == nil {
			return nil
		}
	}
	return r.values[p[len(p)-1].name]
}

func (o *Org) prepare(soql string, all bool) (*plan, *apiError) {
	if o.OnQuery != nil {
		o.OnQuery(soql)
	}
	q, err := parse(soql)
	if err != nil {
		return nil, err
	}
	if strings.EqualFold(q.from, "ContentDocumentLink") && !q.where.pins("Id", "LinkedEntityId", "ContentDocumentId") ||
		strings.EqualFold(q.from, "FeedItem") && !q.where.pins("Id") {
		return nil, malformed("Implementation restriction: %s requires a filter by Id", q.from)
	}
	return o.compile(q, o.table(q.from), all)
}

// pins reports whether c limits one of the fields to given values.
func (c *condition) pins(fields ...string) bool {
	if c != nil && c.op == "AND" {
		return slices.ContainsFunc(c.operands, func(c *condition) bool { return c.pins(fields...) })
	}
	return c != nil && (c.op == "=" || c.op == "IN") && slices.Contains(fields, c.field)
}

func (o *Org) compile(q *query, t *table, all bool) (*plan, *apiError) {
	if t == nil {
		return nil, badRequest("INVALID_TYPE", "\nERROR at Row:1:Column:1\nsObject type '%s' is not supported.", q.from)
	}
	p := &plan{query: q, table: t, all: all, children: map[string]*plan{}, filter: func(*row) bool { return true }}
	for _, name := range q.fields {
		field, err := o.resolve(t, name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(p.paths, func(other path) bool { return slices.Equal(field, other) }) {
			return nil, malformed("duplicate field selected: %s", name)
		}
		p.paths = append(p.paths, field)
	}
	for _, by := range q.order {
		field, err := o.resolve(t, by)
		if err != nil {
			return nil, err
		}
		p.sortBy = append(p.sortBy, field)
	}
	var err *apiError
	for _, sub := range q.subqueries {
		if p.children[sub.from], err = o.compile(sub, t.relationships[sub.from], all); err != nil {
			return nil, err
		}
	}
	if q.where != nil {
		p.filter, err = o.compileCondition(q.where, t)
	}
	return p, err
}

func (o *Org) compileCondition(c *condition, t *table) (func(*row) bool, *apiError) {
	if c.operands == nil {
		return o.compileComparison(c, t)
	}
	var operands []func(*row) bool
	for _, operand := range c.operands {
		f, err := o.compileCondition(operand, t)
		if err != nil {
			return nil, err
		}
		operands = append(operands, f)
	}
	switch c.op {
	case "AND":
		return simkit.AllOf(operands), nil
	case "OR":
		return simkit.AnyOf(operands), nil
	}
	return func(r *row) bool { return !operands[0](r) }, nil
}

func (o *Org) compileComparison(c *condition, t *table) (func(*row) bool, *apiError) {
	field, err := o.resolve(t, c.field)
	if err != nil {
		return nil, err
	}
	col := field[len(field)-1]
	if col.isLong() || col.isCompound() {
		return nil, badRequest("INVALID_FIELD", "field '%s' can not be filtered in a query call", col.name)
	}
	literals, err := o.operandValues(c, col)
	if err != nil {
		return nil, err
	}
	if c.op == "IN" {
		set := sync.OnceValue(func() map[any]bool { // a semi-join over a large table runs only if a row needs it
			set := map[any]bool{}
			for _, v := range literals() {
				set[col.sortKey(v)] = true
			}
			return set
		})
		return func(r *row) bool { return set()[col.sortKey(o.follow(r, field))] }, nil
	}
	want := col.sortKey(literals()[0])
	if c.op == "LIKE" {
		pattern, _ := want.(string)
		like := regexp.MustCompile("(?s)^" + strings.NewReplacer("%", ".*", "_", ".").Replace(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "?"))) + "$")
		return func(r *row) bool {
			s, ok := col.sortKey(o.follow(r, field)).(string)
			return ok && like.MatchString(s)
		}, nil
	}
	return func(r *row) bool {
		got := col.sortKey(o.follow(r, field))
		switch c.op {
		case "=":
			return got == want
		case "!=", "<>":
			return got != want
		}
		return got != nil && want != nil && simkit.Holds(c.op, compareKeys(got, want))
	}, nil
}

// operandValues returns a function that yields the literals of a comparison, or the result of its semi-join.
func (o *Org) operandValues(c *condition, col *column) (func() []any, *apiError) {
	if c.join == nil {
		for _, v := range c.literals {
			if err := col.checkLiteral(v); err != nil {
				return nil, err
			}
		}
		return func() []any { return c.literals }, nil
	}
	join, err := o.compile(c.join, o.table(c.join.from), false)
	if err != nil {
		return nil, err
	}
	if len(join.paths) != 1 || !col.isID() {
		return nil, malformed("a semi-join must compare one id field with another")
	}
	return func() []any {
		return simkit.Map(join.run(), func(r *row) any { return o.follow(r, join.paths[0]) })
	}, nil
}

func (c *column) isID() bool { return c.kind == "id" || c.kind == "reference" }

func (c *column) isNumber() bool {
	return c.kind == "double" || c.kind == "currency" || c.kind == "int"
}

func (c *column) checkLiteral(v any) *apiError {
	ok := true
	switch v := v.(type) {
	case bool:
		ok = c.kind == "boolean"
	case float64:
		ok = c.isNumber()
	case date:
		ok = c.kind == "date"
	case time.Time:
		ok = c.kind == "datetime"
	case string:
		if c.isID() && !idSyntax.MatchString(v) {
			return badRequest("INVALID_QUERY_FILTER_OPERATOR", "invalid ID field: %s", v)
		}
		ok = c.length > 0
	}
	if !ok {
		return badRequest("INVALID_FIELD", "value of filter criterion for field '%s' must be of type %s", c.name, c.kind)
	}
	return nil
}

// sortKey returns nil, a string or a number. Texts compare without regard to case, but ids do not.
func (c *column) sortKey(v any) any {
	switch v := v.(type) {
	case bool:
		if v {
			return 1.0
		}
		return 0.0
	case time.Time:
		return float64(v.UnixMilli())
	case date:
		return string(v)
	case string:
		if c.isID() {
			return v[:min(len(v), 15)]
		}
		return simkit.OrNull(strings.ToLower(v))
	}
	return v
}

func compareKeys(a, b any) int {
	aText, _ := a.(string)
	bText, _ := b.(string)
	aNumber, _ := a.(float64)
	bNumber, _ := b.(float64)
	return cmp.Or(cmp.Compare(aText, bText), cmp.Compare(aNumber, bNumber))
}

func (p *plan) run() []*row {
	rows := cmp.Or(p.table.viewOf, p.table).rows
	// A table's rows are in the order of their ids, so a page of a large table needs no full search.
	if len(p.order) != 1 || p.order[0] != "Id" || p.limit < 0 {
		return p.pick(rows)
	}
	skipped, _ := slices.BinarySearchFunc(rows, p.where.idFloor(), func(r *row, id string) int { return strings.Compare(r.id(), id) })
	var found []*row
	for chunk := range slices.Chunk(rows[skipped:], queryPage) {
		if found = append(found, p.pick(chunk)...); len(found) >= p.limit {
			return found[:p.limit]
		}
	}
	return found
}

// idFloor returns an id that no matching row is below, or "".
func (c *condition) idFloor() (floor string) {
	switch {
	case c == nil:
	case c.op == "AND":
		for _, operand := range c.operands {
			floor = max(floor, operand.idFloor())
		}
	case c.op == ">" && c.field == "Id" && len(c.literals) == 1:
		floor, _ = c.literals[0].(string)
	}
	return floor
}

// pick filters, sorts and limits the rows that belong to the plan's table.
func (p *plan) pick(candidates []*row) []*row {
	var rows []*row
	for _, r := range candidates {
		inTable := r.table == p.table || r.table == p.table.viewOf && strings.HasPrefix(r.text("ParentId"), p.table.parentPrefix)
		if inTable && !r.purged && (p.all || !r.deleted()) && p.filter(r) {
			rows = append(rows, r)
		}
	}
	slices.SortStableFunc(rows, func(a, b *row) int {
		for _, by := range p.sortBy {
			c := by[0]
			if order := compareKeys(c.sortKey(a.values[c.name]), c.sortKey(b.values[c.name])); order != 0 {
				return order
			}
		}
		return 0
	})
	if p.limit >= 0 {
		rows = rows[:min(len(rows), p.limit)]
	}
	return rows
}

// resultSet is the rest of a query's result, behind a query locator.
type resultSet struct {
	plan  *plan
	rows  []*row
	total int
}

func (o *Org) renderPage(set resultSet, size int, base string) object {
	if o.PageSize > 0 {
		size = min(size, o.PageSize)
	}
	if set.plan.count {
		set.rows = nil
	}
	size = min(size, len(set.rows))
	records := simkit.Map(set.rows[:size], func(r *row) object { return o.renderRow(set.plan, r, base) })
	page := object{"totalSize": set.total, "done": size == len(set.rows), "records": records}
	if set.rows = set.rows[size:]; len(set.rows) > 0 {
		locator := o.newID("01g") + "-2000"
		o.locators[locator], page["nextRecordsUrl"] = &set, base+"/query/"+locator
	}
	return page
}

func attributes(r *row, base string) object {
	return object{"attributes": object{"type": r.table.name, "url": base + "/sobjects/" + r.table.name + "/" + r.id()}}
}

func (o *Org) renderRow(p *plan, r *row, base string) object {
	out := attributes(r, base)
	for _, field := range p.paths {
		o.renderPath(out, r, field, base)
	}
	for name, child := range p.children {
		out[name] = nil
		if rows := child.pick(o.children[r.id()]); len(rows) > 0 {
			out[name] = o.renderPage(resultSet{child, rows, len(rows)}, subqueryPage, base)
		}
	}
	return out
}

func (o *Org) renderPath(out object, r *row, p path, base string) {
	c := p[0]
	if len(p) == 1 {
		out[c.name] = r.render(c)
		return
	}
	target := o.byID[r.text(c.name)]
	if target == nil {
		out[c.relationship()] = nil
		return
	}
	nested, ok := out[c.relationship()].(object)
	if !ok {
		nested = attributes(target, base)
		out[c.relationship()] = nested
	}
	o.renderPath(nested, target, p[1:], base)
}

func (r *row) render(c *column) any {
	if at, ok := r.values[c.name].(time.Time); ok {
		return at.UTC().Format(timeLayout)
	}
	if !c.isCompound() {
		return r.values[c.name]
	}
	parts, empty := object{}, true
	for _, part := range r.table.columns {
		if part.compound == c.name {
			name := partName(part)
			parts[strings.ToLower(name[:1])+name[1:]], empty = r.values[part.name], empty && r.values[part.name] == nil
		}
	}
	if empty {
		return nil
	}
	return parts
}

// partName returns the name of a field within its compound field: "City", "Latitude".
func partName(c *column) string {
	prefix := strings.TrimSuffix(strings.TrimSuffix(c.compound, "Address"), "__c")
	return strings.Trim(strings.TrimSuffix(strings.TrimPrefix(c.name, prefix), "__s"), "_")
}
