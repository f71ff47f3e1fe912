package core

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// unfolded is a binding in which each element of a set has a field of its own.
type unfolded struct {
	Binding
	sys      System             // as it was
	rec      *connectors.Record // as it was read
	fields   []crdt.Field
	elements map[crdt.Field]*element
	sets     map[crdt.Field]*set
}

// set is one bound set, as the system shows it.
type set struct {
	name    crdt.Field
	local   string
	shown   []string
	whole   bool // the system showed it
	takes   bool // elements can be written without running over others
	present bool // the pact has an element
	links   bool // its elements name records
	met     bool // it was compared before: a new element is an edit, and no first meeting
	// owner is the register that a shown element names by itself. Private ones name none.
	owner map[string]crdt.Field
}

// element is one register of a set.
type element struct {
	set     *set
	locals  []string // the one field that it has here
	text    string   // in the pact's words
	present bool     // it shall be shown
	written bool     // by a write that happened, and was not judged yet
	form    string   // how it is written here, if it is present or being written
	was     []string // its images when it was compared last
	images  []string // now
	problem *Problem // it cannot cross
}

func (u *unfolded) Fields() []crdt.Field { return u.fields }

func (u *unfolded) Locals(f crdt.Field) []string {
	if e := u.elements[f]; e != nil {
		return e.locals
	}
	return u.Binding.Locals(f)
}

func (u *unfolded) Sends(f crdt.Field) bool {
	if e := u.elements[f]; e != nil {
		f = e.set.name
	}
	return u.Binding.Sends(f)
}

func (u *unfolded) Receives(f crdt.Field) bool {
	if e := u.elements[f]; e != nil {
		return e.set.takes && u.Binding.Receives(e.set.name)
	}
	return u.Binding.Receives(f)
}

func (u *unfolded) Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem) {
	e := u.elements[f]
	switch {
	case e == nil:
		return u.Binding.Get(f, local)
	case local[string(f)].IsNull():
		return crdt.Absent(), nil
	case e.problem != nil:
		return value.Null(), e.problem
	}
	text, _ := imagesOf(local[string(f)])
	return crdt.Present(text), nil
}

func (u *unfolded) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	e := u.elements[f]
	if e == nil {
		return u.Binding.Put(f, v, local)
	}
	if v.IsNull() {
		return tuple{string(f): v}, nil
	}
	form, problem := u.formOf(e.set, v.AsText())
	if problem != nil || form == "" { // a private one is left alone
		return nil, problem
	}
	return tuple{string(f): shownAs(v.AsText(), []string{form})}, nil
}

// Merge implements Merger, for the fields of a binding that does.
func (u *unfolded) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *Problem) {
	if m, ok := u.Binding.(Merger); ok && u.elements[f] == nil {
		return m.Merge(f, had, before, after)
	}
	return u.Get(f, after)
}

// formOf is how the system is given an element, "" for one that stays away.
func (u *unfolded) formOf(s *set, text string) (string, *Problem) {
	writes, problem := u.Binding.Put(s.name, value.List(value.Text(text)), nil)
	forms := textsOf(writes[s.local])
	if problem != nil || len(forms) == 0 {
		return "", problem
	}
	return forms[0], nil
}

func (u *unfolded) element(f crdt.Field) *element {
	name, ok := f.ElementOf()
	of := u.sets[name]
	if !ok || of == nil {
		return nil
	}
	e := u.elements[f]
	if e == nil {
		e = &element{set: of, locals: []string{string(f)}}
		u.elements[f] = e
	}
	return e
}

// remembered adds the elements that the system showed.
func (u *unfolded) remembered(v *recordCtx) {
	if v.shadow == nil {
		return
	}
	for _, f := range slices.Sorted(maps.Keys(v.shadow.Fields)) {
		if e := u.element(f); e != nil {
			e.set.met = e.set.met || !v.recreated
			text, images := imagesOf(v.shadow.Fields[f].Observed[string(f)])
			if e.was = append(e.was, images...); e.text == "" {
				e.text = text
			}
		}
	}
}

// read adds the elements that the system shows now, and notes their owners.
func (u *unfolded) read(v *recordCtx) {
	for _, name := range slices.Sorted(maps.Keys(u.sets)) {
		of := u.sets[name]
		if len(of.shown) > maxSetElements {
			of.shown, of.whole = nil, false
			continue
		}
		for _, shown := range of.shown {
			val, problem := u.Binding.Get(name, tuple{of.local: value.List(value.Text(shown))})
			text := shown
			if problem == nil {
				read := textsOf(val)
				if len(read) == 0 {
					continue
				}
				text = read[0]
			}
			f := crdt.ElementField(v.pact.Name, name, text)
			e := u.element(f)
			e.text, e.problem = text, problem
			of.owner[shown] = f
		}
	}
}

// match says which shown elements are images of which registers. One that is to be
// shown has those that name it, that were its images, and that are what is written
// for it; without any, those that only spell it differently, if we wrote it or the
// system is known to respell. What nothing else explains belongs to the
// rest: to those that it was an image of, or else to the one that it names.
func (u *unfolded) match(normalises []string) {
	taken, loose := map[string]bool{}, map[string]bool{}
	each := func(present bool, is func(f crdt.Field, e *element, shown string) bool, mark map[string]bool) {
		for _, f := range u.fields {
			e := u.elements[f]
			if e == nil || e.present != present || len(e.images) > 0 {
				continue
			}
			for _, shown := range e.set.shown {
				if is(f, e, shown) {
					e.images = append(e.images, shown)
					mark[e.set.local+"\x00"+shown] = true
				}
			}
		}
	}
	free := func(e *element, shown string) bool { return !taken[e.set.local+"\x00"+shown] }
	was := func(_ crdt.Field, e *element, shown string) bool { return slices.Contains(e.was, shown) }
	each(true, func(f crdt.Field, e *element, shown string) bool {
		return e.own(f, shown) || was(f, e, shown) && !u.parted(e, shown)
	}, taken)
	respelled := func(_ crdt.Field, e *element, shown string) bool {
		known := e.written || slices.Contains(normalises, e.set.local) && free(e, shown)
		return known && alike(shown, e.form)
	}
	each(true, respelled, loose)
	maps.Copy(taken, loose)
	each(false, func(f crdt.Field, e *element, shown string) bool {
		return (was(f, e, shown) || respelled(f, e, shown)) && free(e, shown)
	}, loose)
	maps.Copy(taken, loose)
	each(false, func(f crdt.Field, e *element, shown string) bool { return e.set.owner[shown] == f && free(e, shown) }, loose)
}

// own reports whether a shown element names the register f of e, or is what is written for it.
func (e *element) own(f crdt.Field, shown string) bool {
	return e.set.owner[shown] == f || shown == e.form
}

// parted reports whether an image that a link had is another's alone, since it has its own.
func (u *unfolded) parted(e *element, shown string) bool {
	return e.set.links && slices.Contains(e.set.shown, e.form) && u.needed(e.set, shown)
}

// needed reports whether a shown element is the own one of any that is to be shown.
func (u *unfolded) needed(of *set, shown string) bool {
	if e := u.elements[of.owner[shown]]; e != nil && e.present {
		return true
	}
	return slices.ContainsFunc(u.fields, func(f crdt.Field) bool {
		e := u.elements[f]
		return e != nil && e.set == of && e.present && e.form == shown
	})
}

// astray returns the images of an element of a set<link> that name another record: one
// that was the same when they were written.
func astray(b Binding, f crdt.Field) []string {
	u, ok := b.(*unfolded)
	if !ok {
		return nil
	}
	e := u.elements[f]
	if e == nil || !e.set.links || !e.present {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(e.images), func(shown string) bool { return e.own(f, shown) })
}

// alike reports whether two elements differ only in what systems commonly change:
// case, space, and what they put in its place.
func alike(a, b string) bool {
	says := func(s string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || r == '-' || r == '_' {
				return -1
			}
			return unicode.ToLower(r)
		}, s)
	}
	return b != "" && says(a) == says(b)
}

// show returns the record and the system with a field for each element.
func (u *unfolded) show(c connectors.Capabilities) (*connectors.Record, System) {
	rec, sys := *u.rec, u.sys
	rec.Fields = maps.Clone(rec.Fields)
	if rec.Fields == nil {
		rec.Fields = tuple{}
	}
	c.HistoryFields = slices.Clone(c.HistoryFields)
	recorded := map[string][]crdt.Field{}
	for _, f := range u.fields {
		e := u.elements[f]
		if e == nil {
			continue
		}
		if e.set.whole {
			rec.Fields[string(f)] = shownAs(e.text, e.images)
		}
		recorded[e.set.local] = append(recorded[e.set.local], f)
		if slices.Contains(c.HistoryFields, e.set.local) {
			c.HistoryFields = append(c.HistoryFields, string(f))
		}
	}
	rec.History = make([]connectors.Change, 0, len(u.rec.History))
	for _, h := range u.rec.History {
		for _, f := range recorded[h.Field] {
			e := u.elements[f]
			one := h
			one.ID, one.Field = "", string(f) // the change of the whole set, which comes next, has the name
			one.Old, one.New = e.in(h.Old), e.in(h.New)
			if !one.Old.Equal(one.New) {
				rec.History = append(rec.History, one)
			}
		}
		rec.History = append(rec.History, h)
	}
	sys.Binding, sys.Capabilities = u, c
	return &rec, sys
}

// in is what e showed when its set was list.
func (e *element) in(list value.Value) value.Value {
	var images []string
	for _, shown := range textsOf(list) {
		bare := strings.TrimSpace(shown) // a lost store remembers no images
		named := shown == e.text || bare != "" && (bare == e.text || bare == e.form)
		if named || slices.Contains(e.was, shown) || slices.Contains(e.images, shown) || e.written && alike(shown, e.form) {
			images = append(images, shown)
		}
	}
	return shownAs(e.text, images)
}

// shownAs is what an element's field shows.
func shownAs(text string, images []string) value.Value {
	switch {
	case len(images) == 0:
		return value.Null()
	case len(images) == 1 && images[0] == text:
		return value.Text(text)
	}
	list := []value.Value{value.Text(text)}
	for _, shown := range images {
		list = append(list, value.Text(shown))
	}
	return value.List(list...)
}

// imagesOf reads what shownAs made.
func imagesOf(v value.Value) (text string, images []string) {
	if v.Kind() == value.KindText {
		return v.AsText(), []string{v.AsText()}
	}
	all := textsOf(v)
	if len(all) < 2 {
		return "", nil
	}
	return all[0], all[1:]
}

// textsOf returns the texts of a list, each once.
func textsOf(v value.Value) []string {
	var out []string
	for i := range v.Len() {
		if v.Kind() != value.KindList {
			return nil
		}
		if item := v.At(i); item.Kind() == value.KindText && !slices.Contains(out, item.AsText()) {
			out = append(out, item.AsText())
		}
	}
	return out
}
