package partners

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/builtin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// start shows the ways to get a pact.
func (p *pages) start(r *http.Request) (web.Response, error) {
	resp, err := p.api.ListPacts(r.Context(), &adminv1.ListPactsRequest{PageSize: pactsPerPage, PageToken: r.FormValue("page")})
	if err != nil {
		return nil, err
	}
	var pacts []summary
	for _, info := range resp.Pacts {
		if c := (current{info, resp.Self}); !c.Over() {
			pacts = append(pacts, summary{current: c, Status: pactState(info)})
		}
	}
	return p.views.Page("start.html", "Choose the other side", map[string]any{"Pacts": pacts, "Next": resp.NextPageToken}), nil
}

// choosePact asks for a built-in pact and, unless the parameter "own" is set, for a partner.
func (p *pages) choosePact(r *http.Request) (web.Response, error) {
	return p.choicePage(r, &web.Form{Values: r.URL.Query()}), nil
}

func (p *pages) choicePage(r *http.Request, form *web.Form) web.Response {
	system, fitting := p.fittingPacts(r.Context(), r.URL.Query().Get("connection"))
	// Tickets are the most common choice.
	names := slices.Concat([]string{builtin.Ticket}, slices.DeleteFunc(builtin.Names(), func(name string) bool { return name == builtin.Ticket }))
	var first, rest []web.Option
	for _, name := range names {
		title, summary := builtin.Describe(name)
		switch option := (web.Option{Value: name, Label: title, Help: summary}); {
		case system == "":
			first = append(first, option)
		case slices.Contains(fitting, name):
			option.Help += " Ready to use with " + system + "."
			first = append(first, option)
		default:
			option.Help += " You match the fields of " + system + " yourself."
			rest = append(rest, option)
		}
	}
	other := web.Option{Value: somethingElse, Label: "Something else", Help: "Entente drafts the pact from the columns of your table or file."}
	options, title := slices.Concat(first, rest, []web.Option{other}), "Invite a partner"
	if r.URL.Query().Has("own") {
		title = "Sync two of your own systems"
	}
	return p.views.Page("new.html", title, web.Field{Name: "builtin", Label: "What do you want to sync?", Type: "radio", Value: options[0].Value, Options: options}).WithForm(form)
}

// fittingPacts returns the title of a connection's connector, and the built-in pacts for which that
// has a ready binding. They only order the choices, so an error leaves them empty.
func (p *pages) fittingPacts(ctx context.Context, connection string) (title string, pacts []string) {
	if connection == "" {
		return "", nil
	}
	connections, _ := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	connectors, _ := p.api.ListConnectors(ctx, &adminv1.ListConnectorsRequest{})
	for _, c := range connectors.GetConnectors() {
		if slices.ContainsFunc(connections.GetConnections(), func(info *adminv1.ConnectionInfo) bool { return info.Name == connection && info.Connector == c.Name }) {
			return c.Title, c.Pacts
		}
	}
	return "", nil
}

// fieldChoice is a row of fields.html.
type fieldChoice struct {
	Name       string
	Definition pact.Field
	Shared     bool
	// Direction is "both", "send" or "receive".
	Direction string
}

// chooseFields shows the fields of the pact that choosePact has selected, and then creates the pact
// or its invitation.
func (p *pages) chooseFields(r *http.Request) (web.Response, error) {
	ctx, choice := r.Context(), &web.Form{Values: r.URL.Query()}
	pacts, err := p.api.Pacts(ctx)
	if err != nil {
		return nil, err
	}
	listed, err := p.api.ListPacts(ctx, &adminv1.ListPactsRequest{PageSize: 1})
	if err != nil {
		return nil, err
	}
	self := crdt.Site(listed.Self.GetSite())
	members, partner := []crdt.Site{self}, crdt.Site("")
	if !choice.Values.Has("own") {
		partner = checkPartner(choice, listed.Self)
		members = append(members, partner)
	}
	drafted := choice.Get("builtin") == somethingElse
	if !drafted && !slices.Contains(builtin.Names(), choice.Get("builtin")) {
		choice.Fail("builtin", "choose one of the options")
	}
	if !choice.Valid() {
		return p.choicePage(r, choice), nil
	}
	if drafted && !choice.Values.Has("source") {
		return web.Redirect("/setup/pact/source?"+choice.Values.Encode(), ""), nil
	}
	var terms *pact.Pact
	var key web.Field
	baseName := choice.Get("builtin")
	if !drafted {
		_, terms, err = builtin.Pact(baseName, "new", members...)
	} else if terms, err = p.draftPact(ctx, choice, members); err == nil {
		key, baseName = offerKey(terms), strings.ReplaceAll(string(terms.Record), "_", "-")
	}
	if err != nil {
		return nil, err
	}
	form, posted := submitted(r)
	writers := map[string][]crdt.Site{}
	if partner != "" {
		writers["send"], writers["receive"] = []crdt.Site{self}, []crdt.Site{partner}
	}
	direction := cmp.Or(choice.Get("direction"), "both")
	fields := narrow(terms, form, direction, writers)
	added, adding := addedControls(form)
	if posted {
		if addFields(terms, form, writers[direction]); drafted {
			setKey(terms, form)
		} else if adding && form.Valid() && builtin.Identify(terms) == "" {
			form.SetError(adminrpc.Invalidf("the ready mappings fit only if you either clear fields or add your own, but not both").
				WithHint("check all fields again; a field that you set to Not synced in the Fields step does not leave your system"))
		}
		terms.Name = checkName(form, pacts)
		req := invitationRequest(form, partner)
		if req.Document = terms.Encode(); form.Valid() && partner == "" {
			_, err = p.api.CreatePact(ctx, &adminv1.CreatePactRequest{Document: req.Document})
			if err == nil {
				return web.Redirect(scopePath(choice.Get("connection"), string(terms.Name), choice.Get("source")), "Created pact "+string(terms.Name)+". Set up the first system now, and then the second."), nil
			}
		} else if form.Valid() {
			var resp *adminv1.CreateInvitationResponse
			if resp, err = p.api.CreateInvitation(ctx, req); err == nil {
				return p.codePage(resp, listed.Self, true)
			}
		}
		if adminrpc.CodeOf(err) == "pact.name_taken" {
			form.Fail("name", "this name is taken at the hub; choose another")
		} else {
			form.SetError(err)
		}
	}
	data := map[string]any{
		"Partner": partner, "Fields": fields, "Name": freeName(baseName, members, pacts),
		"Key": key, "Added": added, "Adding": adding,
		"Sharing": describeSharing(terms, listed.Self), "Review": &review{Warnings: duplicateWarning(pacts, "")},
	}
	return p.views.Page("fields.html", "Choose what to share", data).WithForm(form), nil
}

// narrow applies the form's choices to terms, and returns the rows for all fields that terms had.
// direction is the default, and writers has the sites that write in each direction.
func narrow(terms *pact.Pact, form *web.Form, direction string, writers map[string][]crdt.Site) (rows []fieldChoice) {
	if only := writers[direction]; only != nil && len(terms.Deletes) > 0 {
		terms.Deletes = only
	}
	editTypes(terms, func(typ crdt.Type, fields []pact.Field) (kept []pact.Field) {
		for _, f := range fields {
			name := string(terms.ScopeName(typ, &f))
			row := fieldChoice{name, f, form.Values == nil || f.Required || form.Has("share", name), cmp.Or(form.Get("direction."+name), direction)}
			if rows, f.Writers = append(rows, row), writers[row.Direction]; row.Shared {
				kept = append(kept, f)
			}
		}
		if len(kept) == 0 {
			form.SetError(adminrpc.Invalidf("keep at least one field of %s", typ))
		}
		return kept
	})
	return rows
}

// checkName returns the name in the form's field "name", and marks that unless a new pact can have
// it. An invitation under the name of an existing pact would change that pact.
func checkName(form *web.Form, pacts []*adminv1.PactInfo) crdt.Pact {
	name, err := crdt.ParsePact(form.Required("name"))
	if err != nil || strings.HasPrefix(string(name), "~") {
		form.Fail("name", fmt.Sprintf("use up to %d lower-case letters, digits and hyphens", crdt.NameBytesMax))
	} else if hasPact(pacts, string(name)) {
		form.Fail("name", "you already have a pact with this name; it is on the Partners page")
	}
	return name
}

func hasPact(pacts []*adminv1.PactInfo, name string) bool {
	return slices.ContainsFunc(pacts, func(info *adminv1.PactInfo) bool { return info.Name == name })
}

// freeName returns a name such as "ticket-acme-globex" that none of the pacts has.
func freeName(base string, members []crdt.Site, pacts []*adminv1.PactInfo) string {
	for _, site := range members {
		base += "-" + string(site)
	}
	name := base
	for n := 2; hasPact(pacts, name); n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	return name
}
