// Package audit is the console's section for the audit log: who changed what, and when.
//
// Within cmd/entente, it may import web.
package audit

import (
	"cmp"
	"embed"
	"html/template"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

//go:embed *.html
var files embed.FS

const (
	pageSize = 50
	// maxExported limits an export, which is built in memory.
	maxExported = 100_000
)

// prominent has the label of each of the details that are shown without unfolding.
var prominent = map[string]string{"pact": "sync", "system": "system", "connection": "account", "site": "partner", "field": "field", "role": "role", "user": "user", "section": "section"}

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages under /audit to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{"details": details, "person": person})}
	site.Handle("GET /audit", p.list)
	site.Handle("GET /audit/export", p.export)
}

func (p *pages) list(r *web.Request) (web.Response, error) {
	req := readFilters(r.Form, web.Names(r.Ctx))
	if !r.Valid() {
		return p.page(r.Form, &adminv1.ListAuditEventsResponse{}), nil
	}
	req.PageSize, req.PageToken = pageSize, r.Get("page")
	resp, err := p.api.ListAuditEvents(r.Ctx, req)
	if err != nil {
		return nil, err
	}
	return p.page(r.Form, resp), nil
}

func (p *pages) page(form *web.Form, resp *adminv1.ListAuditEventsResponse) web.Response {
	return p.views.Page("list.html", "Audit log", struct {
		*adminv1.ListAuditEventsResponse
		Filtered bool
	}{resp, cmp.Or(form.Get("from"), form.Get("to"), form.Get("by"), form.Get("action"), form.Get("pact")) != ""}).WithForm(form)
}

func (p *pages) export(r *web.Request) (web.Response, error) {
	req := readFilters(r.Form, web.Names(r.Ctx))
	req.PageSize = adminrpc.MaxPageSize
	rows := [][]string{{"time", "by", "action", "reason", "details"}}
	for r.Valid() {
		resp, err := p.api.ListAuditEvents(r.Ctx, req)
		if err != nil {
			return nil, err
		}
		for _, e := range resp.Events {
			rows = append(rows, csvRow(e))
		}
		if req.PageToken = resp.NextPageToken; req.PageToken == "" {
			return web.CSV("audit.csv", rows), nil
		}
		if len(rows) > maxExported {
			r.SetError(adminrpc.Invalidf("an export has at most %s events", web.Number(maxExported)).WithHint("choose a shorter period"))
		}
	}
	return p.page(r.Form, &adminv1.ListAuditEventsResponse{}), nil
}

func csvRow(e *adminv1.AuditEvent) []string {
	var pairs []string
	for _, key := range lists.SortedKeys(e.Details) {
		pairs = append(pairs, key+": "+e.Details[key])
	}
	at := "" // a damaged line has no time
	if e.Time != nil {
		at = e.Time.AsTime().Format(time.RFC3339)
	}
	return []string{at, e.By, e.Action, e.Reason, strings.Join(pairs, ", ")}
}

func readFilters(form *web.Form, n *names.Names) *adminv1.ListAuditEventsRequest {
	req := &adminv1.ListAuditEventsRequest{
		NewestFirst: true, By: form.Get("by"), Action: form.Get("action"), Pact: syncID(n, form.Get("pact")),
		Since: readDay(form, "from", 0), Until: readDay(form, "to", 24*time.Hour-time.Nanosecond),
	}
	if req.Since != nil && req.Until != nil && req.Until.AsTime().Before(req.Since.AsTime()) {
		form.Fail("to", "the last day is before the first")
	}
	return req
}

// syncID returns the ID of the sync with a name. An ID stands for itself.
func syncID(n *names.Names, name string) string {
	if name == "" || n.Sync(name) != name {
		return name
	}
	return n.ID(name)
}

// readDay returns the time at an offset into the day in a field, in UTC, or nil if the field is empty
// or invalid.
func readDay(form *web.Form, name string, offset time.Duration) *timestamppb.Timestamp {
	if form.Get(name) == "" {
		return nil
	}
	day, err := time.Parse(time.DateOnly, form.Get(name))
	if err != nil || day.Year() == 0 {
		form.Fail(name, "enter a date, such as 2026-01-31")
		return nil
	}
	return timestamppb.New(day.Add(offset))
}

type detail struct{ Name, Value string }

// details returns the prominent details of an event, or else all others.
func details(n *names.Names, e *adminv1.AuditEvent, wantProminent bool) (list []detail) {
	nameOf := map[string]func(string) string{"pact": n.Sync, "system": n.System, "connection": n.Connection}
	for _, key := range lists.SortedKeys(e.Details) {
		label, isProminent := prominent[key]
		id, name := e.Details[key], e.Details[key]
		if nameOf[key] != nil {
			name = nameOf[key](id)
		}
		if wantProminent && isProminent {
			list = append(list, detail{label, name})
		} else if !wantProminent && (!isProminent || name != id) { // only the ID stays when a sync is removed
			list = append(list, detail{key, id})
		}
	}
	return list
}

// person splits "alice (socket)" into the name and the way in which the person was identified.
func person(by string) detail {
	if i := strings.LastIndex(by, " ("); i > 0 && strings.HasSuffix(by, ")") {
		return detail{by[:i], by[i+2 : len(by)-1]}
	}
	return detail{Name: by}
}
