package yamlfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// syntaxScanner finds common mistakes in a file that the YAML parser rejected. The parser's own
// message is vague, and may point many lines past the mistake. The scanner uses line-based
// heuristics.
type syntaxScanner struct {
	lines          []string
	levels         []int   // the indentations of the enclosing blocks
	hasInlineValue bool    // the previous key has its value on the same line
	open           []token // unclosed brackets
	quote          token   // the unclosed quote, if its text is not empty
}

// token is a piece of source text with its position.
type token struct {
	line, column int // from 0, in bytes
	text         string
}

var (
	keyLine = regexp.MustCompile(`^( *)((?:- +)*)("[^"]*"|'[^']*'|[^\s#'"{\[][^#:]*):(?: +(.*))?$`)
	// noBreakSpace matches one in the indentation or after a key.
	noBreakSpace = regexp.MustCompile(`^ *([\w-]+:)?\x{a0}`)
	blockText    = regexp.MustCompile(`(^|[:-] +)[|>][-+0-9]*\s*(#.*)?$`)
)

// diagnoseSyntax returns a finding, without a code, for the first mistake that it recognizes, or nil.
func diagnoseSyntax(src []byte) *Finding {
	s := syntaxScanner{lines: strings.Split(string(src), "\n")}
	for i := 0; i < len(s.lines); i++ {
		line := strings.TrimRight(s.lines[i], "\r")
		s.lines[i] = line
		inner := strings.TrimLeft(line, " \t")
		indent := len(line) - len(inner)
		if inner == "" || inner[0] == '#' {
			continue
		}
		if tab := strings.IndexByte(line[:indent], '\t'); tab >= 0 && s.quote.text == "" {
			return s.finding(token{i, tab, "\t"}, "indent with spaces", "the indentation contains a tab")
		}
		if f := s.checkPasted(i); f != nil {
			return f
		}
		if key := keyLine.FindStringSubmatch(line); key != nil {
			if f := s.checkKey(i, key); f != nil {
				return f
			}
		}
		if blockText.MatchString(line) {
			for i+1 < len(s.lines) && (strings.TrimSpace(s.lines[i+1]) == "" || strings.HasPrefix(s.lines[i+1], line[:indent]+" ")) {
				i++
			}
			continue
		}
		if f := s.scan(i, indent); f != nil {
			return f
		}
	}
	return s.unclosed()
}

// checkPasted checks a line for what comes along when YAML is copied from a page or from another program's file.
func (s *syntaxScanner) checkPasted(n int) *Finding {
	switch line, space := s.lines[n], noBreakSpace.FindStringIndex(s.lines[n]); {
	case s.quote.text != "":
	case strings.HasPrefix(line, "```"):
		return s.finding(token{line: n}, "remove this line, and the one that closes the block", "this is a fence of Markdown, and not YAML")
	case strings.HasPrefix(line, "%YAML 1.2"):
		return s.finding(token{line: n}, "remove this line", "the directive %%YAML 1.2 is not supported")
	case space != nil:
		return s.finding(token{line: n, column: space[1] - len("\u00a0")}, "replace it with an ordinary space", "this is a no-break space")
	}
	return nil
}

// checkKey checks a line that starts with a key for unclosed quotes or brackets above it, wrong
// indentation, and an unquoted colon in its value.
func (s *syntaxScanner) checkKey(line int, key []string) *Finding {
	indent := len(key[1])
	if at, ok := s.outermostOpen(); ok {
		if above := s.lines[at.line]; indent <= len(above)-len(strings.TrimLeft(above, " ")) {
			return s.unclosed()
		}
		return nil
	}
	deeper := len(s.levels) > 0 && indent > s.levels[len(s.levels)-1]
	for len(s.levels) > 0 && s.levels[len(s.levels)-1] > indent {
		s.levels = s.levels[:len(s.levels)-1]
	}
	level := 0
	if len(s.levels) > 0 {
		level = s.levels[len(s.levels)-1]
	}
	if deeper && s.hasInlineValue || !deeper && level != indent {
		return s.finding(token{line: line, column: indent}, "align it with the other keys of its mapping", "the indentation does not match any line above")
	}
	value, _, _ := strings.Cut(key[4], " #")
	if value = strings.TrimRight(value, " "); value != "" && strings.IndexByte("\"'{[|>&*!#", value[0]) < 0 && strings.Contains(value, ": ") {
		at := token{line, strings.LastIndex(s.lines[line], key[4]), value}
		return s.finding(at, "quote the value", "a colon in an unquoted value starts another key")
	}
	s.levels = append(s.levels, indent)
	if key[2] != "" {
		s.levels = append(s.levels, indent+len(key[2]))
	}
	s.hasInlineValue = key[4] != "" && key[4][0] != '#'
	return nil
}

// outermostOpen returns the first unclosed bracket or quote.
func (s *syntaxScanner) outermostOpen() (token, bool) {
	if len(s.open) > 0 {
		return s.open[0], true
	}
	return s.quote, s.quote.text != ""
}

// scan tracks the quotes and brackets of line n.
func (s *syntaxScanner) scan(n, from int) *Finding {
	line := s.lines[n]
	for i := from; i < len(line); i++ {
		c := line[i]
		start := i == from || strings.IndexByte(" {[,", line[i-1]) >= 0
		switch {
		case s.quote.text == `"` && c == '\\', s.quote.text == "'" && strings.HasPrefix(line[i:], "''"):
			i++
		case s.quote.text != "" && string(c) == s.quote.text:
			began := s.quote
			s.quote = token{}
			rest := strings.TrimSpace(line[i+1:])
			if rest != "" && strings.IndexByte(",}]:#", rest[0]) < 0 && began.line == n && len(s.open) == 0 {
				return s.finding(began, "quote the whole value", "unexpected text after the closing quote")
			}
		case s.quote.text != "":
		case c == '#' && start:
			return nil
		case (c == '"' || c == '\'') && start:
			s.quote = token{n, i, string(c)}
		case (c == '{' || c == '[') && (start || len(s.open) > 0):
			s.open = append(s.open, token{n, i, string(c)})
		case (c == '}' || c == ']') && len(s.open) > 0:
			s.open = s.open[:len(s.open)-1]
		}
	}
	return nil
}

// unclosed returns a finding for the unclosed quote or bracket, if there is one.
func (s *syntaxScanner) unclosed() *Finding {
	at, closing := s.quote, ""
	for i := len(s.open) - 1; i >= 0; i-- {
		if closing += map[string]string{"{": "}", "[": "]"}[s.open[i].text]; s.quote.text == "" {
			at = s.open[i]
		}
	}
	if at.text == "" {
		return nil
	}
	if s.quote.text != "" { // the closing brackets were scanned as quoted text
		closing = s.quote.text
	}
	return s.finding(at, "close it with "+closing, "%s is never closed", at.text)
}

// finding returns a finding at a token.
func (s *syntaxScanner) finding(at token, suggestion, message string, args ...any) *Finding {
	column := utf8.RuneCountInString(s.lines[at.line][:at.column]) + 1
	return &Finding{Line: at.line + 1, Column: column, Message: fmt.Sprintf(message, args...), Suggestion: suggestion}
}
