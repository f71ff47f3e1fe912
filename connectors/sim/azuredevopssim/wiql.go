package azuredevopssim

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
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

// parser reads WIQL. Its strings keep their quotes.
type parser struct {
	*simkit.Parser
	macros map[string]string
}

func syntaxError(want string, _ []simkit.Token) error {
	return queryError("TF51006: The query statement is not valid. Expecting %s.", want)
}

func parseQuery(source string, macros map[string]string) (*Condition, error) {
	const maxLength = 32 << 10
	if len(source) > maxLength {
		return nil, queryError("VS403309: The query is longer than %d characters.", maxLength)
	}
	p := &parser{&simkit.Parser{Unexpected: syntaxError}, macros}
	for source = strings.TrimSpace(source); source != ""; {
		token := wiqlToken.FindString(source)
		if token == "" {
			return nil, queryError("TF51006: The query statement has an unexpected character or an unclosed quote.")
		}
		p.Tokens, source = append(p.Tokens, simkit.Token{Text: token}), strings.TrimSpace(source[len(token):])
	}
	where := &Condition{Operator: "AND"}
	p.Expect("SELECT")
	simkit.Separated(p.Parser, ",", p.field)
	p.Expect("FROM", "WorkItems")
	if p.Accept("WHERE") {
		where = p.disjunction()
	}
	if p.Accept("ORDER") {
		p.Expect("BY", "[System.Id]")
	}
	p.Require(len(p.Tokens) == 0, "the end of the query")
	return where, p.Err
}

func (p *parser) field() *field {
	name := p.Next().Text
	if f := findField(strings.Trim(name, "[]")); f != nil {
		return f
	}
	p.Fail(queryError("TF51005: The query references a field that does not exist. The error is caused by «%s».", name))
	return fields[0]
}

func (p *parser) disjunction() *Condition {
	return p.chain("OR", func() *Condition { return p.chain("AND", p.comparison) })
}

func (p *parser) chain(operator string, operand func() *Condition) *Condition {
	operands := simkit.Separated(p.Parser, operator, operand)
	if len(operands) == 1 {
		return operands[0]
	}
	return &Condition{Operator: operator, Operands: operands}
}

func (p *parser) comparison() *Condition {
	if p.Accept("(") {
		c := p.disjunction()
		p.Expect(")")
		return c
	}
	c := &Condition{Field: p.field().ref, Negated: p.Accept("NOT"), Operator: strings.ToUpper(p.Next().Text)}
	switch {
	case c.Operator == "IN":
		p.Expect("(")
		c.Values = simkit.Separated(p.Parser, ",", p.value)
		p.Expect(")")
	case c.Operator == "UNDER" || c.Operator == "CONTAINS" || !c.Negated && slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, c.Operator):
		c.Values = []string{p.value()}
	default:
		p.Require(false, "a comparison operator")
	}
	return c
}

func (p *parser) value() string {
	token := p.Next().Text
	if strings.HasPrefix(token, "'") || strings.HasPrefix(token, `"`) {
		quote := token[:1]
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	if v, ok := p.macros[strings.ToLower(token)]; ok {
		return v
	}
	_, err := strconv.ParseFloat(token, 64)
	p.Require(err == nil, "a value")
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
			return simkit.CompareValues(got, want) == 0
		}
		return simkit.Holds(c.Operator, simkit.CompareValues(got, want))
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
