package expr

import (
	"regexp"
	"strings"
)

// compileError is an error of the CEL compiler, reworded for the author of a binding.
type compileError struct {
	line, column int // as in CEL: lines count from 1, columns from 0
	message      string
	suggestion   string
}

var (
	undeclared = regexp.MustCompile(`^undeclared reference to '([^']+)'(?: \(did you mean '([^']+)'\?\))?`)

	// foreignOperators maps operators of other languages to CEL's.
	foreignOperators = []struct{ foreign, cel string }{{"and", "&&"}, {"or", "||"}, {"not", "!"}, {"AND", "&&"}, {"OR", "||"}, {"NOT", "!"}, {"<>", "!="}, {"=", "=="}}
)

// explainCompileError rewords a compiler error by inspecting the source at its position. isMap is
// set if `it` has named members.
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
		m.message, m.suggestion = "invalid CEL syntax", "compare with ==, combine conditions with && and ||, and quote strings"
		for _, op := range foreignOperators {
			rest, ok := strings.CutPrefix(string(text[column:]), op.foreign)
			endsThere := op.foreign == "=" || strings.HasPrefix(rest, " ") || strings.HasPrefix(rest, "(")
			if ok && !strings.HasPrefix(rest, "=") && endsThere {
				m.message = "CEL has no operator " + op.foreign
				m.suggestion = "write " + op.cel
				break
			}
		}
		return m
	}
	m.suggestion = "simplify the expression, or use map"
	if strings.Contains(message, "overload") {
		m.suggestion = "convert with string(), int(), double(), timestamp()"
	}
	return m
}

// undeclaredName explains a reference to an undeclared name in the line text. similar is the name that the compiler suggests, or
// "". isMap is true if `it` has named members. For a function, the compiler reports the position of the parenthesis, so the
// position is moved back to the name.
func (m compileError) undeclaredName(text []rune, name, similar string, isMap bool) compileError {
	before := string(text[:min(len(text), m.column+len([]rune(name)))])
	if at := strings.LastIndex(before, name); at >= 0 {
		m.column = len([]rune(before[:at]))
	}
	rest := string(text[min(len(text), m.column+len([]rune(name))):])
	called, method := strings.HasPrefix(rest, "("), m.column > 0 && text[m.column-1] == '.'
	m.message = "unknown name " + name
	switch {
	// A user who writes labels means it.labels. The compiler would suggest the variable tables, which differs by only two
	// letters.
	case similar != "" && (similar != Tables || !isMap):
		m.suggestion = `did you mean "` + similar + `"?`
	case called || method:
		m.message, m.suggestion = "unknown function "+name, "use CEL's standard and string functions; expressions cannot access the clock, files or the network"
	case isMap:
		m.suggestion = "write it." + name
	default:
		m.suggestion = "the value is in the variable it"
	}
	return m
}
