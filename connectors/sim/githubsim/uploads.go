package githubsim

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Upload stores what a user drops into a text, and returns the path of its address. name is "" for an image.
// https://docs.github.com/get-started/writing-on-github/working-with-advanced-formatting/attaching-files
func (g *GitHub) Upload(name string, content []byte) string {
	path := fmt.Sprintf("/user-attachments/assets/00000000-0000-4000-8000-%012x", g.nextID())
	if name != "" {
		path = fmt.Sprintf("/user-attachments/files/%d/%s", g.nextID(), name)
	}
	g.uploads[path] = content
	return path
}

// routeUploads serves the uploads as those of a private repository: to a classic token, which the sync
// account's token stands for, or by a signed address.
func (g *GitHub) routeUploads() {
	serve := func(w http.ResponseWriter, r *http.Request, path string, allowed bool) {
		if content, ok := g.uploads[path]; ok && allowed {
			_, _ = w.Write(content) // the client may be gone
		} else {
			http.NotFound(w, r)
		}
	}
	g.server.Handle("GET /user-attachments/", simkit.KindRead, func(w http.ResponseWriter, r *http.Request) {
		u := g.authenticate(r)
		serve(w, r, r.URL.Path, u != nil && !u.bot)
	})
	g.server.Handle("GET /private-user-images/{name}", simkit.KindRead, func(w http.ResponseWriter, r *http.Request) {
		id := strings.TrimSuffix(r.PathValue("name"), ".png")
		serve(w, r, "/user-attachments/assets/"+id, r.URL.Query().Get("jwt") == "signed-"+id && r.Header.Get("Authorization") == "")
	})
}

var uploadedImage = regexp.MustCompile(`/user-attachments/assets/([0-9a-f-]{36})`)

// withHTML adds body_html to an issue or a comment if the request asks for it. Only images are rendered.
func (c *call) withHTML(o object, body string) object {
	if strings.Contains(c.Header.Get("Accept"), "full+json") {
		rendered := "<p>" + html.EscapeString(body) + "</p>"
		for _, m := range uploadedImage.FindAllStringSubmatch(body, -1) {
			rendered += fmt.Sprintf(`<img alt="Image" src="%s/private-user-images/%s.png?jwt=signed-%[2]s">`, c.web, m[1])
		}
		o["body_html"] = rendered
	}
	return o
}
