package sandbox

import (
	"cmp"
	"io"
	"mime"
	"net/http"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// maxFileBytes limits one file, because all files are kept in memory.
const maxFileBytes = 64 << 20

func (s *Server) postAttachment(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength < 0 || r.ContentLength > maxFileBytes {
		respondError(w, http.StatusRequestEntityTooLarge, connectors.ClassInvalid, "", "a file needs a Content-Length of at most "+strconv.Itoa(maxFileBytes)+" bytes")
		return
	}
	q := r.URL.Query()
	s.write(w, r, connectors.Write{
		Kind: connectors.WriteAddEntry, Collection: connectors.Attachments, Key: connectors.Key(r.PathValue("key")), Correlation: q.Get("correlation"),
		Entry: connectors.EntryInput{
			Name: q.Get("name"), Media: r.Header.Get("Content-Type"), Bytes: r.ContentLength,
			Internal: q.Get("internal") == "true", Content: r.Body,
		},
	})
}

// serveFile sends every file as a download, so that a browser never renders it.
func (s *Server) serveFile(w http.ResponseWriter, r *http.Request, c *memory.Connector) {
	key, id := connectors.Key(r.PathValue("key")), r.PathValue("file")
	content, err := c.Download(r.Context(), key, id)
	if err != nil {
		respondStoreError(w, err)
		return
	}
	defer content.Close()
	rec, _ := s.system.Get(key)
	h := w.Header()
	for _, a := range rec.Attachments() {
		if a.Key == id {
			h.Set("Content-Disposition", cmp.Or(mime.FormatMediaType("attachment", map[string]string{"filename": a.Name}), "attachment"))
			h.Set("Content-Length", strconv.FormatInt(a.Bytes, 10))
		}
	}
	h.Set("Content-Type", "application/octet-stream")
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = io.Copy(w, content) // fails only if the client is gone
}

// attach handles the upload form of the web page.
func (p *page) attach(w http.ResponseWriter, r *http.Request) {
	const inMemory = 1 << 20
	if err := r.ParseMultipartForm(inMemory); err != nil {
		p.rejectForm(w)
		return
	}
	defer func() { _ = r.MultipartForm.RemoveAll() }() // leftovers are in the OS's temporary directory
	content, header, err := r.FormFile("file")
	if err != nil {
		p.renderTicket(w, r, http.StatusUnprocessableEntity, nil, "Not saved: choose a file.")
		return
	}
	defer content.Close()
	p.writeAndRedirect(w, r, connectors.Write{Kind: connectors.WriteAddEntry, Collection: connectors.Attachments, Entry: connectors.EntryInput{
		Name: header.Filename, Media: header.Header.Get("Content-Type"), Bytes: header.Size,
		Internal: r.PostForm.Get("internal") != "", Content: content,
	}})
}

func (p *page) download(w http.ResponseWriter, r *http.Request) {
	p.s.serveFile(w, r, p.s.system.ConnectorOf(p.s.cfg.Users[0]))
}
