package salesforcesim

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// This file parses SOQL. See the SOQL and SOSL Reference, "SOQL SELECT Syntax".

const maxQueryLength = 100_000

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

func tokenize(s string) ([]simkit.Token, *apiError) {
	if len(s) > maxQueryLength {
		return nil, malformed("SOQL statements can not be longer than %d characters", maxQueryLength)
	}
	var tokens []simkit.Token
	for s = strings.TrimSpace(s); s != ""; s = strings.TrimLeft(s, " \t\r\n") {
		if s[0] != '\'' {
			word := wordToken.FindString(s[:min(len(s), 256)])
			if word == "" {
				return nil, malformed("unexpected token: %q", s[:1])
			}
			tokens, s = append(tokens, simkit.Token{Text: word}), s[len(word):]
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
		tokens, s = append(tokens, simkit.Token{Text: string(literal), Quoted: true}), s[1:]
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

type parser struct{ *simkit.Parser }

func parse(soql string) (*query, *apiError) {
	tokens, err := tokenize(soql)
	if err != nil {
		return nil, err
	}
	p := &parser{&simkit.Parser{Tokens: tokens, Unexpected: syntaxError}}
	q := p.query()
	p.Require(len(p.Tokens) == 0, "the end")
	err, _ = errors.AsType[*apiError](p.Err)
	return q, err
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
		if t.Quoted {
			literals, t.Text = append(literals, t.Text), "?"
		}
		words = append(words, t.Text)
	}
	return strings.Join(words, " "), literals, nil
}

func syntaxError(_ string, rest []simkit.Token) error {
	if len(rest) == 0 {
		return malformed("unexpected token: '<EOF>'")
	}
	return malformed("unexpected token: '%s'", rest[0].Text)
}

func (p *parser) name() string {
	t := p.Peek()
	p.Require(!t.Quoted && nameSyntax.MatchString(t.Text) && !slices.ContainsFunc(reservedWords, p.At), "a name")
	return p.Next().Text
}

func (p *parser) query() *query {
	p.Expect("SELECT")
	q := &query{limit: -1, count: p.Accept("COUNT")}
	if q.count {
		p.Expect("(", ")")
	}
	for more := !q.count; more; more = p.Accept(",") {
		if p.Accept("(") {
			q.subqueries = append(q.subqueries, p.query())
			p.Expect(")")
		} else {
			q.fields = append(q.fields, p.name())
		}
	}
	p.Expect("FROM")
	q.from = p.name()
	if p.Accept("WHERE") {
		q.where = p.condition()
	}
	if p.Accept("ORDER") {
		p.Expect("BY")
		q.order = simkit.Separated(p.Parser, ",", p.name)
	}
	if p.Accept("LIMIT") {
		n, ok := p.literal().(float64)
		p.Require(ok && n >= 0, "a limit")
		q.limit = int(n)
	}
	return q
}

// condition parses operands joined by one operator. SOQL needs parentheses to mix AND and OR.
func (p *parser) condition() *condition {
	first := p.operand()
	for _, op := range []string{"AND", "OR"} {
		if p.Accept(op) {
			return &condition{op: op, operands: append([]*condition{first}, simkit.Separated(p.Parser, op, p.operand)...)}
		}
	}
	return first
}

func (p *parser) operand() *condition {
	if p.Accept("NOT") {
		return &condition{op: "NOT", operands: []*condition{p.operand()}}
	}
	if p.Accept("(") {
		defer p.Expect(")")
		return p.condition()
	}
	c := &condition{field: p.name()}
	for _, op := range []string{"=", "!=", "<>", "<", "<=", ">", ">=", "LIKE"} {
		if p.Accept(op) {
			c.op, c.literals = op, []any{p.literal()}
			return c
		}
	}
	negated := p.Accept("NOT")
	c.op = "IN"
	p.Expect("IN", "(")
	if p.At("SELECT") {
		c.join = p.query()
	} else {
		c.literals = simkit.Separated(p.Parser, ",", p.literal)
	}
	p.Expect(")")
	if negated {
		return &condition{op: "NOT", operands: []*condition{c}}
	}
	return c
}

func (p *parser) literal() any {
	v, ok := literalValue(p.Peek())
	p.Require(ok, "a literal")
	p.Next()
	return v
}

func literalValue(t simkit.Token) (any, bool) {
	switch word := strings.ToLower(t.Text); {
	case t.Quoted:
		return t.Text, true
	case word == "null":
		return nil, true
	case word == "true" || word == "false":
		return word == "true", true
	case numberSyntax.MatchString(word):
		n, err := strconv.ParseFloat(word, 64)
		return n, err == nil
	}
	if _, err := time.Parse(time.DateOnly, t.Text); err == nil {
		return date(t.Text), true
	}
	at, err := time.Parse(time.RFC3339, t.Text)
	return at, err == nil
}
