package tree

import (
	"strings"
	"unicode"
)

// SourceInfo collects information about a text while it is parsed, so that a writer can keep the
// unchanged parts of that text.
type SourceInfo struct {
	// Root is the origin of the whole text. If it is nil, readers record no origins.
	Root *Origin
	// Parsed is the text before normalization, and Live caches its references; see package inert.
	Parsed []Node
	Live   map[string]bool
	// Comments holds invisible content, for a text that has to be rewritten whole.
	Comments []string
	// Budget is that of the writer that receives this value.
	Budget *Budget
}

// Origin is a part of the previous text. The origins of blocks form a tree that follows
// the source, and so also has the parts that canonical text omits.
//
// The origin of an inline node is called an atom. It is content that canonical text shows
// only as words or as an image, such as a mention, a macro or an attachment. An atom has
// no parent.
type Origin struct {
	parent   *Origin
	Children []*Origin
	Index    int // among the children of parent
	Role     Role
	Kind     Kind // of the block that a container is parsed as
	// Sealed means that a new block cannot be a child, and goes into a neighboring child.
	Sealed bool
	// Required means that the part stays when all its content is deleted.
	Required bool
	// Cell holds the blocks of a table cell, which canonical text joins into one line.
	Cell []Node
	// Link is the URL of a link that an atom's source includes.
	Link string
	// Spaced means that an atom is recognized only after a space.
	Spaced bool

	Source      string // text formats and HTML
	Open, Close string // HTML: the tags around the children
	ADF         any    // ADF: the nodes, in a type private to package adf
	ADFParent   string // ADF: the type of the parent of an atom that is a block
}

// Role specifies how an origin is rewritten when its content changes.
type Role uint8

// Roles of an origin.
const (
	// RoleOpaque parts are replaced.
	RoleOpaque Role = iota
	// RoleContainer parts are parsed as one block, and keep their attributes.
	RoleContainer
	// RoleWrapper parts are parsed as the blocks of their children: expands, layouts, divs.
	RoleWrapper
)

// Add appends a child and returns it.
func (o *Origin) Add(child Origin) *Origin {
	child.parent, child.Index = o, len(o.Children)
	o.Children = append(o.Children, &child)
	return &child
}

// RecordSegment records the source of top-level blocks of a text format.
func (k *SourceInfo) RecordSegment(source string, blocks []Node) {
	o := k.Root.Add(Origin{Source: source})
	for i := range blocks {
		blocks[i].Origin = o
	}
}

// RecordAtom records the source of a text or an image, and returns that node.
func (k *SourceInfo) RecordAtom(n Node, source string) Node {
	if k.Root != nil {
		n.Origin = &Origin{Source: source}
	}
	return n
}

// RecordAttachment records the source of an image that shows an attachment, and returns the
// image. It returns the name as text if that is no file name.
func (k *SourceInfo) RecordAttachment(name, alt, source string) Node {
	image := Node{Kind: KindImage, Target: name, Text: alt}
	if AttachmentName(name) == "" {
		image = Text(strings.TrimSpace(alt + " " + name))
	}
	if image = k.RecordAtom(image, source); image.Origin != nil {
		image.Origin.Spaced = true
	}
	return image
}

// RecordLabel records a piece of source that is displayed as label, and returns the label.
func (k *SourceInfo) RecordLabel(label, source string) Node {
	return k.RecordAtom(Text(strings.TrimSpace(label)), source)
}

// Reserved lists the characters that this package uses as markers inside a text.
const Reserved = string(AtomStart) + string(AtomEnd) + string(LeafStart) + string(LeafEnd)

// dropReserved replaces the reserved characters in a tree, in place.
func dropReserved(nodes []Node) {
	isReserved := func(c rune) bool { return c >= AtomStart && strings.ContainsRune(Reserved, c) }
	Walk(nodes, func(n *Node) {
		if strings.ContainsFunc(n.Text, isReserved) {
			n.Text = strings.Map(func(c rune) rune {
				if isReserved(c) {
					return unicode.ReplacementChar
				}
				return c
			}, n.Text)
		}
	})
}

// While new content is written, a marker takes the place of each atom that is restored:
// the atom's index between two noncharacters. Writers treat it as a word.
const (
	AtomStart = '\uFDD0'
	AtomEnd   = '\uFDD1'
)

// While rendering, each text is enclosed in two private-use characters, so that it can
// be located in the output.
const (
	LeafStart = '\U000F0000'
	LeafEnd   = '\U000F0001'
)

// leafMarkerRemover removes those characters.
var leafMarkerRemover = strings.NewReplacer(string(LeafStart), "", string(LeafEnd), "")

// ChildContaining returns the child of o that a block came from, or nil.
func (o *Origin) ChildContaining(b *Node) *Origin {
	child := b.Origin
	for child != nil && child.parent != o {
		child = child.parent
	}
	return child
}
