// Package backfills is the console's section for scans: their progress, pausing and canceling them, and starting a backfill.
//
// Within cmd/entente, it may import display and web.
package backfills

import (
	"embed"
	"fmt"
	"slices"
	"strconv"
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

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the section's pages to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, nil)}
	site.Handle("GET /backfills", p.list)
	site.HandlePage("/backfills/new", p.start)
	site.Handle("POST /backfills/state", p.setState)
	site.Handle("GET /backfills/report.csv", p.report)
}

func (p *pages) list(r *web.Request) (web.Response, error) {
	all, err := p.api.Scans(r.Ctx, &adminv1.ListScansRequest{})
	if err != nil {
		return nil, err
	}
	data := struct {
		Jobs       []job
		HasSystems bool
	}{HasSystems: len(systemOptions(web.Names(r.Ctx))) > 0}
	for _, scan := range all {
		j, system := describe(scan, web.Names(r.Ctx)), r.Query("system")
		isEmpty := j.Kind == adminv1.Scan_KIND_REBIND && j.Total == 0 // every saved change of rules starts one
		isSelected := (system == "" || system == j.System) && (r.Query("pact") == "" || r.Query("pact") == j.Pact)
		if (j.IsJob() || j.Open) && !isEmpty && isSelected { // the result of a check is on the page that started it
			data.Jobs = append(data.Jobs, j)
		}
	}
	slices.SortStableFunc(data.Jobs, func(a, b job) int { return b.Started.AsTime().Compare(a.Started.AsTime()) })
	return p.views.Page("list.html", "Existing records", data).Live(), nil
}

// systemOptions returns the systems whose setup is finished.
func systemOptions(n *names.Names) (options []web.Option) {
	for _, s := range n.Syncs {
		for _, side := range s.Sides {
			for _, m := range side.Mappings {
				if !m.AwaitStart && !m.Stopped {
					options = append(options, web.Option{Value: m.System, Label: n.System(m.System) + " (" + s.Title + ")"})
				}
			}
		}
	}
	return options
}

func (p *pages) showForm(r *web.Request) (web.Response, error) {
	return p.views.Page("new.html", "Sync existing records", systemOptions(web.Names(r.Ctx))).WithForm(r.Form), nil
}

// start shows the form, with the values in the query. A POST starts a dry run, unless the form confirms the real job.
func (p *pages) start(r *web.Request) (web.Response, error) {
	if !r.Posted {
		return p.showForm(r)
	}
	req := &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: r.Required("system"), Filter: r.Get("filter"), DryRun: r.Get("confirmed") == ""}
	if text := r.Get("since"); text != "" {
		since, err := time.Parse(time.DateOnly, text)
		if err != nil {
			since, err = time.Parse(time.RFC3339Nano, text) // from a dry run that the CLI started
		}
		if err != nil || since.Unix() <= 0 || since.After(time.Now()) {
			r.Fail("since", "enter a date in the past, such as 2026-01-31")
		}
		req.Since = timestamppb.New(since)
	}
	if text := r.Get("rate"); text != "" {
		rate, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			r.Fail("rate", "enter a whole number, such as 10, or nothing")
		}
		req.Rate = uint32(rate)
	}
	if r.Valid() {
		if _, err := p.api.StartScan(r.Ctx, req); adminrpc.CodeOf(err) == "job.filter" {
			message, _, isSyntax := strings.Cut(web.ErrorText(err), "Syntax error") // the rest lists the parser's tokens
			if isSyntax {
				message += "the condition is incomplete or has a typing mistake"
			}
			r.Fail("filter", message)
		} else if adminrpc.CodeOf(err) == "job.running" {
			r.Fail("system", "this system has an unfinished job. Wait until it ends, or cancel it under Existing records")
		} else {
			r.SetError(err)
		}
	}
	switch {
	case !r.Valid():
		return p.showForm(r)
	case req.DryRun:
		return web.Redirect("/backfills", "Started a dry run for "+web.Names(r.Ctx).System(req.Name)+". It changes nothing."), nil
	}
	return web.Redirect("/backfills", "Started to sync the existing records of "+web.Names(r.Ctx).System(req.Name)+"."), nil
}

func (p *pages) setState(r *web.Request) (web.Response, error) {
	req := &adminv1.SetScanStateRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: r.Get("system")}
	if id := r.Get("id"); id != "" {
		req.Kind, req.Id = adminv1.Scan_KIND_UNSPECIFIED, id
	}
	var done string
	switch r.Get("action") {
	case "pause":
		req.State, done = adminv1.Scan_STATE_PAUSED, "Paused"
	case "resume":
		req.State, done = adminv1.Scan_STATE_RUNNING, "Resumed"
	case "cancel":
		req.State, done = adminv1.Scan_STATE_CANCELED, "Canceled"
	default:
		return nil, adminrpc.Invalidf("the action must be pause, resume or cancel")
	}
	_, err := p.api.SetScanState(r.Ctx, req)
	switch {
	case adminrpc.CodeOf(err) == "job.ended":
		return web.RedirectWith("/backfills", web.ToneInfo, "The job of "+web.Names(r.Ctx).System(req.Name)+" had already ended."), nil
	case err != nil:
		return web.RedirectError("/backfills", err), nil
	}
	return web.Redirect("/backfills", done+" the job of "+web.Names(r.Ctx).System(req.Name)+"."), nil
}

// report returns the counts and warnings of a system's latest job.
func (p *pages) report(r *web.Request) (web.Response, error) {
	all, err := p.api.Jobs(r.Ctx)
	if err != nil {
		return nil, err
	}
	scan := lists.FindBy(all, (*adminv1.Scan).GetSystem, r.Query("system"))
	if scan == nil {
		return nil, web.NotFoundf("this system has had no such job")
	}
	j := describe(scan, web.Names(r.Ctx))
	rows := [][]string{{"system", "job", "state", "started", "filter", "outcome", "records", "description"}}
	add := func(outcome, records, description string) {
		rows = append(rows, []string{j.System, j.Title, j.Status, j.Started.AsTime().Format(time.RFC3339), j.Filter, outcome, records, description})
	}
	for _, o := range j.Outcomes {
		add(o.Label, fmt.Sprint(o.Count), o.Help)
	}
	for _, warning := range j.Cautions {
		add("Warning", "", warning)
	}
	return web.CSV("backfill-"+j.System+".csv", rows), nil
}
