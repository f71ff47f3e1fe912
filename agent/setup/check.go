package setup

import (
	"context"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// CheckSetup implements SetupService. It opens its own connections, as the command doctor does.
func (s *Service) CheckSetup(ctx context.Context, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	loaded, err := config.LoadAgent(s.config.File, s.runtime())
	if err != nil {
		return &adminv1.CheckSetupResponse{Checks: []*adminv1.Problem{{Severity: problem.Critical, Message: err.Error(), Remedy: "correct the file"}}}, nil //nolint:nilerr // it is the check's result
	}
	c := &loaded.Config
	defer func() { _ = c.CloseConnections() }()                                                           // they have only been read, or cleaned up
	if terms, _ := s.config.Pacts.Terms(crdt.Pact(req.Pact)); terms != nil && c.Pact(terms.Name) == nil { // a draft, or an invitation
		c.Pacts = append(c.Pacts, terms)
		for i := range c.Systems {
			if h := c.Systems[i].BindingHeader(); h.Pact() == terms.Name {
				c.Systems[i].Binding, _ = h.Compile(terms) // the preview has the errors
			}
		}
	}
	systems := lists.Filter(c.Systems, func(system agent.System) bool { return string(system.BindingHeader().Pact()) == req.Pact })
	if req.Trial {
		if len(systems) == 0 {
			return nil, notFoundf("there is no system in the sync %q", req.Pact)
		}
		return s.runTrial(ctx, c, req)
	}
	c.Systems = systems
	reportStep(ctx, "checking the systems")
	return &adminv1.CheckSetupResponse{Checks: check.Systems(ctx, c)}, nil
}

func (s *Service) runTrial(ctx context.Context, c *agent.Config, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	s.config.Audit.RecordCaller(ctx, "trial requested", "", "pact", req.Pact, "may reach partners or the public", req.Outside)
	steps, outside := check.Trial(ctx, c, admin.NewClient(c.AdminSocket), check.TrialRequest{Pact: crdt.Pact(req.Pact), System: req.System, Outside: req.Outside})
	return &adminv1.CheckSetupResponse{Checks: steps, Outside: outside}, nil
}
