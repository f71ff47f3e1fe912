package simkit

import (
	"embed"
	"errors"
	"html/template"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// PagePath is where a simulator serves its web page.
const PagePath = "/_sim/"

//go:embed *.html
var templateFiles embed.FS

var templates = template.Must(template.ParseFS(templateFiles, "*.html"))

// maxPageTickets limits the list on the page.
const maxPageTickets = 200

type pageData struct {
	Name      string
	Tickets   []Ticket // newest first
	Selected  *Ticket
	Choices   map[string][]string
	Files     []File // of Selected
	HasFiles  bool
	HasNotes  bool
	HasPortal bool
	HasEditor bool
	// These are set for a Backlog. Type and Parent are those of Selected.
	Types  []string
	Type   string
	Parent connectors.Key
}

// A Backlog is a Tracker whose Create and Edit also take the fields "type" and "parent". A parent is a key, or "" for none.
type Backlog interface {
	// TicketTypes returns the names of the types, the usual one first.
	TicketTypes() []string
	Type(key connectors.Key) string
	Parent(key connectors.Key) connectors.Key
}

func (s *Server) handlePage() {
	s.mux.Handle("GET /{$}", http.RedirectHandler(PagePath, http.StatusFound))
	if s.HasEditor() {
		s.handleEditorPage()
	}
	if !s.HasTracker() {
		s.mux.Handle("GET "+PagePath+"{$}", http.RedirectHandler(RecordsPath, http.StatusFound))
		return
	}
	s.mux.HandleFunc("GET "+PagePath+"{$}", s.showPage)
	s.mux.HandleFunc("GET "+PagePath+"tickets.json", func(w http.ResponseWriter, _ *http.Request) {
		WriteJSON(w, http.StatusOK, s.Tickets())
	})
	s.mux.HandleFunc("GET "+PagePath+"file", s.serveFile)
	s.mux.Handle("POST "+PagePath+"{$}", http.NewCrossOriginProtection().Handler(http.HandlerFunc(s.submitPage)))
}

func (s *Server) showPage(w http.ResponseWriter, r *http.Request) {
	key, data := connectors.Key(r.FormValue("key")), pageData{Name: s.Definition.Name, HasEditor: s.HasEditor()}
	s.Use(func(t Tracker) {
		data.Tickets, data.Choices = t.Tickets(), t.Choices()
		_, data.HasNotes = t.(NoteTaker)
		_, data.HasPortal = t.(Portal)
		exists := slices.ContainsFunc(data.Tickets, func(t Ticket) bool { return t.Key == key })
		keeper, ok := t.(FileKeeper)
		if data.HasFiles = ok; ok && exists {
			data.Files = keeper.Files(key)
		}
		if backlog, ok := t.(Backlog); ok {
			if data.Types = backlog.TicketTypes(); exists {
				data.Type, data.Parent = backlog.Type(key), backlog.Parent(key)
			}
		}
	})
	slices.Reverse(data.Tickets)
	for i, t := range data.Tickets {
		if t.Key != key {
			continue
		}
		data.Selected = &data.Tickets[i]
		for name, values := range data.Choices { // a list without the current value would change it
			if current := t.Fields[name]; current != "" && !slices.Contains(values, current) {
				data.Choices[name] = append([]string{current}, values...)
			}
		}
	}
	data.Tickets = Window(data.Tickets, 0, maxPageTickets)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_ = templates.ExecuteTemplate(w, "page.html", data) // the client may be gone
}

// serveFile serves the file "name" of the ticket "key".
func (s *Server) serveFile(w http.ResponseWriter, r *http.Request) {
	var files []File
	key := connectors.Key(r.FormValue("key"))
	s.Use(func(t Tracker) {
		if keeper, ok := t.(FileKeeper); ok && slices.ContainsFunc(t.Tickets(), func(t Ticket) bool { return t.Key == key }) {
			files = keeper.Files(key)
		}
	})
	i := slices.IndexFunc(files, func(f File) bool { return f.Name == r.FormValue("name") })
	if i < 0 {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": files[i].Name}))
	Status(http.StatusOK, files[i].Content).ServeHTTP(w, r)
}

// formFile returns the file of a posted form, or nil if it has none.
func formFile(r *http.Request) (*File, error) {
	upload, header, err := r.FormFile("file")
	if errors.Is(err, http.ErrMissingFile) || errors.Is(err, http.ErrNotMultipart) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer upload.Close()
	content, err := io.ReadAll(upload)
	return &File{Name: header.Filename, Content: content, Internal: r.PostForm.Has("internal")}, err
}

// FormFields returns the fields for Tracker.Edit in a posted form. It omits a field that equals
// "was.FIELD", the value that the form was loaded with, so that a stale form does not undo a synced edit.
func FormFields(r *http.Request) map[string]string {
	return changedFields(r, "title", "description", "labels", "status", "priority", "assignee", "group", "type", "parent")
}

func changedFields(r *http.Request, names ...string) map[string]string {
	fields := map[string]string{}
	for _, name := range names {
		text := r.PostFormValue(name)
		unchanged := r.PostForm.Has("was."+name) && r.PostForm.Get("was."+name) == text
		if r.PostForm.Has(name) && !unchanged {
			fields[name] = text
		}
	}
	return fields
}

// submitPage creates a ticket, or edits the one named by "key" and adds "comment"
// to it, as an internal note if "internal" is set, or else as the customer if "customer" is set. It attaches "file" too,
// which "internal" also applies to.
func (s *Server) submitPage(w http.ResponseWriter, r *http.Request) {
	key, fields := connectors.Key(r.PostFormValue("key")), FormFields(r)
	file, err := formFile(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.Use(func(t Tracker) {
		switch {
		case key == "":
			key, err = t.Create(fields)
		case len(fields) > 0:
			err = t.Edit(key, fields)
		}
		if keeper, ok := t.(FileKeeper); err == nil && ok && file != nil {
			file.Origin = "http://" + r.Host
			err = keeper.AttachFile(key, *file)
		}
		if text := r.PostForm.Get("comment"); err == nil && text != "" {
			err = addComment(t, key, text, r.PostForm)
		}
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	http.Redirect(w, r, PagePath+"?key="+template.URLQueryEscaper(key), http.StatusSeeOther)
}

func addComment(t Tracker, key connectors.Key, text string, form url.Values) error {
	if !form.Has("internal") {
		if portal, ok := t.(Portal); ok && form.Has("customer") {
			return portal.CommentAsCustomer(key, text)
		}
		return t.Comment(key, text)
	}
	notes, ok := t.(NoteTaker)
	if !ok {
		return errors.New("this system has no internal notes")
	}
	return notes.Note(key, text)
}
