package supervisor

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/datadir"
	"github.com/entente-sync/entente/agent/monitor"
	"github.com/entente-sync/entente/agent/spec"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// pause reports a full disk until there is space or ctx ends.
func (s *Supervisor) pause(ctx context.Context, cause error) {
	c := s.agentConfig()
	problem := func() string {
		err := datadir.CheckSpace(&c, datadir.ResumeMargin)
		if err == nil {
			err = cause
		}
		return fmt.Sprintf("%s: %v; syncing is paused and nothing is lost; "+
			"free some space on the volume of %s or enlarge it, and the agent resumes by itself", admin.CodeDiskFull, err, c.Dir)
	}
	c.Log.Error("the disk is full", "problem", problem())
	s.diskFull.Store(true)
	defer s.diskFull.Store(false)
	// The spool is a cache, and may be what fills the volume.
	if err := os.RemoveAll(datadir.Spool(c.Dir)); err != nil {
		c.Log.Warn("cannot empty the spool", "error", err)
	}
	s.gate.open(admin.DiskFullHandler(func() *adminv1.AgentStatus { return pausedStatus(&c, problem()) }), monitor.DiskFullHandler(problem))
	defer s.gate.close()
	check := time.NewTicker(c.SpaceCheckInterval)
	defer check.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case call := <-s.calls:
			call.done <- adminrpc.Errorf(adminrpc.Unavailable, admin.CodeDiskFull, "%s", strings.TrimPrefix(problem(), admin.CodeDiskFull+": "))
		case <-check.C:
			if datadir.CheckSpace(&c, datadir.ResumeMargin) == nil {
				c.Log.Info("the disk has free space again; the agent resumes", "dir", c.Dir)
				return
			}
		}
	}
}

// pausedStatus returns the status of an agent whose store is not available.
func pausedStatus(c *spec.Config, problem string) *adminv1.AgentStatus {
	status := &adminv1.AgentStatus{
		Site: string(c.Site), Agent: string(c.Name), Software: c.Software, DiskFull: true, Hub: &adminv1.UplinkStatus{},
		Problems: []*adminv1.Problem{{Code: admin.CodeDiskFull, Message: problem}},
	}
	for _, p := range c.Pacts {
		status.Pacts = append(status.Pacts, &adminv1.PactStatus{Pact: string(p.Name), Version: p.Version})
	}
	for _, s := range c.Systems {
		status.Systems = append(status.Systems, &adminv1.SystemStatus{System: s.Name, Connection: s.Connection, Pact: string(s.BindingHeader().Pact())})
	}
	return status
}
