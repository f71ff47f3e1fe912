// Package records is the console's section for single records: the search, a record's fields and
// timeline, and the actions on it, which are sync, link, unlink, undo and erase.
//
// Within cmd/entente, it may import codes, display and web.
package records

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"net/url"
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
	// codeUnidentified marks an edit whose person could not be sent.
	codeUnidentified = "person.unidentified"
)

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages under /records to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{
		"recordName": recordName, "recordURL": recordURL, "recordState": recordState, "copyState": copyState, "isLocal": isLocal,
		"host": host, "clip": clip, "valueText": valueText, "label": label, "meaning": meaning,
		"holdText": inboxtext.OfHold, "syncCause": syncCause, "stopText": stopText, "changeText": admin.ChangeText, "reasonText": admin.ReasonText,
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
	data := struct {
		*adminv1.ListRecordsResponse
		Query   string
		Systems []*adminv1.SystemStatus
	}{ListRecordsResponse: list, Query: r.Get("q")}
	if len(list.Records) == 0 || data.Query != "" {
		status, err := p.api.Status(r.Ctx)
		if err != nil {
			return nil, err
		}
		data.Systems = status.Systems
	}
	return p.views.Page("search.html", "Records", data).WithForm(r.Form), nil
}

// recordName returns the first number of a record, or else its title.
func recordName(r *adminv1.SharedRecord) string {
	for _, c := range r.Copies {
		if c.Number != "" {
			return c.Number
		}
	}
	return cmp.Or(clip(r.Title), "Untitled record")
}

func recordURL(pact, record string) string {
	return web.URL("/records/view", "record", record, "pact", pact)
}

// state is the content of a badge.
type state struct {
	Tone web.Tone
	Text string
}

func recordState(r *adminv1.SharedRecord) state {
	waiting := 0
	for _, h := range r.Holds {
		if !h.Quiet && h.Resolution == nil {
			waiting++
		}
	}
	switch {
	case waiting > 0:
		return state{web.ToneBad, web.Count(waiting, "stopped change")}
	case r.Deleted:
		return state{web.TonePause, "Deleted"}
	case r.MergedInto != "":
		return state{web.TonePause, "Merged"}
	case r.Conflicts > 0:
		return state{web.ToneWarn, web.Count(r.Conflicts, "conflict")}
	}
	for _, c := range r.Copies {
		if isLocal(c) && c.State != adminv1.SystemCopy_STATE_SYNCING {
			return copyState(c)
		}
	}
	for _, c := range r.Copies {
		if stopText(c) != "" {
			return state{web.ToneWarn, "Not syncing with " + c.Site}
		}
	}
	if r.Pending {
		return state{web.ToneWait, "Sending"}
	}
	return state{web.ToneOK, "Syncing"}
}

func copyState(c *adminv1.SystemCopy) state {
	if c.State == adminv1.SystemCopy_STATE_SYNCING {
		return state{web.ToneOK, "Syncing"}
	}
	return state{web.TonePause, map[adminv1.SystemCopy_State]string{
		adminv1.SystemCopy_STATE_NOT_LINKED: "Not linked", adminv1.SystemCopy_STATE_PAUSED: "Paused",
		adminv1.SystemCopy_STATE_RESTRICTED: "Restricted", adminv1.SystemCopy_STATE_OUT_OF_SCOPE: "No longer selected",
		adminv1.SystemCopy_STATE_DELETED_HERE: "Deleted here", adminv1.SystemCopy_STATE_DELETED_ELSEWHERE: "Deleted by a partner",
	}[c.State]}
}

// stopText returns why another agent no longer syncs its copy, with the consequence, or "".
func stopText(c *adminv1.SystemCopy) string {
	place := c.System + " at " + c.Site
	switch c.Stop {
	case adminv1.SystemCopy_STOP_OUT_OF_SCOPE:
		return "The record is no longer selected in " + place + ". Your edits do not reach it, nor do your comments, and its edits do not arrive here. " +
			"This lasts until " + c.Site + " shares the record again."
	case adminv1.SystemCopy_STOP_MISSING:
		return "The record in " + place + " was deleted, moved, hidden or merged. Your edits do not reach it. Ask " + c.Site + " whether that is intended."
	}
	return ""
}

func isLocal(c *adminv1.SystemCopy) bool { return c.State != adminv1.SystemCopy_STATE_UNSPECIFIED }

// host returns the host of an address, or "".
func host(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host
}

func clip(text string) string {
	if short := fmt.Sprintf("%.*s", maxValueRunes, text); short != text {
		return short + "…"
	}
	return text
}

// valueText returns a value for display. It returns "" for an empty or unknown value.
func valueText(v *adminv1.FieldValue) string {
	if v.GetEmpty() {
		return ""
	}
	if v.GetChoice() {
		return words(v.Text)
	}
	return clip(admin.ValueText(v))
}

// label returns the name of a field as a heading: "Due date" for due_date. It drops the part of a
// register's name.
func label(field string) string {
	if field == "~life" {
		return "Deletion"
	}
	name, _, _ := strings.Cut(field, "/")
	return words(name)
}

// words returns a name of the pact as the mapping editor shows it: "In progress" for in_progress.
func words(name string) string {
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
