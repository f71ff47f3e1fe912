package mapping

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// wasPrefix begins the name of the hidden field that has the value with which a control was shown.
const wasPrefix = "was:"

// editor is the state of the editor's page.
type editor struct {
	*adminv1.EditDraftResponse
	// Hash is that of the file that the draft started from.
	Hash string
	// Back is the page to return to, which is the preview during a setup, or "".
	Back     string
	Place    place
	ReadOnly bool

	// The view, which the form carries. An action "NAME=VALUE" sets one of these.
	Tab, Mode, Way string
	Record         string
	// NewValue is the local field whose value for new records the user is about to enter.
	NewValue string
	// scopes has the choices for the keys of a route's scope that the system can list.
	scopes map[string][]web.Option

	// Chosen has the incoming values that the user has chosen for the preview, by field.
	Chosen map[string]string
}

// Outdated reports whether the file has changed since the draft began.
func (e *editor) Outdated() bool { return e.Hash != e.FileHash }

// Changed reports whether the draft differs from the running binding.
func (e *editor) Changed() bool { return e.Source != e.FileSource || e.FileDiffers }

// editName returns the name of the control that makes an edit.
func editName(kind adminv1.DraftEdit_Kind, key string) string {
	return fmt.Sprintf("%d/%s", kind, url.PathEscape(key))
}

// changed reports whether the user has changed a control. A disabled one is not submitted.
func changed(form *web.Form, name string) bool {
	return form.Values.Has(name) && form.Values.Get(name) != form.Values.Get(wasPrefix+name)
}

// readEdits returns the edits that a form's controls and buttons ask for.
func readEdits(form *web.Form) (edits []*adminv1.DraftEdit) {
	for _, name := range lists.SortedKeys(form.Values) {
		number, escaped, isEdit := strings.Cut(name, "/")
		kind, err := strconv.ParseInt(number, 10, 32)
		if err != nil || !isEdit || !changed(form, name) {
			continue
		}
		key, _ := url.PathUnescape(escaped) // the agent rejects an empty name
		edits = append(edits, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_Kind(kind), Key: strings.ToValidUTF8(key, ""), Value: form.Values.Get(name)})
	}
	if trigger, edited := readTrigger(form, matchPrefix); edited {
		edits = append(edits, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_CONDITIONS, Trigger: trigger})
	}
	if trigger, edited := readTrigger(form, acceptPrefix); edited {
		edits = append(edits, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ACCEPT, Trigger: trigger})
	}
	if isEdited(form, routePrefix) {
		edits = append(edits, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ROUTES, Routes: readRoutes(form)})
	}
	if isEdited(form, notePrefix) {
		edits = append(edits, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_NOTES, Notes: readNotes(form)})
	}
	return edits
}

// isEdited reports whether the user has changed a control, or removed an item, whose name has a prefix.
func isEdited(form *web.Form, prefix string) bool {
	for name := range form.Values {
		if strings.HasPrefix(name, prefix) && changed(form, name) {
			return true
		}
	}
	return slices.ContainsFunc(form.Values["action"], func(action string) bool { return strings.HasPrefix(action, "remove="+prefix) })
}

func isRemoved(form *web.Form, item string) bool { return form.Has("action", "remove="+item) }

// load applies the edits of a form to its draft, or starts a draft.
func (p *pages) load(r *web.Request) (*editor, error) {
	req := &adminv1.EditDraftRequest{System: r.PathValue("system")}
	e := &editor{Back: r.Back(""), Record: r.Get("record"), NewValue: r.Values.Get("new-value"), Chosen: map[string]string{}}
	if e.Place = p.locate(r, req.System); e.Place.Pending {
		e.Back = r.Back(e.Place.Path)
	}
	if r.Posted && r.Values.Has("source") {
		req.Source, req.Edits, e.Hash = new(r.Values.Get("source")), readEdits(r.Form), r.Get("hash")
	}
	for name, state := range map[string]*string{"tab": &e.Tab, "mode": &e.Mode, "way": &e.Way} {
		*state = r.Get(name)
		for _, action := range r.Values["action"] {
			if value, ok := strings.CutPrefix(action, name+"="); ok {
				*state = value
			}
		}
	}
	for name := range r.Values {
		if field, ok := strings.CutPrefix(name, "received."); ok && (changed(r.Form, name) || r.Has("chosen", field)) {
			e.Chosen[field] = r.Values.Get(name)
		}
	}
	if r.Query("field") == "" { // or else the page only redirects
		req.Preview = &adminv1.PreviewQuery{Record: e.Record, Received: e.Chosen}
	}
	var err error
	if e.EditDraftResponse, err = p.api.EditDraft(r.Ctx, req); err != nil {
		return nil, err
	}
	e.ReadOnly = !r.Admin || e.Mapping.ReadOnly != ""
	if req.Source == nil {
		e.Hash = e.FileHash
	}
	if e.Malformed {
		e.Tab = "yaml"
	}
	if !web.HasOption(e.Tabs(), e.Tab) {
		e.Tab = ""
	}
	if e.Trigger.GetCustom() {
		e.Mode = "expression"
	}
	return e, nil
}

func (p *pages) edit(r *web.Request) (web.Response, error) {
	p.api.CancelScans(r.Ctx, plansOf(r.Form)...) // the user may be back from a review
	e, err := p.load(r)
	if err != nil {
		return nil, err
	}
	if field := r.Query("field"); field != "" { // a hold or a record knows its system, but not its sync
		return web.Redirect(web.URL(display.SyncPath(e.Mapping.Pact)+"/fields/edit", "type", e.Mapping.RecordType, "field", field), ""), nil
	}
	return p.show(r, e, nil), nil
}

// show returns the editor, with problem above it unless that is nil.
func (p *pages) show(r *web.Request, e *editor, problem error) web.Response {
	if e.Tab == tabRoutes && !e.ReadOnly {
		e.scopes = p.listScopes(r.Ctx, e.Mapping)
	}
	form := &web.Form{}
	form.SetError(problem)
	return p.views.Page("editor.html", "Rules of "+e.Place.Title, e).WithForm(form)
}

// save begins the review of a draft.
func (p *pages) save(r *web.Request) (web.Response, error) {
	e, err := p.load(r)
	switch {
	case err != nil:
		return nil, err
	case len(e.RejectedEdits) > 0:
		return p.show(r, e, errors.New("nothing was saved. Correct the marked problems, and try again")), nil
	case !e.Changed() && e.Mapping.NeedsPlan:
		return p.show(r, e, errors.New("there are no changes to review")), nil
	}
	change := &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{System: e.Mapping.System, Source: &e.Source, FileHash: e.Hash}}}
	response, err := p.startReview(r, &review{Change: change, Done: e.Back, Tab: e.Tab})
	if err != nil {
		return p.show(r, e, err), nil
	}
	return response, nil
}
