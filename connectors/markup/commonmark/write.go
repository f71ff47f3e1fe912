package commonmark

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/inert"
	"github.com/entente-sync/entente/connectors/markup/patch"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// references describes the references of both GitHub and Redmine.
var references = &inert.Syntax{
	IsTrigger: func(text string, i int) bool { return inert.IsTrackerTrigger(text, i) || isAutolinkTrigger(text, i) },
	UrlEnd:    func(text string, i int) int { return urls.BareEnd(text, i, nil) },
	Risky:     inert.RiskyURL,
}

// isAutolinkTrigger reports whether GitHub could find a URL at text[i], where urls.BareEnd
// finds none. That link would extend over escapes and backticks up to the next space.
func isAutolinkTrigger(text string, i int) bool {
	if text[i] == '.' {
		rest, ok := strings.CutSuffix(text[:i], "www")
		return ok && (rest == "" || strings.IndexByte(" *_~(", rest[len(rest)-1]) >= 0)
	}
	if !strings.HasPrefix(text[i:], "://") {
		return false
	}
	scheme := strings.ToLower(text[max(0, i-len("https")):i])
	return scheme == "https" || strings.HasSuffix(scheme, "http") || strings.HasSuffix(scheme, "ftp")
}

// Write writes the canonical form, but makes new references inert.
func Write(blocks []tree.Node, previous *tree.SourceInfo) string {
	blocks = tree.LocalizeAttachments(tree.ImageWithScheme, blocks)
	w := writer{previous: previous, budget: previous.Budget}
	text := w.blocks(blocks)
	// Redmine finds code blocks by pairing up fence markers, and drops quoted lines before it
	// looks for mentions. Where that can go wrong, code is treated like text.
	if fences, quoted := countFences(blocks, false); strings.Count(text, "```")+strings.Count(text, "~~~") != 2*fences {
		w.codeTrigger = inert.IsTrackerTrigger
	} else if quoted {
		w.codeTrigger = inert.IsCodeTrigger
	}
	if w.codeTrigger != nil {
		text = w.blocks(blocks)
	}
	if text == "" {
		return strings.Join(previous.Comments, "\n\n")
	}
	return strings.Join(append([]string{text}, previous.Comments...), "\n\n")
}

// Patch writes newNodes as an edit of the previous text, which was parsed as oldNodes.
func Patch(oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	return patch.Text(Read, Write, exposesMention, oldNodes, newNodes, previous)
}

// These are the parts of a text in which Redmine does not look for mentions.
var (
	redmineQuotedLine = regexp.MustCompile(`\n(?:>\s)+.*\n`)
	redmineFence      = regexp.MustCompile("(?s)(?:~~~|```).*?(?:~~~|```)")
)

// redmineMentions returns the words in which Redmine finds a mention.
func redmineMentions(markdown string) map[string]bool {
	found := map[string]bool{}
	for word := range strings.FieldsSeq(redmineFence.ReplaceAllString(redmineQuotedLine.ReplaceAllString(markdown, ""), "")) {
		for i := range len(word) {
			if inert.IsRedmineMention(word, i) {
				name := word[i:min(len(word), i+1+inert.MaxLoginBytes)]
				found[strings.TrimRight(name[:scan.PrefixLen(name, inert.IsLoginByte)], ".")] = true
			}
		}
	}
	return found
}

// exposesMention reports whether Redmine finds a mention in a patched text that it did not
// find in the previous one. A fence marker in one block can expose the code in another.
func exposesMention(text string, previous *tree.Origin) bool {
	if !strings.Contains(text, "@") || !strings.Contains(text, "```") && !strings.Contains(text, "~~~") {
		return false
	}
	var before strings.Builder
	for _, segment := range previous.Children {
		before.WriteString(segment.Source)
	}
	known := redmineMentions(before.String())
	for name := range redmineMentions(text) {
		if !known[name] {
			return true
		}
	}
	return false
}

// countFences returns the number of code blocks, and whether one has a quoted line.
func countFences(blocks []tree.Node, inQuote bool) (n int, quoted bool) {
	for i := range blocks {
		b := &blocks[i]
		if b.Kind == tree.KindCodeBlock {
			n++
			quoted = quoted || inQuote || strings.HasPrefix(b.Text, "> ") || strings.Contains(b.Text, "\n> ")
		}
		more, moreQuoted := countFences(b.Children, inQuote || b.Kind == tree.KindQuote || b.Kind == tree.KindPanel)
		n, quoted = n+more, quoted || moreQuoted
	}
	return n, quoted
}

// codeBlock writes a code block. Its content is changed only if Redmine may not
// recognize it as code.
func (s *writer) codeBlock(b *tree.Node) string {
	text := b.Text
	if s.codeTrigger != nil {
		text = inert.JoinAfter(text, s.codeTrigger)
	}
	marks := backticks(text, 3)
	if text == "" {
		return marks + b.Target + "\n" + marks
	}
	return marks + b.Target + "\n" + text + "\n" + marks
}

func (s *writer) codeSpan(text string) string {
	switch {
	case s.previous == nil:
		return backtickSpan(text)
	case s.afterCaret || strings.ContainsAny(text, "*~`|"): // Redmine's older Markdown parser may not see a span
		return backtickSpan(inert.JoinAfter(text, inert.IsTrackerTrigger))
	case s.codeTrigger != nil:
		return backtickSpan(inert.JoinAfter(text, s.codeTrigger))
	}
	return backtickSpan(inert.JoinAfter(text, inert.IsCodeTrigger))
}

// text writes literal text. atLineStart means that it is at the start of a line.
func (s *writer) text(text string, atLineStart bool) string {
	if s.previous == nil {
		return s.escape(text, atLineStart)
	}
	s.afterCaret = s.afterCaret || strings.Contains(text, "^")
	if s.inLabel {
		return s.escape(references.Neutralize(text, nil), atLineStart)
	}
	return s.inertText(text, atLineStart)
}

// inertText writes text with inert references. A URL that cannot stay bare becomes an
// explicit link; see tree.ExplicitLink.
func (s *writer) inertText(text string, atLineStart bool) string {
	var b strings.Builder
	classes := references.Classify(text, s.previous)
	from := 0
	flush := func(to int) {
		neutral := inert.JoinAfter(text[from:to], func(_ string, i int) bool {
			return classes[from+i] == inert.ClassTrigger || classes[from+i] == inert.ClassRiskyURL && references.IsTrigger(text, from+i)
		})
		b.WriteString(s.escape(neutral, atLineStart && from == 0))
	}
	for i := 0; i < len(text); {
		end := inert.ClassEnd(classes, i)
		if classes[i] == inert.ClassRiskyURL || classes[i] == inert.ClassURL && !s.endsBareURL(text[end:]) {
			inert.Fill(classes[i:end], inert.ClassRiskyURL)
			if to := urls.Implied(text[i:end]); to != "" {
				flush(i)
				b.WriteString("[" + scan.JoinerText + s.escape(inert.JoinAfter(text[i:end], inert.IsTrackerTrigger), false) + "](" + s.destination(to) + ")")
				from = end
			}
		}
		i = end
	}
	flush(len(text))
	return b.String()
}

// endsBareURL reports whether GitHub ends a bare URL before the rest of the text.
func (s *writer) endsBareURL(rest string) bool {
	if s.escaping == escapeMinimal {
		rest = strings.TrimLeft(rest, `.,:;!?)'"-`)
	}
	return s.escaping < escapeAll && (rest == "" && !s.touchesNext || strings.HasPrefix(rest, " "))
}

// label writes the content of a link or the alternative text of an image.
func (s *writer) label(children []tree.Node) string {
	outer := s.inLabel
	s.inLabel = true
	text := s.inlines(children)
	s.inLabel = outer
	if strings.HasPrefix(text, "^") { // GitHub would look for a footnote
		return `\` + text
	}
	return text
}

// destination escapes the characters that would change or end a link's URL.
func (s *writer) destination(to string) string {
	var b strings.Builder
	if s.previous != nil {
		to = strings.TrimPrefix(to, tree.AttachmentScheme)
	}
	isBalanced := scan.HasBalancedParens(to)
	for i := range len(to) {
		switch c := to[i]; {
		case (c == '(' || c == ')') && !isBalanced, scan.IsCharacterReference(to[i:]), s.previous != nil && inert.IsRedmineMention(to, i):
			b.WriteString("&#" + strconv.Itoa(int(c)) + ";")
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}
