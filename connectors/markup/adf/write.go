package adf

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors/markup/inert"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Write produces a document that is valid under Atlassian's schema. A block that is
// not allowed in a quote, item or cell is replaced by the closest allowed form.
func Write(blocks []tree.Node, previous *tree.SourceInfo) string {
	w := writer{previous: previous}
	return encode(&element{Type: "doc", Version: 1, Content: withRequiredParagraph(w.blocks(tree.LocalizeAttachments(tree.ImageAsLabel, blocks), ""), "doc")})
}

// references finds issue keys, which Jira links even in a text node.
var references = &inert.Syntax{IsTrigger: inert.IsIssueKeyDash, UrlEnd: urls.JiraEnd}

type writer struct {
	previous *tree.SourceInfo
	tasks    int
	// escapeCheckbox means that the next text starts an item that is not a task, and must not be
	// parsed as a checkbox.
	escapeCheckbox bool
}

func encode(doc *element) string {
	text, _ := json.Marshal(doc) // it holds only strings, numbers and decoded JSON
	return string(text)
}

// allowedChildren lists the children that a block may have. Unlisted blocks may have any.
var allowedChildren = map[string][]tree.Kind{
	"blockquote": {tree.KindParagraph, tree.KindBulletList, tree.KindOrderedList, tree.KindCodeBlock},
	"panel":      {tree.KindParagraph, tree.KindHeading, tree.KindBulletList, tree.KindOrderedList, tree.KindCodeBlock, tree.KindRule},
	"listItem":   {tree.KindParagraph, tree.KindBulletList, tree.KindOrderedList, tree.KindCodeBlock},
}

func (w *writer) blocks(blocks []tree.Node, in string) []*element {
	var out []*element
	for i := range blocks {
		b := &blocks[i]
		if allowed, limited := allowedChildren[in]; limited && !slices.Contains(allowed, b.Kind) {
			out = append(out, w.substitute(b, in)...)
			continue
		}
		out = append(out, w.block(b, in))
	}
	return out
}

// substitute returns the replacement for a block that is not allowed in its parent.
func (w *writer) substitute(b *tree.Node, in string) []*element {
	switch b.Kind {
	case tree.KindHeading:
		return w.blocks(tree.Paragraphs([]tree.Node{{Kind: tree.KindStrong, Children: b.Children}}), in)
	case tree.KindQuote, tree.KindPanel:
		return w.blocks(b.Children, in)
	case tree.KindRule:
		return w.blocks([]tree.Node{tree.Paragraph(tree.Text("---"))}, in)
	case tree.KindTable:
		if lines := tree.Paragraphs([]tree.Node{tree.Text(tree.PlainBlock(b))}); len(lines) > 0 {
			return w.blocks(lines, in)
		}
		return []*element{{Type: "paragraph"}}
	}
	return nil
}

func (w *writer) block(b *tree.Node, in string) *element {
	switch b.Kind {
	case tree.KindHeading:
		return &element{Type: "heading", Attrs: map[string]any{"level": b.Level}, Content: w.inlines(b.Children, nil)}
	case tree.KindQuote:
		return &element{Type: "blockquote", Content: w.blocks(b.Children, "blockquote")}
	case tree.KindPanel:
		panel := map[string]string{"NOTE": "info", "TIP": "success", "IMPORTANT": "note", "WARNING": "warning", "CAUTION": "error"}[b.Text]
		return &element{Type: "panel", Attrs: map[string]any{"panelType": panel}, Content: w.blocks(b.Children, "panel")}
	case tree.KindCodeBlock:
		out := element{Type: "codeBlock"}
		if b.Target != "" {
			out.Attrs = map[string]any{"language": b.Target}
		}
		if b.Text != "" {
			out.Content = []*element{{Type: "text", Text: b.Text}}
		}
		return &out
	case tree.KindRule:
		return &element{Type: "rule"}
	case tree.KindBulletList, tree.KindOrderedList:
		return w.list(b, in)
	case tree.KindTable:
		return w.table(b)
	}
	return &element{Type: "paragraph", Content: w.inlines(b.Children, nil)}
}

func (w *writer) list(b *tree.Node, in string) *element {
	needsItem := func(item tree.Node) bool { return item.Level == 0 || len(item.Children) != 1 }
	if in != "blockquote" && b.Kind == tree.KindBulletList && !slices.ContainsFunc(b.Children, needsItem) {
		return w.taskList(b)
	}
	out := element{Type: "bulletList"}
	if b.Kind == tree.KindOrderedList {
		out = element{Type: "orderedList", Attrs: map[string]any{"order": b.Level}}
	}
	for i := range b.Children {
		children := b.Children[i].Children
		if box := tree.Checkboxes[b.Children[i].Level]; box != "" {
			children = slices.Clone(children)
			children[0] = tree.Paragraph(append([]tree.Node{tree.Text(box)}, children[0].Children...)...)
		}
		w.escapeCheckbox = b.Children[i].Level == 0
		content := w.blocks(children, "listItem")
		if first := children[0].Kind; first == tree.KindBulletList || first == tree.KindOrderedList {
			content = append([]*element{{Type: "paragraph"}}, content...)
		}
		out.Content = append(out.Content, &element{Type: "listItem", Content: content})
	}
	return &out
}

var taskStates = map[int]string{tree.TaskOpen: "TODO", tree.TaskDone: "DONE"}

// taskList writes a list whose items are all tasks with one paragraph.
func (w *writer) taskList(b *tree.Node) *element {
	id := func() string { w.tasks++; return "task-" + strconv.Itoa(w.tasks) }
	out := element{Type: "taskList", Attrs: map[string]any{"localId": id()}}
	for i := range b.Children {
		out.Content = append(out.Content, &element{
			Type: "taskItem", Attrs: map[string]any{"localId": id(), "state": taskStates[b.Children[i].Level]}, Content: w.inlines(b.Children[i].Children[0].Children, nil),
		})
	}
	return &out
}

func (w *writer) table(b *tree.Node) *element {
	out := element{Type: "table"}
	for i := range b.Children {
		row := element{Type: "tableRow"}
		for j := range b.Children[i].Children {
			cell := element{Type: map[bool]string{true: "tableHeader", false: "tableCell"}[i == 0]}
			cell.Content = []*element{{Type: "paragraph", Content: w.inlines(b.Children[i].Children[j].Children, nil)}}
			row.Content = append(row.Content, &cell)
		}
		out.Content = append(out.Content, &row)
	}
	return &out
}

// inlines writes inline nodes with their enclosing marks.
func (w *writer) inlines(children []tree.Node, around []mark) []*element {
	var out []*element
	for i := range children {
		k := &children[i]
		enclose := func(m mark) { out = append(out, w.inlines(k.Children, append(slices.Clone(around), m))...) }
		switch k.Kind {
		case tree.KindText:
			out = append(out, w.text(k.Text, around))
		case tree.KindBreak:
			out = append(out, &element{Type: "hardBreak"})
		case tree.KindCode: // the schema allows only a link mark together with code
			marks := lists.Without(around, func(m mark) bool { return m.Type != "link" })
			out = append(out, &element{Type: "text", Text: k.Text, Marks: append(marks, mark{Type: "code"})})
		case tree.KindImage:
			out = append(out, imageLink(k, around))
		case tree.KindStrong:
			enclose(mark{Type: "strong"})
		case tree.KindEmph:
			enclose(mark{Type: "em"})
		case tree.KindStrike:
			enclose(mark{Type: "strike"})
		case tree.KindLink:
			enclose(mark{Type: "link", Attrs: map[string]any{"href": k.Target}})
		}
	}
	return out
}

// imageLink returns the link that represents an image. See imageTitle.
func imageLink(image *tree.Node, around []mark) *element {
	link := map[string]any{"href": image.Target, "title": imageTitle}
	marks := []mark{{Type: "link", Attrs: link}}
	for _, m := range around {
		if m.Type == "link" {
			link["href"], link["title"] = m.Attrs["href"], imageTitle+" "+image.Target
		} else {
			marks = append(marks, m)
		}
	}
	return &element{Type: "text", Text: cmp.Or(image.Text, image.Target), Marks: marks}
}

// text writes text in which new references are inert.
func (w *writer) text(text string, marks []mark) *element {
	if w.escapeCheckbox && tree.CheckboxPattern.MatchString(text) {
		text = scan.JoinerText + text
	}
	w.escapeCheckbox = false
	return &element{Type: "text", Text: references.Neutralize(text, w.previous), Marks: marks}
}
