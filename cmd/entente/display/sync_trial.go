package display

import (
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/problem"
)

// OutsideUsage describes the flag --outside, which answers [TrialQuestion] in advance.
const OutsideUsage = "let the trial's record reach a partner or the public without asking"

// TrialQuestion asks whether the record of a trial may reach partners and public places.
func TrialQuestion(outside []string) string {
	return "The trial's record would reach " + strings.Join(outside, " and ") + ", and a copy may stay there. Send it?"
}

// RunTrial runs the trial of a pact for the command line. system may be empty. allow answers [TrialQuestion].
func RunTrial(ctx context.Context, api *admin.API, pact, system string, allow func(question string) bool) ([]*adminv1.Problem, error) {
	req := &adminv1.CheckSetupRequest{Pact: pact, System: system, Trial: true}
	resp, err := api.CheckSetup(ctx, req)
	if err != nil || len(resp.Outside) == 0 {
		return resp.GetChecks(), err
	}
	if req.Outside = allow(TrialQuestion(resp.Outside)); !req.Outside {
		resp.Checks[len(resp.Checks)-1].Remedy = "to allow that, run: entente doctor --trial SYSTEM --outside"
		return resp.Checks, nil
	}
	resp, err = api.CheckSetup(ctx, req)
	return resp.GetChecks(), err
}

// CheckDetail returns the technical details of a check or of a trial's step, or "" if its words leave nothing out.
func CheckDetail(p *adminv1.Problem) string {
	if p.Phrase != nil && phrase.Text(p.Phrase) != p.Message {
		return problem.Cause(p)
	}
	return p.Detail
}

// CheckLine returns a check or a trial's step for the command line, with its technical details and its remedy.
func CheckLine(n *names.Names, p *adminv1.Problem) string {
	line := n.Labeled(p)
	if detail := CheckDetail(p); detail != "" {
		line += " (" + detail + ")"
	}
	if p.Remedy != "" {
		line += "; " + p.Remedy
	}
	return line
}
