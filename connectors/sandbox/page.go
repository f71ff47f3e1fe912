package sandbox

import (
	"embed"
	"html/template"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

//go:embed page.html style.css
var assets embed.FS

func (s *Server) routePage(mux *http.ServeMux) {
	p := &page{s: s, view: template.Must(template.New("").Funcs(template.FuncMap{"show": show}).ParseFS(assets, "page.html"))}
	mux.HandleFunc("GET /{$}", p.list)
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, assets, "style.css") })
	mux.HandleFunc("POST /tickets", p.create)
	mux.HandleFunc("GET /tickets/{key}", p.ticket)
	mux.HandleFunc("POST /tickets/{key}", p.edit)
	mux.HandleFunc("POST /tickets/{key}/comments", p.comment)
	mux.HandleFunc("POST /tickets/{key}/attachments", p.attach)
	mux.HandleFunc("GET /tickets/{key}/attachments/{file}", p.download)
	mux.HandleFunc("POST /tickets/{key}/delete", p.remove)
}

// page serves the web interface, which works without scripts.
type page struct {
	s    *Server
	view *template.Template
}

// viewData is the data of all templates.
type viewData struct {
	Company, System string
	Users           []string
	Form            []input
	Tickets         []row
	Ticket          *connectors.Record
	Title           string
	Problem         string
}

type row struct {
	Key, Number, Title, Status, Priority, Updated string
}

type input struct {
	connectors.FieldSchema
	Value string
}

// Long reports whether the field needs a text area.
func (i input) Long() bool { return i.Kind == connectors.FieldRichText }

func show(v value.Value) string {
	switch v.Kind() {
	case value.KindNull:
		return ""
	case value.KindText:
		return v.AsText()
	case value.KindList:
		parts := make([]string, v.Len())
		for i := range parts {
			parts[i] = v.At(i).AsText()
		}
		return strings.Join(parts, ", ")
	}
	return v.String()
}

func (p *page) data() viewData {
	return viewData{Company: p.s.cfg.Company, System: p.s.cfg.Vocabulary.Name, Users: p.s.cfg.Users}
}

// form returns an input for each field, starting with the title.
func (p *page) form(fields map[string]value.Value) []input {
	var inputs []input
	for _, f := range p.s.cfg.Vocabulary.Fields {
		i := input{f, show(fields[f.Name])}
		if i.Values != nil && i.Value != "" && !slices.Contains(i.Values, i.Value) { // keep the current value selectable
			i.Values = append(slices.Clone(i.Values), i.Value)
		}
		if f.Name == p.s.cfg.Vocabulary.Title {
			inputs = slices.Insert(inputs, 0, i)
		} else {
			inputs = append(inputs, i)
		}
	}
	return inputs
}

func (p *page) render(w http.ResponseWriter, status int, name string, d viewData) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_ = p.view.ExecuteTemplate(w, name, d) // fails only if the client is gone
}

func (p *page) list(w http.ResponseWriter, _ *http.Request) {
	p.renderList(w, http.StatusOK, p.s.withDefaults(nil), "")
}

func (p *page) renderList(w http.ResponseWriter, status int, fields map[string]value.Value, problem string) {
	d := p.data()
	d.Form, d.Problem = p.form(fields), problem
	for _, key := range slices.Backward(p.s.system.Keys()) {
		rec, _ := p.s.system.Get(key)
		d.Tickets = append(d.Tickets, row{
			Key: string(key), Number: rec.Number, Title: show(rec.Fields[p.s.cfg.Vocabulary.Title]),
			Status: show(rec.Fields["status"]), Priority: show(rec.Fields["priority"]), Updated: rec.Updated.Format("15:04:05"),
		})
	}
	p.render(w, status, "list", d)
}

func (p *page) ticket(w http.ResponseWriter, r *http.Request) {
	p.renderTicket(w, r, http.StatusOK, nil, "")
}

// renderTicket shows a ticket. If submitted is not nil, it fills the form instead of
// the stored fields.
func (p *page) renderTicket(w http.ResponseWriter, r *http.Request, status int, submitted map[string]value.Value, problem string) {
	d := p.data()
	rec, ok := p.s.system.Get(connectors.Key(r.PathValue("key")))
	if !ok {
		d.Problem = "There is no such ticket."
		p.render(w, http.StatusNotFound, "problem", d)
		return
	}
	d.Ticket, d.Problem, d.Title = &rec, problem, show(rec.Fields[p.s.cfg.Vocabulary.Title])
	d.Form = p.form(rec.Fields)
	if submitted != nil {
		d.Form = p.form(submitted)
	}
	p.render(w, status, "ticket", d)
}

// formFields returns the submitted fields, with LF line endings.
func (p *page) formFields(r *http.Request) map[string]value.Value {
	fields := map[string]value.Value{}
	for _, f := range p.s.cfg.Vocabulary.Fields {
		if !r.PostForm.Has("f-" + f.Name) {
			continue
		}
		text := strings.ReplaceAll(r.PostForm.Get("f-"+f.Name), "\r\n", "\n")
		switch {
		case f.Kind == connectors.FieldSet, f.Kind == connectors.FieldRefs:
			fields[f.Name] = splitSet(text)
		case text == "":
			fields[f.Name] = value.Null()
		default:
			fields[f.Name] = value.Text(text)
		}
	}
	return fields
}

// splitSet parses comma-separated elements. It returns null if there are none.
func splitSet(text string) value.Value {
	var labels []value.Value
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			labels = append(labels, value.Text(part))
		}
	}
	if labels == nil {
		return value.Null()
	}
	return value.List(labels...)
}

// write performs a write as the user chosen in the form.
func (p *page) write(r *http.Request, w connectors.Write) (connectors.Receipt, error) {
	user := r.PostForm.Get("as")
	if !slices.Contains(p.s.cfg.Users, user) {
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, Op: "write", Message: "choose a user"}
	}
	return p.s.system.ConnectorOf(user).WriteOne(r.Context(), w)
}

// parse parses the form. If it fails, it responds with an error and returns false.
func (p *page) parse(w http.ResponseWriter, r *http.Request) bool {
	if err := r.ParseForm(); err != nil {
		p.rejectForm(w)
		return false
	}
	return true
}

func (p *page) rejectForm(w http.ResponseWriter) {
	d := p.data()
	d.Problem = "The form is too large or malformed."
	p.render(w, http.StatusBadRequest, "problem", d)
}

func (p *page) create(w http.ResponseWriter, r *http.Request) {
	if !p.parse(w, r) {
		return
	}
	fields := p.formFields(r)
	receipt, err := p.write(r, connectors.Write{Kind: connectors.WriteCreate, Fields: fields})
	if err != nil {
		status, e := httpStatus(err)
		p.renderList(w, status, fields, userMessage(e))
		return
	}
	http.Redirect(w, r, "/tickets/"+string(receipt.Key), http.StatusSeeOther)
}

func (p *page) edit(w http.ResponseWriter, r *http.Request) {
	if !p.parse(w, r) {
		return
	}
	// Write only the changed fields, to preserve concurrent edits of the others.
	fields := p.formFields(r)
	rec, _ := p.s.system.Get(connectors.Key(r.PathValue("key")))
	changed := map[string]value.Value{}
	for name, v := range fields {
		if old := rec.Fields[name]; show(v) != strings.ReplaceAll(show(old), "\r\n", "\n") {
			changed[name] = v
		}
	}
	if len(changed) > 0 {
		_, err := p.write(r, connectors.Write{
			Kind: connectors.WriteUpdate, Key: rec.Key,
			IfRevision: r.PostForm.Get("revision"), Fields: changed,
		})
		if err != nil {
			status, e := httpStatus(err)
			p.renderTicket(w, r, status, fields, userMessage(e))
			return
		}
	}
	p.redirectToTicket(w, r)
}

func (p *page) comment(w http.ResponseWriter, r *http.Request) {
	if !p.parse(w, r) {
		return
	}
	body := strings.ReplaceAll(r.PostForm.Get("body"), "\r\n", "\n")
	p.writeAndRedirect(w, r, connectors.Write{
		Kind: connectors.WriteAddEntry, Collection: connectors.Comments,
		Entry: connectors.EntryInput{Body: body, Internal: r.PostForm.Get("internal") != ""},
	})
}

func (p *page) remove(w http.ResponseWriter, r *http.Request) {
	if p.parse(w, r) {
		p.writeAndRedirect(w, r, connectors.Write{Kind: connectors.WriteDelete})
	}
}

func (p *page) writeAndRedirect(w http.ResponseWriter, r *http.Request, write connectors.Write) {
	write.Key = connectors.Key(r.PathValue("key"))
	if _, err := p.write(r, write); err != nil {
		status, e := httpStatus(err)
		p.renderTicket(w, r, status, nil, userMessage(e))
		return
	}
	p.redirectToTicket(w, r)
}

func (p *page) redirectToTicket(w http.ResponseWriter, r *http.Request) {
	http.Redirect(w, r, "/tickets/"+r.PathValue("key"), http.StatusSeeOther)
}

// userMessage describes an error for the web page.
func userMessage(e *connectors.Error) string {
	switch {
	case e.Class == connectors.ClassConflict:
		return "Not saved: the ticket changed while you were editing it. Your input is shown below. Compare it with the history and save again."
	case e.Field != "":
		return "Not saved: " + e.Field + ": " + e.Message + "."
	}
	return "Not saved: " + e.Message + "."
}
