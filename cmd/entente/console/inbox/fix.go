package inbox

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxUsers limits the results of a search for users.
const maxUsers = 20

type fixData struct {
	*adminv1.HoldGroup
	Value, Back string
	Target      web.Field
	// ReadOnly is the reason why the mapping cannot be saved, or "".
	ReadOnly string
	// CanSearch means that the target is a user of the system. Found describes the search's result.
	CanSearch bool
	Found     string
}

// fixPage asks for the counterpart of a value or person that has no mapping.
func (p *pages) fixPage(r *web.Request) (web.Response, error) {
	g, err := p.group(r)
	if err != nil {
		return nil, err
	}
	if g == nil {
		return web.Redirect(inboxPath, goneMessage), nil
	}
	choices, err := p.api.GetValueChoices(r.Ctx, &adminv1.GetValueChoicesRequest{System: g.System, Field: g.Field, Outgoing: g.Outgoing})
	if err != nil {
		return nil, err
	}
	data := fixData{HoldGroup: g, Value: r.Query("value"), Back: groupURL(g, ""), Target: targetField(g, choices), ReadOnly: choices.ReadOnly}
	data.CanSearch = choices.People && !g.Outgoing && choices.ReadOnly == ""
	if query := r.URL.Query(); data.CanSearch && query.Has("q") {
		p.addUsers(r, query.Get("q"), &data)
	}
	title := "Map a value"
	if choices.People {
		title = "Choose a person"
	}
	return p.views.Page("fix.html", title, data).WithForm(r.Submitted()), nil
}

func targetField(g *adminv1.HoldGroup, choices *adminv1.GetValueChoicesResponse) web.Field {
	field := web.Field{Name: "target", Label: "Value in " + g.System, Required: true}
	switch {
	case choices.People && g.Outgoing:
		field.Label, field.Help = "Email address", "The address under which your partner has this person."
	case choices.People:
		field.Label, field.Help = "User in "+g.System, "The user's email address, login name or ID."
	case g.Outgoing:
		field.Label = "Shared value"
	}
	field.Options = mapping.ValueOptions("Choose a value", choices.Choices)
	return field
}

// addUsers turns the target into a choice among the users that match query, if there are any.
func (p *pages) addUsers(r *web.Request, query string, data *fixData) {
	resp, err := p.api.SearchPeople(r.Ctx, &adminv1.SearchPeopleRequest{System: data.System, Query: query})
	switch users := resp.GetUsers(); {
	case err != nil:
		data.Found = web.ErrorText(err)
	case len(users) == 0:
		data.Found = "No user was found. Enter the user below."
	default:
		data.Found, data.Target.Type, data.Target.Help = "Found "+web.Count(len(users), "user")+".", "radio", ""
		if len(users) > maxUsers {
			data.Found += fmt.Sprintf(" The first %d are shown.", maxUsers)
		}
		for _, u := range users[:min(len(users), maxUsers)] {
			data.Target.Options = append(data.Target.Options, web.Option{Value: u.Ref, Label: u.Ref, Help: u.Name})
		}
	}
}

// fix shows the form. A POST adds the mapping, and retries the group's holds.
func (p *pages) fix(r *web.Request) (web.Response, error) {
	if !r.Posted {
		return p.fixPage(r)
	}
	filter := filterOf(r)
	value, target := r.Values.Get("value"), r.Required("target")
	if r.Valid() {
		if _, err := p.api.ApplyChange(r.Ctx, admin.AddValue(filter.System, filter.Field, filter.GetOutgoing(), value, target)); err != nil {
			r.Fail("target", web.ErrorText(err))
		}
	}
	if !r.Valid() {
		return p.fixPage(r)
	}
	message := fmt.Sprintf("Mapped “%s” to “%s”.", value, target)
	if err := p.retryValue(r, filter, value); err != nil {
		return web.RedirectWith(inboxPath, web.ToneWarn, message+" The records could not be retried yet. "+web.ErrorText(err)), nil
	}
	return web.Redirect(inboxPath, message+" The records with this value are syncing now."), nil
}

// retryValue retries the holds that have a value, so that the group's other holds stay in the inbox.
func (p *pages) retryValue(r *web.Request, filter *adminv1.HoldFilter, value string) error {
	holds, err := p.api.Holds(r.Ctx, filter)
	if err != nil {
		return err
	}
	var ids []string
	for _, h := range holds {
		if cmp.Or(h.Value, h.Element) == value {
			ids = append(ids, h.Id)
		}
	}
	for filter.Ids = range slices.Chunk(ids, adminrpc.MaxPageSize) {
		_, err := p.api.ResolveAllHolds(r.Ctx, &adminv1.ResolveHoldsRequest{Action: adminv1.HoldAction_HOLD_ACTION_RETRY, Filter: filter})
		if err != nil && adminrpc.CodeOf(err) != "hold.unknown" { // the new mapping closes holds too
			return err
		}
	}
	return nil
}
