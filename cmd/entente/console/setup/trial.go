package setup

import (
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// trialData is the data of trial.html.
type trialData struct {
	Sync  *display.Sync
	Steps []checkLine
	// Question is set instead of Steps if the record would reach a partner or the public.
	Question      string
	Tried, Failed bool
}

// trial offers the trial of a running sync. A POST runs it.
func (p *pages) trial(r *web.Request) (web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.Query("sync"))
	if err != nil {
		return nil, err
	}
	d := &trialData{Sync: s}
	page := p.views.Page("trial.html", "Trial of "+s.Title(), d)
	if !r.Posted {
		return page, nil
	}
	resp, err := p.api.CheckSetup(r.Ctx, &adminv1.CheckSetupRequest{Pact: s.Name, Trial: true, Outside: r.PostFormValue("outside") != ""})
	if err != nil {
		return nil, err
	}
	if len(resp.Outside) > 0 {
		d.Question = display.TrialQuestion(resp.Outside)
		return page, nil
	}
	for _, step := range resp.Checks {
		d.Steps = append(d.Steps, newCheckLine(s.Names, step))
		d.Tried = d.Tried || step.Severity == problem.Passed
		d.Failed = d.Failed || step.Severity == problem.Critical
	}
	return page, nil
}
