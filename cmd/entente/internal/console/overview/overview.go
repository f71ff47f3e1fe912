// Package overview is the console's start page: whether anything is wrong, what to do about it, and
// the state of each pact. It also pauses and resumes syncing.
package overview

import (
	"context"
	"embed"
	"errors"
	"net/http"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
	now   func() time.Time
}

// Register adds the section's pages to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, nil), now: site.Now}
	site.Handle("GET /{$}", p.show)
	site.Handle("GET /pause", p.askPause)
	site.Handle("POST /pause", p.pause)
	site.Handle("POST /resume", p.resume)
}

// Banners returns the messages that every page shows for a status: that the agent is a standby, and
// the most urgent reason why changes do not sync.
func Banners(status *adminv1.AgentStatus, now time.Time) (banners []web.Banner) {
	if f := status.Failover; f.GetStandby() {
		active := "No copy is active at the moment."
		if f.ActiveCopy != "" {
			active = "Use the console of " + f.ActiveCopy + ", which is active."
		}
		banners = append(banners, web.Banner{Tone: web.ToneInfo, Text: "This copy of the agent is a standby, so it has no records and makes no changes. " + active})
	}
	s := &snapshot{now: now, status: status}
	outages := slices.DeleteFunc(s.problems(), func(e entry) bool { return e.Severity != problem.Critical })
	if len(outages) == 0 {
		return banners
	}
	first := outages[0]
	banner := web.Banner{Tone: web.ToneBad, Text: first.Title + ". Pages show the last known data.", Link: "/#problems", LinkText: "See what to do"}
	if status.DiskFull {
		banner.Text = first.Title + ". Most pages are unavailable until there is space again."
	}
	if len(outages) > 1 {
		banner.LinkText = "See all problems"
	}
	return append(banners, banner)
}

type overviewData struct {
	Verdict  verdict
	Problems []entry
	Cards    []card
	Standby  bool
	Status   *adminv1.AgentStatus
}

func (p *pages) show(r *http.Request) (web.Response, error) {
	s, err := p.load(r.Context())
	if err != nil {
		return nil, err
	}
	data := overviewData{Problems: s.problems(), Standby: s.status.Failover.GetStandby(), Status: s.status}
	if !data.Standby {
		data.Cards = s.cards(data.Problems)
	}
	data.Verdict = data.judge()
	return p.views.Page("overview.html", "Overview", data).Live(), nil
}

func (p *pages) load(ctx context.Context) (*snapshot, error) {
	status, err := p.api.Status(ctx)
	if err != nil {
		return nil, err
	}
	s := &snapshot{now: p.now(), status: status}
	if status.DiskFull || status.Failover.GetStandby() { // the other calls would be refused
		return s, nil
	}
	pacts, pactsErr := p.api.Pacts(ctx)
	activity, activityErr := p.api.GetActivity(ctx, &adminv1.GetActivityRequest{})
	s.pacts, s.activity, s.incomplete = pacts, activity.GetSystems(), errors.Join(pactsErr, activityErr)
	return s, nil
}

// verdict answers whether anything is wrong. It is zero if nothing is set up.
type verdict struct {
	Tone        web.Tone
	Title, Text string
}

func (d *overviewData) judge() verdict {
	open := 0
	for _, p := range d.Problems {
		if p.Severity >= problem.Warning {
			open++
		}
	}
	attention := web.Count(open, "thing needs", "things need") + " your attention"
	idle := func(c card) bool { return c.Tone != web.ToneOK && c.Tone != web.ToneInfo }
	switch {
	case open > 0 && d.Problems[0].Severity == problem.Critical && !d.Standby:
		return verdict{web.ToneBad, "Syncing is interrupted", attention + "."}
	case open > 0:
		return verdict{web.ToneWarn, attention, ""}
	case d.Standby:
		return verdict{web.ToneOK, "This standby is ready", "It takes over if the active copy stops."}
	case len(d.Cards) == 0 && len(d.Problems) == 0:
		return verdict{}
	case slices.ContainsFunc(d.Cards, func(c card) bool { return c.Tone == web.TonePause }):
		return verdict{web.TonePause, "Syncing is paused", "It resumes by itself."}
	case len(d.Cards) == 0 || slices.ContainsFunc(d.Cards, idle):
		return verdict{web.ToneWait, "Waiting for a partner", "Nothing needs your attention."}
	}
	return verdict{web.ToneOK, "Everything is working", "Nothing needs your attention."}
}

func (p *pages) askPause(r *http.Request) (web.Response, error) {
	name := r.URL.Query().Get("name")
	if name == "" {
		return web.Redirect("/", ""), nil
	}
	return p.pausePage(r, name), nil
}

func (p *pages) pausePage(r *http.Request, name string) *web.Page {
	return p.views.Page("pause.html", "Pause "+name, map[string]string{"Name": name, "Back": returnPath(r)})
}

// returnPath returns the page in the parameter "back", or else the overview.
func returnPath(r *http.Request) string {
	if path := r.URL.Query().Get("back"); web.IsLocalPath(path) {
		return path
	}
	return "/"
}

func (p *pages) pause(r *http.Request) (web.Response, error) {
	form := web.ReadForm(r)
	// An empty name would select all systems.
	req := &adminv1.PauseSystemsRequest{Name: form.Required("name"), Reason: form.Get("reason"), Notice: form.Get("notice")}
	if text := form.Get("for"); text != "" {
		d, err := time.ParseDuration(text)
		if err != nil || d <= 0 {
			form.Fail("for", "choose how long the pause lasts")
		}
		req.Until = timestamppb.New(p.now().Add(d))
	}
	if form.Valid() {
		_, err := p.api.PauseSystems(r.Context(), req)
		form.SetError(err)
	}
	if !form.Valid() {
		return p.pausePage(r, req.Name).WithForm(form), nil
	}
	return web.Redirect(returnPath(r), "Paused "+req.Name+"."), nil
}

func (p *pages) resume(r *http.Request) (web.Response, error) {
	name := web.ReadForm(r).Get("name")
	if name == "" {
		return nil, web.NotFoundf("the request names nothing to resume")
	}
	if _, err := p.api.ResumeSystems(r.Context(), &adminv1.ResumeSystemsRequest{Name: name}); err != nil {
		return web.RedirectError(returnPath(r), err), nil
	}
	return web.Redirect(returnPath(r), "Resumed "+name+". The changes that were made meanwhile sync now."), nil
}
