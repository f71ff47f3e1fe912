package yamlfile

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Fix is a finding's suggestion as a text edit: what stands at a place becomes
// something else. A line of which nothing is left goes. The zero Fix changes nothing.
type Fix struct {
	Line   int    `json:"line"`   // from 1
	Column int    `json:"column"` // from 1, in characters
	Old    string `json:"old"`    // what stands there, on one line; "" inserts
	New    string `json:"new"`
	// Safe: nothing else can have been meant, so that the edit may be made unasked. It
	// corrects a word of the language or how a value is written, never what a file says.
	Safe bool `json:"safe,omitzero"`
}

// Apply returns src with the edit made; ok is false if Old does not stand there.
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

// offset is the byte at which column stands.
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

// typoFix turns `did you mean "x"?` into an edit of the word at that place, if a
// word stands there that is near to x.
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

// isIdentifierRune: what names in expressions are made of.
func isIdentifierRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

// isSimilar reports whether known would be proposed for word.
func isSimilar(word, known string) bool {
	return distance(strings.ToLower(clip(word)), strings.ToLower(known)) <= max(1, len(word)/3)
}

// FixByAdding gives the newest finding of the document, one about this node, an
// edit: insert `key: text` as the first key of the node, a mapping.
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

// FixByReplacing gives the newest finding of the document an edit: text in the place of the
// node, which stands on one line.
func (n Node) FixByReplacing(text string) { n.doc.setFix(n.Replacement(text)) }

// FixAt gives the newest finding of the document an edit of its own.
func (n Node) FixAt(at Position, was, text string) {
	n.doc.setFix(Fix{Line: at.Line, Column: at.Column, Old: was, New: text})
}

// FixByRemoving gives the newest finding of the document an edit: the node, a value,
// goes with its key, if both stand on one line.
func (n Node) FixByRemoving() { n.doc.setFix(n.doc.removalFix(n.doc.keys[n.Path], n.yaml)) }

// FailKeyword adds a finding at path: word stands there, and the language knows only others.
func (d *Document) FailKeyword(code, path, word string, known []string, format string, args ...any) {
	d.fail(code, path, DidYouMean(word, known), format, args...)
	if _, only := onlySimilar(word, known); only {
		d.markFixSafe()
	}
}

// markFixSafe marks the edit of the newest finding as safe.
func (d *Document) markFixSafe() {
	if last := len(d.findings) - 1; last >= 0 && last+1 < maxFindings && d.findings[last].Fix != (Fix{}) {
		d.findings[last].Fix.Safe = true
	}
}

// onlySimilar returns the known word that is near to word, if there is exactly one.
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

// isUnambiguousTypo reports whether the key of the node can only be one of the known keys: one
// is near, it does not stand beside, and no other unknown key there may mean it too.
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

// removalFix is the edit that removes a key and its value, with the comma beside them.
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

// Replacement returns the edit that puts text in the place of the node; the zero Fix
// for one that takes several lines.
func (n Node) Replacement(text string) Fix {
	raw := n.doc.raw(n.yaml)
	if raw == "" {
		return Fix{}
	}
	return Fix{Line: n.yaml.Line, Column: n.yaml.Column, Old: raw, New: text}
}

// Raw is how the node is written, if it stands on one line, otherwise "".
func (n Node) Raw() string {
	if n.yaml == nil {
		return ""
	}
	return n.doc.raw(n.yaml)
}

// raw is how a value that stands on one line is written there, otherwise "".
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

// delimitedLength returns the length of the text in quotes or brackets with which a line
// begins, 0 if it does not end there.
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
				quote = '\'' // a quote inside
				i++
				continue
			}
			return i + 1
		}
	}
	return 0
}
