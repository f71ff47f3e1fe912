package setup

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// A picker's choice is empty, choicePartner, or the name of a connector or a connection after one of these prefixes.
const (
	prefixNew     = "new:"
	prefixUse     = "use:"
	choicePartner = "partner"
)

// groupOrder has the groups of connectors, the most common first. Unlisted ones follow.
var groupOrder = []string{connectors.GroupHelpDesks, connectors.GroupTrackers, connectors.GroupSales, connectors.GroupStores, connectors.GroupDatabases, connectors.GroupChats}

// group is a part of a picker's list.
type group struct {
	Title   string
	Choices []web.Option
}

func groupsOf(ctx context.Context, c *display.Catalog, withPartner bool) (all []group) {
	add := func(title string, choice web.Option) {
		i := slices.IndexFunc(all, func(g group) bool { return g.Title == title })
		if i < 0 {
			i, all = len(all), append(all, group{Title: title})
		}
		all[i].Choices = append(all[i].Choices, choice)
	}
	for _, info := range c.Connections {
		add("Already connected", web.Option{Value: prefixUse + info.Name, Label: web.Names(ctx).Connection(info.Name), Help: info.Settings["url"]})
	}
	if withPartner {
		add("Partners", web.Option{Value: choicePartner, Label: "Another company", Help: "It connects its own system, with a code from you."})
	}
	rank := func(info *adminv1.ConnectorInfo) uint { return uint(slices.Index(groupOrder, info.Group)) } // -1 is last
	for _, info := range slices.SortedStableFunc(slices.Values(c.Connectors), func(a, b *adminv1.ConnectorInfo) int { return cmp.Compare(rank(a), rank(b)) }) {
		if info.FileOnly == "" {
			choice := web.Option{Value: prefixNew + info.Name, Label: info.Title, Help: "Tested on a " + info.Tier}
			if info.Tier == string(connectors.TierExperimental) {
				choice.Label, choice.Help = info.Title+" (experimental)", "Not tested on a real server or a simulator"
			}
			add(info.Group, choice)
		}
	}
	return all
}

// picker is the part of a form in which a user chooses one system, and connects it. Its state is in the form: the choice
// under Name, and the settings under Name and a period.
type picker struct {
	connections.Fields
	Name, Title, Choice string
	// Groups is set until there is a choice.
	Groups []group
	// Connection is set for a saved connection, and the next two for a new one.
	Connection *adminv1.ConnectionInfo
	Connector  *adminv1.ConnectorInfo
	Auth       *adminv1.ConnectorAuth
	// Test is the test that has kept a new connection from being saved.
	Test        *adminv1.Problem
	RedirectURL string
	Focus       bool
}

// applyPick carries out the button that has submitted a form, if that is a picker's, and returns the name of the picker.
func applyPick(form *web.Form) string {
	key, value, ok := strings.Cut(form.Get("pick"), "=")
	if !ok {
		return ""
	}
	maps.DeleteFunc(form.Values, func(name string, _ []string) bool { return strings.HasPrefix(name, key+".") })
	form.Values.Set(key, value)
	name, _, _ := strings.Cut(key, ".")
	return name
}

func newPicker(r *web.Request, c *display.Catalog, form *web.Form, name, title string, withPartner bool) *picker {
	k := &picker{Name: name, Title: title, Choice: form.Get(name), RedirectURL: connections.RedirectURL(r)}
	if connection, ok := strings.CutPrefix(k.Choice, prefixUse); ok {
		k.Connection = c.Connection(connection)
	}
	if connector, ok := strings.CutPrefix(k.Choice, prefixNew); ok {
		k.Connector = c.Connector(connector)
	}
	switch {
	case k.Connector != nil:
		k.Auth = connections.FindAuth(k.Connector, form.Get(name+".method"))
		k.Add(name+".", slices.Concat(k.Connector.Settings, k.Auth.Settings), nil)
		k.Advanced = slices.Insert(k.Advanced, 0, web.Field{Name: name + ".name", Label: "Name", Help: "How Entente refers to this system. It cannot be changed later."})
	case k.Connection == nil && !(withPartner && k.IsPartner()):
		k.Choice, k.Groups = "", groupsOf(r.Ctx, c, withPartner)
	}
	return k
}

// IsPartner reports whether the choice is another company.
func (k *picker) IsPartner() bool { return k.Choice == choicePartner }

// NeedsLogin reports whether the user must sign in to the chosen connection.
func (k *picker) NeedsLogin() bool { return k.Connection.GetUsesLogin() && !k.Connection.HasLogin }

// connect saves a new connection, and reports whether the picker's system can be used. Otherwise it marks the form.
func (p *pages) connect(ctx context.Context, k *picker, form *web.Form) bool {
	switch {
	case k.Choice == "":
		form.Fail(k.Name, "choose a system")
		return false
	case k.Connector != nil && !p.saveConnection(ctx, k, form):
		return false
	case k.NeedsLogin():
		form.Fail(k.Name, "sign in to continue")
		return false
	}
	return true
}

// saveConnection replaces the picker's new connection with a saved one, or else marks the form.
func (p *pages) saveConnection(ctx context.Context, k *picker, form *web.Form) bool {
	prefix := k.Name + "."
	list, err := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if form.SetError(err); err != nil {
		return false
	}
	req := &adminv1.SaveConnectionRequest{
		Connector: k.Connector.Name, Revision: list.Revision,
		Secret: form.Values.Get(prefix + "secret"), Settings: map[string]string{"auth.method": k.Auth.Method},
	}
	for _, s := range slices.Concat(k.Connector.Settings, k.Auth.Settings) {
		req.Settings[s.Key] = form.Get(prefix + s.Key)
	}
	// The agent accepts a name that is taken only if that connection has the same settings and secret.
	var resp *adminv1.SaveConnectionResponse
	for _, req.Name = range k.names(list.Connections, form) {
		resp, err = p.api.SaveConnection(ctx, req)
		if !lists.ContainsBy(resp.GetProblems(), (*adminv1.Problem).GetPath, "name") {
			break
		}
	}
	form.SetError(err)
	for _, problem := range resp.GetProblems() {
		k.Mark(form, prefix, k.Auth, problem)
	}
	if resp.GetTest().GetSeverity() == problem.Critical {
		k.Test = resp.Test
		k.Mark(form, prefix, k.Auth, resp.Test)
	}
	if err != nil || len(resp.Problems) > 0 || k.Test != nil {
		return false
	}
	k.Connection = &adminv1.ConnectionInfo{Name: req.Name, Title: k.Connector.Title, Settings: req.Settings, UsesLogin: k.Auth.Login}
	k.Connection.HasLogin = lists.FindBy(list.Connections, (*adminv1.ConnectionInfo).GetName, req.Name).GetHasLogin()
	k.Choice, k.Connector = prefixUse+req.Name, nil
	form.Values.Set(k.Name, k.Choice)
	form.Values.Set(prefix+fieldProject, resp.Project)
	return true
}

// names returns the names to try for a new connection. A free one comes last, because the browser's back button lets
// the user submit a connection that has been saved.
func (k *picker) names(all []*adminv1.ConnectionInfo, form *web.Form) (names []string) {
	if name := form.Get(k.Name + ".name"); name != "" {
		return []string{name}
	}
	for _, c := range all {
		isChosen := slices.Contains([]string{form.Get("a"), form.Get("b")}, prefixUse+c.Name)
		mayBeOtherAccount := c.UsesLogin && len(c.Systems) > 0 // one OAuth app serves several accounts
		if c.Connector == k.Connector.Name && !isChosen && !mayBeOtherAccount {
			names = append(names, c.Name)
		}
	}
	return append(names, display.FreeConnectionName(all, k.Connector.Name))
}
