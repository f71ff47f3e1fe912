package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// applyTemplate sets the keys of the options' template in out. Options.Match takes the place of the template's selection.
func (d *Source) applyTemplate(out *Draft, p *pact.Pact) error {
	if d.addStatusName(out, p); d.opts.Template == "" && !d.opts.ShareChildren {
		return nil
	}
	t, e := d.template, d.newTemplateEditor(out, p)
	switch {
	case t.forTickets && e.kind != builtin.Ticket:
		return optionErrorf("template", "%s works only for tickets", t.Name)
	case strings.HasPrefix(t.Name, "busy-") && e.kind != "event":
		return optionErrorf("template", "busy times work only for calendars")
	case t.perPartner && e.partner == "":
		return optionErrorf("template", "%s needs a sync with one partner, because all members of a sync see all its records", t.Name)
	case e.label != "" && !t.sharesNone && slices.ContainsFunc(out.rules, func(r ruletree.Rules) bool { return r.Local("labels") == "" }):
		return optionErrorf("label", "these records have no labels in %s; leave the label out", d.Spec.Title)
	}
	before := out.rules.Bytes()
	if err := out.keepDirection(t.direction); err != nil {
		return err
	}
	for _, e.Rules = range out.rules {
		if t.apply(e); t.direction != "" {
			oneWay(e.Rules, t.direction)
		}
		if e.kind == builtin.Ticket && e.HasRule("description") && !e.Has("write_only") && e.createsCopies() {
			e.SetKey("intro", true)
		}
		if d.opts.ShareChildren && !t.sharesNone && (e.Has("match") || e.Has("manual")) {
			if !e.HasRule(model.Parent) {
				return optionErrorf("children", "children cannot follow their parents, because this sync has no parents in %s", d.Spec.Title)
			}
			e.SetKey("share_children", true)
		}
	}
	if after := d.check(out.rules.Bytes(), p); yamlfile.Err(after) != nil && yamlfile.Err(d.check(before, p)) == nil {
		return optionErrorf("template", "%s does not fit this system and sync: %s", t.Name, yamlfile.Errors(after)[0].Message)
	}
	return nil
}

func (d *Source) newTemplateEditor(out *Draft, p *pact.Pact) *templateEditor {
	e := &templateEditor{
		out: out, partner: cmp.Or(d.opts.OtherCompany, partnerOf(p, d.Site)), label: d.opts.Label, hasMatch: d.opts.Match != "",
		terms: p, kind: builtin.Identify(p), schema: d.subject.Schema, caps: d.subject.Capabilities,
		audience: connectors.AudienceOf(d.subject.Capabilities, d.subject.Schema), target: string(p.Name),
		isInvited: len(p.Members) > 1 && !d.opts.WithinCompany && d.opts.OtherCompany == "",
	}
	if e.partner != OtherSite(d.Site) && e.partner != model.UnnamedSite { // otherwise the other side has no name of its own
		e.target = cmp.Or(string(e.partner), e.target)
	}
	for _, h := range d.neighbors {
		if h.Connection() == d.Name && h.Pact() != p.Name {
			e.otherSyncs = append(e.otherSyncs, h)
		}
	}
	return e
}

// applyAudience makes a binding for a public place send only, unless the options allow it to write there.
func (d *Source) applyAudience(out *Draft, p *pact.Pact) error {
	isPublic := func(f yamlfile.Finding) bool { return f.Code == binding.CodePublic }
	if out.Findings = slices.DeleteFunc(out.Findings, isPublic); !d.subject.Schema.Public || !slices.ContainsFunc(d.check(out.rules.Bytes(), p), isPublic) {
		return nil
	}
	const readers = "these records are public: everybody can read them without signing in"
	switch {
	case d.opts.Public:
		out.rules.SetKey("public", true)
		out.Notes = append(out.Notes, readers+", including all that arrives from the other side")
		return nil
	case d.template.sharesNone:
		return optionErrorf("public", "%s; confirm that all that arrives may be published", readers)
	}
	out.Notes = append(out.Notes, readers+". So they are only sent, and nothing is written to them. To publish what arrives, allow writing to a public project when you set up the sync")
	if err := out.keepDirection(mapping.Send); err != nil {
		return err
	}
	for _, rules := range out.rules {
		oneWay(rules, mapping.Send)
	}
	return nil
}

// check returns the findings of a binding file. It compares a single binding with the system too.
func (d *Source) check(text []byte, p *pact.Pact) []yamlfile.Finding {
	all, findings := binding.LoadAll("", text, p)
	if len(all) != 1 || len(d.subject.Schema.Fields) == 0 {
		return findings
	}
	return slices.Concat(findings, all[0].Checks().CheckSchema(d.subject.Schema), all[0].Checks().CheckWrites(d.subject.Capabilities))
}

// keepDirection removes the bindings that cannot work in a direction, such as that of a store's payments, which cannot be created.
// It fails if none is left. direction may be "".
func (r *Draft) keepDirection(direction mapping.Direction) error {
	opposite := map[mapping.Direction]string{mapping.Send: "write_only", mapping.Receive: "read_only"}[direction]
	if r.rules = lists.Without(r.rules, func(rules ruletree.Rules) bool { return rules.Has(opposite) }); len(r.rules) == 0 {
		return optionErrorf("template", "this system cannot %s these records", direction)
	}
	return nil
}

// oneWay makes a binding only send or only receive, by removing all that would cross the other way.
func oneWay(rules ruletree.Rules, direction mapping.Direction) {
	unusedKeys := []string{"share_number"}
	if direction == mapping.Send {
		unusedKeys = []string{"on_delete", "on_change", "notes", "accept"}
	}
	for _, key := range unusedKeys {
		rules.Remove(key)
	}
	for _, rule := range rules.Node("fields").Entries() {
		switch mapping.Direction(rule.Value.Child("direction").AsText()) {
		case "", direction:
		case mapping.Both:
			rules.RemoveRule(rule.Key, "direction")
		default:
			rules.RemoveRule(rule.Key)
		}
	}
	rules.RemoveTests()
	rules.SetKey("direction", string(direction))
}

// templateEditor applies a template to one binding of a draft.
type templateEditor struct {
	ruletree.Rules
	out     *Draft
	partner crdt.Site
	// isInvited means that the other side runs an agent of its own.
	isInvited bool
	// otherSyncs has the connection's bindings for other pacts, and target tells this one from them.
	otherSyncs []*binding.Header
	target     string
	terms      *pact.Pact
	kind       string // of terms; see builtin.Identify
	schema     connectors.Schema
	caps       connectors.Capabilities
	audience   connectors.Audience
	label      string // replaces the template's
	hasMatch   bool   // the user has selected the records to share
}

func (e *templateEditor) note(format string, args ...any) {
	e.out.Notes = lists.Add(e.out.Notes, fmt.Sprintf(format, args...))
}

// changeNote returns an element of the key on_change. to has the values that cause the note, or none for any value.
func changeNote(field, note string, to ...string) yamlfile.Line {
	keys := yamlfile.Line{{Key: "field", Value: field}}
	if len(to) > 0 {
		keys = append(keys, yamlfile.Pair{Key: "to", Value: to})
	}
	return append(keys, yamlfile.Pair{Key: "note", Value: note})
}

// deskFields are the fields that only the desk edits in an escalation. The customer sees them, or they decide the SLA.
var deskFields = []string{"title", "description", "priority", "type", "reporter"}

// escalate makes the binding of a service desk, whose ticket and the team's issue each have a life of their own.
func (e *templateEditor) escalate() {
	e.shareByLabel(escalateLabel)
	e.SetKey("role", string(model.RoleDesk))
	e.SetKey("accept", "false")
	if e.isInvited { // another company gets no tickets of the desk's customers, unless the user says so
		e.SetKey("pass_through", false)
	}
	e.splitFields(mapping.Send)
	e.RemoveRule(model.StatusName)
	for _, collection := range connectors.StandardCollections() {
		e.keepInternal(collection)
	}
	if !e.caps.Collections[connectors.Comments].Internal { // only the status itself can show the team's progress
		e.SetInRule("status", string(mapping.Receive), "direction")
		e.SetInRule("resolution", string(mapping.Receive), "direction")
		return
	}
	e.RemoveRule("status")
	e.RemoveRule("resolution")
	if hasStatusName(e.terms) {
		e.SetKey("on_change", []any{changeNote(model.StatusName, wording.StatusNamed)})
		return
	}
	// The agreed statuses are broad: a rejected issue is done too.
	e.SetKey("on_change", []any{
		changeNote("status", wording.StatusDone, "done"), changeNote("status", wording.StatusInProgress, "in_progress"), changeNote("status", wording.StatusChanged),
	})
}

// createsCopies reports whether the binding lets the other side's tickets be created here.
func (e *templateEditor) createsCopies() bool {
	return mapping.Direction(e.Node("direction").AsText()) != mapping.Send && e.Node("accept").AsText() != "false"
}

func (e *templateEditor) shareAll() {
	if e.label != "" {
		e.shareByLabel(e.label)
	}
}

// shareNone makes the binding of a system that only receives. Records with a natural key need no condition for that, and must pass
// it, so that each is matched with the other side's record of that key.
func (e *templateEditor) shareNone() {
	if view := e.terms.ViewFor(crdt.Type(e.Node("record").AsText())); !e.hasMatch && (len(view.Key) == 0 || e.Has("write_only")) {
		e.SetKey("match", "false")
	}
}

// blockBusyTimes makes the binding of a calendar that gets busy copies. If it has the original event too, it gets no copy.
func (e *templateEditor) blockBusyTimes() {
	e.SetKey("role", string(model.RoleBusy))
	e.SetKey("match", "false")
	e.SetKey("share_restricted", true) // a user may mark a copy as private
	e.SetRule("uid", yamlfile.Line{{Key: "field", Value: "uid"}, {Key: "read", Value: builtin.BusyUIDRead}, {Key: "write", Value: builtin.BusyUIDWrite}})
}

// shareBusyTimes lets each event leave as "Busy", with nothing but its times. Private events leave too, because their
// times would otherwise look free. Free events stay, and so do busy copies. The copy of an event that becomes free is canceled.
func (e *templateEditor) shareBusyTimes() {
	if !e.hasMatch {
		e.SetKey("match", builtin.BusyMatch)
		e.SetKey("on_out_of_scope", "keep")
	}
	e.SetRule("status", yamlfile.Line{{Key: "field", Value: "status"}, {Key: "read", Value: builtin.BusyStatus}})
	title := yamlfile.Line{{Key: "field", Value: "title"}, {Key: "read", Value: builtin.BusyTitle}}
	e.SetRule("title", title)
	e.SetInRule("exceptions", title, "items", "title")
	for _, field := range []string{"description", "location", "other"} {
		e.RemoveRule(field)
		e.RemoveRule("exceptions", "items", field) // a changed occurrence has texts of its own
	}
	e.SetInRule("exceptions", builtin.BusyOccurrence, "items", "other")
	e.RemoveRule("organizer")
	e.RemoveRule("attendees")
	e.SetKey("share_restricted", true)
}

// keepInternal keeps the team's entries from the ticket's requester. A system that only staff read needs no precaution,
// unless it has internal comments, which show that some of its users are not meant to see everything.
func (e *templateEditor) keepInternal(collection connectors.Collection) {
	field := string(collection)
	switch c := e.caps.Collections[collection]; {
	case !c.Add || c.StaffOnly || !e.HasRule(field):
	case c.Internal:
		e.SetInRule(field, string(mapping.Internal), "receive_as")
	case e.audience != connectors.AudienceStaff || e.caps.Collections[connectors.Comments].Internal:
		e.SetInRule(field, string(mapping.Send), "direction")
		e.note("the other team's %s do not arrive, because this system cannot keep them internal, and a ticket's requester would see them", field)
	}
}

// takeEscalations makes the binding of the team behind a desk. It sends only what the desk receives, and shares an
// issue of its own only on request, as when the desk links a ticket to it.
func (e *templateEditor) takeEscalations() {
	e.SetKey("role", string(model.RoleTeam))
	if !e.hasMatch {
		e.SetKey("manual", true)
	}
	e.splitFields(mapping.Receive)
}

// splitFields gives deskFields a direction, and removes the fields of which each side of an escalation has its own.
func (e *templateEditor) splitFields(direction mapping.Direction) {
	for _, field := range deskFields {
		if e.SetInRule(field, string(direction), "direction"); direction == mapping.Receive {
			e.RemoveRule(field, "default") // it is only ever sent
		}
	}
	e.RemoveRule("assignee")
	e.RemoveRule("labels")
	e.RemoveTests()
}

// shareWithPartner shares the tickets that are labeled with the partner's name. No label syncs, because the others
// may name further partners, or be remarks about this one.
func (e *templateEditor) shareWithPartner(role model.Role) {
	label := e.shareByLabel(PartnerLabel(e.partner))
	if local := e.Local("labels"); local != "" && role == model.RoleProvider { // so that staff can filter the requests by customer
		e.SetKey("on_create", yamlfile.Line{{Key: local, Value: []string{label}}})
	}
	e.SetKey("role", string(role))
	e.RemoveRule("labels")
	e.RemoveTests()
}

// shareByLabel shares the tickets that have a label. Without labels, staff share each ticket with a command.
// It returns the label that it has chosen.
func (e *templateEditor) shareByLabel(label string) string {
	local := e.Local("labels")
	// Two syncs with one label would both get every ticket, although staff mean one of them.
	if e.label == "" && local != "" && !e.hasMatch && slices.ContainsFunc(e.otherSyncs, func(h *binding.Header) bool { return h.SharesBy(label) }) {
		own := label + "-" + e.target
		e.note("another sync has the label %s, so this one shares the tickets with the label %s", label, own)
		label = own
	}
	switch label = cmp.Or(e.label, label); {
	case e.hasMatch:
	case local == "":
		e.SetKey("manual", true)
	default:
		e.SetKey("match", fmt.Sprintf("%q in %s", label, editor.Member(local)))
		e.SetInRule("labels", []string{label}, "except") // so that the partner cannot end the sync
	}
	return label
}
