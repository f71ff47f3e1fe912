// Package records is the console's section for single records: the search, a record's sides and
// history, and the actions on it, which are sync, link, unlink, undo and erase.
//
// Within cmd/entente, it may import codes, display and web.
package records

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

//go:embed *.html
var files embed.FS

const (
	pageSize = 25
	// maxValueRunes limits a value on a page. A description may have a megabyte.
	maxValueRunes = 400

	codeUnknown   = "record.unknown"
	codeAmbiguous = "record.ambiguous"
)

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages under /records to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{
		"recordTitle": display.RecordTitle, "recordURL": display.RecordPath, "recordState": display.RecordState, "recordNumber": display.Number, "place": display.Place,
		"clip": clip, "valueText": display.ValueText, "label": label, "meaning": meaning, "event": display.Event, "holdText": inboxtext.OfHold,
		"syncCause": syncCause, "changeText": admin.ChangeText, "reasonText": admin.ReasonText,
		"addressTrace": display.AddressTrace, "hasErasableTrace": display.HasErasableTrace,
		"personMatches": display.PersonMatches, "searchGap": display.SearchGap, "copyAction": display.CopyAction, "erasureReport": display.ErasureReport,
	})}
	site.Handle("GET /records", p.search)
	site.Handle("GET /records/view", p.view)
	site.Handle("GET /records/timeline", p.timeline)
	site.Handle("POST /records/sync", p.sync)
	site.HandlePage("/records/link", p.link)
	site.Handle("GET /records/links", openMatching)
	site.Handle("GET /records/links.csv", p.exportPairs)
	site.Handle("POST /records/unlink", p.unlink)
	site.HandlePage("/records/undo", p.undo)
	site.HandlePage("/records/person", p.findPerson)
	site.Handle("POST /records/erase", p.erase)
	site.Handle("GET /records/erasures", p.erasures)
}

func (p *pages) search(r *web.Request) (web.Response, error) {
	list, err := p.api.ListRecords(r.Ctx, &adminv1.ListRecordsRequest{
		PageSize: pageSize, PageToken: r.Get("page"), Query: r.Get("q"), Pact: r.Get("pact"),
	})
	if err != nil {
		return nil, err
	}
	return p.views.Page("search.html", "Records", list).WithForm(r.Form), nil
}

func clip(text string) string {
	if short := fmt.Sprintf("%.*s", maxValueRunes, text); short != text {
		return short + "…"
	}
	return text
}

// label returns the name of a field as a heading: "Due date" for due_date. It drops the part of a
// register's name.
func label(field string) string {
	if field == "~life" {
		return "Deletion"
	}
	name, _, _ := strings.Cut(field, "/")
	return web.Heading(strings.ReplaceAll(name, "_", " "))
}

// meaning returns the explanation of an error code, or else the code.
func meaning(code string) string {
	entry, _ := codes.Lookup(code) // a newer agent may have more codes
	return cmp.Or(entry.Meaning, code)
}

// openMatching leads to the page that matches the records of a sync, and exports its links.
func openMatching(r *web.Request) (web.Response, error) {
	return web.Redirect(web.URL("/setup/match", "sync", r.Get("pact")), ""), nil
}

func (p *pages) exportPairs(r *web.Request) (web.Response, error) {
	system := r.Get("system")
	resp, err := p.api.ListPairs(r.Ctx, &adminv1.ListPairsRequest{System: system})
	if err != nil {
		return nil, err
	}
	return web.CSV("links-"+system+".csv", display.PairRows(resp.Pairs)), nil
}
