package mapping

import (
	"net/http"
	"net/url"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Saver saves the drafts of another section's form.
type Saver struct{ pages *pages }

// NewSaver returns a saver. The pages of [Register] continue its reviews.
func NewSaver(site *web.Site, api *admin.API) *Saver { return &Saver{newPages(site, api)} }

// Draft is a changed binding.
type Draft struct {
	Mapping *adminv1.Mapping
	// Hash is that of the file that Source started from.
	Source, Hash string
}

// Save saves drafts, and then leads to the page done. Those of systems that have started are planned one after the
// other, and the user confirms each one that alters existing records.
func (s *Saver) Save(r *http.Request, drafts []Draft, done string) (web.Response, error) {
	var planned []Draft
	var saved []string
	for _, d := range drafts {
		if d.Mapping.NeedsPlan {
			planned = append(planned, d)
			continue
		}
		if _, err := s.pages.api.SaveDraft(r.Context(), &adminv1.SaveDraftRequest{System: d.Mapping.System, Source: d.Source, FileHash: d.Hash}); err != nil {
			return nil, err
		}
		saved = append(saved, s.pages.locate(r.Context(), d.Mapping.System).Title)
	}
	if len(planned) == 0 {
		return web.Redirect(done, "Saved the change."), nil
	}
	return s.pages.reviewDrafts(r, planned, saved, done, "")
}

// reviewDrafts begins the review of the first draft, whose form carries the others, and the titles of the systems
// that have the change already.
func (p *pages) reviewDrafts(r *http.Request, drafts []Draft, saved []string, done, reason string) (web.Response, error) {
	values := url.Values{"source": {drafts[0].Source}, "hash": {drafts[0].Hash}, "saved": saved, "done": {done}, "reason": {reason}}
	for _, d := range drafts[1:] {
		values.Add("then.system", d.Mapping.System)
		values.Add("then.source", d.Source)
		values.Add("then.hash", d.Hash)
	}
	return p.review(r, drafts[0].Mapping.System, &web.Form{Values: values})
}

// readDrafts returns the further drafts that the form of a review carries.
func readDrafts(form *web.Form) (drafts []Draft) {
	systems, sources, hashes := form.Values["then.system"], form.Values["then.source"], form.Values["then.hash"]
	for i := range min(len(systems), len(sources), len(hashes)) {
		drafts = append(drafts, Draft{Mapping: &adminv1.Mapping{System: systems[i]}, Source: sources[i], Hash: hashes[i]})
	}
	return drafts
}
