package yamlfile

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Fix is a text edit that corrects a finding by replacing Old with New. A line that becomes blank
// is removed. The zero Fix changes nothing.
type Fix struct {
	Line   int    `json:"line"`   // from 1
	Column int    `json:"column"` // from 1, in characters
	Old    string `json:"old"`    // within one line; "" for an insertion
	New    string `json:"new"`
	// Safe means that the fix is unambiguous and may be applied without confirmation. A safe fix
	// corrects a keyword or the notation of a value, and never changes the meaning.
	Safe bool `json:"safe,omitzero"`
}

// Apply returns src with the fix applied. ok is false if Old is not at the fix's position.
func (f Fix) Apply(src []byte) (out []byte, ok bool) {
	lines := strings.SplitAfter(string(src), "\n")
	if f == (Fix{}) || f.Line < 1 || f.Line > len(lines) {
		return src, false
	}
	line := lines[f.Line-1]
	at, ok := offset(line, f.Column)
	if !ok || !strings.HasPrefix(line[at:], f.Old) {
		return src, false
	}
	lines[f.Line-1] = line[:at] + f.New + line[at+len(f.Old):]
	if f.New == "" && strings.TrimSpace(lines[f.Line-1]) == "" {
		lines[f.Line-1] = ""
	}
	return []byte(strings.Join(lines, "")), true
}

// offset returns the byte offset of a column in line.
func offset(line string, column int) (int, bool) {
	at := 0
	for range column - 1 {
		if at >= len(line) {
			return 0, false
		}
		_, size := utf8.DecodeRuneInString(line[at:])
		at += size
	}
	return at, column > 0
}

// typoFix converts the suggestion `did you mean "x"?` to a fix, if the word at the position is
// similar to x.
func (d *Document) typoFix(at Position, suggestion string) Fix {
	best, ok := strings.CutPrefix(suggestion, `did you mean "`)
	best, end := strings.CutSuffix(best, `"?`)
	if !ok || !end || at.Line < 1 || at.Line > len(d.lines) {
		return Fix{}
	}
	line := d.lines[at.Line-1]
	from, ok := offset(line, at.Column)
	if !ok || from >= len(line) {
		return Fix{}
	}
	word := line[from:]
	if quote := word[:1]; quote == `"` || quote == "'" {
		at.Column++
		word, _, _ = strings.Cut(word[1:], quote)
	} else if stop := strings.IndexAny(word, ",:]}#@\r"); stop >= 0 {
		word = word[:stop]
	}
	if word = strings.TrimSpace(word); !isSimilar(word, best) {
		word = word[:len(word)-len(strings.TrimLeftFunc(word, isIdentifierRune))]
	}
	if word == "" || word == best || !isSimilar(word, best) {
		return Fix{}
	}
	return Fix{Line: at.Line, Column: at.Column, Old: word, New: best}
}

// isIdentifierRune reports whether r may be part of a name in an expression.
func isIdentifierRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

// isSimilar reports whether word is close enough to known to be a typo of it.
func isSimilar(word, known string) bool {
	return distance(strings.ToLower(clip(word)), strings.ToLower(known)) <= max(1, len(word)/3)
}

// FixByAdding attaches a fix to the document's latest finding, which inserts `key: text` as the
// first key of the mapping n.
func (n Node) FixByAdding(key, text string) {
	if n.Shape() != Mapping || len(n.yaml.Content) == 0 {
		return
	}
	first := n.yaml.Content[0]
	between := ", "
	if n.yaml.Style&yaml.FlowStyle == 0 {
		between = "\n" + strings.Repeat(" ", first.Column-1)
	}
	n.doc.setFix(Fix{Line: first.Line, Column: first.Column, New: key + ": " + text + between})
}

// FixByReplacing attaches a fix to the document's latest finding, which replaces n with text. It
// attaches none if n spans several lines.
func (n Node) FixByReplacing(text string) { n.doc.setFix(n.Replacement(text)) }

// FixAt attaches a fix to the document's latest finding, which replaces old with text at a
// position.
func (n Node) FixAt(at Position, old, text string) {
	n.doc.setFix(Fix{Line: at.Line, Column: at.Column, Old: old, New: text})
}

// FixByRemoving attaches a fix to the document's latest finding, which removes n and its key. It
// attaches none unless both are on one line.
func (n Node) FixByRemoving() { n.doc.setFix(n.doc.removalFix(n.doc.keys[n.Path], n.yaml)) }

// FailKeyword adds a finding that word, the value at path, is not one of the known keywords.
func (d *Document) FailKeyword(code, path, word string, known []string, format string, args ...any) {
	d.Fail(code, path, DidYouMean(word, known), format, args...)
	if _, only := onlySimilar(word, known); only {
		d.markFixSafe()
	}
}

// markFixSafe marks the fix of the latest finding as safe.
func (d *Document) markFixSafe() {
	if last := len(d.findings) - 1; last >= 0 && last+1 < maxFindings && d.findings[last].Fix != (Fix{}) {
		d.findings[last].Fix.Safe = true
	}
}

// onlySimilar returns the known word that is similar to word, if there is exactly one.
func onlySimilar(word string, known []string) (best string, ok bool) {
	for _, k := range known {
		switch {
		case !isSimilar(word, k) || k == best:
		case best != "":
			return "", false
		default:
			best = k
		}
	}
	return best, best != ""
}

// isUnambiguousTypo reports whether the node's key is similar to exactly one known key, which is
// absent from the mapping and similar to no other unknown key in it.
func (n Node) isUnambiguousTypo(key string, known []string) bool {
	best, only := onlySimilar(key, known)
	parent, ok := n.doc.Get(n.Path[:max(strings.LastIndexByte(n.Path, '/'), 0)])
	if !only || !ok {
		return false
	}
	for _, e := range parent.Entries() {
		if e.Key == best || e.Key != key && !slices.Contains(known, e.Key) && isSimilar(e.Key, best) {
			return false
		}
	}
	return true
}

func (d *Document) setFix(f Fix) {
	if len(d.findings) > 0 && len(d.findings) < maxFindings {
		d.findings[len(d.findings)-1].Fix = f
	}
}

// removalFix returns the fix that removes a key, its value and an adjacent comma.
func (d *Document) removalFix(key Position, value *yaml.Node) Fix {
	if key.Line != value.Line || key.Line < 1 || key.Line > len(d.lines) {
		return Fix{}
	}
	line := d.lines[key.Line-1]
	from, _ := offset(line, key.Column)
	start, ok := offset(line, value.Column)
	raw := d.raw(value)
	if !ok || raw == "" {
		return Fix{}
	}
	to := start + len(raw)
	if rest := strings.TrimLeft(line[to:], " "); strings.HasPrefix(rest, ",") {
		to = len(line) - len(strings.TrimLeft(rest[1:], " "))
	} else if before := strings.TrimRight(line[:from], " "); strings.HasSuffix(before, ",") {
		from = len(before) - 1
	}
	return Fix{Line: key.Line, Column: utf8.RuneCountInString(line[:from]) + 1, Old: line[from:to]}
}

// Replacement returns the fix that replaces n with text, or the zero Fix if n spans several lines.
func (n Node) Replacement(text string) Fix {
	raw := n.doc.raw(n.yaml)
	if raw == "" {
		return Fix{}
	}
	return Fix{Line: n.yaml.Line, Column: n.yaml.Column, Old: raw, New: text}
}

// Raw returns the source text of n, or "" if n spans several lines.
func (n Node) Raw() string {
	if n.yaml == nil {
		return ""
	}
	return n.doc.raw(n.yaml)
}

// raw is like Node.Raw.
func (d *Document) raw(n *yaml.Node) string {
	if n.Line < 1 || n.Line > len(d.lines) {
		return ""
	}
	from, ok := offset(d.lines[n.Line-1], n.Column)
	rest := strings.TrimRight(d.lines[n.Line-1][from:], "\r")
	switch {
	case !ok:
		return ""
	case n.Kind == yaml.ScalarNode && n.Style == 0 && strings.HasPrefix(rest, n.Value):
		return n.Value
	case n.Kind == yaml.ScalarNode && n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) == 0, n.Kind != yaml.ScalarNode && n.Style&yaml.FlowStyle == 0:
		return ""
	}
	return rest[:delimitedLength(rest)]
}

// delimitedLength returns the length of the quoted or bracketed text at the start of line, or 0 if
// it is not closed.
func delimitedLength(line string) int {
	depth, quote := 0, byte(0)
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case quote == '"' && c == '\\':
			i++
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '#' && i > 0 && strings.IndexByte(" \n", line[i-1]) >= 0:
			for i+1 < len(line) && line[i+1] != '\n' {
				i++
			}
			continue
		case c == '"' || c == '\'':
			quote = c
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
		if depth == 0 && quote == 0 {
			if i+1 < len(line) && line[i] == '\'' && line[i+1] == '\'' {
				quote = '\'' // an escaped quote
				i++
				continue
			}
			return i + 1
		}
	}
	return 0
}
