// Package mapping serves the console's mapping editor.
//
// The editor stores nothing. Its form carries the draft, which is the binding's YAML, and the hash of
// the file that the draft started from. Each request turns the changed controls into edits, which the
// agent applies to the draft.
package mapping

import (
	"embed"
	"html/template"
	"net/http"
	"net/url"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages under /mappings.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{
		"path": pathOf, "diff": diffLines, "words": words, "actionText": admin.PlanActionText, "notificationText": admin.NotificationText,
	})}
	site.Handle("GET /mappings", p.list)
	site.Handle("GET /mappings/{system}", p.edit)
	site.HandleQuery("POST /mappings/{system}", p.edit)
	site.Handle("POST /mappings/{system}/save", p.save)
	site.Handle("POST /mappings/{system}/review", p.review)
	site.Handle("GET /mappings/{system}/history", p.history)
	// A browser may ask for the address of a form's result again, such as after signing in.
	site.Handle("GET /mappings/{system}/{step}", func(r *http.Request) (web.Response, error) {
		return web.Redirect(pathOf(r.PathValue("system"))+setupQuery(r), ""), nil
	})
}

func pathOf(system string) string { return "/mappings/" + url.PathEscape(system) }

// words returns a name from a pact, such as "in_progress", as users read it.
func words(name string) string {
	return strings.TrimSuffix(web.Sentence(strings.ReplaceAll(name, "_", " ")), ".")
}

func (p *pages) list(r *http.Request) (web.Response, error) {
	resp, err := p.api.ListMappings(r.Context(), &adminv1.ListMappingsRequest{})
	if err != nil {
		return nil, err
	}
	return p.views.Page("list.html", "Mappings", resp.Mappings), nil
}

// diffLine is a line of a diff. Mark is "+", "-", " ", or "@" for omitted lines.
type diffLine struct{ Mark, Text string }

func diffLines(before, after string) (lines []diffLine) {
	const headerLines = 4 // with the first "@@"
	normalize := func(text string) []byte {
		return []byte(strings.Trim(strings.ReplaceAll(text, "\r\n", "\n"), "\n") + "\n")
	}
	for i, line := range strings.Split(string(diff.Diff("", normalize(before), "", normalize(after))), "\n") {
		if i >= headerLines && line != "" {
			lines = append(lines, diffLine{line[:1], line[1:]})
		}
	}
	return lines
}
