package mapping

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// review is the page with the effect of a change on the records. It stores nothing: its form carries the change, and
// the IDs of its plans.
type review struct {
	Change *adminv1.SyncChange
	// Done is the page to return to if the review did not begin in the editor, whose tab is Tab.
	Done, Tab string
	// Version is the number of the version to roll back to, or "".
	Version string

	// Comparisons is empty in the answer to a poll, which needs only the plans.
	Comparisons []*comparison
	Plans       []*adminv1.Scan
	Titles      map[string]string // by system
	Problem     string
	// Busy means that another plan is running.
	Busy bool
	// Partial means that the plans do not show all that changes; see editForm.PairsNewField. The user must then confirm.
	Partial bool
	// Faults says what goes wrong without the change. It is set only before the first check of corrected rules.
	Faults []string
}

// First returns the edit of the system under whose address the review is.
func (v *review) First() *adminv1.BindingEdit { return v.Change.Bindings[0] }

// Encoded returns the change for the form.
func (v *review) Encoded() (string, error) {
	encoded, err := protojson.Marshal(v.Change)
	return string(encoded), err
}

// State returns "running" or "done", or "" if a plan has no result.
func (v *review) State() string {
	state := ""
	for _, plan := range v.Plans {
		switch plan.State {
		case adminv1.Scan_STATE_RUNNING:
			state = "running"
		case adminv1.Scan_STATE_DONE:
			state = cmp.Or(state, "done")
		default:
			return ""
		}
	}
	return state
}

// Impact returns what the user confirms.
func (v *review) Impact() string { return display.PlanHashes(v.Plans) }

func plansOf(form *web.Form) (plans []*adminv1.Scan) {
	for _, id := range form.Values["plan"] {
		plans = append(plans, &adminv1.Scan{Id: id})
	}
	return plans
}

// startReview proposes a change, and applies it at once if it needs no plan.
func (p *pages) startReview(r *web.Request, v *review) (web.Response, error) {
	v.Change.Plan = true
	proposal, err := p.api.ProposeChange(r.Ctx, v.Change)
	if v.Busy = adminrpc.CodeOf(err) == "plan.running"; v.Busy {
		v.Problem = "Another change of this system is being checked, and only one can be at a time."
		return p.showReview(r, v), nil
	}
	if err != nil {
		return nil, err
	}
	if v.Change.Revision, v.Plans = proposal.Revision, proposal.Plans; len(v.Plans) == 0 {
		return p.apply(r, v)
	}
	return p.showComparisons(r, v, proposal)
}

// showCorrections shows the corrected rules of a sync. Its button begins their review.
func (p *pages) showCorrections(r *web.Request) (web.Response, error) {
	sync := r.PathValue("sync")
	proposal, err := p.api.ProposeChange(r.Ctx, &adminv1.SyncChange{Pact: sync, Correct: true})
	if err != nil {
		return nil, err
	}
	if len(proposal.Bindings) == 0 {
		return web.Redirect(display.SyncPath(sync), "The rules need no correction."), nil
	}
	v := &review{Change: &adminv1.SyncChange{Pact: sync}, Done: display.SyncPath(sync), Faults: proposal.Notes}
	for _, b := range proposal.Bindings {
		v.Change.Bindings = append(v.Change.Bindings, &adminv1.BindingEdit{System: b.Name, Source: new(b.After)})
	}
	return p.showComparisons(r, v, proposal)
}

// showComparisons shows the review with the rules before and after a proposal.
func (p *pages) showComparisons(r *web.Request, v *review, proposal *adminv1.Proposal) (web.Response, error) {
	for _, b := range proposal.Bindings {
		h, err := p.loadHistory(r, b.Name, "")
		if err != nil {
			return nil, err
		}
		if b.Before == b.After { // the change is in the file already
			b.Before = h.Active.GetSource()
		}
		c, err := p.compare(r.Ctx, b.Name, b.Before, b.After)
		if err != nil {
			return nil, err
		}
		c.Title, v.Comparisons = p.locate(r, b.Name).Title, append(v.Comparisons, c)
	}
	return p.showReview(r, v), nil
}

func (p *pages) apply(r *web.Request, v *review) (web.Response, error) {
	v.Change.Confirmed = v.Impact()
	if _, err := p.api.ApplyChange(r.Ctx, v.Change); err != nil {
		return nil, err
	}
	return web.Redirect(cmp.Or(v.Done, pathOf(v.First().System)), "Saved the change."), nil
}

// continueReview does what the field "step" selects.
func (p *pages) continueReview(r *web.Request) (web.Response, error) {
	v := &review{Change: &adminv1.SyncChange{}, Tab: r.Get("tab"), Version: r.Get("version"), Plans: plansOf(r.Form), Partial: r.Get("partial") != ""}
	if protojson.Unmarshal([]byte(r.Get("change")), v.Change) != nil || len(v.Change.Bindings) == 0 {
		return nil, adminrpc.Invalidf("review the change before you apply it")
	}
	if web.IsLocalPath(r.Get("done")) {
		v.Done = r.Get("done")
	}
	next := p.startReview
	switch r.Get("step") {
	case "leave":
		p.api.CancelScans(r.Ctx, v.Plans...)
		return web.RedirectWith(cmp.Or(v.Done, pathOf(v.First().System)), web.ToneWarn, "The change was not made."), nil
	case "status":
		next = p.pollReview
	case "apply": // the plans run again, because the records may have changed
		v.Change.Confirmed, v.Change.Reason = r.Get("impact"), r.Get("reason")
	case "cancel":
		for _, e := range v.Change.Bindings { // not each has a running plan
			_, _ = p.api.SetScanState(r.Ctx, &adminv1.SetScanStateRequest{Name: e.System, Kind: adminv1.Scan_KIND_PLAN, State: adminv1.Scan_STATE_CANCELED})
		}
	}
	response, err := next(r, v)
	if err != nil {
		p.api.CancelScans(r.Ctx, v.Plans...)
		v.Plans, v.Problem = nil, web.ErrorText(err)
		return p.showReview(r, v), nil
	}
	return response, nil
}

// pollReview applies the change once its plans have the confirmed effect. A form of a field needs no confirmation
// unless records change.
func (p *pages) pollReview(r *web.Request, v *review) (web.Response, error) {
	for i := range v.Plans {
		plan, err := p.api.Scan(r.Ctx, v.Plans[i].Id)
		if err != nil {
			return nil, fmt.Errorf("nothing was changed, because the result of the check is unknown: %w", err)
		}
		if v.Plans[i] = plan; plan.State == adminv1.Scan_STATE_FAILED {
			return nil, errors.New("nothing was changed: " + plan.ErrorMessage)
		}
	}
	if v.State() == "done" && (v.Change.Confirmed == v.Impact() || v.Done != "" && !v.Partial && !slices.ContainsFunc(v.Plans, display.NeedsConfirmation)) {
		return p.apply(r, v)
	}
	return p.showReview(r, v), nil
}

func (p *pages) showReview(r *web.Request, v *review) web.Response {
	v.Titles = map[string]string{}
	for _, e := range v.Change.Bindings {
		v.Titles[e.System] = p.locate(r, e.System).Title
	}
	return p.views.Page("review.html", "Review the change", v)
}

// rollBack begins the review of an earlier version.
func (p *pages) rollBack(r *web.Request) (web.Response, error) {
	h, err := p.loadHistory(r, r.PathValue("system"), r.PostFormValue("version"))
	if err != nil {
		return nil, err
	}
	change := &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{System: h.System, Source: new(h.Selected.GetSource())}}}
	return p.startReview(r, &review{Change: change, Version: r.PostFormValue("version")})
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
func (p *pages) loadHistory(r *web.Request, system, number string) (*history, error) {
	all, err := p.api.Bindings(r.Ctx)
	if err != nil {
		return nil, err
	}
	h := &history{System: system, Versions: lists.FilterBy(all, (*adminv1.BindingVersion).GetSystem, system)}
	for i, v := range h.Versions {
		if v.Active {
			h.Active = v
		}
		if number == fmt.Sprint(v.Number) || number == "" && v.Active {
			if h.Selected = v; i > 0 {
				h.Previous = h.Versions[i-1]
			}
		}
	}
	if number != "" && h.Selected == nil {
		return nil, web.NotFoundf("the rules of %s have no version %s", h.System, number)
	}
	slices.Reverse(h.Versions)
	return h, nil
}

func (p *pages) history(r *web.Request) (web.Response, error) {
	h, err := p.loadHistory(r, r.PathValue("system"), r.Query("version"))
	if err != nil {
		return nil, err
	}
	if h.Previous != nil {
		if h.Comparison, err = p.compare(r.Ctx, h.System, h.Previous.Source, h.Selected.Source); err != nil {
			return nil, err
		}
	}
	all, err := p.api.ListMappings(r.Ctx, &adminv1.ListMappingsRequest{})
	if err != nil {
		return nil, err
	}
	for _, m := range all.Mappings {
		if m.System == h.System {
			h.ReadOnly = m.ReadOnly
		}
	}
	return p.views.Page("history.html", "History of "+p.locate(r, h.System).Title, h), nil
}
