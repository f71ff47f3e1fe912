// Package outdated finds the rules that an earlier setup has written, and that are known to give wrong results. It returns their
// corrections, and changes no file: the user first sees their effect on the records.
//
// A correction applies only to a rule that is as the setup wrote it. A user who sets the corrected key, to any value, has decided.
//
// Within agent, it may import binding, binding/bindingfile, binding/builtin, binding/mapping and core/model.
package outdated

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// System is one of the agent's systems in a sync.
type System struct {
	*binding.Header
	Spec connectors.Spec
}

// Correction changes the rules of one system.
type Correction struct {
	System string
	// Fault is what goes wrong without the correction, as a clause, such as "free events block their time".
	Fault string
	// Adds is a field that the sync's first record type lacks, or "". Each system has a local field of that name, and gets a
	// correction. The field is added like any other, which changes the terms, so Apply leaves the text as it is.
	Adds crdt.Field
	edit func(*yamlfile.Editor)
}

// Apply returns the corrected text of the system's binding.
func (c Correction) Apply(text string) (string, error) {
	e := &yamlfile.Editor{Text: text}
	if c.edit(e); e.Err != nil {
		return "", fmt.Errorf("cannot correct the rules of %s, in which %s: %w", c.System, c.Fault, e.Err)
	}
	return e.Text, nil
}

// Find returns the corrections for a sync with the terms p. systems has all of the agent's systems in that sync.
func Find(p *pact.Pact, systems []System) (all []Correction) {
	for _, system := range systems {
		if system.System() != system.Systems()[0] { // a route has the rules of its binding
			continue
		}
		s := &subject{System: system, terms: p, root: binding.RootOf(system.Header), all: systems}
		for _, check := range []func() (fault string, edit func(*yamlfile.Editor)){
			s.price, s.offer, s.channel, s.address, s.street, s.response, s.busySource, s.busyOccurrence, s.busyCopy, s.chat,
		} {
			if fault, edit := check(); edit != nil {
				all = append(all, Correction{System: system.System(), Fault: fault, edit: edit})
			}
		}
	}
	return append(all, findMissingHold(p, systems)...)
}

// holdField says that an order must not be shipped yet.
const holdField = "on_hold"

// FindBlindShippers returns the systems that ship a store's orders, but never learn that an order was put on hold. No correction
// helps them, because a table or a file needs a column, which only its user can choose.
func FindBlindShippers(p *pact.Pact, systems []System) (names []string) {
	if builtin.Identify(p) != "order" || len(findMissingHold(p, systems)) > 0 {
		return nil
	}
	var shippers []string
	mayHold := len(p.Members) > 1
	for _, system := range systems {
		s := &subject{System: system, terms: p, root: binding.RootOf(system.Header)}
		direction := mapping.Direction(s.root.Child("fields", "fulfillment", "direction").AsText())
		switch {
		case system.RecordIn(p) != p.Record || system.System() != system.Systems()[0]:
		case s.hasReadyHold():
			mayHold = true
		case s.has("fields", "fulfillment") && !s.has("fields", holdField) && s.Direction() == mapping.Both && direction != mapping.Receive:
			shippers = append(shippers, system.System())
		}
	}
	if !mayHold {
		return nil
	}
	return shippers
}

func (s *subject) hasReadyHold() bool {
	return bindingfile.Node(s.readyBody(), "fields", holdField).AsText() == holdField
}

// findMissingHold adds holdField to a sync of orders between stores.
func findMissingHold(p *pact.Pact, systems []System) (all []Correction) {
	if _, exists := p.Field(holdField); exists || builtin.Identify(p) != "order" {
		return nil
	}
	for _, system := range systems {
		if system.RecordIn(p) != p.Record || system.System() != system.Systems()[0] {
			continue
		}
		if s := (&subject{System: system, terms: p}); !s.hasReadyHold() {
			return nil
		}
		all = append(all, Correction{
			System: system.System(), Fault: "the copy of an order is shipped although the order was put on hold", Adds: holdField, edit: func(*yamlfile.Editor) {},
		})
	}
	return all
}

// subject is the binding that is checked. Each check returns a nil edit if it has nothing to correct.
type subject struct {
	System
	terms *pact.Pact
	root  yamlfile.Node
	all   []System
}

func (s *subject) has(path ...string) bool { return s.root.Child(path...).Shape() != yamlfile.Absent }

// plainLocal returns the local field of a rule that has no other key, or "".
func (s *subject) plainLocal(field string) string {
	rule := s.root.Child("fields", field)
	if len(rule.Entries()) == 1 {
		rule = rule.Child("field")
	}
	return rule.AsText()
}

func (s *subject) isVariant() bool {
	return s.RecordIn(s.terms) == "variant" && !s.Spec.WriteOnly && builtin.Identify(s.terms) == "catalog"
}

// readyBody returns the connector's ready rules for the binding's record type, or "".
func (s *subject) readyBody() string {
	kind := builtin.Identify(s.terms)
	if kind == "" || s.Spec.Bindings == nil {
		return ""
	}
	return lists.Find(s.Spec.Bindings(kind, s.Spec.Options), func(r connectors.ReadyBinding) bool { return r.Record == string(s.RecordIn(s.terms)) }).Body
}

// price gives a system with one price the price in force.
func (s *subject) price() (string, func(*yamlfile.Editor)) {
	_, hasSales := s.terms.ViewFor(s.RecordIn(s.terms)).Field(model.SalePrice("price"))
	isDecided := s.has("fields", "price", "in_force") || s.has("fields", "price", "read") || s.has("fields", "price", "write")
	if !hasSales || !s.has("fields", "price") || isDecided || s.has("fields", string(model.SalePrice("price"))) || !s.isVariant() {
		return "", nil
	}
	return "buyers pay the struck-through price during a sale", func(e *yamlfile.Editor) {
		e.Update(bindingfile.SetInRule(e.Text, "price", "true", "in_force"))
	}
}

// offer gives the ready rules to a system whose product is a whole offer, so that its name is no longer a variant's title.
func (s *subject) offer() (string, func(*yamlfile.Editor)) {
	if s.plainLocal("title") == "" || !s.isVariant() {
		return "", nil
	}
	ready := s.readyBody()
	title := bindingfile.Node(ready, "fields", "title")
	if title.Child("seed").Shape() == yamlfile.Absent || title.Child("field").AsText() != s.plainLocal("title") {
		return "", nil
	}
	return "a product's name is mixed up with its size or color", func(e *yamlfile.Editor) {
		for _, field := range []string{"title", "product", "availability"} {
			direction := mapping.Direction(bindingfile.Node(ready, "fields", field, "direction").AsText())
			isOpposite := direction != "" && s.Direction() != mapping.Both && direction != s.Direction()
			switch {
			case field != "title" && s.has("fields", field):
			case isOpposite:
				e.Set("", "fields", field)
			default:
				e.Set(bindingfile.Value(ready, "fields", field), "fields", field)
			}
		}
		e.Set("", "tests") // they expect the former rules
	}
}

// address lists the parts that a system's address has, so that its edits keep the other parts.
func (s *subject) address() (string, func(*yamlfile.Editor)) {
	if s.plainLocal("address") == "" || s.Direction() == mapping.Receive {
		return "", nil
	}
	ready := s.readyBody()
	rule := bindingfile.Node(ready, "fields", "address")
	if rule.Child("parts").Shape() == yamlfile.Absent || rule.Child("field").AsText() != s.plainLocal("address") {
		return "", nil
	}
	return "an edit of an address erases its recipient on the other side", func(e *yamlfile.Editor) {
		e.Set(bindingfile.Value(ready, "fields", "address"), "fields", "address")
	}
}

// street gives both lines of an address to a system that has one field for the street.
func (s *subject) street() (string, func(*yamlfile.Editor)) {
	local := s.root.Child("fields", "address", "parts", "line1").AsText()
	if local == "" || s.has("fields", "address", "parts", "line2") || bindingfile.Node(s.readyBody(), "fields", "address", "parts", "line2").AsText() != local {
		return "", nil
	}
	return "the second line of an address is left out", func(e *yamlfile.Editor) {
		e.Set(local, "fields", "address", "parts", "line2")
	}
}

// response keeps an open or a bounce from resetting a campaign member who has responded.
func (s *subject) response() (string, func(*yamlfile.Editor)) {
	if s.RecordIn(s.terms) != "membership" || s.Direction() == mapping.Send {
		return "", nil
	}
	ready := s.readyBody()
	outdated := lists.Filter(bindingfile.Node(ready, "fields", "status", "map").Entries(), func(row yamlfile.Entry) bool {
		own := s.root.Child("fields", "status", "map", row.Key)
		_, keeps := row.Value.Get("keep")
		return keeps && len(own.Entries()) == 1 && own.Child("write").AsText() == row.Value.Child("write").AsText()
	})
	if len(outdated) == 0 {
		return "", nil
	}
	return "a later open or bounce resets a campaign member who has responded", func(e *yamlfile.Editor) {
		for _, row := range outdated {
			e.Set(bindingfile.Value(ready, "fields", "status", "map", row.Key), "fields", "status", "map", row.Key)
		}
	}
}

// channel gives the ready rule to a store whose products can be on sale without being in its online store.
func (s *subject) channel() (string, func(*yamlfile.Editor)) {
	local := s.root.Child("fields", "status", "field").AsText()
	isDecided := s.has("fields", "status", "direction") || s.has("fields", "status", "unmapped")
	if local == "" || s.RecordIn(s.terms) != "product" || s.Direction() == mapping.Receive || isDecided {
		return "", nil
	}
	ready := s.readyBody()
	if locals := bindingfile.Node(ready, "fields", "status", "fields").Items(); len(locals) < 2 || locals[0].AsText() != local {
		return "", nil
	}
	return "a product that is not in the online store goes on sale elsewhere", func(e *yamlfile.Editor) {
		e.Set(bindingfile.Value(ready, "fields", "status"), "fields", "status")
		e.Set("", "tests") // they expect the former rules
	}
}

func sendsBusyTimes(s System) bool {
	return binding.RootOf(s.Header).Child("fields", "title", "read").AsText() == builtin.BusyTitle
}

// busySource keeps free events from blocking their time.
func (s *subject) busySource() (string, func(*yamlfile.Editor)) {
	if !sendsBusyTimes(s.System) || s.plainLocal("status") == "" {
		return "", nil
	}
	return "free events block their time", func(e *yamlfile.Editor) {
		e.Update(bindingfile.SetInRule(e.Text, "status", yamlfile.FormatText(builtin.BusyStatus), "read"))
		if !s.has("match") {
			e.Update(yamlfile.SetAfter(e.Text, "system", yamlfile.FormatText(builtin.BusyMatch), "match"))
			e.Update(yamlfile.SetAfter(e.Text, "match", "keep", "on_out_of_scope"))
		}
	}
}

// busyOccurrence keeps a canceled or free occurrence of a series from blocking its time.
func (s *subject) busyOccurrence() (string, func(*yamlfile.Editor)) {
	if !sendsBusyTimes(s.System) || !s.has("fields", "exceptions", "items") || s.has("fields", "exceptions", "items", "other") {
		return "", nil
	}
	return "a canceled occurrence of a series can block its time", func(e *yamlfile.Editor) {
		e.Set(builtin.BusyOccurrence, "fields", "exceptions", "items", "other")
	}
}

// busyCopy keeps a calendar that gets busy times from linking its own events to them.
func (s *subject) busyCopy() (string, func(*yamlfile.Editor)) {
	if s.Direction() != mapping.Receive || s.has("role") || s.plainLocal("uid") == "" || !slices.ContainsFunc(s.all, sendsBusyTimes) {
		return "", nil
	}
	return "a meeting that both calendars have can be renamed or deleted", func(e *yamlfile.Editor) {
		e.Update(yamlfile.SetAfter(e.Text, "system", string(model.RoleBusy), "role"))
		e.Update(yamlfile.SetAfter(e.Text, "role", `"false"`, "match"))
		e.Update(yamlfile.SetAfter(e.Text, "match", "true", "share_restricted"))
		e.Update(bindingfile.SetInRule(e.Text, "uid", yamlfile.FormatText(builtin.BusyUIDRead), "read"))
		e.Update(bindingfile.SetInRule(e.Text, "uid", yamlfile.FormatText(builtin.BusyUIDWrite), "write"))
	}
}

// chat keeps an old record that is edited from being announced. With a label or a condition of the user's, such a record may be news.
func (s *subject) chat() (string, func(*yamlfile.Editor)) {
	isOtherThanChat := func(other System) bool {
		return other.Connection() != s.Connection() && other.Spec.Group != connectors.GroupChats
	}
	hasChat := slices.ContainsFunc(s.all, func(other System) bool { return other.Spec.Group == connectors.GroupChats })
	if !hasChat || slices.ContainsFunc(s.all, isOtherThanChat) || len(s.terms.Members) > 1 || s.Direction() != mapping.Send || s.has("only_new") || s.has("manual") {
		return "", nil
	}
	if match := s.root.Child("match").AsText(); match != "" && !builtin.IsReadyMatch(s.terms, s.Spec, match) {
		return "", nil
	}
	return "an old record that is edited is announced as new", func(e *yamlfile.Editor) {
		e.Update(yamlfile.SetAfter(e.Text, "system", "true", "only_new"))
	}
}
