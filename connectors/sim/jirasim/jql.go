package jirasim

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// predicate is a compiled JQL condition.
type predicate = func(*issue) bool

// jqlQuery is a compiled query.
type jqlQuery struct {
	// where is nil if the query has no condition.
	where predicate
	// byKey orders the results by key. Otherwise the newest issue is first.
	byKey bool
	// after is set if all results follow that issue in its project, and are ordered by key.
	after *issue
}

var (
	tokenPattern  = regexp.MustCompile(`^(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|!=|!~|<=|>=|[=~<>(),]|(?i:cf)\[\d+\]|[\pL\pN_.:-]+)`)
	escapePattern = regexp.MustCompile(`\\.`)
	periodPattern = regexp.MustCompile(`^[-+]?(?:\d{1,9}[wdhm] *)+$`)
	periodPart    = regexp.MustCompile(`(\d+)([wdhm])`)
	reservedWords = strings.Fields("and or not in is empty null order by asc desc was changed")

	// keyField is the issue itself in a clause.
	keyField = &field{id: "issuekey", kind: "issuelink", clauses: []string{"id", "key", "issue", "issuekey"}}
)

// parser compiles the JQL subset that the package comment describes.
type parser struct {
	*session
	*simkit.Parser
	// lenient makes an unknown issue match nothing instead of failing the query.
	lenient bool
	depth   int
	// after is the operand of a clause key > KEY that the whole query requires.
	after *issue
}

func (s *session) parseJQL(text string, lenient bool) (jqlQuery, error) {
	p := &parser{session: s, Parser: &simkit.Parser{Unexpected: syntaxError}, lenient: lenient}
	p.scan(text)
	var q jqlQuery
	if len(p.Tokens) > 0 && !p.At("order") {
		q.where = p.or()
	}
	if q.byKey = p.Accept("order"); q.byKey {
		p.Expect("by", "key", "asc")
		q.after = p.after
	}
	p.Require(len(p.Tokens) == 0, "either 'OR' or 'AND'")
	return q, p.Err
}

func (p *parser) scan(text string) {
	for rest := strings.TrimSpace(text); rest != ""; {
		word := tokenPattern.FindString(rest)
		if word == "" {
			p.fail("Error in the JQL Query: The character '%c' is a reserved JQL character. You must enclose it in a string.", []rune(rest)[0])
			return
		}
		t := simkit.Token{Text: word, Offset: len(text) - len(rest), Quoted: word[0] == '"' || word[0] == '\''}
		if t.Quoted {
			for _, escape := range escapePattern.FindAllString(word, -1) {
				if !strings.Contains(`"'\ `, escape[1:]) {
					p.fail("Error in the JQL Query: '%s' is an illegal JQL escape sequence.", escape)
					return
				}
			}
			t.Text = escapePattern.ReplaceAllStringFunc(word[1:len(word)-1], func(escape string) string { return escape[1:] })
		}
		p.Tokens = append(p.Tokens, t)
		rest = strings.TrimSpace(rest[len(word):])
	}
}

func (p *parser) fail(format string, args ...any) { p.Fail(fail(400, format, args...)) }

func syntaxError(want string, rest []simkit.Token) error {
	if !strings.Contains(want, " ") && want != "operator" { // a keyword or a symbol
		want = "'" + want + "'"
	}
	if len(rest) == 0 {
		return fail(400, "Error in the JQL Query: Expecting %s before the end of the query.", want)
	}
	return fail(400, "Error in the JQL Query: Expecting %s but got '%s'. (line 1, character %d)", want, rest[0].Text, rest[0].Offset+1)
}

// word consumes a field name or a value.
func (p *parser) word(want string) simkit.Token {
	t := p.Peek()
	p.Require(t.Quoted || t.Text != "" && !slices.ContainsFunc(reservedWords, p.At) && !strings.ContainsAny(t.Text, "=~<>(),"), want)
	return p.Next()
}

func (p *parser) or() predicate {
	terms := simkit.Separated(p.Parser, "or", p.and)
	if len(terms) > 1 && p.depth == 0 {
		p.after = nil
	}
	return simkit.AnyOf(terms)
}

func (p *parser) and() predicate { return simkit.AllOf(simkit.Separated(p.Parser, "and", p.term)) }

func (p *parser) term() predicate {
	p.depth++
	defer func() { p.depth-- }()
	switch {
	case p.depth > 100:
		p.fail("Error in the JQL Query: The query is nested too deeply.")
		return nil
	case p.Accept("not"):
		inner := p.term()
		return func(is *issue) bool { return !inner(is) }
	case p.Accept("("):
		inner := p.or()
		p.Expect(")")
		return inner
	}
	return p.clause()
}

func (p *parser) field() (*field, string) {
	name := p.word("a field name").Text
	f := find(append([]*field{keyField}, p.fields...), func(f *field) bool {
		return slices.ContainsFunc(f.clauseNames(), func(clause string) bool { return strings.EqualFold(clause, name) })
	})
	if f == nil {
		p.fail("Field '%s' does not exist or you do not have permission to view it.", name)
		return keyField, name
	}
	return f, name
}

func (f *field) searchValues(is *issue) []any {
	if f == keyField {
		return []any{is}
	}
	return elements(is.values[f.id])
}

func (f *field) operators() []string {
	switch {
	case f.kind == "string" && !f.array:
		return []string{"~", "!~"}
	case f == keyField || slices.Contains([]string{"number", "date", "datetime"}, f.kind):
		return []string{"=", "!=", "in", "not in", "<", "<=", ">", ">="}
	}
	return []string{"=", "!=", "in", "not in"}
}

func (p *parser) operator() string {
	if p.Accept("not") {
		p.Expect("in")
		return "not in"
	}
	p.Require(slices.ContainsFunc([]string{"=", "!=", "~", "!~", "<", "<=", ">", ">=", "in"}, p.At), "operator")
	return strings.ToLower(p.Next().Text)
}

func (p *parser) clause() predicate {
	f, name := p.field()
	if p.Accept("is") {
		negated := p.Accept("not")
		if !p.Accept("null") {
			p.Expect("EMPTY")
		}
		return func(is *issue) bool { return (len(f.searchValues(is)) > 0) == negated }
	}
	op := p.operator()
	if !slices.Contains(f.operators(), op) {
		p.fail("The operator '%s' is not supported by the '%s' field.", op, name)
	}
	if f == keyField && op == ">" && p.depth == 1 && strings.Contains(p.Peek().Text, "-") {
		p.after = p.visibleIssue(p.Peek().Text)
	}
	var test func(any) bool
	if strings.HasSuffix(op, "in") {
		p.Expect("(")
		test = simkit.AnyOf(simkit.Separated(p.Parser, ",", func() func(any) bool { return p.operand(f, name, op) }))
		p.Expect(")")
	} else {
		test = p.operand(f, name, op)
	}
	negated := op == "!=" || op == "!~" || op == "not in"
	return func(is *issue) bool {
		values := f.searchValues(is)
		// As in Jira, a negative operator never matches an empty field.
		return len(values) > 0 && slices.ContainsFunc(values, test) != negated
	}
}

// operand consumes one value and returns its test for an element of the field.
func (p *parser) operand(f *field, name, op string) func(any) bool {
	t := p.word("a value")
	if p.Accept("(") {
		p.Expect(")")
		if f.kind != "user" || !strings.EqualFold(t.Text, "currentUser") {
			p.fail("Unable to find JQL function '%s()'.", t.Text)
		}
		t.Text = p.userID(p.user)
	}
	holds := func(order int) bool {
		if op[0] != '<' && op[0] != '>' {
			return order == 0
		}
		return simkit.Holds(op, order)
	}
	switch f.kind {
	case "string":
		if f.array {
			return func(v any) bool { return strings.EqualFold(display(v), t.Text) }
		}
		if len(words(t.Text)) == 0 {
			p.fail("The field '%s' does not support searching for an empty string.", name)
		}
		return func(v any) bool { return containsText(display(v), t.Text) }
	case "number":
		n, err := strconv.ParseFloat(t.Text, 64)
		if err != nil {
			p.fail("Value '%s' is not a valid number for the field '%s'.", t.Text, name)
		}
		return func(v any) bool { return holds(cmp.Compare(v.(float64), n)) }
	case "date":
		day := p.time(t, name).In(userZone).Format(time.DateOnly)
		return func(v any) bool { return holds(cmp.Compare(display(v), day)) }
	case "datetime":
		at := p.time(t, name)
		return func(v any) bool { return holds(v.(time.Time).Compare(at)) }
	case "issuelink":
		return p.issueOperand(t.Text, name, holds)
	}
	matches := filter(p.candidates(f), func(v any) bool {
		return slices.ContainsFunc(p.names(v), func(s string) bool { return strings.EqualFold(s, t.Text) })
	})
	if len(matches) == 0 {
		p.fail("The value '%s' does not exist for the field '%s'.", t.Text, name)
	}
	return func(v any) bool { return slices.Contains(matches, v) }
}

// issueOperand compares with an issue. Keys are ordered only within a project.
func (p *parser) issueOperand(text, name string, holds func(int) bool) func(any) bool {
	if id, err := strconv.Atoi(text); err == nil && p.cloud {
		return func(v any) bool { return holds(cmp.Compare(v.(*issue).id, id)) }
	}
	other := p.visibleIssue(text)
	if other == nil && !p.lenient {
		p.fail("An issue with key '%s' does not exist for field '%s'.", text, name)
	}
	return func(v any) bool {
		is := v.(*issue)
		return other != nil && is.project == other.project && holds(cmp.Compare(is.number, other.number))
	}
}

// candidates returns every value that a field can refer to.
func (p *parser) candidates(f *field) []any {
	if f.kind == "user" {
		return each(p.users, func(u *user) any { return u })
	}
	var all []any
	for _, project := range p.projects {
		if f.kind == "project" {
			all = append(all, project)
		}
		all = append(all, each(f.choices(project), func(it *item) any { return it })...)
	}
	return all
}

// names returns the ways to write a candidate in a query.
func (p *parser) names(v any) []string {
	switch v := v.(type) {
	case *project:
		return []string{v.id, v.key, v.name}
	case *user:
		return []string{p.userID(v), v.displayName, v.email}
	case *item:
		return []string{v.id, v.name}
	}
	return nil
}

// time interprets a date in the user's time zone, a period relative to now, or
// an unquoted number of milliseconds since 1970.
func (p *parser) time(t simkit.Token, name string) time.Time {
	if ms, err := strconv.ParseInt(t.Text, 10, 64); err == nil && !t.Quoted {
		return time.UnixMilli(ms)
	}
	for _, layout := range []string{"2006/1/2 15:04", "2006-1-2 15:04", "2006/1/2", "2006-1-2"} {
		if at, err := time.ParseInLocation(layout, t.Text, userZone); err == nil {
			return at
		}
	}
	d, ok := parsePeriod(t.Text)
	if !ok {
		p.fail("Date value '%s' for field '%s' is invalid. Valid formats include: 'yyyy/MM/dd HH:mm', 'yyyy-MM-dd HH:mm', 'yyyy/MM/dd', 'yyyy-MM-dd', or a period format e.g. '-5d', '4w 2d'.", t.Text, name)
	}
	return p.now.Add(d)
}

// parsePeriod parses a period such as "-4w 2d".
func parsePeriod(text string) (time.Duration, bool) {
	if !periodPattern.MatchString(text) {
		return 0, false
	}
	units := map[string]time.Duration{"w": 7 * 24 * time.Hour, "d": 24 * time.Hour, "h": time.Hour, "m": time.Minute}
	var total time.Duration
	for _, part := range periodPart.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(part[1])
		total += time.Duration(n) * units[part[2]]
	}
	if text[0] == '-' {
		total = -total
	}
	return total, true
}

func words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// containsText implements "~". It compares words and ignores case and
// punctuation. A query in double quotes is a phrase, and a final "*" is a wildcard.
func containsText(text, query string) bool {
	have, want := " "+strings.Join(words(text), " ")+" ", words(query)
	if strings.HasPrefix(query, `"`) {
		want = []string{strings.Join(want, " ")}
	}
	for i, word := range want {
		if i < len(want)-1 || !strings.HasSuffix(query, "*") {
			word += " "
		}
		if !strings.Contains(have, " "+word) {
			return false
		}
	}
	return true
}
