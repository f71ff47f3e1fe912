package simkit

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// RecordsPath is where a simulator with an Editor serves its web page. The query selects the record
// type: ?type=catalog.variant. RecordsPath+".json" returns the rows, with fields as in [FormatField].
const RecordsPath = PagePath + "records"

type editorPageData struct {
	Name     string
	Types    []RecordType
	Type     RecordType
	Rows     []textRow // newest first
	Selected textRow   // has no key if the form creates a record
	Examples map[string]string
}

// textRow is a Row with formatted fields.
type textRow struct {
	Key    connectors.Key    `json:"key"`
	Fields map[string]string `json:"fields"`
}

// String returns the name of the type on the web page: "catalog.variant".
func (t RecordType) String() string { return t.Pact + "." + t.Record }

func (s *Server) handleEditorPage() {
	s.mux.HandleFunc("GET "+RecordsPath, s.withType(s.showEditorPage))
	s.mux.HandleFunc("GET "+RecordsPath+".json", s.withType(func(w http.ResponseWriter, _ *http.Request, e Editor, t RecordType) {
		WriteJSON(w, http.StatusOK, textRows(e, t))
	}))
	s.mux.Handle("POST "+RecordsPath, http.NewCrossOriginProtection().Handler(s.withType(submitRow)))
}

// withType calls h under the lock, with the record type that the request names, or else the first.
func (s *Server) withType(h func(http.ResponseWriter, *http.Request, Editor, RecordType)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		name := r.FormValue("type") // reads the body before the lock is taken
		s.Edit(func(e Editor) {
			types := e.Types()
			i := slices.IndexFunc(types, func(t RecordType) bool { return name == "" || t.String() == name })
			if i < 0 {
				http.Error(w, fmt.Sprintf("no record type %q; choose from %v", name, types), http.StatusNotFound)
				return
			}
			h(w, r, e, types[i])
		})
	}
}

func textRows(e Editor, t RecordType) []textRow {
	rows := []textRow{}
	for _, row := range e.Rows(t.Pact, t.Record) {
		fields := map[string]string{}
		for name, v := range row.Fields {
			fields[name] = FormatField(name, v)
		}
		rows = append(rows, textRow{row.Key, fields})
	}
	return rows
}

func (s *Server) showEditorPage(w http.ResponseWriter, r *http.Request, e Editor, t RecordType) {
	data := editorPageData{Name: s.Definition.Name, Types: e.Types(), Type: t, Rows: textRows(e, t), Examples: map[string]string{}}
	slices.Reverse(data.Rows)
	data.Selected = lists.Find(data.Rows, func(row textRow) bool { return string(row.Key) == r.FormValue("key") })
	data.Rows = Window(data.Rows, 0, maxPageTickets)
	for _, name := range t.Fields {
		data.Examples[name] = syntaxOf(name).example
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_ = templates.ExecuteTemplate(w, "editor_page.html", data) // the client may be gone
}

// submitRow creates a record, or edits the one named by "key". As in FormFields, a field that equals
// "was.FIELD" is left alone.
func submitRow(w http.ResponseWriter, r *http.Request, e Editor, t RecordType) {
	key, fields := connectors.Key(r.PostFormValue("key")), Values{}
	changed := changedFields(r, t.Fields...)
	var err error
	for _, name := range t.Fields {
		if text, ok := changed[name]; ok && err == nil {
			fields[name], err = ParseField(name, text)
		}
	}
	switch {
	case err != nil:
	case key == "":
		key, err = e.CreateRow(t.Pact, t.Record, fields)
	case len(fields) > 0:
		err = e.EditRow(t.Pact, t.Record, key, fields)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	http.Redirect(w, r, RecordsPath+"?"+url.Values{"type": {t.String()}, "key": {string(key)}}.Encode(), http.StatusSeeOther)
}
