package setup

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/docs"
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
	Title    string
	Products []product
}

// product is one of a picker's buttons. Remark is a small line under the Label.
type product struct{ Value, Connector, Label, Remark string }

// picker is the part of a form in which a user chooses one system, and connects it. Its state is in the form: the choice
// under Name, and the settings under Name and a period.
type picker struct {
	// Fields are those of a new connection.
	connections.Fields
	slot
	Name, Choice string
	// Title is the name of the system, or something like "your help desk" while there is no choice.
	Title string
	// Suggested and Others are set while there is no choice.
	Suggested []product
	Others    []group
	// Connector is set for every system, Auth for a new connection, and Connection for a saved one.
	Connector  *adminv1.ConnectorInfo
	Auth       *adminv1.ConnectorAuth
	Connection *adminv1.ConnectionInfo
	// Scope is set once the system can be used.
	Scope *scopeForm
	// Test is the test that has kept a new connection from being saved.
	Test *adminv1.Problem
	// LacksDatabase means that the form offers to create the database.
	LacksDatabase bool
	RedirectURL   string
	// OwnConnection is the connection that the form's first picker has, or "".
	OwnConnection string
	// IsFixed means that the job leaves no other choice, and Focus that the picker gets the keyboard's focus.
	IsFixed, Focus bool

	mayBePartner bool
}

// applyPick carries out the button that has submitted a form, if that is a picker's, and returns the name of the picker.
// It forgets the answers that depend on the choice.
func applyPick(form *web.Form) string {
	key, value, ok := strings.Cut(form.Get("pick"), "=")
	if !ok {
		return ""
	}
	maps.DeleteFunc(form.Values, func(name string, _ []string) bool {
		return strings.HasPrefix(name, key+".") || slices.Contains([]string{"kind", "template", "objects"}, name)
	})
	form.Values.Set(key, value)
	name, _, _ := strings.Cut(key, ".")
	return name
}

// newPicker returns the picker for the job's slot with the given index.
func newPicker(r *web.Request, c *display.Catalog, form *web.Form, name string, j *job, index int) *picker {
	k := &picker{slot: j.Slots[index], Name: name, Choice: form.Get(name), RedirectURL: connections.RedirectURL(r), mayBePartner: index == 1}
	if connection, ok := strings.CutPrefix(form.Get("a"), prefixUse); ok {
		k.OwnConnection = connection
	}
	if k.IsFixed = j.Name == jobPartner && index == 1; k.IsFixed {
		k.Choice = choicePartner
	}
	if connection, ok := strings.CutPrefix(k.Choice, prefixUse); ok {
		k.Connection = c.Connection(connection)
		k.Connector = c.Connector(k.Connection.GetConnector())
	} else if connector, ok := strings.CutPrefix(k.Choice, prefixNew); ok {
		k.Connector = c.Connector(connector)
	}
	switch {
	case k.Connector == nil && !k.IsPartner():
		k.Choice, k.Connection = "", nil
	case k.Connector != nil && k.Connection == nil:
		k.Auth = connections.FindAuth(k.Connector, form.Get(name+".method"))
		k.Add(name+".", slices.Concat(k.Connector.Settings, k.Auth.Settings), nil)
		k.Advanced = slices.Insert(k.Advanced, 0, web.Field{Name: name + ".name", Label: "Short name", Help: "For commands and files. It cannot be changed later."})
	}
	return k
}

// describe sets the picker's title, and its buttons if there is no choice yet.
func (k *picker) describe(ctx context.Context, c *display.Catalog) {
	switch {
	case k.Connection != nil:
		k.Title = web.Names(ctx).Connection(k.Connection.Name)
	case k.Connector != nil:
		k.Title = k.Connector.Title
	case k.IsPartner():
		k.Title = "your partner"
	default:
		k.Title = "your " + k.Noun
		k.listProducts(ctx, c)
	}
}

// listProducts puts the connected systems first, then the job's examples, and the experimental connectors last.
func (k *picker) listProducts(ctx context.Context, c *display.Catalog) {
	add := func(isSuggested bool, title string, p product) {
		if isSuggested {
			k.Suggested = append(k.Suggested, p)
			return
		}
		i := slices.IndexFunc(k.Others, func(g group) bool { return g.Title == title })
		if i < 0 {
			i, k.Others = len(k.Others), append(k.Others, group{Title: title})
		}
		k.Others[i].Products = append(k.Others[i].Products, p)
	}
	for _, info := range c.Connections {
		add(k.suggests(c.Connector(info.Connector)), "Already connected", product{prefixUse + info.Name, info.Connector, web.Names(ctx).Connection(info.Name), "Connected"})
	}
	if k.mayBePartner {
		add(false, "Partners", product{Value: choicePartner, Label: "Another company"})
	}
	isExperimental := func(info *adminv1.ConnectorInfo) bool { return info.Tier == string(connectors.TierExperimental) }
	position := func(list []string, name string) uint { return uint(slices.Index(list, name)) } // -1 is last
	sorted := slices.SortedStableFunc(slices.Values(c.Connectors), func(a, b *adminv1.ConnectorInfo) int {
		return cmp.Or(cmp.Compare(position(k.Examples, a.Name), position(k.Examples, b.Name)), cmp.Compare(position(groupOrder, a.Group), position(groupOrder, b.Group)))
	})
	for _, info := range slices.Concat(lists.Without(sorted, isExperimental), lists.Filter(sorted, isExperimental)) {
		p := product{Value: prefixNew + info.Name, Connector: info.Name, Label: info.Title}
		if isExperimental(info) {
			p.Remark = "Experimental"
		}
		if info.FileOnly == "" {
			add(k.suggests(info), info.Group, p)
		}
	}
}

// IsPartner reports whether the choice is another company.
func (k *picker) IsPartner() bool { return k.mayBePartner && k.Choice == choicePartner }

// NeedsLogin reports whether the user must sign in to the chosen connection.
func (k *picker) NeedsLogin() bool { return k.Connection.GetUsesLogin() && !k.Connection.HasLogin }

// IsReady reports whether the choice is a partner, or a system that can be used.
func (k *picker) IsReady() bool { return k.IsPartner() || k.Connection != nil && !k.NeedsLogin() }

// Manual returns the address of the page about the picker's product, or "" if the manual has none.
func (k *picker) Manual() string {
	if _, err := fs.Stat(docs.Files, "connectors/"+k.Connector.Name+".md"); err != nil {
		return ""
	}
	return "/docs/connectors/" + k.Connector.Name
}

// wantsConnection reports whether a posted form asks to save the picker's new connection. The Enter key asks that for
// each picker that has an address.
func (k *picker) wantsConnection(form *web.Form) bool {
	pressed := form.Get("connect")
	return k.Auth != nil && form.Get("pick") == "" && (pressed == k.Name || pressed == "" && form.Get(k.Name+".url") != "")
}

// saveConnection replaces the picker's new connection with a saved one, which it adds to c, or else marks the form.
func (p *pages) saveConnection(ctx context.Context, c *display.Catalog, k *picker, form *web.Form) bool {
	prefix := k.Name + "."
	req := &adminv1.SaveConnectionRequest{
		Connector: k.Connector.Name, Revision: c.Revision, CreateDatabase: form.Get(prefix+"create") == "true",
		Secret: form.Values.Get(prefix + "secret"), Settings: map[string]string{"auth.method": k.Auth.Method},
	}
	for _, s := range slices.Concat(k.Connector.Settings, k.Auth.Settings) {
		req.Settings[s.Key] = form.Get(prefix + s.Key)
	}
	// The agent accepts a name that is taken only if that connection has the same settings and secret.
	var resp *adminv1.SaveConnectionResponse
	var err error
	for _, req.Name = range k.names(c.Connections, form) {
		resp, err = p.api.SaveConnection(ctx, req)
		if !lists.ContainsBy(resp.GetProblems(), (*adminv1.Problem).GetPath, "name") {
			break
		}
	}
	form.SetError(err)
	k.LacksDatabase = resp.GetLacksDatabase()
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
	list, err := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if form.SetError(err); err != nil {
		return false
	}
	c.ListConnectionsResponse = list
	k.Connection = c.Connection(req.Name)
	k.Choice, k.Auth = prefixUse+req.Name, nil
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
