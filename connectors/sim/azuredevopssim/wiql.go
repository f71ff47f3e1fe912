package azuredevopssim

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Condition is a node of a parsed WIQL condition: AND or OR with Operands, or a comparison
// of Field with Values.
type Condition struct {
	Operator string
	Operands []*Condition
	Field    string
	Negated  bool
	Values   []string
}

func queryError(format string, args ...any) error {
	return failure(http.StatusBadRequest, "WorkItemTrackingQueryException", format, args...)
}

var wiqlToken = regexp.MustCompile(`^(?:'(?:[^']|'')*'|"(?:[^"]|"")*"|\[[^\]]*\]|<>|<=|>=|[=<>(),]|@?[\w.-]+)`)

// parser reads tokens and keeps the first error, after which it has no more tokens.
type parser struct {
	tokens []string
	macros map[string]string
	err    error
}

func (p *parser) fail(expected string) {
	if p.err == nil {
		p.err = queryError("TF51006: The query statement is not valid. Expecting %s.", expected)
	}
	p.tokens = nil
}

func (p *parser) next() (token string) {
	if len(p.tokens) > 0 {
		token, p.tokens = p.tokens[0], p.tokens[1:]
	}
	return token
}

func (p *parser) accept(word string) bool {
	return len(p.tokens) > 0 && strings.EqualFold(p.tokens[0], word) && p.next() != ""
}

func (p *parser) expect(word string) {
	if !p.accept(word) {
		p.fail(word)
	}
}

func parseQuery(source string, macros map[string]string) (*Condition, error) {
	const maxLength = 32 << 10
	if len(source) > maxLength {
		return nil, queryError("VS403309: The query is longer than %d characters.", maxLength)
	}
	p := &parser{macros: macros}
	for source = strings.TrimSpace(source); source != ""; {
		token := wiqlToken.FindString(source)
		if token == "" {
			return nil, queryError("TF51006: The query statement has an unexpected character or an unclosed quote.")
		}
		p.tokens, source = append(p.tokens, token), strings.TrimSpace(source[len(token):])
	}
	where := &Condition{Operator: "AND"}
	p.expect("SELECT")
	for p.field(); p.accept(","); {
		p.field()
	}
	p.expect("FROM")
	p.expect("WorkItems")
	if p.accept("WHERE") {
		where = p.disjunction()
	}
	if p.accept("ORDER") {
		p.expect("BY")
		p.expect("[System.Id]")
	}
	if len(p.tokens) > 0 {
		p.fail("the end of the query")
	}
	return where, p.err
}

func (p *parser) field() *field {
	name := p.next()
	if f := findField(strings.Trim(name, "[]")); f != nil {
		return f
	}
	if p.err == nil {
		p.err = queryError("TF51005: The query references a field that does not exist. The error is caused by «%s».", name)
	}
	p.tokens = nil
	return fields[0]
}

func (p *parser) disjunction() *Condition {
	return p.chain("OR", func() *Condition { return p.chain("AND", p.comparison) })
}

func (p *parser) chain(operator string, operand func() *Condition) *Condition {
	c := &Condition{Operator: operator, Operands: []*Condition{operand()}}
	for p.accept(operator) {
		c.Operands = append(c.Operands, operand())
	}
	if len(c.Operands) == 1 {
		return c.Operands[0]
	}
	return c
}

func (p *parser) comparison() *Condition {
	if p.accept("(") {
		c := p.disjunction()
		p.expect(")")
		return c
	}
	c := &Condition{Field: p.field().ref, Negated: p.accept("NOT"), Operator: strings.ToUpper(p.next())}
	switch {
	case c.Operator == "IN":
		p.expect("(")
		for c.Values = []string{p.value()}; p.accept(","); {
			c.Values = append(c.Values, p.value())
		}
		p.expect(")")
	case c.Operator == "UNDER" || c.Operator == "CONTAINS" || !c.Negated && slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, c.Operator):
		c.Values = []string{p.value()}
	default:
		p.fail("a comparison operator")
	}
	return c
}

func (p *parser) value() string {
	token := p.next()
	if strings.HasPrefix(token, "'") || strings.HasPrefix(token, `"`) {
		quote := token[:1]
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	if v, ok := p.macros[strings.ToLower(token)]; ok {
		return v
	}
	if _, err := strconv.ParseFloat(token, 64); err != nil {
		p.fail("a value")
	}
	return token
}

// queryValue returns a field of a work item as text.
func (o *Organization) queryValue(it *item, ref string) string {
	switch ref {
	case "System.Id":
		return strconv.Itoa(it.id)
	case "System.Rev":
		return strconv.Itoa(it.current().rev)
	case "System.HyperLinkCount":
		return strconv.Itoa(len(slices.DeleteFunc(resources(it.relations), func(r relation) bool { return r.rel != relHyperlink })))
	}
	if u, ok := it.current().fields[ref].(*user); ok {
		return o.uniqueName(u)
	}
	return text(it.current().fields[ref])
}

func compareValues(a, b string) int {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}

func (o *Organization) matches(it *item, c *Condition) bool {
	switch c.Operator {
	case "AND":
		return !slices.ContainsFunc(c.Operands, func(operand *Condition) bool { return !o.matches(it, operand) })
	case "OR":
		return slices.ContainsFunc(c.Operands, func(operand *Condition) bool { return o.matches(it, operand) })
	}
	got := strings.ToLower(o.queryValue(it, c.Field))
	return c.Negated != slices.ContainsFunc(c.Values, func(want string) bool {
		switch want = strings.ToLower(want); {
		case c.Operator == "UNDER":
			return strings.HasPrefix(got+`\`, want+`\`)
		case c.Operator == "CONTAINS" && c.Field == fieldTags: // compares whole tags
			return slices.Contains(strings.Split(got, "; "), want)
		case c.Operator == "CONTAINS":
			return strings.Contains(got, want)
		case c.Operator == "IN":
			return compareValues(got, want) == 0
		}
		return strings.Contains(c.Operator, []string{"<", "=", ">"}[compareValues(got, want)+1])
	})
}

// idFloor returns a number that the ID of every matching work item exceeds.
func (c *Condition) idFloor() (floor int) {
	if c.Field == "System.Id" && c.Operator == ">" {
		floor, _ = strconv.Atoi(c.Values[0]) // zero if it is no integer
	}
	for _, operand := range c.Operands {
		if c.Operator == "AND" {
			floor = max(floor, operand.idFloor())
		}
	}
	return max(floor, 0)
}

// checkPaths rejects a comparison with an area that does not exist.
func (o *Organization) checkPaths(c *Condition) error {
	for _, operand := range c.Operands {
		if err := o.checkPaths(operand); err != nil {
			return err
		}
	}
	if c.Operator == "UNDER" && !slices.ContainsFunc(projects, func(p *project) bool { return findFold(o.paths(p, c.Field), c.Values[0]) != "" }) {
		return queryError("TF51011: The specified path does not exist. The error is caused by «'%s'».", c.Values[0])
	}
	return nil
}

// runQuery searches the whole organization: the project in the path only defines @Project.
func (c *call) runQuery() (any, error) {
	const maxResults = 20_000
	var request struct{ Query string }
	if err := c.Decode(&request); err != nil {
		return nil, err
	}
	where, err := parseQuery(request.Query, map[string]string{"@me": c.uniqueName(c.user), "@project": c.project.name})
	if err != nil {
		return nil, err
	}
	c.LastQuery = where
	if err := c.checkPaths(where); err != nil {
		return nil, err
	}
	references, top := []object{}, c.Number("$top", len(c.items))
	for _, it := range c.items[min(where.idFloor(), len(c.items)):] {
		if len(references) < top && !it.current().deleted && c.matches(it, where) {
			references = append(references, object{"id": it.id, "url": c.itemURL(it)})
		}
	}
	if len(references) > maxResults {
		return nil, queryError("VS402337: The number of work items returned exceeds the size limit of %d.", maxResults)
	}
	return object{"queryType": "flat", "queryResultType": "workItem", "asOf": formatTime(c.server.Now()), "workItems": references}, nil
}
