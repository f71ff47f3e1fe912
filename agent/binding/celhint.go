package binding

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// mistake is an error of CEL's compiler in terms of what people write.
type mistake struct {
	line, column int // as cel counts: from 1, from 0
	message      string
	suggestion   string
	was, text    string // the edit at that place, if there is one
}

var (
	undeclared = regexp.MustCompile(`^undeclared reference to '([^']+)'(?: \(did you mean '([^']+)'\?\))?`)

	// elsewhere are operators of other languages.
	elsewhere = []struct{ was, text string }{{"and", "&&"}, {"or", "||"}, {"not", "!"}, {"AND", "&&"}, {"OR", "||"}, {"NOT", "!"}, {"<>", "!="}, {"=", "=="}}
)

// understood looks at what stands where the compiler stopped. parts says that `it`
// has named parts, otherwise it is the value itself.
func understood(source string, line, column int, message string, parts bool) mistake {
	message, _, _ = strings.Cut(message, "\n")
	m := mistake{line: line, column: column, message: message}
	var text []rune
	if lines := strings.Split(source, "\n"); line >= 1 && line <= len(lines) {
		text = []rune(lines[line-1])
	}
	column = max(0, min(column, len(text)))
	if name := undeclared.FindStringSubmatch(message); name != nil {
		return m.unknown(text, name[1], name[2], parts)
	}
	if strings.HasPrefix(message, "Syntax error") {
		m.message, m.suggestion = "this is no CEL expression from here on", "compare with ==, join with && and ||, put texts into quotes"
		for _, op := range elsewhere {
			if rest, ok := strings.CutPrefix(string(text[column:]), op.was); ok && !strings.HasPrefix(rest, "=") && (op.was == "=" || strings.HasPrefix(rest, " ") || strings.HasPrefix(rest, "(")) {
				m.message = "CEL has no " + op.was
				m.suggestion, m.was, m.text = "write "+op.text, op.was, op.text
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

// unknown explains a name that nobody declared; the compiler points at the bracket
// behind that of a function.
func (m mistake) unknown(text []rune, name, near string, parts bool) mistake {
	before := string(text[:min(len(text), m.column+len([]rune(name)))])
	if at := strings.LastIndex(before, name); at >= 0 {
		m.column = len([]rune(before[:at]))
	}
	rest := string(text[min(len(text), m.column+len([]rune(name))):])
	called, method := strings.HasPrefix(rest, "("), m.column > 0 && text[m.column-1] == '.'
	m.was = name
	switch {
	case near != "":
		m.message, m.suggestion, m.text = "there is no "+name, `did you mean "`+near+`"?`, near
	case called || method:
		m.message, m.suggestion, m.was = "there is no function "+name, "use those of CEL; none of them knows the time or reads anything", ""
	case parts:
		m.message, m.suggestion, m.text = "nothing is called "+name, "write it."+name, "it."+name
	default:
		m.message, m.suggestion, m.text = "nothing is called "+name, "the value is called it", "it"
	}
	return m
}

// refuse reports an error of the compiler at the expression n.
func (m mistake) refuse(n yamlfile.Node, what string) {
	at := n.Inner(m.line, m.column)
	n.FailAt(at, "binding.expression", m.suggestion, "%s: %s", what, m.message)
	if m.was != "" {
		n.FixedAt(at, m.was, m.text)
	}
}
