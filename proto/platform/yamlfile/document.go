package yamlfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// APIVersion is the required apiVersion of every file.
const APIVersion = "entente/v1"

var laterAPIVersion = regexp.MustCompile(`^entente/v([2-9]|[1-9]\d+)$`)

// Limits of a file.
const (
	MaxBytes    = 4 << 20
	maxDepth    = 32
	maxFindings = 100
)

// Position is a line and column in a file. Both count from 1.
type Position struct{ Line, Column int }

// Document is one parsed file. It is not safe for concurrent use.
type Document struct {
	File      string
	whole     *yaml.Node // with the comments around root
	root      *yaml.Node
	padding   int // the empty lines before lines; see Split
	lines     []string
	positions map[string]Position // of values, by path; see At
	keys      map[string]Position
	origins   map[string]string // of overridden values, by path; see Override
	findings  []Finding
}

// Parse parses src, which must contain one YAML document. The document is nil if there are
// findings.
func Parse(file string, src []byte) (*Document, []Finding) {
	d := &Document{File: file, positions: map[string]Position{"": {1, 1}}, keys: map[string]Position{}, origins: map[string]string{}}
	if src = UTF8(src); len(src) > MaxBytes {
		d.Fail("yaml.syntax", "", "", "the file has %d bytes, limit %d", len(src), MaxBytes)
		return nil, d.findings
	}
	content := bytes.TrimLeft(src, "\n")
	d.padding = len(src) - len(content)
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	var doc yaml.Node
	if err := decoder.Decode(&doc); errors.Is(err, io.EOF) {
		d.Fail("yaml.missing_key", "", "", "the file is empty")
		return nil, d.findings
	} else if err != nil {
		return nil, []Finding{d.syntaxFinding(err, src)}
	}
	if second, err := nextContent(decoder); err == nil {
		d.positions[""] = Position{d.padding + max(second.Line, 1), max(second.Column, 1)}
		d.Fail("yaml.syntax", "", "move it to its own file", "the file has a second YAML document")
	} else if !errors.Is(err, io.EOF) {
		d.findings = append(d.findings, d.syntaxFinding(err, src))
	}
	if len(d.findings) == 0 && len(doc.Content) == 1 {
		d.lines = strings.Split(string(content), "\n")
		d.whole, d.root = &doc, doc.Content[0]
		shiftLines(d.root, d.padding)
		d.walk(d.root, nil, "", 0)
	}
	if len(d.findings) > 0 || d.root == nil {
		return nil, Sort(d.findings)
	}
	return d, nil
}

// nextContent returns the next document that is not empty, as the one after a final "---" is.
func nextContent(decoder *yaml.Decoder) (*yaml.Node, error) {
	for {
		doc := &yaml.Node{}
		if err := decoder.Decode(doc); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(doc.Content, func(n *yaml.Node) bool { return n.ShortTag() != "!!null" || n.Value != "" }) {
			return doc, nil
		}
	}
}

func shiftLines(n *yaml.Node, by int) {
	n.Line += by
	for _, child := range n.Content {
		shiftLines(child, by)
	}
}

// Load parses src, checks its apiVersion and kind, and decodes the other keys into out, which must
// point to a struct (see Node.Decode). If there are findings, out is filled in part. The document
// is nil if src cannot be parsed.
func Load(file string, src []byte, kind string, out any) (*Document, []Finding) {
	d, findings := Parse(file, src)
	if d == nil {
		return nil, findings
	}
	return d, d.Decode(kind, out)
}

// Decode is like Load for a parsed document.
func (d *Document) Decode(kind string, out any) []Finding {
	root := d.Root()
	if root.yaml.Kind != yaml.MappingNode {
		root.Fail("yaml.value", "", "the file must be a mapping of keys to values")
		return d.Findings()
	}
	d.checkHeader("apiVersion", APIVersion)
	d.checkHeader("kind", kind)
	root.decode(out, "apiVersion", "kind")
	return d.Findings()
}

func (d *Document) checkHeader(key, want string) {
	n, ok := d.Root().Get(key)
	switch {
	case !ok:
		d.Fail("yaml.missing_key", "", fmt.Sprintf("add %s: %s", key, want), "%s is missing", key)
	case want == APIVersion && laterAPIVersion.MatchString(n.yaml.Value):
		n.Fail("yaml.value", "the file is for a newer version of Entente; run that version", "%s is %q, but this version supports %s", key, clip(n.yaml.Value), want)
	case n.yaml.Value != want || n.yaml.Kind != yaml.ScalarNode:
		n.Fail("yaml.value", fmt.Sprintf("write %s: %s", key, want), "%s is %q", key, clip(n.yaml.Value))
	}
}

// Kind returns the document's kind, or "" if it has none.
func (d *Document) Kind() string {
	n, ok := d.Root().Get("kind")
	if !ok {
		return ""
	}
	return n.yaml.Value
}

// Root returns the outermost node.
func (d *Document) Root() Node { return Node{doc: d, yaml: d.root} }

// Node returns the node at path. It is absent if there is none.
func (d *Document) Node(path string) Node {
	n := d.Root()
	for _, part := range strings.Split(path, "/")[1:] {
		if i, err := strconv.Atoi(part); err == nil && i >= 0 && i < len(n.Items()) {
			n = n.Items()[i]
		} else {
			n = n.Child(unescapeKey(part))
		}
	}
	return n
}

// Has reports whether there is a value at path.
func (d *Document) Has(path string) bool { return d.Node(path).yaml != nil }

// Get returns the results of Node and Has.
func (d *Document) Get(path string) (Node, bool) {
	n := d.Node(path)
	return n, n.yaml != nil
}

// Findings returns the findings so far, in file order.
func (d *Document) Findings() []Finding { return Sort(slices.Clone(d.findings)) }

// At returns the position of the scalar at path, or of the key of a list or mapping. For a path
// that does not exist, it returns the position of the nearest ancestor.
func (d *Document) At(path string) Position {
	for {
		if p, ok := d.positions[path]; ok {
			return p
		}
		path = path[:max(strings.LastIndexByte(path, '/'), 0)]
	}
}

// Fail adds an error at path (see At).
func (d *Document) Fail(code, path, suggestion, format string, args ...any) {
	d.add(d.Finding(code, path, suggestion, format, args...))
}

func (d *Document) add(f Finding) {
	if len(d.findings) < maxFindings {
		d.findings = append(d.findings, f)
	}
}

// Warn adds a warning at path.
func (d *Document) Warn(code, path, suggestion, format string, args ...any) {
	f := d.Finding(code, path, suggestion, format, args...)
	f.Warning = true
	d.add(f)
}

// Finding returns a finding at path (see At) without adding it to the document. It may be called
// concurrently.
func (d *Document) Finding(code, path, suggestion, format string, args ...any) Finding {
	at, file := d.At(path), d.File
	if origin, ok := d.overrideOrigin(path); ok {
		file = origin
	}
	return Finding{
		Code: code, File: file, Line: at.Line, Column: at.Column,
		Path: path, Message: fmt.Sprintf(format, args...), Suggestion: suggestion,
	}
}

// Join appends one key to a path, escaped as in a JSON pointer.
func Join(path, key string) string {
	return path + "/" + strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1")
}

// unescapeKey reverses the escaping of Join.
func unescapeKey(part string) string {
	return strings.ReplaceAll(strings.ReplaceAll(part, "~1", "/"), "~0", "~")
}

// walk records the positions of n and its descendants, and rejects unsupported YAML features.
func (d *Document) walk(n, key *yaml.Node, path string, depth int) {
	at := n
	if key != nil && n.Kind != yaml.ScalarNode {
		at = key
	}
	d.positions[path] = Position{at.Line, at.Column}
	switch {
	case depth > maxDepth:
		d.Fail("yaml.syntax", path, "", "nested deeper than %d levels", maxDepth)
		return
	case n.Kind == yaml.AliasNode || n.Anchor != "":
		d.Fail("yaml.syntax", path, "repeat the value instead", "anchors and aliases are not supported")
		return
	case n.Style&yaml.TaggedStyle != 0:
		d.Fail("yaml.syntax", path, "quote a value that starts with !", "YAML tags such as %s are not supported", clip(n.Tag))
		return
	}
	if n.Kind == yaml.SequenceNode {
		for i, e := range n.Content {
			d.walk(e, nil, path+"/"+strconv.Itoa(i), depth+1)
		}
	}
	if n.Kind != yaml.MappingNode {
		return
	}
	seen := make(map[string]int, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		k := n.Content[i]
		keyPath := Join(path, k.Value)
		if k.Kind != yaml.ScalarNode || k.Anchor != "" || k.Style&yaml.TaggedStyle != 0 {
			d.positions[path+"/?"] = Position{k.Line, k.Column}
			d.Fail("yaml.syntax", path+"/?", "", "a key must be a string")
			continue
		}
		if line, duplicate := seen[k.Value]; duplicate {
			first := d.positions[keyPath]
			d.positions[keyPath] = Position{k.Line, k.Column}
			d.Fail("yaml.syntax", keyPath, "remove one of them", "the key %q is already defined on line %d", clip(k.Value), line)
			d.positions[keyPath] = first
			continue
		}
		seen[k.Value] = k.Line
		d.keys[keyPath] = Position{k.Line, k.Column}
		d.walk(n.Content[i+1], k, keyPath, depth+1)
	}
}

// syntaxFinding converts a parser error, which has a line number at best, to a finding.
func (d *Document) syntaxFinding(err error, src []byte) Finding {
	const code = "yaml.syntax"
	if f := cmp.Or(diagnoseEncoding(src), diagnoseSyntax(src)); f != nil {
		f.Code, f.File = code, d.File
		return *f
	}
	f := Finding{
		Code: code, File: d.File, Line: 1, Column: 1, Message: strings.TrimPrefix(err.Error(), "yaml: "),
		Suggestion: "check quotes, brackets and indentation on this line and the ones above",
	}
	m := regexp.MustCompile(`^(?:unmarshal errors:\s*)?line (\d+): (.*)`).FindStringSubmatch(f.Message)
	if m != nil {
		f.Line, _ = strconv.Atoi(m[1])
		f.Message = m[2]
	}
	f.Line += d.padding
	f.Message = clip(strings.ToValidUTF8(f.Message, "\uFFFD"))
	return f
}
