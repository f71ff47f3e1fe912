package salesforcesim

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file parses SOQL. See the SOQL and SOSL Reference, "SOQL SELECT Syntax".

const maxQueryLength = 100_000

type token struct {
	text   string
	quoted bool
}

var (
	wordToken     = regexp.MustCompile(`^(?:[A-Za-z0-9_.:+-]+|!=|<>|<=|>=|[=<>(),])`)
	nameSyntax    = regexp.MustCompile(`^[A-Za-z]\w*(\.[A-Za-z]\w*)*$`)
	numberSyntax  = regexp.MustCompile(`^[+-]?\d+(\.\d+)?$`)
	reservedWords = []string{"SELECT", "FROM", "WHERE", "AND", "OR", "NOT", "IN", "LIKE", "LIMIT", "NULL"}
	escapes       = map[byte]byte{'n': '\n', 'r': '\r', 't': '\t', 'b': '\b', 'f': '\f', '"': '"', '\'': '\'', '\\': '\\'}
)

func malformed(format string, args ...any) *apiError {
	return badRequest("MALFORMED_QUERY", format, args...)
}

func tokenize(s string) ([]token, *apiError) {
	if len(s) > maxQueryLength {
		return nil, malformed("SOQL statements can not be longer than %d characters", maxQueryLength)
	}
	var tokens []token
	for s = strings.TrimSpace(s); s != ""; s = strings.TrimLeft(s, " \t\r\n") {
		if s[0] != '\'' {
			word := wordToken.FindString(s[:min(len(s), 256)])
			if word == "" {
				return nil, malformed("unexpected token: %q", s[:1])
			}
			tokens, s = append(tokens, token{text: word}), s[len(word):]
			continue
		}
		var literal []byte
		for s = s[1:]; !strings.HasPrefix(s, "'"); s = s[1:] {
			if s == "" || s[0] == '\n' || s[0] == '\r' {
				return nil, malformed("unterminated string literal")
			}
			c := s[0]
			if c == '\\' {
				if s = s[1:]; s == "" || escapes[s[0]] == 0 {
					return nil, malformed("Invalid string literal. Illegal character sequence in string literal.")
				}
				c = escapes[s[0]]
			}
			literal = append(literal, c)
		}
		tokens, s = append(tokens, token{string(literal), true}), s[1:]
	}
	return tokens, nil
}

type query struct {
	count      bool
	fields     []string
	subqueries []*query
	from       string
	where      *condition
	order      []string
	limit      int // negative if there is none
}

// condition is AND, OR or NOT with operands, or a comparison of a field.
type condition struct {
	op       string
	operands []*condition
	field    string
	literals []any
	join     *query
}

// date is a date literal, as opposed to a string.
type date string

// parser keeps its first error, after which it consumes no more tokens.
type parser struct {
	tokens []token
	err    *apiError
}

func parse(soql string) (*query, *apiError) {
	tokens, err := tokenize(soql)
	if err != nil {
		return nil, err
	}
	p := &parser{tokens: tokens}
	q := p.query()
	if len(p.tokens) > 0 {
		p.fail()
	}
	return q, p.err
}

// Shape parses a query and returns its tokens with each string literal replaced by
// "?", and those literals. Tests use it to prove that a text stays a literal.
func Shape(soql string) (shape string, literals []string, err error) {
	if _, err := parse(soql); err != nil {
		return "", nil, err
	}
	tokens, _ := tokenize(soql) // parse has checked it
	var words []string
	for _, t := range tokens {
		if t.quoted {
			literals, t.text = append(literals, t.text), "?"
		}
		words = append(words, t.text)
	}
	return strings.Join(words, " "), literals, nil
}

func (p *parser) fail() {
	if p.err == nil {
		p.err = malformed("unexpected token: '<EOF>'")
		if len(p.tokens) > 0 {
			p.err = malformed("unexpected token: '%s'", p.tokens[0].text)
		}
	}
	p.tokens = nil
}

// accept consumes the given keywords if all of them come next.
func (p *parser) accept(words ...string) bool {
	for i, word := range words {
		if i >= len(p.tokens) || p.tokens[i].quoted || !strings.EqualFold(p.tokens[i].text, word) {
			return false
		}
	}
	p.tokens = p.tokens[len(words):]
	return true
}

func (p *parser) expect(word string) {
	if !p.accept(word) {
		p.fail()
	}
}

func (p *parser) name() string {
	if len(p.tokens) == 0 || p.tokens[0].quoted || !nameSyntax.MatchString(p.tokens[0].text) ||
		slices.Contains(reservedWords, strings.ToUpper(p.tokens[0].text)) {
		p.fail()
		return ""
	}
	name := p.tokens[0].text
	p.tokens = p.tokens[1:]
	return name
}

func (p *parser) query() *query {
	p.expect("SELECT")
	return p.queryAfterSelect()
}

func (p *parser) queryAfterSelect() *query {
	q := &query{limit: -1, count: p.accept("COUNT", "(", ")")}
	for more := !q.count; more; more = p.accept(",") {
		if p.accept("(") {
			q.subqueries = append(q.subqueries, p.query())
			p.expect(")")
		} else {
			q.fields = append(q.fields, p.name())
		}
	}
	p.expect("FROM")
	q.from = p.name()
	if p.accept("WHERE") {
		q.where = p.condition()
	}
	for more := p.accept("ORDER", "BY"); more; more = p.accept(",") {
		q.order = append(q.order, p.name())
	}
	if p.accept("LIMIT") {
		n, ok := p.literal().(float64)
		if q.limit = int(n); !ok || n < 0 {
			p.fail()
		}
	}
	return q
}

// condition parses operands joined by one operator. SOQL needs parentheses to mix AND and OR.
func (p *parser) condition() *condition {
	first := p.operand()
	for _, op := range []string{"AND", "OR"} {
		c := &condition{op: op, operands: []*condition{first}}
		for p.accept(op) {
			c.operands = append(c.operands, p.operand())
		}
		if len(c.operands) > 1 {
			return c
		}
	}
	return first
}

func (p *parser) operand() *condition {
	if p.accept("NOT") {
		return &condition{op: "NOT", operands: []*condition{p.operand()}}
	}
	if p.accept("(") {
		defer p.expect(")")
		return p.condition()
	}
	c := &condition{field: p.name()}
	for _, op := range []string{"=", "!=", "<>", "<", "<=", ">", ">=", "LIKE"} {
		if p.accept(op) {
			c.op, c.literals = op, []any{p.literal()}
			return c
		}
	}
	negated := p.accept("NOT")
	c.op = "IN"
	p.expect("IN")
	p.expect("(")
	if p.accept("SELECT") {
		c.join = p.queryAfterSelect()
	}
	for more := c.join == nil; more; more = p.accept(",") {
		c.literals = append(c.literals, p.literal())
	}
	p.expect(")")
	if negated {
		return &condition{op: "NOT", operands: []*condition{c}}
	}
	return c
}

func (p *parser) literal() any {
	if len(p.tokens) > 0 {
		if v, ok := literalValue(p.tokens[0]); ok {
			p.tokens = p.tokens[1:]
			return v
		}
	}
	p.fail()
	return nil
}

func literalValue(t token) (any, bool) {
	switch word := strings.ToLower(t.text); {
	case t.quoted:
		return t.text, true
	case word == "null":
		return nil, true
	case word == "true" || word == "false":
		return word == "true", true
	case numberSyntax.MatchString(word):
		n, err := strconv.ParseFloat(word, 64)
		return n, err == nil
	}
	if _, err := time.Parse(time.DateOnly, t.text); err == nil {
		return date(t.text), true
	}
	at, err := time.Parse(time.RFC3339, t.text)
	return at, err == nil
}
