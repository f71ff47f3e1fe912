package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/pacts"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// pactWaits describes the states in which a pact does not sync yet, or not for now. Waiting for a partner is
// normal, so it is only a warning.
var pactWaits = map[adminv1.PactState]struct {
	state         adminv1.Problem_Severity
	message, next string
}{
	adminv1.PactState_PACT_STATE_INVITED: {
		problem.Warning,
		"does not sync yet: the partner has not accepted the invitation",
		"keep the agent running, and ask the partner to run entente sync accept with the code",
	},
	adminv1.PactState_PACT_STATE_PENDING: {
		problem.Warning,
		"does not sync yet: this site has accepted the invitation, but not all members have signed",
		"keep the agent running; entente sync show names the members that are missing",
	},
	adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS: {
		problem.Warning,
		"does not sync yet: the agent lacks its keys",
		"keep the agent running, and ask a partner to start its agent",
	},
	adminv1.PactState_PACT_STATE_NOT_LISTED: {
		problem.Critical,
		"does not sync: it lists other keys for this site",
		"if the disk was lost, join again with the recovery key; after --rekey, ask a partner to invite this site again, with entente sync invite --replace",
	},
	adminv1.PactState_PACT_STATE_SUSPENDED: {
		problem.Critical,
		"is suspended",
		"entente sync show gives the reason, if the agent is running",
	},
}

// checkOwnPacts reports the state of each pact in an agent's data directory, except those that are over
// for this site. The agent need not be running.
func (d *doctor) checkOwnPacts(ctx context.Context, a *config.Agent) {
	all, err := listPacts(ctx, a)
	if err != nil {
		d.fail("pact", "pacts", "check the data directory and its permissions", "%v", err)
		return
	}
	var over []string
	for _, p := range all {
		subject := "pact " + p.Name
		if wait, ok := pactWaits[p.State]; ok {
			d.add("pact", subject, wait.state, problem.User, wait.next, "%s", wait.message)
		} else if p.State == adminv1.PactState_PACT_STATE_ACTIVE {
			d.pass("pact", subject, "version %d is active, with the members %s", p.Active.Number, strings.Join(p.Active.Members, ", "))
			if !slices.ContainsFunc(a.Config.Systems, func(s agent.System) bool { return string(s.Header.Pact()) == p.Name }) {
				d.add("pact", subject, problem.Warning, problem.User, "write one with entente config init --from CONNECTION:SCOPE --pact "+p.Name, "has no binding, so nothing syncs")
			}
		} else {
			over = append(over, p.Name)
			continue
		}
		for _, n := range p.Notices {
			d.add("pact", subject, problem.Warning, problem.User, "entente sync show", "%s: %s", n.Code, n.Message)
		}
	}
	if len(over) < len(all) {
		return
	}
	next := "invite a partner with entente sync invite, or accept an invitation with entente sync accept"
	if _, err := admin.NewClient(a.Config.AdminSocket).Status(ctx); err != nil {
		next = "start the agent; then " + next
	}
	if len(over) > 0 {
		d.fail("pact", "pacts", next, "nothing syncs, because this site no longer takes part in %s", strings.Join(over, ", "))
		return
	}
	d.add("pact", "pacts", problem.Warning, problem.User, next, "the agent has none, so nothing syncs")
}

func listPacts(ctx context.Context, a *config.Agent) ([]*adminv1.PactInfo, error) {
	service, err := pacts.Open(pacts.Config{Dir: a.Config.Dir, Identity: a.Credentials.Identity(), AtRest: a.Config.AtRest})
	if err != nil {
		return nil, err
	}
	return (&admin.API{PactServiceClient: service}).Pacts(ctx)
}
