// Package syncpage serves the console's start page, which lists the syncs and whether anything is wrong, and the tabs
// of each sync: its activity, its records, its fields and rules, and its settings. It also pauses, schedules and removes a sync.
//
// Within cmd/entente, it may import display, mapping and web.
package syncpage

import (
	"embed"
	"html/template"
	"sync"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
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
		"sharing": mapping.Sharing, "words": fieldtable.Words, "progress": display.Progress, "aloud": display.Words,
		"plural": plural, "schedule": describeSchedule, "place": display.Place, "recordNumber": display.Number,
		"recordTitle": display.RecordTitle, "recordURL": display.RecordPath, "recordState": display.RecordState, "itemText": inboxtext.Of,
	}), now: site.Now}
	site.Handle("GET /{$}", p.list)
	site.Handle("GET /syncs", p.list)
	site.Handle("GET /syncs/{sync}", p.withTab("Activity", p.showActivity))
	site.Handle("GET /syncs/{sync}/records", p.withTab("Records", p.showRecords))
	site.Handle("GET /syncs/{sync}/fields", p.withTab("Fields", p.showFields))
	site.Handle("GET /syncs/{sync}/settings", p.withTab("Settings", p.showSettings))
	site.Handle("POST /syncs/{sync}/verify", p.withSync(p.verify))
	site.Handle("GET /syncs/{sync}/export", p.withSync(p.export))
	site.HandleForm("/syncs/{sync}/schedule", p.withSync(p.schedule))
	site.HandleForm("/syncs/{sync}/follow", p.withSync(p.follow))
	site.HandleForm("/syncs/{sync}/remove", p.withSync(p.remove))
	site.Handle("GET /pause", p.askPause)
	site.Handle("POST /pause", p.pause)
	site.Handle("POST /resume", p.resume)
}

func plural(noun string) string { return english.PluralWord(0, noun, "") }

// Banners returns what every page shows: the most urgent reason why a sync has stopped, if there is one. items is the
// result of [display.LoadInbox].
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

func (p *pages) list(r *web.Request) (web.Response, error) {
	status, err := p.api.Status(r.Ctx)
	if err != nil {
		return nil, err
	}
	self, _ := p.api.Self(r.Ctx) // the overview reports an error
	data := map[string]any{"Overview": display.LoadOverview(r.Ctx, p.api, status, p.now()), "Status": status, "Self": self}
	return p.views.Page("list.html", "Syncs", data).Live(), nil
}
