// Package inbox is the console's page of everything that needs a person: the list of items, and one item with its fix.
// Package inboxtext has all its sentences.
//
// Within cmd/entente, it may import display, mapping and web.
package inbox

import (
	"cmp"
	"embed"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

//go:embed *.html
var files embed.FS

const (
	// firstRecords is the number of records that an item shows at first, and pageSize that after "Show more".
	firstRecords = 5
	pageSize     = 50
)

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages below /inbox.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{"source": inboxtext.Source, "capitalize": inboxtext.Capitalize, "valueText": valueText})}
	site.Handle("GET /inbox", p.show)
	site.Handle("GET /inbox/{id}", p.show)
	site.Handle("POST /inbox/{id}", p.resolve)
	site.Handle("GET /inbox/{id}/export", p.export)
}

// pathOf returns the address of an item, or of the list for "". It keeps the filters of the request.
func pathOf(r *web.Request, id string) string {
	return web.URL(strings.TrimSuffix("/inbox/"+id, "/"), "pact", r.Query("pact"), "all", r.Query("all"))
}

// row is an item in the list.
type row struct {
	display.Notice
	Sync    string
	Current bool
}

type pageData struct {
	Rows []row
	// ToDos has the things to do at some time, which are not among Rows.
	ToDos []row
	// Syncs has the choices of the filter.
	Syncs []web.Option
	// Item is nil if the list is empty. Chosen means that the address names it, so that a phone shows it in place of the list.
	Item   *itemData
	Chosen bool
	Back   string
}

func (p *pages) show(r *web.Request) (web.Response, error) { return p.render(r, nil) }

// render shows the list with the item that the address names, or else with its first. preview is that of a submitted link.
func (p *pages) render(r *web.Request, preview *adminv1.ChangeLinkResponse) (web.Response, error) {
	list, err := p.api.ListInbox(r.Ctx, &adminv1.ListInboxRequest{Pact: r.Query("pact"), All: r.Query("all") != ""})
	if err != nil {
		return nil, err
	}
	syncs, _ := display.ListSyncs(r.Ctx, p.api) // without them, a sync goes by its name
	id := r.PathValue("id")
	data := pageData{Chosen: id != "", Back: pathOf(r, ""), Syncs: web.Options("=All syncs")}
	for _, s := range syncs {
		data.Syncs = append(data.Syncs, web.Option{Value: s.Name, Label: s.Title()})
	}
	if id == "" {
		id = lists.Find(list.Items, func(item *adminv1.InboxItem) bool { return !admin.IsToDo(item) }).GetId()
	}
	if id != "" {
		data.Item, err = p.loadItem(r, id, preview)
	}
	switch gone := adminrpc.CodeOf(err) == admin.CodeNoItem; {
	case gone && data.Chosen:
		return web.Redirect(data.Back, "That item has been resolved."), nil
	case err != nil && !gone:
		return nil, err
	}
	for _, item := range list.Items {
		one := row{Notice: display.DescribeItem(item), Sync: display.SyncTitles(syncs, item.Pacts)}
		one.URL, one.Current = pathOf(r, item.Id), data.Item != nil && item.Id == data.Item.Id
		if admin.IsToDo(item) && !one.Current {
			data.ToDos = append(data.ToDos, one)
		} else {
			data.Rows = append(data.Rows, one)
		}
	}
	page := p.views.Page("inbox.html", "Inbox", data).WithForm(r.Submitted())
	if data.Item == nil || data.Item.mayRefresh() {
		page.Live()
	}
	return page, nil
}

// resolve carries out the action "do", for the whole item or for the record "record". The page of a record passes
// itself as "back".
func (p *pages) resolve(r *web.Request) (web.Response, error) {
	id, all := r.PathValue("id"), r.Query("all") != ""
	req := &adminv1.ResolveInboxItemRequest{
		Id: id, All: all, Action: admin.ParseAction(r.Get("do")), Revision: r.Get("revision"), Reason: r.Get("reason"), Target: r.Get("target"),
		MatchBy: strings.Fields(strings.ReplaceAll(r.Get("match-by"), ",", " ")), Secret: r.Values.Get("secret"),
	}
	r.Values.Del("secret")
	if record := r.Get("record"); record != "" {
		req.Records = []string{record}
	}
	before, err := p.api.GetInboxItem(r.Ctx, &adminv1.GetInboxItemRequest{Id: id, All: all, Records: req.Records, PageSize: 1, Offline: true})
	if adminrpc.CodeOf(err) == admin.CodeNoItem {
		return web.RedirectWith(r.Back(pathOf(r, "")), web.ToneInfo, "That item had been resolved already."), nil
	}
	if err != nil {
		return nil, err
	}
	if readFix(r, req); !r.Valid() {
		return p.render(r, nil)
	}
	resp, err := p.api.ResolveInboxItem(r.Ctx, req)
	switch {
	case adminrpc.CodeOf(err) == admin.CodeItemChanged:
		return web.RedirectWith(pathOf(r, id), web.ToneWarn, web.ErrorText(err)+" Check it again."), nil
	case err != nil:
		r.SetError(err)
		return p.render(r, nil)
	case resp.Preview != nil:
		return p.render(r, resp.Preview)
	}
	var record *adminv1.InboxRecord
	if len(req.Records) > 0 {
		record = cmp.Or(cmp.Or(before.Records...), &adminv1.InboxRecord{})
	}
	if before.Item.Changes != resp.Resolved && resp.Resolved > 0 { // more or fewer have waited by then
		before.Item.Records, before.Item.Changes = resp.Resolved, resp.Resolved
	}
	done := inboxtext.LabelOf(before.Item, record, req.Action).Done
	if resp.Refused > 0 {
		return web.RedirectWith(pathOf(r, id), web.ToneWarn, done+" That was not possible for "+web.Count(resp.Refused, "change")+"."), nil
	}
	if _, err := p.api.FindItems(r.Ctx, id, all); err != nil || record == nil {
		id = ""
	}
	return web.Redirect(r.Back(pathOf(r, id)), done), nil
}

// readFix adds the pairs of the form to req, and marks what an action lacks.
func readFix(r *web.Request, req *adminv1.ResolveInboxItemRequest) {
	switch req.Action {
	case admin.Pair:
		req.Pairs = map[string]string{}
		for i, key := range r.Values["key"] {
			if target := r.Get(pairField(i)); target != "" {
				req.Pairs[key] = target
			}
		}
		if len(req.Pairs) == 0 {
			r.Required(pairField(0))
		}
	case admin.Secret:
		if req.Secret == "" {
			r.Fail("secret", "this field is required")
		}
	case admin.Link:
		if req.Target == "" {
			r.Reject("enter the number of the record to link")
		}
	case admin.Approve, admin.Always, admin.Both, admin.Reject, admin.Keep, admin.Restore, admin.Skip, admin.Acknowledge:
		if req.Revision == "" && (len(req.Records) == 0 || req.Action == admin.Keep || req.Action == admin.Restore) { // the API would accept unseen changes
			r.Reject("the form was incomplete, so nothing was done")
		}
	}
}

func (p *pages) export(r *web.Request) (web.Response, error) {
	rows := [][]string{{"Title", "Where", "Waiting", "Current value", "Since", "State", "Record ID"}}
	req := &adminv1.GetInboxItemRequest{Id: r.PathValue("id"), All: r.Query("all") != "", PageSize: adminrpc.MaxPageSize, Offline: true}
	for more := true; more; more = req.PageToken != "" {
		page, err := p.api.GetInboxItem(r.Ctx, req)
		if err != nil {
			return nil, err
		}
		rows = slices.Concat(rows, lists.Map(page.Records, func(record *adminv1.InboxRecord) []string {
			return []string{
				record.Title, inboxtext.Copies(page.Item, record), inboxtext.Waiting(record), record.Current.GetText(),
				record.Since.AsTime().Format(time.RFC3339), inboxtext.State(record), record.Record,
			}
		}))
		req.PageToken = page.NextPageToken
	}
	return web.CSV("inbox.csv", rows), nil
}

// valueText returns a value of a link's preview.
func valueText(v *adminv1.FieldValue) string {
	if v.GetEmpty() {
		return "(empty)"
	}
	const maxRunes = 120
	return inboxtext.Excerpt(admin.ValueText(v), maxRunes)
}
