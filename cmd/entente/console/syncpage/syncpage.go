// Package syncpage serves the console's start page, which lists the syncs and whether anything is wrong, and the page
// of each sync: its health, its last verification and its fields. It also pauses, schedules and removes a sync.
//
// Within cmd/entente, it may import display, mapping and web.
package syncpage

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"html/template"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
	now   func() time.Time
	// verifications has the last verification that was shown, by the name of its sync.
	verifications sync.Map
}

// Register adds the section's pages to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{
		"sharing": mapping.Sharing, "getsNotes": getsNotes, "words": fieldtable.Words, "progress": display.Progress, "aloud": display.Words,
	}), now: site.Now}
	site.Handle("GET /{$}", p.list)
	site.Handle("GET /syncs", p.list)
	site.Handle("GET /syncs/{sync}", p.withSync(p.show))
	site.Handle("GET /syncs/{sync}/fields", p.withSync(p.checkFields))
	site.Handle("POST /syncs/{sync}/verify", p.withSync(p.verify))
	site.Handle("GET /syncs/{sync}/export", p.withSync(p.export))
	site.HandleForm("/syncs/{sync}/schedule", p.withSync(p.schedule))
	site.HandleForm("/syncs/{sync}/follow", p.withSync(p.follow))
	site.HandleForm("/syncs/{sync}/remove", p.withSync(p.remove))
	site.Handle("GET /pause", p.askPause)
	site.Handle("POST /pause", p.pause)
	site.Handle("POST /resume", p.resume)
}

// Banners returns what every page shows: the most urgent reason why a sync has stopped, if there is one. items is the result of [LoadInbox].
func Banners(status *adminv1.AgentStatus, items []*adminv1.InboxItem) []web.Banner {
	if len(items) == 0 || items[0].Severity != adminv1.InboxItem_SEVERITY_STOPPED {
		return nil
	}
	text := inboxtext.Of(items[0])
	banner := web.Banner{Tone: web.ToneBad, Text: text.Headline + ". " + text.Effect, Link: "/inbox/" + items[0].Id, LinkText: "See what to do"}
	if status.DiskFull {
		banner.Text, banner.Link = text.Headline+". Most pages are unavailable until there is space again.", "/syncs#problems"
	}
	return []web.Banner{banner}
}

type listData struct {
	Verdict  verdict
	Problems []entry
	Cards    []card
	Status   *adminv1.AgentStatus
	// Self is nil if the pacts are unavailable.
	Self *adminv1.PactAgent
}

func (p *pages) list(r *web.Request) (web.Response, error) {
	s, err := p.load(r.Ctx)
	if err != nil {
		return nil, err
	}
	data := listData{Problems: s.problems(), Status: s.status, Self: s.self}
	data.Cards = s.cards(data.Problems)
	data.Verdict = data.judge()
	return p.views.Page("list.html", "Syncs", data).Live(), nil
}

func (p *pages) load(ctx context.Context) (*snapshot, error) {
	status, err := p.api.Status(ctx)
	if err != nil {
		return nil, err
	}
	s := &snapshot{now: p.now(), status: status, names: web.Names(ctx), inbox: LoadInbox(ctx, p.api, status)}
	if status.DiskFull { // the other calls would be refused
		return s, nil
	}
	self, selfErr := p.api.Self(ctx)
	all, syncsErr := display.ListSyncs(ctx, p.api)
	activity, activityErr := p.api.GetActivity(ctx, &adminv1.GetActivityRequest{})
	s.self, s.syncs, s.activity, s.incomplete = self, all, activity.GetSystems(), errors.Join(cmp.Or(selfErr, syncsErr), activityErr)
	return s, nil
}

// verdict answers whether anything is wrong. It is zero if nothing is set up.
type verdict struct {
	Tone        web.Tone
	Title, Text string
}

func (d *listData) judge() verdict {
	open := 0
	for _, p := range d.Problems {
		if p.Severity >= problem.Warning {
			open++
		}
	}
	attention := web.Count(open, "thing needs", "things need") + " your attention"
	idle := func(c card) bool { return c.Tone != web.ToneOK && c.Tone != web.ToneInfo }
	switch {
	case open > 0 && d.Problems[0].Severity == problem.Critical:
		return verdict{web.ToneBad, "Syncing is interrupted", attention + "."}
	case open > 0:
		return verdict{web.ToneWarn, attention, ""}
	case len(d.Cards) == 0 && len(d.Problems) == 0:
		return verdict{}
	case slices.ContainsFunc(d.Cards, func(c card) bool { return c.Tone == web.TonePause }):
		return verdict{web.TonePause, "Syncing is paused", "It resumes by itself."}
	case len(d.Cards) == 0 || slices.ContainsFunc(d.Cards, idle):
		return verdict{web.ToneWait, "Waiting for a partner", "Nothing needs your attention."}
	}
	return verdict{web.ToneOK, "Everything is working", "Nothing needs your attention."}
}
