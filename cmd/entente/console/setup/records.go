package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// kindFields takes the place of a built-in pact's name if the pact is drafted from the first system's fields.
	kindFields = "fields"
	// reversedSuffix follows the name of a template in which the second system takes the first part.
	reversedSuffix = "-reversed"
)

type recordsData struct {
	Sides []*scopeForm
	// Kind has no options if the sync exists already.
	Kind, Template web.Field
	// HasLabels and HasIDs select the controls for a label and for renumbering.
	HasLabels, HasIDs bool
	// MayPass means that changes may pass between the new sync and others by default.
	MayPass bool
	// Objects chooses the objects of a CRM to keep as tables. It has no options unless the systems are a CRM and a database.
	Objects      web.Field
	Preparations []*adminv1.Preparation
	// Counters has the columns that the user can mark as numbers that add up.
	Counters []web.Option
	// Earlier is an unfinished setup of the chosen records, or nil. Continue is the address of its next screen.
	Earlier  *display.Sync
	Continue string

	terms *pact.Pact // of an existing sync, or nil
}

// chooseRecords is the second screen, which creates the pact and the bindings.
func (p *pages) chooseRecords(r *web.Request) (web.Response, error) {
	d, err := p.newRecordsForm(r)
	if err != nil {
		return nil, err
	}
	form := r.Submitted()
	page := p.views.Page("records.html", "Which records should sync?", d).WithForm(form)
	if !r.Posted {
		return page, nil
	}
	complete := true
	for _, side := range d.Sides {
		complete = side.readColumns(r.Ctx, form, d.terms) && complete
	}
	req, sides := d.request(form)
	if req.Pact, req.Partner = r.Query("sync"), r.Query("partner"); !complete || !form.Valid() {
		return page, nil
	}
	if d.Earlier, err = p.findEarlier(r.Ctx, req, sides); err != nil {
		return nil, err
	}
	if d.Earlier != nil {
		if form.Get("replace") != d.Earlier.Name {
			d.Continue = fieldsScreen(d.Earlier, req.Partner)
			return page, nil
		}
		if _, err := p.api.ApplyChange(r.Ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC, Pact: d.Earlier.Name}); err != nil {
			return nil, err
		}
		d.Earlier = nil
	}
	resp, err := p.api.ApplyChange(r.Ctx, req)
	if resp == nil {
		form.SetError(err)
	}
	for _, problem := range resp.GetProblems() {
		if slices.Contains([]string{"template", "label", "children", "name", "public", "exported", "counters", "send_deletes"}, problem.Path) {
			form.Fail(problem.Path, problem.Message)
		} else {
			sides[problem.Side].mark(form, problem)
		}
	}
	for _, name := range lists.SortedSet(slices.Concat(resp.GetPossibleCounters(), req.Counters)) {
		d.Counters = append(d.Counters, web.Option{Value: name, Label: name})
	}
	if d.Preparations = resp.GetPreparations(); resp.GetPact() == "" {
		return page, nil
	}
	next := fieldsScreen(&display.Sync{Name: resp.Pact}, req.Partner)
	if r.Query("invited") != "" {
		next = web.URL("/setup/check", "sync", resp.Pact, "invited", 1)
	}
	if len(resp.Notes) == 0 {
		return web.Redirect(next, ""), nil
	}
	return p.views.Page("notes.html", "Which records should sync?", map[string]any{"Notes": resp.Notes, "Next": next}), nil
}

// findEarlier returns a sync of the same records that has never been started, or nil. The browser's back button and
// a reload lead to such a request.
func (p *pages) findEarlier(ctx context.Context, req *adminv1.SyncChange, sides []*scopeForm) (*display.Sync, error) {
	all, err := display.ListSyncs(ctx, p.api)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		// Until the partner is invited, only the sync's name has it.
		same := req.Pact == "" && len(s.Sides) == len(sides) && len(s.Partners) == 0 && strings.Contains(s.Name, req.Partner)
		for i, form := range sides {
			same = same && slices.ContainsFunc(s.Sides, func(side display.Side) bool { return side.Is(form.Connector, req.Sides[i]) })
		}
		if same && !wasStarted(s) {
			return s, nil
		}
	}
	return nil, nil
}

func (p *pages) newRecordsForm(r *web.Request) (*recordsData, error) {
	d := &recordsData{}
	c, err := display.LoadCatalog(r.Ctx, p.api)
	if err != nil {
		return nil, err
	}
	partner := r.Query("partner")
	if r.Query("sync") != "" {
		if d.terms, partner, err = p.terms(r.Ctx, r.Query("sync")); err != nil {
			return nil, err
		}
	}
	var systems []*adminv1.ConnectorInfo
	for _, name := range []string{"a", "b"} {
		if name == "b" && (d.terms != nil || partner != "") {
			break
		}
		side, err := p.newScopeForm(r.Ctx, c, name+".", r.Query(name), d.terms)
		if err != nil {
			return nil, err
		}
		side.preselect(r.Query(name + "." + fieldProject))
		d.Sides, systems = append(d.Sides, side), append(systems, side.Connector)
	}
	if len(d.Sides) == 2 && systems[0] == systems[1] {
		d.Sides[0].Title, d.Sides[1].Title = "the first "+systems[0].Title, "the second "+systems[1].Title
	}
	kinds := display.Builtins(systems...)
	if d.terms != nil {
		kinds = []string{builtin.Identify(d.terms)}
	} else {
		d.Kind = kindControl(kinds, d.Sides[0].Title)
		if i := display.FindCRM(systems...); i >= 0 {
			d.offerTables(d.Sides[i])
		}
		d.HasIDs = !slices.ContainsFunc(systems, func(c *adminv1.ConnectorInfo) bool { return !c.Database })
	}
	d.MayPass = len(d.Sides) == 2 && (slices.Contains(kinds, "catalog") || slices.Contains(kinds, "contact"))
	d.HasLabels = slices.Contains(kinds, builtin.Ticket)
	if len(d.Sides) == 2 {
		d.Template = pairControl(d.Sides[0], d.Sides[1], d.Kind.Value)
	} else {
		d.Template = sideControl(d.Sides[0], partner, d.HasLabels, d.terms != nil)
		matchTemplate(&d.Template, r.Query("theirs"), partner)
	}
	return d, nil
}

// terms returns the active version of a pact, or else one that is proposed or offered, and its other members.
func (p *pages) terms(ctx context.Context, name string) (terms *pact.Pact, partners string, err error) {
	s, err := display.FindSync(ctx, p.api, name)
	if err != nil {
		return nil, "", err
	}
	documents := [][]byte{s.Pact.GetActive().GetDocument()}
	for _, proposal := range slices.Backward(s.Pact.Proposals) {
		documents = append(documents, proposal.Document)
	}
	for _, invitation := range slices.Backward(s.Pact.Invitations) {
		documents = append(documents, invitation.Document)
	}
	for _, document := range documents {
		if terms, err := pact.Decode(document); err == nil {
			return terms, display.Join(s.Partners), nil
		}
	}
	return nil, "", web.NotFoundf("the invitation to %s has expired or was canceled", name)
}

func kindControl(builtins []string, first string) web.Field {
	control := web.Field{Name: "kind", Label: "Kind of records"}
	for _, name := range builtins {
		title, _ := builtin.Describe(name)
		control.Options = append(control.Options, web.Option{Value: name, Label: title})
	}
	control.Options = append(control.Options, web.Option{Value: kindFields, Label: "Something else: all fields of " + first})
	control.Value = control.Options[0].Value
	return control
}

// offerTables adds the kind display.KindTables, and the choice of its objects.
func (d *recordsData) offerTables(crm *scopeForm) {
	tables := web.Option{Value: display.KindTables, Label: "The objects of " + crm.Title + " as tables"}
	if crm == d.Sides[0] { // all its fields would be the same
		d.Kind.Options = d.Kind.Options[:len(d.Kind.Options)-1]
	}
	d.Kind.Options = append(d.Kind.Options, tables)
	d.Objects = web.Field{
		Name: "objects", Label: "Objects to keep as tables", Type: "checkboxes", Options: web.Options(crm.Connector.Objects...),
		Help: "Checking one chooses objects as tables. That kind of records otherwise has " + display.Join(crm.Connector.DefaultTables) + ".",
	}
	if len(crm.Connector.Objects) == 1 { // its scopes are the objects
		d.Objects.Options = lists.Without(crm.Basic[0].Options, func(o web.Option) bool { return o.Value == "" })
	}
}

// pairControl returns the choice of a template for two of the site's own systems.
func pairControl(a, b *scopeForm, kind string) web.Field {
	control := web.Field{Name: "template", Label: "How should they work together?", Type: "radio"}
	addBoth := func(name, label, help string) {
		control.Options = append(control.Options,
			web.Option{Value: name, Label: fmt.Sprintf(label, a.Title, b.Title), Help: fmt.Sprintf(help, a.Title, b.Title)},
			web.Option{Value: name + reversedSuffix, Label: fmt.Sprintf(label, b.Title, a.Title), Help: fmt.Sprintf(help, b.Title, a.Title)})
	}
	name, reversed := display.DefaultTemplate(a.Connector, b.Connector, kind)
	if control.Value = name; reversed {
		control.Value += reversedSuffix
	}
	if kind == builtin.Ticket {
		addBoth(display.Escalate, "Escalate from %s to %s",
			"Staff write /escalate in an internal note in %s, or add the label escalate where tickets have labels of their own. The ticket is copied to %s, whose comments and progress come back as internal notes. Nothing else is copied.")
	}
	if name == display.Escalate { // a tracker does not escalate to a help desk
		control.Options = slices.DeleteFunc(control.Options, func(o web.Option) bool { return o.Value != control.Value })
	}
	control.Options = append(control.Options, web.Option{Value: display.Mirror, Label: "Mirror", Help: "Each system gets a copy of every record of the other, and edits sync both ways."})
	addBoth(display.Copy, "One-way copy from %s to %s", "%[2]s gets every record and edit of %[1]s. Nothing is sent back.")
	if kind == builtin.Ticket && name != display.Escalate {
		addBoth(display.Track, "Track issues of %s in %s", "An issue of %s that gets the label track is copied to %s, and closes and reopens with its source. Nothing is sent back.")
		addBoth(display.TrackLinked, "Track issues of %s in %s, with a link back", "The readers of an issue in %s also see the number and address of its copy in %s.")
	}
	return control
}

// sideControl returns the choice of a template for one system, whose other side is a partner's or is set up already.
// The default shares only what staff select, or nothing if the other side has begun the sync.
func sideControl(side *scopeForm, partner string, forTickets, joins bool) web.Field {
	other := cmp.Or(partner, "the other system")
	control := web.Field{Name: "template", Label: "How do you work with " + other + "?", Type: "radio", Value: "mirror", Options: []web.Option{
		{Value: "mirror", Label: "Mirror", Help: "You share all these records, and get all that " + other + " shares."},
		{Value: "copy-from", Label: "One-way copy to " + other, Help: "You share all these records. Nothing is written to " + side.Title + "."},
		{Value: "copy-to", Label: "One-way copy from " + other, Help: "You get records and edits, and send nothing."},
	}}
	if !forTickets {
		return control
	}
	control.Options = append(control.Options,
		web.Option{Value: "track-from", Label: "Let " + other + " track your issues", Help: "You share the issues that get the label track. Nothing is written to " + side.Title + "."},
		web.Option{Value: "track-linked-from", Label: "Let " + other + " track your issues, with a link back", Help: "Each issue also shows a link to its copy, if they send one."},
		web.Option{Value: "track-to", Label: "Track the issues of " + other, Help: "Your copies close and reopen with their source. You send nothing."},
		web.Option{Value: "track-linked-to", Label: "Track the issues of " + other + ", with a link back", Help: "You send only the number and address of each copy."})
	first := []web.Option{
		{Value: "escalate-from", Label: "Escalate to " + other, Help: "You share the tickets that get the label escalate or an internal note with /escalate, and get no new ones."},
		{Value: "escalate-to", Label: "Work on the tickets of " + other, Help: "You get the tickets that it shares, and your status, comments and files go back. Your other tickets stay private."},
	}
	if partner != "" {
		label := setup.PartnerLabel(crdt.Site(partner))
		first = append(first,
			web.Option{Value: "provider", Label: "We are their provider", Help: "You get their requests, and share the tickets that get the label " + label + " or an internal note with /escalate " + partner + ". Their comments arrive as public ones."},
			web.Option{Value: "customer", Label: "We are their customer", Help: "You share the tickets that get the label " + label + " or an internal note with /escalate, and get those that they share."})
	}
	if control.Options, control.Value = append(first, control.Options...), "escalate-from"; joins {
		control.Value = "escalate-to"
	}
	return control
}

// matchTemplate selects the counterpart of the partner's template, if the control offers it.
func matchTemplate(control *web.Field, theirs, partner string) {
	for i, o := range control.Options {
		if o.Value == setup.Counterpart(theirs) {
			control.Value = o.Value
			control.Options[i].Help += " This matches the choice of " + partner + "."
		}
	}
}

// request returns what a form asks for, and the forms of its sides in the order of the request.
func (d *recordsData) request(form *web.Form) (*adminv1.SyncChange, []*scopeForm) {
	req := &adminv1.SyncChange{
		Name: form.Get("name"), Renumber: form.Get("renumber") == "true",
		Counters: form.Values["counters"], AskCounters: form.Get("counters-shown")+form.Get("prepare") == "",
		Prepare: adminv1.SyncChange_Prepare(adminv1.SyncChange_Prepare_value[form.Get("prepare")]),
	}
	kind := cmp.Or(form.Get("kind"), d.Kind.Value)
	if len(form.Values["objects"]) > 0 {
		kind = display.KindTables
	}
	if kind != kindFields && kind != display.KindTables {
		req.Builtin = kind
	}
	if form.Get("send_deletes") == "true" {
		req.SendDeletes = new(true)
	}
	if form.Get("apart") == "true" {
		req.PassThrough = new(false)
	}
	if text := form.Get("exported"); text != "" {
		var err error
		if req.Exported, err = display.ParseExport([]byte(text)); err != nil {
			form.Fail("exported", err.Error())
		}
	}
	chosen, sides := form.Get("template"), slices.Clone(d.Sides)
	if !web.HasOption(d.Template.Options, chosen) {
		form.Reject("choose how the systems work together")
	}
	templates := [2]string{chosen}
	if name, reversed := strings.CutSuffix(chosen, reversedSuffix); len(sides) == 2 {
		if templates, _ = display.FindTemplate(name); reversed && req.Exported == nil {
			slices.Reverse(sides)
		}
	}
	for i, side := range sides {
		req.Sides = append(req.Sides, side.request(form))
		req.Sides[i].Template, req.Sides[i].Label = templates[i], form.Get("label")
		req.Sides[i].Public, req.Sides[i].ShareChildren = form.Get("public") == "true", form.Get("children") == "true"
	}
	if crm := display.FindCRM(lists.Map(sides, func(f *scopeForm) *adminv1.ConnectorInfo { return f.Connector })...); crm >= 0 && kind == display.KindTables {
		if objects := form.Values["objects"]; len(objects) > 0 {
			req.Sides[crm].Object, req.Sides[crm].Scope[sides[crm].Connector.Scope[0].Key] = "", strings.Join(objects, ",")
		}
		if crm == 1 {
			slices.Reverse(sides)
			slices.Reverse(req.Sides)
		}
	}
	return req, sides
}
