package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Template is one site's side of a common way to work together. It only sets ordinary keys of that site's binding.
type Template struct {
	Name string
	// Summary says what the site shares and receives.
	Summary string

	forTickets bool // it needs the built-in ticket pact
	perPartner bool // a site has one such binding for each partner
	sharesNone bool
	// direction is that of the whole binding, or "".
	direction mapping.Direction
	apply     func(*templateEditor)
}

// escalateLabel is the label that shares a ticket under the template escalate-from.
const escalateLabel = "escalate"

// PartnerLabel returns the label that shares a ticket with a partner under the templates provider and customer.
func PartnerLabel(partner crdt.Site) string {
	if partner == model.UnnamedSite {
		return escalateLabel
	}
	return string(partner)
}

// Templates returns all templates. The first is the default.
func Templates() []Template {
	return []Template{
		{Name: "mirror", Summary: "share all records, and receive all", apply: (*templateEditor).shareAll},
		{
			Name: "escalate-from", Summary: "a service desk: share the tickets that staff escalate, and receive no new ones", forTickets: true,
			apply: (*templateEditor).escalate,
		},
		{
			Name: "escalate-to", Summary: "a team: receive the escalated tickets, and share none of your own", forTickets: true, sharesNone: true,
			apply: (*templateEditor).takeEscalations,
		},
		{
			Name: "provider", Summary: "share the tickets labeled with this customer's name, and receive its requests", forTickets: true, perPartner: true,
			apply: func(e *templateEditor) {
				e.shareWithPartner(model.RoleProvider)
				e.setInRule("comments", "receive_as", "public") // they are the customer's own words
			},
		},
		{
			Name: "customer", Summary: "share the tickets labeled with the provider's name, and receive those that it shares", forTickets: true, perPartner: true,
			apply: func(e *templateEditor) { e.shareWithPartner(model.RoleCustomer) },
		},
		{
			Name: "copy-from", Summary: "share all records, and receive nothing", direction: mapping.Send,
			apply: (*templateEditor).shareAll,
		},
		{
			Name: "copy-to", Summary: "receive all records, and share nothing", sharesNone: true, direction: mapping.Receive,
			apply: func(e *templateEditor) {
				if !e.hasMatch {
					e.set("match", `"false"`)
				}
			},
		},
		{
			Name: "busy-from", Summary: "a calendar: share only the times of its events, and receive nothing", direction: mapping.Send,
			apply: (*templateEditor).shareBusyTimes,
		},
		{Name: "track-from", Summary: "an upstream tracker: share the labeled issues, and receive nothing", forTickets: true, apply: (*templateEditor).trackFrom},
		{Name: "track-to", Summary: "follow the upstream issues, and share nothing", forTickets: true, sharesNone: true, apply: (*templateEditor).trackTo},
		{
			Name: "track-linked-from", Summary: "as track-from, but show a link to each copy", forTickets: true,
			apply: func(e *templateEditor) {
				e.trackFrom()
				e.set("notes", "{link_back: true}")
			},
		},
		{
			Name: "track-linked-to", Summary: "as track-to, but send that link", forTickets: true, sharesNone: true,
			apply: func(e *templateEditor) {
				e.trackTo()
				e.set("share_number", "true")
			},
		},
	}
}

// Counterpart returns the name of the template that matches the other side's, or "" if that is unknown.
func Counterpart(theirs string) string {
	return map[string]string{
		"provider": "customer", "customer": "provider", "escalate-from": "escalate-to", "escalate-to": "escalate-from",
		"copy-from": "copy-to", "busy-from": "copy-to", "copy-to": "copy-from", "mirror": "mirror", "track-from": "track-to", "track-to": "track-from",
		"track-linked-from": "track-linked-to", "track-linked-to": "track-linked-from",
	}[theirs]
}

// findTemplate returns the template with a name, or the default for "".
func findTemplate(name string) (Template, error) {
	var names []string
	for _, t := range Templates() {
		if t.Name == name || name == "" {
			return t, nil
		}
		names = append(names, t.Name)
	}
	return Template{}, optionErrorf("template", "there is no template %q; choose from %s", name, strings.Join(names, ", "))
}

// partnerOf returns the other member of a pact of two, or "".
func partnerOf(p *pact.Pact, site crdt.Site) crdt.Site {
	if i := slices.Index(p.Members, site); i >= 0 && len(p.Members) == 2 {
		return p.Members[1-i]
	}
	return ""
}

// applyTemplate sets the keys of the options' template in out. Options.Match takes the place of the template's selection.
func (d *Source) applyTemplate(out *Draft, p *pact.Pact) error {
	if err := d.addStatusName(&out.Binding, p); err != nil {
		return err
	}
	if d.opts.Template == "" && !d.opts.ShareChildren {
		return nil
	}
	b := &out.Binding
	e := templateEditor{
		binding: b, partner: cmp.Or(d.opts.OtherCompany, partnerOf(p, d.Site)), label: d.opts.Label, hasMatch: d.opts.Match != "",
		terms: p, schema: d.subject.Schema, caps: d.subject.Capabilities, audience: connectors.AudienceOf(d.subject.Capabilities, d.subject.Schema),
		target: string(p.Name),
	}
	if e.partner != OtherSite(d.Site) && e.partner != model.UnnamedSite { // otherwise the other side has no name of its own
		e.target = cmp.Or(string(e.partner), e.target)
	}
	for _, h := range d.neighbors {
		if h.Connection() == d.Name && h.Pact() != p.Name {
			e.otherSyncs = append(e.otherSyncs, h)
		}
	}
	switch t := d.template; {
	case t.forTickets && builtin.Identify(p) != builtin.Ticket:
		return optionErrorf("template", "%s works only for tickets", t.Name)
	case t.perPartner && e.partner == "":
		return optionErrorf("template", "%s needs a sync with one partner, because all members of a sync see all its records", t.Name)
	}
	before := b.Text
	if local := e.local("labels"); e.label != "" && local == "" && !d.template.sharesNone {
		return optionErrorf("label", "these records have no labels in %s; leave the label out", d.Spec.Title)
	}
	if d.template.apply(&e); d.template.direction != "" {
		e.oneWay(d.template.direction)
	}
	if builtin.Identify(p) == builtin.Ticket && e.has("fields", "description") && !e.has("write_only") && e.createsCopies() {
		e.set("intro", "true")
	}
	if d.opts.ShareChildren && !d.template.sharesNone && (e.has("match") || e.has("manual")) {
		if !e.has("fields", model.Parent) {
			return optionErrorf("children", "children cannot follow their parents, because this sync has no parents in %s", d.Spec.Title)
		}
		e.set("share_children", "true")
	}
	if e.err != nil {
		return fmt.Errorf("template %s: %w", d.template.Name, e.err)
	}
	if after := d.check(b.Text, p); yamlfile.Err(after) != nil && yamlfile.Err(d.check(before, p)) == nil {
		return optionErrorf("template", "%s does not fit this system and sync: %s", d.template.Name, yamlfile.Errors(after)[0].Message)
	}
	out.Notes = append(out.Notes, e.notes...)
	return nil
}

// applyAudience makes a binding for a public place send only, unless the options allow it to write there.
func (d *Source) applyAudience(out *Draft, p *pact.Pact) error {
	isPublic := func(f yamlfile.Finding) bool { return f.Code == binding.CodePublic }
	if out.Findings = slices.DeleteFunc(out.Findings, isPublic); !d.subject.Schema.Public || !slices.ContainsFunc(d.check(out.Text, p), isPublic) {
		return nil
	}
	const readers = "these records are public: everybody can read them without signing in"
	e := templateEditor{binding: &out.Binding}
	switch {
	case d.opts.Public:
		e.set("public", "true")
		out.Notes = append(out.Notes, readers+", including all that arrives from the other side")
	case d.template.sharesNone:
		return optionErrorf("public", "%s; confirm that all that arrives may be published", readers)
	default:
		e.oneWay(mapping.Send)
		out.Notes = append(out.Notes, readers+". So they are only sent, and nothing is written to them. To publish what arrives, allow writing to a public project when you set up the sync")
	}
	return e.err
}

// check returns the findings of a binding file. It compares a single binding with the system too.
func (d *Source) check(text []byte, p *pact.Pact) []yamlfile.Finding {
	all, findings := binding.LoadAll("", text, p)
	if len(all) != 1 || len(d.subject.Schema.Fields) == 0 {
		return findings
	}
	return slices.Concat(findings, all[0].Checks().CheckSchema(d.subject.Schema), all[0].Checks().CheckWrites(d.subject.Capabilities))
}

// templateEditor changes a generated binding.
type templateEditor struct {
	binding *scaffold.Binding
	partner crdt.Site
	// otherSyncs has the connection's bindings for other pacts, and target tells this one from them.
	otherSyncs []*binding.Header
	target     string
	notes      []string
	terms      *pact.Pact
	schema     connectors.Schema
	caps       connectors.Capabilities
	audience   connectors.Audience
	label      string // replaces the template's
	hasMatch   bool   // the user has selected the records to share
	err        error  // of the first edit that failed
}

func (e *templateEditor) set(key, value string) { setKey(e.binding, key, value) }

// deskFields are the fields that only the desk edits in an escalation. The customer sees them, or they decide the SLA.
var deskFields = []string{"title", "description", "priority", "type", "reporter"}

// escalate makes the binding of a service desk, whose ticket and the team's issue each have a life of their own.
func (e *templateEditor) escalate() {
	e.shareByLabel(escalateLabel)
	e.set("role", string(model.RoleDesk))
	e.set("accept", `"false"`)
	e.splitFields(mapping.Send)
	e.remove("fields", model.StatusName)
	for _, collection := range connectors.StandardCollections() {
		e.keepInternal(collection)
	}
	if !e.caps.Collections[connectors.Comments].Internal { // only the status itself can show the team's progress
		e.setInRule("status", "direction", "receive")
		e.setInRule("resolution", "direction", "receive")
		return
	}
	e.remove("fields", "status")
	e.remove("fields", "resolution")
	if hasStatusName(e.terms) {
		e.set("on_change", `[{field: status_name, note: "`+wording.StatusNamed+`"}]`)
		return
	}
	// The agreed statuses are broad: a rejected issue is done too.
	e.set("on_change", `[{field: status, to: [done], note: "`+wording.StatusDone+`"},`+
		` {field: status, to: [in_progress], note: "`+wording.StatusInProgress+`"},`+
		` {field: status, note: "`+wording.StatusChanged+`"}]`)
}

// createsCopies reports whether the binding lets the other side's tickets be created here.
func (e *templateEditor) createsCopies() bool {
	direction := mapping.Direction(bindingfile.Node(e.text(), "direction").AsText())
	return direction != mapping.Send && bindingfile.Node(e.text(), "accept").AsText() != "false"
}

func (e *templateEditor) shareAll() {
	if e.label != "" {
		e.shareByLabel(e.label)
	}
}

// shareBusyTimes lets each event leave as "Busy", with nothing but its times. Private events leave too, because their
// times would otherwise look free.
func (e *templateEditor) shareBusyTimes() {
	if builtin.Identify(e.terms) != "event" {
		e.err = optionErrorf("template", "busy times work only for calendars")
		return
	}
	const title = `{field: title, read: 'has(it.value) ? dyn("Busy") : null'}`
	e.update(yamlfile.Set(e.text(), title, "fields", "title"))
	e.update(yamlfile.Set(e.text(), title, "fields", "exceptions", "items", "title"))
	for _, field := range []string{"description", "location", "other"} {
		e.remove("fields", field)
		e.remove("fields", "exceptions", "items", field) // a changed occurrence has texts of its own
	}
	e.remove("fields", "organizer")
	e.remove("fields", "attendees")
	e.set("share_restricted", "true")
}

// keepInternal keeps the team's entries from the ticket's requester. A system that only staff read needs no precaution,
// unless it has internal comments, which show that some of its users are not meant to see everything.
func (e *templateEditor) keepInternal(collection connectors.Collection) {
	field := string(collection)
	switch c := e.caps.Collections[collection]; {
	case !c.Add || c.StaffOnly || !e.has("fields", field):
	case c.Internal:
		e.setInRule(field, "receive_as", string(mapping.Internal))
	case e.audience != connectors.AudienceStaff || e.caps.Collections[connectors.Comments].Internal:
		e.setInRule(field, "direction", string(mapping.Send))
		e.notes = append(e.notes, fmt.Sprintf("the other team's %s do not arrive, because this system cannot keep them internal, and a ticket's requester would see them", field))
	}
}

// takeEscalations makes the binding of the team behind a desk. It sends only what the desk receives, and shares an
// issue of its own only on request, as when the desk links a ticket to it.
func (e *templateEditor) takeEscalations() {
	e.set("role", string(model.RoleTeam))
	if !e.hasMatch {
		e.set("manual", "true")
	}
	e.splitFields(mapping.Receive)
}

// splitFields gives deskFields a direction, and removes the fields of which each side of an escalation has its own.
func (e *templateEditor) splitFields(direction mapping.Direction) {
	for _, field := range deskFields {
		if e.setInRule(field, "direction", string(direction)); direction == mapping.Receive && e.has("fields", field, "default") {
			e.remove("fields", field, "default") // it is only ever sent
		}
	}
	e.remove("fields", "assignee")
	e.remove("fields", "labels")
	e.remove("tests") // they expect the rules of the ready binding
}

// shareWithPartner shares the tickets that are labeled with the partner's name. No label syncs, because the others
// may name further partners, or be remarks about this one.
func (e *templateEditor) shareWithPartner(role model.Role) {
	label := e.shareByLabel(PartnerLabel(e.partner))
	if local := e.local("labels"); local != "" && role == model.RoleProvider { // so that staff can filter the requests by customer
		e.set("on_create", fmt.Sprintf("{%s: [%s]}", yamlfile.FormatText(local), yamlfile.FormatText(label)))
	}
	e.set("role", string(role))
	e.remove("fields", "labels")
	e.remove("tests")
}

// oneWay makes each binding in the file only send or only receive, by removing all that would cross the other way.
func (e *templateEditor) oneWay(direction mapping.Direction) {
	opposite, unusedKeys := "read_only", []string{"share_number"}
	if direction == mapping.Send {
		opposite, unusedKeys = "write_only", []string{"on_delete", "on_change", "notes", "accept"}
	}
	kept := e.editEach(func(one *templateEditor) bool {
		if one.has(opposite) {
			return false // such as a store's payments, which cannot be created
		}
		for _, key := range unusedKeys {
			one.remove(key)
		}
		for _, rule := range bindingfile.Node(one.text(), "fields").Entries() {
			switch mapping.Direction(rule.Value.Child("direction").AsText()) {
			case "", direction:
			case mapping.Both:
				one.remove("fields", rule.Key, "direction")
			default:
				one.remove("fields", rule.Key)
			}
		}
		one.remove("tests")
		return true
	})
	if kept == 0 {
		e.err = optionErrorf("template", "this system cannot %s these records", direction)
	}
	e.set("direction", string(direction))
}

// editEach calls edit with each binding in the file, and removes those for which it returns false. It returns how many are left.
func (e *templateEditor) editEach(edit func(one *templateEditor) (keep bool)) (kept int) {
	const separator = "\n---\n"
	var documents []string
	for text := range strings.SplitSeq(e.text(), separator) {
		one := templateEditor{binding: &scaffold.Binding{Text: []byte(strings.TrimSuffix(text, "\n") + "\n")}}
		if edit(&one) {
			documents, e.err = append(documents, strings.TrimSuffix(one.text(), "\n")), cmp.Or(e.err, one.err)
		}
	}
	e.binding.Text = []byte(strings.Join(documents, separator) + "\n")
	return len(documents)
}

func (e *templateEditor) has(path ...string) bool {
	return yamlfile.Extract(e.text(), path...) != ""
}

// shareByLabel shares the tickets that have a label. Without labels, staff share each ticket with a command.
// It returns the label that it has chosen.
func (e *templateEditor) shareByLabel(label string) string {
	local := e.local("labels")
	// Two syncs with one label would both get every ticket, although staff mean one of them.
	if e.label == "" && local != "" && !e.hasMatch && slices.ContainsFunc(e.otherSyncs, func(h *binding.Header) bool { return h.SharesBy(label) }) {
		own := label + "-" + e.target
		e.notes, label = append(e.notes, fmt.Sprintf("another sync has the label %s, so this one shares the tickets with the label %s", label, own)), own
	}
	switch label = cmp.Or(e.label, label); {
	case e.hasMatch:
	case local == "":
		e.set("manual", "true")
	default:
		e.set("match", yamlfile.FormatText(fmt.Sprintf("%q in %s", label, editor.Member(local))))
		e.setInRule("labels", "except", "["+yamlfile.FormatText(label)+"]") // so that the partner cannot end the sync
	}
	return label
}

// local returns the local field of a pact field, or "" unless it has exactly one.
func (e *templateEditor) local(field string) string {
	n := bindingfile.Node(e.text(), "fields", field)
	if n.Shape() == yamlfile.Mapping {
		n = n.Child("field")
	}
	return n.AsText()
}

// setInRule sets a key in the rule of a pact field, if the binding has that rule.
func (e *templateEditor) setInRule(field, key, value string) {
	if e.has("fields", field) {
		e.update(bindingfile.SetInRule(e.text(), field, value, key))
	}
}

// remove removes a key, if the binding has it.
func (e *templateEditor) remove(path ...string) {
	e.update(yamlfile.Remove(e.text(), path...))
}

func (e *templateEditor) text() string { return string(e.binding.Text) }

// update takes the result of an edit, unless an earlier one has failed.
func (e *templateEditor) update(text string, err error) {
	if e.err == nil {
		e.binding.Text, e.err = []byte(text), err
	}
}

// setRule writes the rule of a field, which then counts as matched.
func (e *templateEditor) setRule(field crdt.Field, rule string) {
	e.update(yamlfile.Set(e.text(), rule, "fields", string(field)))
	for i, m := range e.binding.Matches {
		e.binding.Matches[i].Certain = m.Certain || m.Field == field
	}
}
