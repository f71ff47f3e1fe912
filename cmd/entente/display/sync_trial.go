package display

import (
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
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
