package mapping

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// review is the page with the impact of a draft or of a rollback.
type review struct {
	System, Title string
	// Draft is nil for a rollback to Version.
	Draft   *editor
	Version uint32
	// Done is the page to return to if the review did not begin in the editor. Then has the drafts of further systems.
	Done string
	Then []Draft
	// Saved has the titles of the systems that have the change already. Unfinished warns that others lack it.
	Saved      []string
	Unfinished string
	// Comparisons is empty in the answer to a poll, which needs only the plan.
	Comparisons   []*comparison
	before, after string
	Reason        string
	Applying      bool

	Plan *adminv1.Scan
	// State is the plan's, such as "running". It is "" if there is no plan.
	State   string
	Problem string
	// Busy means that another plan is running.
	Busy bool
}

// review starts a plan, shows its progress, or applies it, as the field "step" selects.
func (p *pages) review(r *http.Request, system string, form *web.Form) (web.Response, error) {
	ctx, step := r.Context(), form.Get("step")
	v := &review{System: system, Reason: form.Get("reason"), Applying: step == "apply" || step == "status" && form.Get("applying") != ""}
	if v.Then, v.Saved = readDrafts(form), form.Values["saved"]; web.IsLocalPath(form.Get("done")) {
		v.Done = form.Get("done")
	}
	if step == "leave" {
		_, _ = p.api.SetScanState(ctx, &adminv1.SetScanStateRequest{State: adminv1.Scan_STATE_CANCELED, Id: form.Get("plan")}) // a plan that is gone needs no canceling
		return web.RedirectWith(v.Done, web.ToneWarn, p.progress(ctx, v, "was not made")+"."), nil
	}
	if step == "status" { // before the draft is loaded, because applying it changes the file
		var err error
		if v.Plan, err = p.api.Scan(ctx, form.Get("plan")); err != nil {
			v.Problem = "The agent is unreachable or has checked another change since, so the result is unknown. Look at the history, or check again."
		}
		switch applied := v.Plan.GetState() == adminv1.Scan_STATE_APPLIED; {
		case applied && len(v.Then) > 0:
			return p.reviewDrafts(r, v.Then, append(v.Saved, p.locate(ctx, system).Title), v.Done, v.Reason)
		case applied && v.Done != "":
			return web.Redirect(v.Done, "Saved the change."), nil
		case applied:
			return web.Redirect(pathOf(system), fmt.Sprintf("Version %d is active. All records are now being compared with it.", v.Plan.Version)), nil
		case v.Done != "" && changesNothing(v.Plan):
			step, v.Applying = "apply", true
			form.Values.Set("impact", v.Plan.Hash)
		}
	}
	req, err := p.candidate(r, v, form)
	if err != nil {
		return nil, err
	}
	if step != "status" {
		if v.Draft != nil && v.Draft.check() != nil {
			return p.refuse(r, v, v.Draft.check()), nil
		}
		if v.Draft != nil && !v.Draft.Changed() {
			return p.refuse(r, v, errors.New("there are no changes to review")), nil
		}
		if req.Apply, req.Reason = v.Applying, v.Reason; req.Apply {
			if req.Hash = form.Get("impact"); req.Hash == "" { // the agent would apply it unconditionally
				return nil, adminrpc.Invalidf("review the change before you apply it")
			}
		}
		p.startPlan(r, v, req, step == "cancel")
	}
	return p.showReview(r, v)
}

// changesNothing reports whether a finished plan has seen every record, and leaves all as they are.
func changesNothing(plan *adminv1.Scan) bool {
	outcome := plan.GetOutcome()
	return plan.GetState() == adminv1.Scan_STATE_DONE && len(plan.Problems)+len(outcome.GetEffects())+len(outcome.GetWarnings()) == 0 &&
		outcome.GetBusy() == 0 && outcome.GetCounts().GetFailed() == 0
}

// progress says which systems have the change, and says missing about the reviewed system and those after it.
func (p *pages) progress(ctx context.Context, v *review, missing string) string {
	titles := []string{p.locate(ctx, v.System).Title}
	for _, d := range v.Then {
		titles = append(titles, p.locate(ctx, d.Mapping.System).Title)
	}
	text := "The change "
	if len(v.Saved) > 0 {
		text += "is saved in " + strings.Join(v.Saved, " and ") + ", but "
	}
	return text + missing + " in " + strings.Join(titles, " and ")
}

// refuse shows why a draft cannot be reviewed.
func (p *pages) refuse(r *http.Request, v *review, problem error) web.Response {
	if v.Done != "" {
		return web.RedirectError(v.Done, fmt.Errorf("%s: %w", p.progress(r.Context(), v, "was not made"), problem))
	}
	return p.show(r, v.Draft, problem)
}

// startPlan starts a plan, or with cancel stops the one that is in its way.
func (p *pages) startPlan(r *http.Request, v *review, req *adminv1.StartPlanRequest, cancel bool) {
	var err error
	if cancel {
		_, err = p.api.SetScanState(r.Context(), &adminv1.SetScanStateRequest{Name: v.System, Kind: adminv1.Scan_KIND_PLAN, State: adminv1.Scan_STATE_CANCELED})
	} else {
		var resp *adminv1.StartPlanResponse
		resp, err = p.api.StartPlan(r.Context(), req)
		v.Plan = resp.GetPlan()
	}
	if v.Busy = adminrpc.CodeOf(err) == "plan.running"; v.Busy {
		v.Problem = "Another change of this system is being checked, and the agent checks one at a time."
	} else if err != nil {
		v.Problem = web.ErrorText(err)
	}
}

func (p *pages) showReview(r *http.Request, v *review) (web.Response, error) {
	ctx := r.Context()
	if v.Title = p.locate(ctx, v.System).Title; v.Plan != nil {
		v.State = strings.ToLower(strings.TrimPrefix(v.Plan.State.String(), "STATE_"))
	}
	if v.State == "failed" {
		v.Problem = "Nothing was changed. " + v.Plan.ErrorMessage
	}
	if len(v.Saved)+len(v.Then) > 0 {
		v.Unfinished = p.progress(ctx, v, "is not yet in effect") + ". Each system is checked and applied separately, so you may have to confirm each. " +
			"If you leave this page earlier, the rest of the change is lost."
	}
	page := p.views.Page("review.html", "Review the change", v)
	if r.Header.Get("HX-Request") != "" {
		return page, nil
	}
	first, err := p.compare(ctx, v.System, v.before, v.after)
	if err != nil {
		return nil, err
	}
	first.Title, v.Comparisons = v.Title, []*comparison{first}
	for _, d := range v.Then {
		file, err := p.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: d.Mapping.System})
		if err != nil {
			return nil, err
		}
		next, err := p.compare(ctx, d.Mapping.System, file.FileSource, d.Source)
		if err != nil {
			return nil, err
		}
		next.Title, v.Comparisons = p.locate(ctx, d.Mapping.System).Title, append(v.Comparisons, next)
	}
	return page, nil
}

// candidate reads the draft or the version to review into v, and returns the request for its plan.
func (p *pages) candidate(r *http.Request, v *review, form *web.Form) (_ *adminv1.StartPlanRequest, err error) {
	if !form.Values.Has("version") {
		if v.Draft, err = p.load(r, v.System, form); err != nil {
			return nil, err
		}
		v.before, v.after = v.Draft.FileSource, v.Draft.Source
		if !v.Draft.FileDiffers {
			return &adminv1.StartPlanRequest{System: v.System, Source: v.after, FileHash: v.Draft.Hash}, nil
		}
	}
	h, err := p.loadHistory(r, v.System, form.Get("version"))
	if err != nil {
		return nil, err
	}
	v.before = h.Active.GetSource()
	if v.Draft != nil {
		return &adminv1.StartPlanRequest{System: v.System, Source: v.after, FileHash: v.Draft.Hash}, nil
	}
	v.Version, v.after = h.Selected.GetNumber(), h.Selected.GetSource()
	return &adminv1.StartPlanRequest{System: v.System, Version: v.Version}, nil
}

// history is the page with the versions of a binding.
type history struct {
	System   string
	Versions []*adminv1.BindingVersion // newest first
	// Previous is the version before Selected. Each may be nil.
	Active, Selected, Previous *adminv1.BindingVersion
	Comparison                 *comparison // of Previous and Selected
	ReadOnly                   string      // as in adminv1.Mapping
}

// loadHistory selects the version with the given number, or the active one if that is "".
func (p *pages) loadHistory(r *http.Request, system, number string) (*history, error) {
	all, err := p.api.Bindings(r.Context())
	if err != nil {
		return nil, err
	}
	h := &history{System: system}
	h.Versions = slices.DeleteFunc(all, func(v *adminv1.BindingVersion) bool { return v.System != h.System })
	for i, v := range h.Versions {
		if v.Active {
			h.Active = v
		}
		if number == strconv.FormatUint(uint64(v.Number), 10) || number == "" && v.Active {
			if h.Selected = v; i > 0 {
				h.Previous = h.Versions[i-1]
			}
		}
	}
	if number != "" && h.Selected == nil {
		return nil, web.NotFoundf("the mapping of %s has no version %s", h.System, number)
	}
	slices.Reverse(h.Versions)
	return h, nil
}

func (p *pages) history(r *http.Request) (web.Response, error) {
	h, err := p.loadHistory(r, r.PathValue("system"), r.URL.Query().Get("version"))
	if err != nil {
		return nil, err
	}
	if h.Previous != nil {
		if h.Comparison, err = p.compare(r.Context(), h.System, h.Previous.Source, h.Selected.Source); err != nil {
			return nil, err
		}
	}
	all, err := p.api.ListMappings(r.Context(), &adminv1.ListMappingsRequest{})
	if err != nil {
		return nil, err
	}
	for _, m := range all.Mappings {
		if m.System == h.System {
			h.ReadOnly = m.ReadOnly
		}
	}
	return p.views.Page("history.html", "History of "+p.locate(r.Context(), h.System).Title, h), nil
}
