package jirasim

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// predicate is a compiled JQL condition.
type predicate func(*issue) bool

// jqlQuery is a compiled query.
type jqlQuery struct {
	// where is nil if the query has no condition.
	where predicate
	// byKey orders the results by key. Otherwise the newest issue is first.
	byKey bool
	// after is set if all results follow that issue in its project, and are ordered by key.
	after *issue
}

type token struct {
	text   string
	quoted bool
	offset int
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

// parser compiles the JQL subset that the package comment describes. After the
// first error it consumes no more tokens, so that every loop ends.
type parser struct {
	*session
	tokens []token
	err    error
	// lenient makes an unknown issue match nothing instead of failing the query.
	lenient bool
	depth   int
	// after is the operand of a clause key > KEY that the whole query requires.
	after        *issue
	alternatives bool // the whole query is a disjunction
}

func (s *session) parseJQL(text string, lenient bool) (jqlQuery, error) {
	p := &parser{session: s, lenient: lenient}
	p.scan(text)
	var q jqlQuery
	if len(p.tokens) > 0 && !p.at("order") {
		q.where = p.or()
	}
	if q.byKey = p.accept("order"); q.byKey {
		p.expect("by")
		p.expect("key")
		p.expect("asc")
		if !p.alternatives {
			q.after = p.after
		}
	}
	if len(p.tokens) > 0 {
		p.syntaxError("either 'OR' or 'AND'")
	}
	return q, p.err
}

func (p *parser) scan(text string) {
	for rest := strings.TrimSpace(text); rest != ""; {
		word := tokenPattern.FindString(rest)
		if word == "" {
			p.fail("Error in the JQL Query: The character '%c' is a reserved JQL character. You must enclose it in a string.", []rune(rest)[0])
			return
		}
		t := token{text: word, offset: len(text) - len(rest), quoted: word[0] == '"' || word[0] == '\''}
		if t.quoted {
			for _, escape := range escapePattern.FindAllString(word, -1) {
				if !strings.Contains(`"'\ `, escape[1:]) {
					p.fail("Error in the JQL Query: '%s' is an illegal JQL escape sequence.", escape)
					return
				}
			}
			t.text = escapePattern.ReplaceAllStringFunc(word[1:len(word)-1], func(escape string) string { return escape[1:] })
		}
		p.tokens = append(p.tokens, t)
		rest = strings.TrimSpace(rest[len(word):])
	}
}

func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fail(400, format, args...)
	}
	p.tokens = nil
}

func (p *parser) syntaxError(want string) {
	if len(p.tokens) == 0 {
		p.fail("Error in the JQL Query: Expecting %s before the end of the query.", want)
		return
	}
	p.fail("Error in the JQL Query: Expecting %s but got '%s'. (line 1, character %d)", want, p.tokens[0].text, p.tokens[0].offset+1)
}

func (p *parser) at(word string) bool {
	return len(p.tokens) > 0 && !p.tokens[0].quoted && strings.EqualFold(p.tokens[0].text, word)
}

func (p *parser) accept(word string) bool {
	if !p.at(word) {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *parser) expect(word string) {
	if !p.accept(word) {
		p.syntaxError("'" + word + "'")
	}
}

// word consumes a field name or a value.
func (p *parser) word(want string) token {
	if len(p.tokens) == 0 || slices.ContainsFunc(reservedWords, p.at) || !p.tokens[0].quoted && strings.ContainsAny(p.tokens[0].text, "=~<>(),") {
		p.syntaxError(want)
		return token{}
	}
	t := p.tokens[0]
	p.tokens = p.tokens[1:]
	return t
}

func (p *parser) or() predicate {
	terms := []predicate{p.and()}
	for p.accept("or") {
		terms, p.alternatives = append(terms, p.and()), p.alternatives || p.depth == 0
	}
	return func(is *issue) bool { return slices.ContainsFunc(terms, func(t predicate) bool { return t(is) }) }
}

func (p *parser) and() predicate {
	terms := []predicate{p.term()}
	for p.accept("and") {
		terms = append(terms, p.term())
	}
	return func(is *issue) bool { return !slices.ContainsFunc(terms, func(t predicate) bool { return !t(is) }) }
}

func (p *parser) term() predicate {
	p.depth++
	defer func() { p.depth-- }()
	switch {
	case p.depth > 100:
		p.fail("Error in the JQL Query: The query is nested too deeply.")
		return nil
	case p.accept("not"):
		inner := p.term()
		return func(is *issue) bool { return !inner(is) }
	case p.accept("("):
		inner := p.or()
		p.expect(")")
		return inner
	}
	return p.clause()
}

func (p *parser) field() (*field, string) {
	name := p.word("a field name").text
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
	if p.accept("not") {
		p.expect("in")
		return "not in"
	}
	for _, op := range []string{"=", "!=", "~", "!~", "<", "<=", ">", ">=", "in"} {
		if p.accept(op) {
			return op
		}
	}
	p.syntaxError("operator")
	return ""
}

func (p *parser) clause() predicate {
	f, name := p.field()
	if p.accept("is") {
		negated := p.accept("not")
		if !p.accept("null") {
			p.expect("EMPTY")
		}
		return func(is *issue) bool { return (len(f.searchValues(is)) > 0) == negated }
	}
	op := p.operator()
	if !slices.Contains(f.operators(), op) {
		p.fail("The operator '%s' is not supported by the '%s' field.", op, name)
	}
	if f == keyField && op == ">" && p.depth == 1 && len(p.tokens) > 0 && strings.Contains(p.tokens[0].text, "-") {
		p.after = p.visibleIssue(p.tokens[0].text)
	}
	var tests []func(any) bool
	if strings.HasSuffix(op, "in") {
		p.expect("(")
		for more := true; more; more = p.accept(",") {
			tests = append(tests, p.operand(f, name, op))
		}
		p.expect(")")
	} else {
		tests = append(tests, p.operand(f, name, op))
	}
	negated := op == "!=" || op == "!~" || op == "not in"
	return func(is *issue) bool {
		values := f.searchValues(is)
		matches := slices.ContainsFunc(tests, func(test func(any) bool) bool { return slices.ContainsFunc(values, test) })
		// As in Jira, a negative operator never matches an empty field.
		return len(values) > 0 && matches != negated
	}
}

// operand consumes one value and returns its test for an element of the field.
func (p *parser) operand(f *field, name, op string) func(any) bool {
	t := p.word("a value")
	if p.accept("(") {
		p.expect(")")
		if f.kind != "user" || !strings.EqualFold(t.text, "currentUser") {
			p.fail("Unable to find JQL function '%s()'.", t.text)
		}
		t.text = p.userID(p.user)
	}
	holds := func(order int) bool {
		if op[0] != '<' && op[0] != '>' {
			return order == 0
		}
		return order < 0 && op[0] == '<' || order > 0 && op[0] == '>' || order == 0 && len(op) == 2
	}
	switch f.kind {
	case "string":
		if f.array {
			return func(v any) bool { return strings.EqualFold(display(v), t.text) }
		}
		if len(words(t.text)) == 0 {
			p.fail("The field '%s' does not support searching for an empty string.", name)
		}
		return func(v any) bool { return containsText(display(v), t.text) }
	case "number":
		n, err := strconv.ParseFloat(t.text, 64)
		if err != nil {
			p.fail("Value '%s' is not a valid number for the field '%s'.", t.text, name)
		}
		return func(v any) bool { return holds(cmp.Compare(v.(float64), n)) }
	case "date":
		day := p.time(t, name).In(userZone).Format(time.DateOnly)
		return func(v any) bool { return holds(cmp.Compare(display(v), day)) }
	case "datetime":
		at := p.time(t, name)
		return func(v any) bool { return holds(v.(time.Time).Compare(at)) }
	case "issuelink":
		return p.issueOperand(t.text, name, holds)
	}
	matches := filter(p.candidates(f), func(v any) bool {
		return slices.ContainsFunc(p.names(v), func(s string) bool { return strings.EqualFold(s, t.text) })
	})
	if len(matches) == 0 {
		p.fail("The value '%s' does not exist for the field '%s'.", t.text, name)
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
func (p *parser) time(t token, name string) time.Time {
	if ms, err := strconv.ParseInt(t.text, 10, 64); err == nil && !t.quoted {
		return time.UnixMilli(ms)
	}
	for _, layout := range []string{"2006/1/2 15:04", "2006-1-2 15:04", "2006/1/2", "2006-1-2"} {
		if at, err := time.ParseInLocation(layout, t.text, userZone); err == nil {
			return at
		}
	}
	d, ok := parsePeriod(t.text)
	if !ok {
		p.fail("Date value '%s' for field '%s' is invalid. Valid formats include: 'yyyy/MM/dd HH:mm', 'yyyy-MM-dd HH:mm', 'yyyy/MM/dd', 'yyyy-MM-dd', or a period format e.g. '-5d', '4w 2d'.", t.text, name)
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
