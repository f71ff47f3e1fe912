package inbox

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// button is an action in a form.
type button struct {
	inboxtext.Label
	Name, Class string
}

// link leads to the page that has a fix.
type link struct{ Text, URL string }

// itemData is the data of the template "item".
type itemData struct {
	*adminv1.InboxItem
	inboxtext.Text
	Path, Revision, Quote string
	// Buttons are in the box of the fix, Quiet below the records, and Technical under Technical details.
	Buttons, Quiet, Technical []button
	Link                      *link
	Pairs                     []pair
	// ReadOnly is why the pairs cannot be saved, or "". CanSuggest means that the users of the system can be listed.
	ReadOnly   string
	CanSuggest bool
	Secret     *secret
	Rows       []recordRow
	// More is the number of records behind "Show more", and Next the token of the next page after that.
	More         uint32
	Next, Export string
	Preview      *adminv1.ChangeLinkResponse

	readSystem bool
}

// IsConflict reports whether each record has a choice between two values.
func (d *itemData) IsConflict() bool { return d.Kind == adminv1.InboxItem_KIND_CONFLICT }

// ExplainsItself reports whether the technical details start open, because the advice refers to them.
func (d *itemData) ExplainsItself() bool { return strings.Contains(d.Advice, "Technical details") }

// mayRefresh reports whether the page may update itself. A decision must apply to what the user has seen, and a page that
// is left open must not use up a system's quota.
func (d *itemData) mayRefresh() bool {
	return !d.readSystem && !d.IsConflict() && d.Kind != adminv1.InboxItem_KIND_APPROVAL && len(d.Pairs) == 0
}

// pair asks for the counterpart of one value.
type pair struct {
	*adminv1.InboxValue
	From   string
	Target web.Field
}

func pairField(i int) string { return fmt.Sprint("target-", i) }

// secret asks for new credentials. Login is the address that begins a sign-in, for a system that has no secret to enter.
type secret struct {
	web.Field
	Login string
}

type recordRow struct {
	*adminv1.InboxRecord
	Name, URL, Where, Change, State string
	Sides                           []string // the different rows that have one key
	Buttons                         []button
	CanLink                         bool
	// Choices are the two values of a conflict, and Use labels the button that applies one.
	Choices []choice
	Use     string
}

// choice is one value of a conflict. Action is "" if it cannot be chosen here.
type choice struct {
	Value  *adminv1.InboxValue
	Parts  []part
	Action string
}

func (p *pages) loadItem(r *web.Request, id string, preview *adminv1.ChangeLinkResponse) (*itemData, error) {
	req := &adminv1.GetInboxItemRequest{Id: id, All: r.Query("all") != "", PageSize: firstRecords, PageToken: r.Query("page")}
	if r.Query("more") != "" {
		req.PageSize = pageSize
	}
	if record := r.Query("record"); record != "" {
		req.Records = []string{record}
	}
	resp, err := p.api.GetInboxItem(r.Ctx, req)
	if err != nil {
		return nil, err
	}
	item := resp.Item
	d := &itemData{
		InboxItem: item, Text: inboxtext.Of(item), Path: pathOf(r, item.Id), Revision: resp.Revision, Quote: inboxtext.Reason(item), Preview: preview,
		Export: web.URL("/inbox/"+item.Id+"/export", "all", r.Query("all")), readSystem: resp.ReadSystem,
	}
	if req.PageSize == pageSize {
		d.Next = resp.NextPageToken
	} else if resp.NextPageToken != "" {
		d.More = max(item.Changes, firstRecords+1) - firstRecords
	}
	if slices.Contains(item.Actions, admin.Pair) {
		p.addPairs(r, d, resp.Choices)
	}
	if item.Kind == adminv1.InboxItem_KIND_CREDENTIALS && r.Admin {
		p.addSecret(r, d)
	}
	d.addButtons()
	d.Link = p.linkFor(r, d)
	d.Rows = lists.Map(resp.Records, d.describeRecord)
	return d, nil
}

func (d *itemData) button(record *adminv1.InboxRecord, action adminv1.InboxAction, class string) button {
	return button{inboxtext.LabelOf(d.InboxItem, record, action), admin.ActionName(action), class}
}

func (d *itemData) addButtons() {
	for _, action := range d.Actions {
		switch {
		case action == admin.Pair && len(d.Pairs) == 0, action == admin.Secret && (d.Secret == nil || d.Secret.Login != ""):
		case action == admin.Keep:
			if all := d.button(nil, action, "quiet small"); d.Changes > 1 {
				all.Text = "Keep all current values"
				d.Quiet = append(d.Quiet, all)
			}
		case action == d.First:
			d.Buttons = slices.Insert(d.Buttons, 0, d.button(nil, action, "primary"))
		case action == admin.Acknowledge:
			d.Technical = append(d.Technical, d.button(nil, action, "small"))
		case action == admin.Skip, action == admin.Always, action == admin.Retry && (len(d.Pairs) > 0 || d.Secret != nil):
			d.Quiet = append(d.Quiet, d.button(nil, action, "quiet small"))
		case action == admin.Approve && strings.Contains(d.Code, "delete"):
			d.Buttons = append(d.Buttons, d.button(nil, action, "danger"))
		default:
			d.Buttons = append(d.Buttons, d.button(nil, action, ""))
		}
	}
}

func (p *pages) addPairs(r *web.Request, d *itemData, choices *adminv1.InboxChoices) {
	if d.ReadOnly = choices.GetReadOnly(); d.ReadOnly != "" {
		return
	}
	from, to := cmp.Or(d.Other.GetTitle(), "the other side"), d.System.Title
	if d.Outgoing {
		from, to = to, from
	}
	target := web.Field{Label: "set " + to + " to", Options: mapping.ValueOptions("Choose a "+d.Field.Label, choices.GetValues())}
	switch isPerson := d.Field.Type == string(pact.TypePerson); {
	case isPerson && d.Outgoing:
		target.Label = "use this email address in " + to
	case isPerson:
		target.Label, d.CanSuggest = "use this user in "+to, r.Admin && r.Query("users") == ""
		if r.Admin && !d.CanSuggest {
			found, _ := p.api.SearchPeople(r.Ctx, &adminv1.SearchPeopleRequest{System: d.System.Name}) // without them, the user is typed in
			target.Options = mapping.ValueOptions("Choose a user", lists.Map(found.GetUsers(), func(u *adminv1.SystemUser) *adminv1.ValueChoice {
				return &adminv1.ValueChoice{Value: u.Ref, Label: strings.TrimSpace(u.Name + " " + u.Ref)}
			}))
		}
	}
	for i, value := range d.Values {
		one := pair{value, from, target}
		one.Target.Name, one.Target.Disabled = pairField(i), !r.Admin
		one.Target.Options = lists.Without(target.Options, func(o web.Option) bool { return o.Label == value.Missing })
		if len(one.Target.Options) == 0 {
			one.Target.Options = nil
		}
		d.Pairs = append(d.Pairs, one)
	}
}

// addSecret leaves d.Secret nil if the credentials cannot be changed in the console.
func (p *pages) addSecret(r *web.Request, d *itemData) {
	list, _ := p.api.ListConnections(r.Ctx, &adminv1.ListConnectionsRequest{}) // the item then links to the system's page
	connectors, _ := p.api.ListConnectors(r.Ctx, &adminv1.ListConnectorsRequest{})
	connection := lists.FindBy(list.GetConnections(), (*adminv1.ConnectionInfo).GetName, d.System.GetConnection())
	methods := lists.FindBy(connectors.GetConnectors(), (*adminv1.ConnectorInfo).GetName, connection.GetConnector()).GetAuth()
	auth := cmp.Or(lists.FindBy(methods, (*adminv1.ConnectorAuth).GetMethod, connection.GetSettings()["auth.method"]), cmp.Or(methods...))
	switch {
	case connection.GetUsesLogin():
		d.Secret = &secret{Login: "/connections/" + url.PathEscape(connection.Name) + "/login"}
	case auth.GetSecretLabel() != "" && !list.ReadOnly:
		account := cmp.Or(connection.GetSettings()["auth.username"], "that wrote Entente’s earlier changes")
		d.Secret = &secret{Field: web.Field{
			Name: "secret", Label: auth.SecretLabel, Type: "password",
			Help: "Enter a new one for the account " + account + " in " + d.System.Title +
				". With another user’s, synced changes and comments appear under that user’s name. Entente tests it first, and never shows it again.",
		}}
		if auth.SecretIsKey {
			d.Secret.Type = "code"
		}
	}
}

// linkFor returns the page on which the cause of an item can be removed, or nil.
func (p *pages) linkFor(r *web.Request, d *itemData) *link {
	sync, system, connection := cmp.Or(d.Pacts...), url.PathEscape(d.System.GetName()), d.System.GetConnection()
	switch {
	case d.Code == admin.CodeProposal:
		return &link{"Review the change", "/partners/" + url.PathEscape(sync) + "/proposals/" + url.PathEscape(d.Instance)}
	case d.Kind == adminv1.InboxItem_KIND_CHANGE && system != "" && (d.ReadOnly != "" || strings.Contains(d.Advice, "rule")),
		d.Code == admin.CodeFieldMissing, d.Code == admin.CodeSystemStopped && d.Instance != "connector.not_started":
		return &link{"Open the rules", web.URL("/mappings/"+cmp.Or(system, url.PathEscape(d.Subject)), "field", d.Field.GetName())}
	case d.Kind != adminv1.InboxItem_KIND_PROBLEM && d.Kind != adminv1.InboxItem_KIND_CREDENTIALS, d.Secret != nil:
	case d.Code == admin.CodeNoBinding && r.Admin:
		return &link{"Connect a system", web.URL("/setup", "sync", sync)}
	case d.Code == admin.CodeOutdatedRules && r.Admin:
		return &link{"Review the corrected rules", display.SyncPath(sync) + "/fields/correct"}
	case d.Code == admin.CodeNoOrderHolds:
		return &link{"Open the rules", "/mappings/" + url.PathEscape(d.Subject)}
	case slices.Contains(d.Command, "--follow") && r.Admin:
		return &link{"Follow the databases", display.SyncPath(sync) + "/follow"}
	case d.Code == quota.CodeSite && d.Instance == "" && p.canRaiseSiteLimit(r): // the instance names a further hub
		return &link{"Raise the limit", "/settings/" + admin.SectionStorage}
	case d.Code == admin.CodeNotificationFailed && r.Admin:
		return &link{"Open the settings", "/settings"}
	case d.Code == admin.CodeJobRunning:
		return &link{"View progress", "/backfills"}
	case d.Code == admin.CodeSystemStopped:
		return &link{"Check systems", "/connections"}
	case connection != "":
		return &link{"Check " + d.System.Title, "/connections/" + url.PathEscape(connection)}
	case cmp.Or(d.Command...) == "sync" && d.Command[1] == "show":
		return &link{"View members", "/partners/" + url.PathEscape(sync)}
	}
	return nil
}

// canRaiseSiteLimit reports whether the hub runs in this process, and the user may change its settings.
func (p *pages) canRaiseSiteLimit(r *web.Request) bool {
	settings, _ := p.api.GetSettings(r.Ctx, &adminv1.GetSettingsRequest{}) // it fails for a viewer
	return lists.ContainsBy(settings.GetSections(), (*adminv1.SettingsSection).GetName, admin.SectionStorage)
}

func (d *itemData) describeRecord(r *adminv1.InboxRecord) recordRow {
	row := recordRow{InboxRecord: r, Name: inboxtext.Title(d.InboxItem, r), Where: inboxtext.Copies(d.InboxItem, r), State: inboxtext.State(r)}
	switch first := cmp.Or(r.Copies...); {
	case first.GetKey() != "":
		row.URL = web.URL("/records/view", "record", first.Key, "system", first.System.Name)
	case r.Record != "":
		row.URL = web.URL("/records/view", "record", r.Record, "pact", cmp.Or(d.Pacts...))
	}
	if d.IsConflict() {
		row.addChoices(d)
		return row
	}
	if len(d.Pairs) != 1 { // otherwise the fix shows the value
		row.Change = inboxtext.Waiting(r)
	}
	row.Sides = inboxtext.Rows(r)
	for _, action := range r.Actions {
		isShared := slices.Contains(d.Actions, action)
		decidesOne := action == admin.Skip && len(d.Pairs) == 0 && r.Decision != admin.Skip || action == admin.Mine || action == admin.Theirs || action == admin.Both
		switch {
		case action == admin.Link:
			row.CanLink = true
		case d.Kind == adminv1.InboxItem_KIND_APPROVAL:
		case !isShared && action != admin.Acknowledge, decidesOne && d.Changes > 1:
			row.Buttons = append(row.Buttons, d.button(r, action, "small"))
		}
	}
	return row
}

func (row *recordRow) addChoices(d *itemData) {
	current, replaced := choice{Value: row.Current}, choice{Value: row.Waiting}
	current.Parts, replaced.Parts = diffWords(row.Current.GetText(), row.Waiting.GetText())
	if slices.Contains(row.Actions, admin.Keep) {
		current.Action = admin.ActionName(admin.Keep)
	}
	if slices.Contains(row.Actions, admin.Restore) {
		replaced.Action = admin.ActionName(admin.Restore)
	}
	if row.Choices = []choice{current, replaced}; replaced.Action != "" {
		row.Use = "Use this " + cmp.Or(d.Field.GetLabel(), "value") + " on both sides"
	} else if current.Action != "" {
		row.Use = inboxtext.LabelOf(d.InboxItem, row.InboxRecord, admin.Keep).Text
	}
}
