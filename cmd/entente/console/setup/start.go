package setup

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The answers about existing records.
const (
	existingCopy  = "copy"
	existingLater = "later"
	existingMatch = "match"
)

// shownOverwrites limits the overwrites on the page. The file has all of them.
const shownOverwrites = 5

// startBar is the end of the preview: how many records the sync covers, what to do with those that exist, and the
// button that starts the sync.
type startBar struct {
	Proposal *adminv1.Proposal
	// Counts says how many records the sync covers, and why the others stay. Trigger says how staff share one, or is "".
	Counts  []string
	Trigger string
	// Existing has no options if no answer would make a difference.
	Existing web.Field
	// Plan says what becomes of the records that both sides have, or is "". Overwrites has the first rows of display.OverwriteRows.
	Plan       string
	Overwrites [][]string
	// Estimate is the time and space of the first load, if tables have rows.
	Estimate string
	// Invites is the partner who gets a code after the start, or "".
	Invites string

	isChat bool // one of the systems only receives
}

func (p *pages) newStartBar(r *web.Request, s *display.Sync) (*startBar, error) {
	proposal, err := p.api.ProposeChange(r.Ctx, &adminv1.SyncChange{Pact: s.Name, Sample: true})
	if err != nil {
		return nil, err
	}
	terms, _, err := p.terms(r.Ctx, s.Name)
	if err != nil {
		return nil, err
	}
	catalog, err := display.LoadCatalog(r.Ctx, p.api)
	if err != nil {
		return nil, err
	}
	bar := &startBar{Proposal: proposal}
	if len(s.Sides)+len(s.Partners) == 1 {
		bar.Invites = cmp.Or(r.Query("partner"), "your partner")
	}
	bar.Plan, bar.Overwrites = display.DescribeExisting(s, proposal.ExistingPlan), display.OverwriteRows(s, proposal.ExistingPlan)
	bar.Overwrites = bar.Overwrites[:min(len(bar.Overwrites), shownOverwrites)]
	if proposal.Load != nil {
		bar.Estimate = admin.DescribeEstimate(proposal.Load)
	}
	// The team behind a desk shares an issue of its own only on request, which is not worth a sentence here.
	counted := lists.Without(proposal.Previews, func(p *adminv1.SetupPreview) bool {
		return slices.ContainsFunc(s.Sides, func(side display.Side) bool { return side.Has(p.System) && side.Mappings[0].Template == "escalate-to" })
	})
	bar.Counts = display.DescribeCounts(s, &adminv1.Proposal{Previews: counted})
	for _, p := range counted {
		bar.Trigger = cmp.Or(bar.Trigger, display.DescribeTrigger(p.Count))
	}
	bar.isChat = slices.ContainsFunc(s.Sides, func(side display.Side) bool { return catalog.Connector(side.Connection.GetConnector()).GetWriteOnly() })
	bar.Existing = existingControl(s, proposal, len(terms.Key) > 0, bar.isChat)
	// Copying would duplicate the records of a user who switches from another tool. In doubt, nothing is copied.
	switch job, answer := proposal.Choices.GetJob(), proposal.Choices.GetExistingAnswer(); {
	case web.HasOption(bar.Existing.Options, answer):
		bar.Existing.Value = answer
	case !web.HasOption(bar.Existing.Options, existingMatch):
	case job == jobSwitch, job == "" && display.IsUntimed(proposal):
		bar.Existing.Value = existingMatch
	case job == "":
		bar.Existing.Value = existingLater
	}
	return bar, nil
}

// existingControl returns the question about the records that exist already. By default they are copied now, unless
// that could duplicate records, flood a chat, or send old tickets to a partner. hasKey means that records are matched by a
// key, such as an e-mail address.
func existingControl(s *display.Sync, proposal *adminv1.Proposal, hasKey, isChat bool) web.Field {
	var sharing, filled int // the numbers of sides that would share existing records, and that may have any
	for _, side := range s.Sides {
		previews := lists.Filter(proposal.Previews, func(p *adminv1.SetupPreview) bool { return side.Has(p.System) })
		if slices.ContainsFunc(previews, func(p *adminv1.SetupPreview) bool {
			return p.Shared > 0 || p.More && len(p.Sends) > 0 && !p.Count.GetManual()
		}) {
			sharing++
		}
		if slices.ContainsFunc(previews, func(p *adminv1.SetupPreview) bool { return p.Read > 0 || p.More || p.ReadError != "" }) {
			filled++
		}
	}
	if proposal.Choices.GetBothWays() { // the second sync shares the other side's records
		sharing = filled
	}
	hasPartner := len(s.Sides) == 1
	now := web.Option{Value: existingCopy, Label: "Copy them now", Help: "People may get an e-mail for each."}
	later := web.Option{Value: existingLater, Label: "Copy each when it changes", Help: "Nothing is copied right now."}
	switch {
	case isChat:
		now.Label, now.Help = "Post them all now", "Each becomes a message."
		later.Label, later.Help = "Post each when it changes", "Nothing is posted right now."
	case hasKey:
		now.Label, now.Help = "Sync them now", "Those that both sides have are matched. Different values wait in the inbox, unless a field syncs one way."
		later.Label = "Sync each when it changes"
	case sharing == 0 && proposal.ContinuingPairs > 0:
		later.Label, later.Help = "Continue the earlier pairs", "Nothing else was synced between them."
	case sharing == 0:
		later.Label, later.Help = "Start fresh", "Nothing was synced between them before."
	}
	control := web.Field{Name: "existing", Label: "What about the records that exist already?", Type: "radio", Value: existingLater}
	if sharing > 0 {
		control.Options = append(control.Options, now)
		if !isChat && (hasKey || sharing == 1) && (!hasPartner || proposal.Load != nil) {
			control.Value = existingCopy
		}
	}
	mayHaveCopies := !hasKey && !isChat && filled == len(s.Sides)
	if !display.IsUntimed(proposal) && (sharing > 0 || mayHaveCopies) {
		control.Options = append(control.Options, later)
	}
	if mayHaveCopies {
		control.Options = append(control.Options, web.Option{Value: existingMatch, Label: "Some are already on both sides", Help: "Match them first."})
	}
	if len(control.Options) > 0 && !web.HasOption(control.Options, control.Value) {
		control.Value = control.Options[len(control.Options)-1].Value
	}
	return control
}

// OverwriteHeader returns the headings for Overwrites.
func (*startBar) OverwriteHeader() []string { return display.OverwriteHeader() }

// exportOverwrites returns the values that the start of a sync would overwrite, as a file.
func (p *pages) exportOverwrites(r *web.Request) (web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.Query("sync"))
	if err != nil {
		return nil, err
	}
	proposal, err := p.api.ProposeChange(r.Ctx, &adminv1.SyncChange{Pact: s.Name, Sample: true})
	if err != nil {
		return nil, err
	}
	return web.CSV("overwrites.csv", slices.Insert(display.OverwriteRows(s, proposal.ExistingPlan), 0, display.OverwriteHeader())), nil
}

// IsBlocked reports whether the sync cannot be started, because its rules have an error.
func (b *startBar) IsBlocked() bool { return display.IsBlocked(b.Proposal) }

// start starts the sync, and returns the next page. It returns nil after it has marked the form.
func (p *pages) start(r *web.Request, s *display.Sync, bar *startBar) web.Response {
	answer := r.Get("existing")
	if answer == existingMatch {
		_, err := p.api.ApplyChange(r.Ctx, &adminv1.SyncChange{Pact: s.Name, Register: true, ExistingAnswer: answer})
		if r.SetError(err); err != nil {
			return nil
		}
		return web.Redirect(web.URL("/setup/match", "sync", s.Name, "partner", r.Query("partner")), "")
	}
	start := &adminv1.Start{Distinct: answer == existingCopy, Existing: answer == existingCopy || display.IsUntimed(bar.Proposal)}
	if start.Existing && len(bar.Proposal.Load.GetShortages()) > 0 && r.Get("ignore-size") == "" {
		r.Fail("ignore-size", "the tables do not fit; make room first, or confirm this")
		return nil
	}
	applied, err := display.StartSync(r.Ctx, p.api, bar.Proposal, r.Get("revision"), start)
	if r.SetError(err); err != nil {
		return nil
	}
	return p.started(r, s, applied)
}

// storeAnswer stores the answer about the existing records as soon as the user gives it.
func (p *pages) storeAnswer(r *web.Request) (web.Response, error) {
	_, err := p.api.ApplyChange(r.Ctx, &adminv1.SyncChange{Pact: r.Query("sync"), ExistingAnswer: r.Get("existing")})
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }), err
}
