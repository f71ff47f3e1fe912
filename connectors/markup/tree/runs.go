package tree

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// Marks is the set of inline styles of a run.
type Marks uint8

// Inline styles.
const (
	MarkStrong Marks = 1 << iota
	MarkEmph
	MarkStrike
)

// markOrder lists the marks in nesting order, outermost first.
var markOrder = []struct {
	mark Marks
	kind Kind
}{{MarkStrong, KindStrong}, {MarkEmph, KindEmph}, {MarkStrike, KindStrike}}

// Run is a part of a paragraph with uniform formatting. Normalization works on runs,
// so that it does not matter how a system nests or repeats its marks.
type Run struct {
	Kind   Kind // KindText, KindBreak, KindCode or KindImage
	Marks  Marks
	Link   string // the link's URL, or ""
	Text   string
	Target string // of an image
	Origin *Origin
}

// AppendRuns flattens inline nodes. A block in inline context becomes a line.
func AppendRuns(out []Run, children []Node, m Marks, link string) []Run {
	for i := range children {
		switch k := &children[i]; k.Kind {
		case KindText:
			out = appendLines(out, Run{Kind: KindText, Marks: m, Link: link, Origin: k.Origin}, scan.Clean(k.Text))
		case KindCodeBlock:
			out = append(out, Run{Kind: KindBreak})
			out = appendLines(out, Run{Kind: KindCode, Marks: m, Link: link}, scan.Clean(k.Text))
			out = append(out, Run{Kind: KindBreak})
		case KindRow:
			for j := range k.Children {
				out = append(AppendRuns(out, k.Children[j].Children, m, link), Run{Kind: KindText, Text: " "})
			}
			out = append(out, Run{Kind: KindBreak})
		case KindBreak:
			out = append(out, Run{Kind: KindBreak})
		case KindCode:
			if text := strings.ReplaceAll(scan.Clean(k.Text), "\n", " "); strings.TrimSpace(text) != "" {
				out = append(out, Run{Kind: KindCode, Marks: m, Link: link, Text: text, Origin: k.Origin})
			}
		case KindImage:
			if r := ImageRun(k, m, link); r.Text+r.Target != "" {
				out = append(out, r)
			}
		case KindStrong:
			out = AppendRuns(out, k.Children, m|MarkStrong, link)
		case KindEmph:
			out = AppendRuns(out, k.Children, m|MarkEmph, link)
		case KindStrike:
			out = AppendRuns(out, k.Children, m|MarkStrike, link)
		case KindLink:
			to := cmp.Or(link, urls.Normalize(k.Target)) // a nested link takes the URL of the outer one
			if IsBlank(k.Children) {
				if to != "" {
					out = append(out, Run{Kind: KindText, Marks: m, Link: to, Text: to})
				}
				continue
			}
			out = AppendRuns(out, k.Children, m, to)
		default:
			out = append(AppendRuns(append(out, Run{Kind: KindBreak}), k.Children, m, link), Run{Kind: KindBreak})
		}
	}
	return out
}

// appendLines appends a copy of r for each line of text, with breaks between them.
func appendLines(out []Run, r Run, text string) []Run {
	for more := true; more; {
		r.Text, text, more = strings.Cut(text, "\n")
		if r.Text != "" && (r.Kind == KindText || strings.TrimSpace(r.Text) != "") {
			out = append(out, r)
		}
		if more {
			out = append(out, Run{Kind: KindBreak})
		}
	}
	return out
}

// FlatRuns returns the runs of inline nodes.
func FlatRuns(children []Node) []Run {
	return AppendRuns(make([]Run, 0, CountRuns(children)), children, 0, "")
}

// CountRuns estimates the number of runs, to allocate them once.
func CountRuns(children []Node) (n int) {
	for i := range children {
		if k := &children[i]; len(k.Children) > 0 {
			n += CountRuns(k.Children)
		} else {
			n += 1 + 2*strings.Count(k.Text, "\n")
		}
	}
	return n
}

// ImageRun normalizes an image. One without a usable URL becomes its alternative text.
func ImageRun(k *Node, m Marks, link string) Run {
	text := strings.TrimSpace(strings.ReplaceAll(scan.Clean(k.Text), "\n", " "))
	if name := AttachmentName(strings.TrimSpace(k.Target)); name != "" {
		return Run{Kind: KindImage, Link: link, Text: cmp.Or(text, name), Target: AttachmentURL(name), Origin: k.Origin}
	}
	if to := urls.InertImage(urls.Normalize(k.Target)); urls.HasWebScheme(to) && len(to) <= urls.MaxBytes {
		return Run{Kind: KindImage, Link: link, Text: text, Target: to, Origin: k.Origin}
	}
	return Run{Kind: KindText, Marks: m, Link: link, Text: text, Origin: k.Origin}
}

// normalizeLine normalizes the runs of one line, and may overwrite them. It trims spaces, and
// makes marks and links start and end at words.
func normalizeLine(runs []Run) []Run {
	if !slices.ContainsFunc(runs, func(r Run) bool { return r.Marks != 0 || r.Link != "" }) {
		return joinRuns(trimSpaces(runs))
	}
	runs = trimSpaces(runs)
	// A pass moves marks off punctuation, which can expose a space but no further
	// punctuation next to a letter. The loop therefore ends after a few passes.
	for changed := true; changed; {
		runs, changed = tighten(joinRuns(styleSpaces(splitEdgeSpaces(runs))))
	}
	return runs
}

// styleSpaces gives a space the marks that the words on both sides share.
func styleSpaces(tokens []Run) []Run {
	for i := 0; i < len(tokens); i++ {
		if !tokens[i].isBlank() {
			continue
		}
		end := i
		for end < len(tokens) && tokens[end].isBlank() {
			end++
		}
		var before, after Run
		if i > 0 {
			before = tokens[i-1]
		}
		if end < len(tokens) {
			after = tokens[end]
		}
		shared, linked := before.Marks&after.Marks, before.Link == after.Link
		for j := i; j < end; j++ {
			shared, linked = shared&tokens[j].Marks, linked && tokens[j].Link == before.Link
		}
		// Where a link or an outer mark ends, the marks within it end too, and no format
		// lets a mark start or end with a space.
		kept := Marks(0)
		for _, level := range markOrder {
			if !linked || (before.Marks|after.Marks)&^shared&level.mark != 0 {
				break
			}
			kept |= shared & level.mark
		}
		for ; i < end; i++ {
			if tokens[i].Marks = kept; !linked {
				tokens[i].Link = ""
			}
		}
	}
	return tokens
}

// trimSpaces removes the spaces at both ends of a line. It keeps non-breaking spaces, which
// plain text uses for indentation.
func trimSpaces(tokens []Run) []Run {
	for len(tokens) > 0 && tokens[0].Kind == KindText {
		if tokens[0].Text = strings.TrimLeft(tokens[0].Text, " "); tokens[0].Text != "" {
			break
		}
		tokens = tokens[1:]
	}
	for len(tokens) > 0 && tokens[len(tokens)-1].Kind == KindText {
		last := &tokens[len(tokens)-1]
		if last.Text = strings.TrimRight(last.Text, " "); last.Text != "" {
			break
		}
		tokens = tokens[:len(tokens)-1]
	}
	return tokens
}

// splitEdgeSpaces moves the spaces at the edges of a formatted text into runs of their own.
func splitEdgeSpaces(in []Run) []Run {
	padded := func(r *Run) bool {
		inner := len(strings.TrimSpace(r.Text))
		return r.Kind == KindText && (r.Marks != 0 || r.Link != "") && inner > 0 && inner < len(r.Text)
	}
	extra := 0
	for i := range in {
		if padded(&in[i]) {
			extra += 2
		}
	}
	if extra == 0 {
		return in
	}
	out := make([]Run, 0, len(in)+extra)
	for _, r := range in {
		if !padded(&r) {
			out = append(out, r)
			continue
		}
		inner := strings.TrimSpace(r.Text)
		at := len(r.Text) - len(strings.TrimLeftFunc(r.Text, unicode.IsSpace))
		for _, part := range []string{r.Text[:at], inner, r.Text[at+len(inner):]} {
			if part != "" {
				r.Text = part
				out = append(out, r)
			}
		}
	}
	return out
}

func (r *Run) isBlank() bool {
	return r.Kind == KindText && strings.TrimSpace(r.Text) == ""
}

// joinRuns merges adjacent runs with the same formatting, in place.
func joinRuns(in []Run) []Run {
	out := in[:0]
	for i := 0; i < len(in); {
		r, end, size := in[i], i+1, len(in[i].Text)
		for ; end < len(in) && r.Kind != KindImage && r.Kind != KindBreak && in[end].Kind == r.Kind &&
			in[end].Marks == r.Marks && in[end].Link == r.Link && in[end].Origin == r.Origin; end++ {
			size += len(in[end].Text)
		}
		if end > i+1 {
			var text strings.Builder
			text.Grow(size)
			for j := i; j < end; j++ {
				text.WriteString(in[j].Text)
			}
			r.Text = text.String()
		}
		out, i = append(out, r), end
	}
	return out
}

// tighten removes marks where CommonMark would not recognize their delimiter: between
// punctuation inside and a letter outside. It reports whether it changed anything.
func tighten(in []Run) (out []Run, changed bool) {
	out = in[:min(1, len(in))]
	for i := 1; i < len(in); i++ {
		a, b := &out[len(out)-1], in[i]
		last, first := a.edge(false), b.edge(true)
		ends, atLineStart := a.Marks&^b.Marks, b.Marks&^a.Marks
		closing, opening := ends != 0 && scan.IsPunct(last) && scan.IsLetterLike(first), atLineStart != 0 && scan.IsPunct(first) && scan.IsLetterLike(last)
		if a.Link != b.Link || !closing && !opening { // a bracket separates links
			out = append(out, b)
			continue
		}
		if !changed {
			out, changed = append(make([]Run, 0, 2*len(in)), out...), true
			a = &out[len(out)-1]
		}
		if closing {
			inner, outer := a.cut(len(a.Text) - utf8.RuneLen(last))
			outer.Marks &^= ends
			out = append(appendRun(out[:len(out)-1], inner), outer, b)
			continue
		}
		if b.Kind != KindText {
			b.Marks &^= atLineStart
			out = append(out, b)
			continue
		}
		outer, inner := b.cut(utf8.RuneLen(first))
		outer.Marks &^= atLineStart
		out = appendRun(append(out, outer), inner)
	}
	return out, changed
}

// cut splits a text at an offset. Any other run is returned whole, as after.
func (r *Run) cut(at int) (before, after Run) {
	if r.Kind != KindText {
		return Run{}, *r
	}
	before, after = *r, *r
	before.Text, after.Text = r.Text[:at], r.Text[at:]
	return before, after
}

// appendRun appends a text unless it is empty.
func appendRun(runs []Run, r Run) []Run {
	if r.Text == "" {
		return runs
	}
	return append(runs, r)
}

// edge returns the character at one end of a run's rendered form.
func (r *Run) edge(first bool) rune {
	if r.Kind != KindText {
		return '`'
	}
	c, _ := utf8.DecodeLastRuneInString(r.Text)
	if first {
		c, _ = utf8.DecodeRuneInString(r.Text)
	}
	return c
}

// appendNested nests the runs of one line and appends the nodes to out.
func appendNested(out []Node, runs []Run) []Node {
	for len(runs) > 0 {
		link, n := runs[0].Link, 1
		for n < len(runs) && runs[n].Link == link {
			n++
		}
		if link == "" {
			out = nestMarks(out, runs[:n], 0)
		} else {
			out = append(out, Node{Kind: KindLink, Target: link, Children: nestMarks(make([]Node, 0, n), runs[:n], 0)})
		}
		runs = runs[n:]
	}
	return out
}

// NestRuns nests runs that may include breaks, without normalizing them. It overwrites them.
func NestRuns(runs []Run) []Node { return appendNested(make([]Node, 0, len(runs)), joinRuns(runs)) }

// nestMarks nests runs in the marks markOrder[depth:] and appends the nodes to out.
func nestMarks(out []Node, runs []Run, depth int) []Node {
	if depth == len(markOrder) {
		for i := range runs {
			out = append(out, Node{Kind: runs[i].Kind, Text: runs[i].Text, Target: runs[i].Target, Origin: runs[i].Origin})
		}
		return out
	}
	level := markOrder[depth]
	for len(runs) > 0 {
		on, n := runs[0].Marks&level.mark, 1
		for n < len(runs) && runs[n].Marks&level.mark == on {
			n++
		}
		if on == 0 {
			out = nestMarks(out, runs[:n], depth+1)
		} else {
			out = append(out, Node{Kind: level.kind, Children: nestMarks(make([]Node, 0, n), runs[:n], depth+1)})
		}
		runs = runs[n:]
	}
	return out
}
