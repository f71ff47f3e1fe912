package binding

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// compileError is an error of CEL's compiler in terms of what people write.
type compileError struct {
	line, column     int // as cel counts: from 1, from 0
	message          string
	suggestion       string
	old, replacement string // the edit at that place, if there is one
}

var (
	undeclared = regexp.MustCompile(`^undeclared reference to '([^']+)'(?: \(did you mean '([^']+)'\?\))?`)

	// foreignOperators are operators of other languages.
	foreignOperators = []struct{ was, text string }{{"and", "&&"}, {"or", "||"}, {"not", "!"}, {"AND", "&&"}, {"OR", "||"}, {"NOT", "!"}, {"<>", "!="}, {"=", "=="}}
)

// explainCompileError looks at what stands where the compiler stopped. parts says that `it`
// has named parts, otherwise it is the value itself.
func explainCompileError(source string, row, column int, message string, isMap bool) compileError {
	message, _, _ = strings.Cut(message, "\n")
	m := compileError{line: row, column: column, message: message}
	var text []rune
	if lines := strings.Split(source, "\n"); row >= 1 && row <= len(lines) {
		text = []rune(lines[row-1])
	}
	column = max(0, min(column, len(text)))
	if name := undeclared.FindStringSubmatch(message); name != nil {
		return m.undeclaredName(text, name[1], name[2], isMap)
	}
	if strings.HasPrefix(message, "Syntax error") {
		m.message, m.suggestion = "this is no CEL expression from here on", "compare with ==, join with && and ||, put texts into quotes"
		for _, op := range foreignOperators {
			if rest, ok := strings.CutPrefix(string(text[column:]), op.was); ok && !strings.HasPrefix(rest, "=") && (op.was == "=" || strings.HasPrefix(rest, " ") || strings.HasPrefix(rest, "(")) {
				m.message = "CEL has no " + op.was
				m.suggestion, m.old, m.replacement = "write "+op.text, op.was, op.text
				break
			}
		}
		return m
	}
	m.suggestion = "use a table, or say less"
	if strings.Contains(message, "overload") {
		m.suggestion = "convert with string(), int(), double(), timestamp()"
	}
	return m
}

// undeclaredName explains a name that nobody declared; the compiler points at the bracket
// behind that of a function.
func (m compileError) undeclaredName(text []rune, name, similar string, isMap bool) compileError {
	before := string(text[:min(len(text), m.column+len([]rune(name)))])
	if at := strings.LastIndex(before, name); at >= 0 {
		m.column = len([]rune(before[:at]))
	}
	rest := string(text[min(len(text), m.column+len([]rune(name))):])
	called, method := strings.HasPrefix(rest, "("), m.column > 0 && text[m.column-1] == '.'
	m.old = name
	switch {
	case similar != "":
		m.message, m.suggestion, m.replacement = "there is no "+name, `did you mean "`+similar+`"?`, similar
	case called || method:
		m.message, m.suggestion, m.old = "there is no function "+name, "use those of CEL; none of them knows the time or reads anything", ""
	case isMap:
		m.message, m.suggestion, m.replacement = "nothing is called "+name, "write it."+name, "it."+name
	default:
		m.message, m.suggestion, m.replacement = "nothing is called "+name, "the value is called it", "it"
	}
	return m
}

// report reports an error of the compiler at the expression n.
func (m compileError) report(n yamlfile.Node, key string) {
	at := n.InnerPosition(m.line, m.column)
	n.FailAt(at, "binding.expression", m.suggestion, "%s: %s", key, m.message)
	if m.old != "" {
		n.FixAt(at, m.old, m.replacement)
	}
}
