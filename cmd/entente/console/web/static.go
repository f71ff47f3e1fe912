package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"time"
)

//go:embed static
var staticFiles embed.FS

//go:embed *.html
var templateFiles embed.FS

// styleSheet is the path under which the kit's styles and those of all pages are served together.
const styleSheet = "static/console.css"

// Static serves the paths below /static/: /static/console.css, scripts, icons and the font.
func Static() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/")
		content, err := staticFiles.ReadFile(name)
		if err != nil {
			http.NotFound(w, r)
			return
		}
		if name == styleSheet {
			pages, _ := fs.Glob(staticFiles, "static/pages/*.css") // the pattern is valid
			for _, page := range pages {
				css, _ := staticFiles.ReadFile(page) // embedded files are readable
				content = append(content, css...)
			}
		}
		// Browsers revalidate, so that an upgrade takes effect at once.
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum256(content)))
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	})
}
