package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/run/spec"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// pause reports a full disk until there is space or ctx ends.
func (s *Supervisor) pause(ctx context.Context, cause error) {
	c := s.agentConfig()
	status := func() *adminv1.AgentStatus {
		err := cmp.Or(datadir.CheckSpace(&c, datadir.ResumeMargin), cause)
		message := fmt.Sprintf("syncing is paused because the volume of %s is full: %v", c.Dir, err)
		status := pausedStatus(&c)
		s.health.Decide(&health.Facts{Now: s.first.Now(), Status: status, Reports: []*adminv1.Problem{{Code: admin.CodeDiskFull, Message: message}}})
		return status
	}
	c.Log.Error("the disk is full", "problem", problem.Text(status().Problems[0]))
	// The spool is a cache, and may be what fills the volume.
	if err := os.RemoveAll(datadir.Spool(c.Dir)); err != nil {
		c.Log.Warn("cannot empty the spool", "error", err)
	}
	s.gate.open(admin.DiskFullHandler(status), metrics.DiskFullHandler(status))
	defer s.gate.close()
	check := time.Tick(c.SpaceCheckInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case call := <-s.calls:
			call.done <- admin.DiskFullError(status())
		case <-check:
			if datadir.CheckSpace(&c, datadir.ResumeMargin) == nil {
				c.Log.Info("the disk has free space again; the agent resumes", "dir", c.Dir)
				return
			}
		}
	}
}

// pausedStatus returns the status of an agent whose store is not available.
func pausedStatus(c *spec.Config) *adminv1.AgentStatus {
	status := &adminv1.AgentStatus{
		Site: string(c.Site), Agent: string(c.Name), Software: c.Software, DiskFull: true, Hub: &adminv1.UplinkStatus{},
	}
	for _, p := range c.Pacts {
		status.Pacts = append(status.Pacts, &adminv1.PactStatus{Pact: string(p.Name), Version: p.Version})
	}
	for _, s := range c.Systems {
		status.Systems = append(status.Systems, &adminv1.SystemStatus{System: s.Name, Connection: s.Connection, Pact: string(s.BindingHeader().Pact())})
	}
	return status
}
