package fieldtable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The directions of a rule.
const (
	both    = "both"
	send    = "send"
	receive = "receive"
)

// Flow is the way in which edits go between two columns. Except for None, it is also the name of an icon.
type Flow string

// The flows.
const (
	None  Flow = ""
	Both  Flow = "both"
	Right Flow = "right"
	Left  Flow = "left"
)

// Edits has the edits of bindings, by system.
type Edits map[string][]*adminv1.DraftEdit

// Add adds an edit of a cell's rule. It ignores the agreement.
func (e Edits) Add(c Cell, kind adminv1.DraftEdit_Kind, key, value string) {
	if c.Rule != nil {
		e[c.System] = append(e[c.System], &adminv1.DraftEdit{Kind: kind, Field: c.Rule.Field, Key: key, Value: value})
	}
}

// Pair is two cells of a row whose direction and values the user relates to each other.
type Pair struct{ Left, Right Cell }

// Pairs returns the two cells of a row that has two, and otherwise each system with the agreement.
func (r Row) Pairs() (pairs []Pair) {
	if len(r.Cells) == 2 {
		return []Pair{{r.Cells[0], r.Cells[1]}}
	}
	agreed := r.Cells[len(r.Cells)-1]
	if agreed.Rule != nil {
		agreed = Cell{Column: &Column{Title: "the other systems"}, Field: r.Field, Label: Words(string(r.Field.Name)), Sends: true, Receives: true}
	}
	for _, c := range r.Cells {
		if c.Rule != nil {
			pairs = append(pairs, Pair{c, agreed})
		}
	}
	return pairs
}

// Before returns cell i and the one before it.
func (r Row) Before(i int) Pair { return Pair{r.Cells[i-1], r.Cells[i]} }

// Reversed returns the pair from right to left.
func (p Pair) Reversed() Pair { return Pair{p.Right, p.Left} }

// Flows reports whether edits go from left to right.
func (p Pair) Flows() bool { return p.Left.Sends && p.Right.Receives }

// Flow returns the way in which edits go.
func (p Pair) Flow() Flow {
	switch right, left := p.Flows(), p.Reversed().Flows(); {
	case right && left:
		return Both
	case right:
		return Right
	case left:
		return Left
	}
	return None
}

// Describe returns a flow in words.
func (p Pair) Describe(f Flow) string {
	switch {
	case f == Both:
		return "Both ways"
	case f == None:
		return "Neither way"
	case p.Right.Rule == nil && f == Right:
		return "Only from " + p.Left.Title
	case p.Right.Rule == nil || f == Left:
		return "Only to " + p.Left.Title
	}
	return "Only to " + p.Right.Title
}

func (c Cell) direction() string {
	if len(c.Rule.Directions) == 0 {
		return both
	}
	return cmp.Or(c.Rule.Keys["direction"], c.Rule.Directions[0])
}

// allows reports whether a cell can have a direction.
func (c Cell) allows(direction string) bool {
	if c.Rule == nil {
		return (c.Sends || direction == receive) && (c.Receives || direction == send)
	}
	return slices.Contains(c.Rule.Directions, direction) && (direction == send || !c.Local().ReadOnly && c.Rule.Keys["numbered"] == "")
}

// Directions returns those that the left and the right cell have for a flow.
func (f Flow) Directions() (left, right string) {
	switch f {
	case Right:
		return send, receive
	case Left:
		return receive, send
	case Both, None:
	}
	return both, both
}

// Choices returns the flows that the pact and the systems allow.
func (p Pair) Choices() []Flow {
	return slices.DeleteFunc([]Flow{Both, Right, Left}, func(f Flow) bool {
		left, right := f.Directions()
		return !p.Left.allows(left) || !p.Right.allows(right)
	})
}

// SetFlow adds the edits for a flow to e.
func (p Pair) SetFlow(e Edits, f Flow) {
	left, right := f.Directions()
	e.Add(p.Left, adminv1.DraftEdit_KIND_RULE_KEY, "direction", left)
	e.Add(p.Right, adminv1.DraftEdit_KIND_RULE_KEY, "direction", right)
}

// Values returns the values that a cell is known to have.
func (c Cell) Values() (all []*adminv1.ValueChoice) {
	if c.Rule == nil {
		return Agreed(scaffold.ValuesOf(c.Field))
	}
	all = lists.Map(c.Rule.Send, (*adminv1.ValueRow).GetFrom)
	return slices.CompactFunc(all, func(a, b *adminv1.ValueChoice) bool { return a.Value == b.Value })
}

func lookUp(rows []*adminv1.ValueRow, from string) string {
	return lists.Find(rows, func(r *adminv1.ValueRow) bool { return r.From.Value == from }).GetTo()
}

// sent returns the pact's value for one of the cell's, or "".
func (c Cell) sent(value string) string {
	if c.Rule == nil {
		return value
	}
	return lookUp(c.Rule.Send, value)
}

// listed is like sent, but disregards a direct pair, whose row precedes that of the list.
func (c Cell) listed(value string) string {
	if c.Rule == nil {
		return value
	}
	for _, row := range slices.Backward(c.Rule.Send) {
		if row.From.Value == value {
			return row.To
		}
	}
	return ""
}

// ownValue returns a new pact.OwnValue for one of the cell's values.
func (c Cell) ownValue(local string) string {
	choice := lists.FindBy(c.Values(), (*adminv1.ValueChoice).GetValue, local)
	own := pact.OwnValue{General: c.listed(local), System: c.System, Name: cmp.Or(choice.GetLabel(), local)}
	if broad := string(connectors.Category(choice.GetCategory()).Broad()); own.General == "" && slices.Contains(c.Field.Values, broad) {
		own.General = broad
	}
	for n := 2; lookUp(c.Rule.Receive, own.String()) != ""; n++ { // another value has, or has had, that label
		own.Name = fmt.Sprint(cmp.Or(choice.GetLabel(), local), " ", n)
	}
	return own.String()
}

// written returns the cell's value for one of the pact's, or "".
func (c Cell) written(value string) string {
	own, _ := c.Field.OwnValue(value)
	if c.Rule == nil {
		return cmp.Or(own.General, value)
	}
	return cmp.Or(lookUp(c.Rule.Receive, value), lookUp(c.Rule.Receive, own.General))
}

// isMain reports whether a value of the cell is the one that is written for its value in the pact.
func (c Cell) isMain(value string) bool {
	return c.sent(value) != "" && c.written(c.sent(value)) == value
}

// HasValues reports whether both cells have a table of values that a form can show.
func (p Pair) HasValues() bool {
	has := func(c Cell) bool {
		return len(c.Rule.GetReceive()) > 0 || c.Rule == nil && len(scaffold.ValuesOf(c.Field)) > 0
	}
	return has(p.Left) && has(p.Right)
}

// Target returns the right cell's value for a value of the left one, or "".
func (p Pair) Target(value string) string { return p.Right.written(p.Left.sent(value)) }

// Namesake returns the right cell's value that has a label, ignoring case, or nil. It passes over a status that closes a
// ticket for good, which only a person should choose.
func (p Pair) Namesake(label string) *adminv1.ValueChoice {
	return lists.Find(p.Right.Values(), func(v *adminv1.ValueChoice) bool {
		return strings.EqualFold(v.Label, label) && v.Category != string(connectors.CategoryClosed)
	})
}

// IsDirect reports whether both cells are systems, and their field is an enum, so that any of their values can be paired.
func (p Pair) IsDirect() bool {
	return p.Left.Rule != nil && p.Right.Rule != nil && p.Left.Field.Type == pact.TypeEnum
}

// CanUnmap reports whether a value of the left cell can be left without a counterpart. Between two systems, that must not
// change the opposite direction.
func (p Pair) CanUnmap(from string) bool {
	return !p.IsDirect() || !p.Reversed().Flows() || p.Target(from) == "" || p.Left.written(p.Left.listed(from)) != from
}

// Map adds the edit to e after which the left cell's value from arrives as to, or not at all if that is "". It uses only
// the pact's present values; see [Table.Map].
func (p Pair) Map(e Edits, from, to string) {
	shared := p.Left.sent(from)
	if p.Left.Rule == nil || to != "" && (p.Right.listed(to) == "" || shared != "" && p.Right.listed(to) == shared) {
		e.Add(p.Right, adminv1.DraftEdit_KIND_RECEIVE_VALUE, shared, to)
	} else {
		e.Add(p.Left, adminv1.DraftEdit_KIND_SEND_VALUE, from, p.Right.listed(to))
	}
}

// Map returns the change after which the left cell's value from arrives as to. If the sync has only these two systems,
// the left one sends from as a pact.OwnValue, so that all other values keep their counterparts. The pact never changes.
func (t *Table) Map(p Pair, from, to string) *Change {
	c := &Change{Field: string(p.Left.Field.Name), Edits: Edits{}}
	sent := p.Left.sent(from)
	_, isPaired := p.Left.Field.OwnValue(sent)
	switch {
	case p.Target(from) == to:
	case isPaired && p.IsDirect() && to == "":
		c.Edits.Add(p.Left, adminv1.DraftEdit_KIND_SEND_VALUE, from, "")
		c.Edits.Add(p.Right, adminv1.DraftEdit_KIND_RECEIVE_VALUE, sent, "")
	case isPaired && p.IsDirect():
		c.Edits.Add(p.Right, adminv1.DraftEdit_KIND_RECEIVE_VALUE, sent, to)
	case !p.IsDirect() || len(t.Columns) > 2 || to == "":
		p.Map(c.Edits, from, to)
	case p.Left.isMain(from) && p.Target(from) == "" && p.Right.sent(to) == "": // neither has a counterpart yet
		p.Map(c.Edits, from, to)
	default:
		own := p.Left.ownValue(from)
		c.Edits.Add(p.Left, adminv1.DraftEdit_KIND_SEND_VALUE, from, own)
		c.Edits.Add(p.Right, adminv1.DraftEdit_KIND_RECEIVE_VALUE, own, to)
	}
	return c
}

// Line relates values of two columns. Left or Right is "" for values without a counterpart.
type Line struct {
	Left, Right string
	Flow        Flow
}

// Lines returns the pair's value map for reading: the values that correspond both ways, each followed by the other
// values that arrive as one of them, and at the end those without a counterpart.
func (p Pair) Lines() (lines []Line) {
	if !p.HasValues() {
		return nil
	}
	isMutual := func(p Pair, value string) bool {
		return p.Flow() == Both && p.Target(value) != "" && p.Reversed().Target(p.Target(value)) == value
	}
	// sources joins the labels of the values that arrive as target, but do not come back.
	sources := func(p Pair, target string) string {
		var labels []string
		for _, v := range p.Left.Values() {
			if p.Flows() && p.Target(v.Value) == target && !isMutual(p, v.Value) {
				labels = append(labels, v.Label)
			}
		}
		return strings.Join(labels, ", ")
	}
	addLeft := func(left *adminv1.ValueChoice) {
		if from := sources(p.Reversed(), left.Value); from != "" {
			lines = append(lines, Line{left.Label, from, Left})
		}
	}
	addRight := func(right *adminv1.ValueChoice) {
		if from := sources(p, right.Value); from != "" {
			lines = append(lines, Line{from, right.Label, Right})
		}
	}
	rights := p.Right.Values()
	for _, left := range p.Left.Values() {
		if i := slices.IndexFunc(rights, func(v *adminv1.ValueChoice) bool { return v.Value == p.Target(left.Value) }); i >= 0 && isMutual(p, left.Value) {
			lines = append(lines, Line{left.Label, rights[i].Label, Both})
			addRight(rights[i])
			rights = slices.Delete(rights, i, i+1)
		}
		addLeft(left)
	}
	for _, right := range append(rights, &adminv1.ValueChoice{}) {
		addRight(right)
	}
	addLeft(&adminv1.ValueChoice{})
	return lines
}

// Gaps returns the number of a row's values that have no counterpart.
func (r Row) Gaps() (n int) {
	for _, pair := range r.Pairs() {
		for _, p := range []Pair{pair, pair.Reversed()} {
			for _, v := range p.Left.Values() {
				if p.HasValues() && p.Flows() && p.Target(v.Value) == "" {
					n++
				}
			}
		}
	}
	return n
}
