package simkit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Token is a word, a symbol or a string of a query.
type Token struct {
	Text string
	// Quoted marks a string, which is never a keyword.
	Quoted bool
	// Offset is the token's position in bytes, for a language whose errors name it.
	Offset int
}

// Parser reads the tokens of a query in JQL, WIQL or SOQL. Keywords ignore case. After the first error it has no more
// tokens, so that every loop ends.
type Parser struct {
	Tokens []Token
	Err    error
	// Unexpected returns the vendor's error for a query that continues with rest instead of what is wanted.
	Unexpected func(want string, rest []Token) error
}

// Fail records err unless there is an earlier error.
func (p *Parser) Fail(err error) { p.Err, p.Tokens = cmp.Or(p.Err, err), nil }

// Require fails at the next token unless ok is true.
func (p *Parser) Require(ok bool, want string) {
	if !ok {
		p.Fail(p.Unexpected(want, p.Tokens))
	}
}

// Peek returns the next token, which is zero at the end.
func (p *Parser) Peek() Token {
	if len(p.Tokens) == 0 {
		return Token{}
	}
	return p.Tokens[0]
}

// Next consumes the token that Peek returns.
func (p *Parser) Next() Token {
	t := p.Peek()
	p.Tokens = p.Tokens[min(1, len(p.Tokens)):]
	return t
}

// At reports whether a keyword or a symbol comes next.
func (p *Parser) At(word string) bool {
	return !p.Peek().Quoted && strings.EqualFold(p.Peek().Text, word)
}

// Accept consumes a keyword or a symbol, and reports whether it came next.
func (p *Parser) Accept(word string) bool {
	found := p.At(word)
	if found {
		p.Next()
	}
	return found
}

// Expect consumes a sequence of keywords and symbols, or fails.
func (p *Parser) Expect(words ...string) {
	for _, word := range words {
		p.Require(p.Accept(word), word)
	}
}

// Separated parses one or more items that have a separator between them.
func Separated[T any](p *Parser, separator string, item func() T) []T {
	items := []T{item()}
	for p.Accept(separator) {
		items = append(items, item())
	}
	return items
}

// AnyOf returns the disjunction of tests.
func AnyOf[T any](tests []func(T) bool) func(T) bool {
	return func(v T) bool { return slices.ContainsFunc(tests, func(test func(T) bool) bool { return test(v) }) }
}

// AllOf returns the conjunction of tests.
func AllOf[T any](tests []func(T) bool) func(T) bool {
	return func(v T) bool { return !slices.ContainsFunc(tests, func(test func(T) bool) bool { return !test(v) }) }
}

// Holds reports whether a result of cmp.Compare satisfies an operator: =, !=, <>, <, <=, > or >=.
func Holds(operator string, order int) bool {
	if operator == "!=" {
		return order != 0
	}
	return strings.Contains(operator, []string{"<", "=", ">"}[order+1])
}

// CompareValues orders two numbers by value, and other texts without regard to case.
func CompareValues(a, b string) int {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}
