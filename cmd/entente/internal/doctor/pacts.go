package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/check"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/pacts"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// pactWaits describes the states in which a pact does not sync yet, or not for now.
var pactWaits = map[adminv1.PactState]struct{ message, next string }{
	adminv1.PactState_PACT_STATE_INVITED: {
		"does not sync yet: the partner has not accepted the invitation",
		"keep the agent running, and ask the partner to run entente pact accept with the code",
	},
	adminv1.PactState_PACT_STATE_PENDING: {
		"does not sync yet: this site has accepted the invitation, but not all members have signed",
		"keep the agent running; entente pact show names the members that are missing",
	},
	adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS: {
		"does not sync yet: the agent lacks its keys",
		"keep the agent running, and ask a partner to start its agent",
	},
	adminv1.PactState_PACT_STATE_NOT_LISTED: {
		"does not sync: it lists other keys for this site",
		"if the disk was lost, join again with the recovery key; after --rekey, ask a partner to invite this site again, with entente pact invite --replace",
	},
	adminv1.PactState_PACT_STATE_SUSPENDED: {
		"is suspended",
		"entente pact show gives the reason, if the agent is running",
	},
}

// CheckPacts returns a result for each pact in an agent's data directory, except those that are over
// for this site. If there is none, it returns one failure. The agent need not be running.
func CheckPacts(ctx context.Context, a *config.Agent) (results []check.Result) {
	all, err := listPacts(ctx, a)
	if err != nil {
		return []check.Result{{Subject: "pacts", Message: err.Error(), Next: "check the data directory and its permissions"}}
	}
	var over []string
	for _, p := range all {
		result := check.Result{Subject: "pact " + p.Name}
		if wait, ok := pactWaits[p.State]; ok {
			result.Message, result.Next = wait.message, wait.next
		} else if p.State == adminv1.PactState_PACT_STATE_ACTIVE {
			result.OK, result.Message = true, fmt.Sprintf("version %d is active, with the members %s", p.Active.Number, strings.Join(p.Active.Members, ", "))
			if !slices.ContainsFunc(a.Config.Systems, func(s agent.System) bool { return string(s.Header.Pact()) == p.Name }) {
				result.Notes = append(result.Notes, "it has no binding, so nothing syncs; write one with entente binding init --from CONNECTION:SCOPE --pact "+p.Name)
			}
		} else {
			over = append(over, p.Name)
			continue
		}
		for _, n := range p.Notices {
			result.Notes = append(result.Notes, n.Code+": "+n.Message)
		}
		results = append(results, result)
	}
	if len(results) > 0 {
		return results
	}
	message := "the agent has none, so nothing syncs"
	if len(over) > 0 {
		message = "nothing syncs, because this site no longer takes part in " + strings.Join(over, ", ")
	}
	next := "invite a partner with entente pact invite, or accept an invitation with entente pact accept"
	if _, err := admin.NewClient(a.Config.AdminSocket).Status(ctx); err != nil {
		next = "start the agent; then " + next
	}
	return []check.Result{{Subject: "pacts", Message: message, Next: next}}
}

func listPacts(ctx context.Context, a *config.Agent) (all []*adminv1.PactInfo, err error) {
	service, err := pacts.Open(pacts.Config{Dir: a.Config.Dir, Identity: a.Credentials.Identity(), AtRest: a.Config.AtRest})
	if err != nil {
		return nil, err
	}
	for req := new(adminv1.ListPactsRequest); ; {
		resp, err := service.ListPacts(ctx, req)
		if err != nil {
			return nil, err
		}
		if all, req.PageToken = append(all, resp.Pacts...), resp.NextPageToken; req.PageToken == "" {
			return all, nil
		}
	}
}

// reportPacts records the results of CheckPacts. Waiting for a partner is normal, so it is only a
// warning.
func (d *doctor) reportPacts(results []check.Result) {
	for _, r := range results {
		state := Warning
		if r.OK {
			state = OK
		}
		d.add("pact", r.Subject, state, whoUser, r.Next, "%s", r.Message)
		for _, note := range r.Notes {
			d.add("pact", r.Subject, Warning, whoUser, "entente pact show", "%s", note)
		}
	}
}
