package console

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/manual"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func idleConsole() *web.Site {
	agent := frameAgent{status: &adminv1.AgentStatus{Problems: []*adminv1.Problem{{Code: admin.CodeSystemSlow}}}}
	return ForAgent(&admin.API{AgentServiceClient: agent, InboxServiceClient: agent}, slog.New(slog.DiscardHandler))
}

func get(t *testing.T, site *web.Site, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	site.ServeHTTP(w, httptest.NewRequestWithContext(web.WithUser(t.Context(), web.User{Name: "vera"}), http.MethodGet, path, nil))
	return w
}

func TestEachPageLinksToItsPlaceInTheManual(t *testing.T) {
	site := idleConsole()
	for _, pattern := range site.Patterns() {
		if _, ok := placeOf(pattern); !ok && pattern != "/" { // the page for an unknown address
			t.Errorf("%s has no entry in places", pattern)
		}
	}
	if page, want := get(t, site, "/settings").Body.String(), `href="/docs/`+places["/settings"]+`"`; !strings.Contains(page, want) {
		t.Errorf("%s is missing from %s", want, page)
	}
}

// The test follows every link and picture, beginning with the places.
func TestLinksOfTheManualLeadSomewhere(t *testing.T) {
	const repository = "https://github.com/entente-sync/entente/blob/main/"
	type link struct{ from, to string }
	var queue []link
	for route, place := range places {
		queue = append(queue, link{route, manual.Root + place})
	}
	site, pages := idleConsole(), map[string]string{}
	reference := regexp.MustCompile(`<(a href|img src)="([^"]*)"`)
	for ; len(queue) > 0; queue = queue[1:] {
		from, to := queue[0].from, queue[0].to
		path, anchor, _ := strings.Cut(to, "#")
		if _, seen := pages[path]; !seen {
			w := get(t, site, path)
			if w.Code != http.StatusOK {
				t.Errorf("%s links to %s, which has the status %d", from, to, w.Code)
			}
			_, pages[path], _ = strings.Cut(w.Body.String(), `<article class="manual">`)
			if _, defects := webtest.Inspect(w.Body.String()); pages[path] != "" && len(defects) > 0 {
				t.Errorf("%s: %q", path, slices.Compact(defects))
			}
			for _, match := range reference.FindAllStringSubmatch(pages[path], -1) {
				switch target := match[2]; {
				case strings.HasPrefix(target, "#"):
					queue = append(queue, link{path, path + target})
				case !strings.Contains(target, "://"):
					queue = append(queue, link{path, target})
				case match[1] == "img src":
					t.Errorf("%s shows %s, which the binary lacks", path, target)
				case strings.HasPrefix(target, repository):
					file, _, _ := strings.Cut(strings.TrimPrefix(target, repository), "#")
					if _, err := os.Stat("../../../" + file); err != nil {
						t.Errorf("%s links to %s: %v", path, target, err)
					}
				}
			}
		}
		if anchor != "" && !strings.Contains(pages[path], ` id="`+anchor+`"`) {
			t.Errorf("%s links to %s, but that page has no such heading", from, to)
		}
	}
	if len(pages) < 50 {
		t.Errorf("only %d pages and pictures were reached", len(pages))
	}
}

func TestTheManualServesNothingElse(t *testing.T) {
	for _, path := range []string{"/docs/docs.go", "/docs/images/", "/docs/images/manual", "/docs/index.md", "/docs/%2e%2e/README"} {
		if w := get(t, idleConsole(), path); w.Code == http.StatusOK {
			t.Errorf("%s is served", path)
		}
	}
}
