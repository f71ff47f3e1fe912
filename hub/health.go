package hub

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/entente-sync/entente/hub/replica"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// Handler serves /metrics, /healthz and /readyz.
func (h *Hub) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(h.cfg.Metrics, promhttp.HandlerOpts{}))
	mux.Handle("GET /healthz", checkHandler(h.Healthz))
	mux.Handle("GET /readyz", checkHandler(h.Readyz))
	return mux
}

func checkHandler(check func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		if err := check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}

// Healthz returns an error if the process should be restarted: it has stopped itself, it is a
// stalled leader, or it keeps missing audits, the periodic comparisons of the nodes' states. A node
// without a leader is healthy, because a restart would not help.
func (h *Hub) Healthz() error {
	switch s := h.Status(); {
	case s.Stopped != nil:
		return s.Stopped
	case s.Leading && s.Stalled > h.cfg.Timing.CommitStallTimeout:
		return fmt.Errorf("this node is the leader and has not committed its pending entries for %s", s.Stalled)
	case s.MissedAudits >= replica.MaxMissedAudits:
		return fmt.Errorf("the last %d audits could not compare this node's state with a majority", s.MissedAudits)
	}
	return nil
}

// Readyz returns an error if agents should use another node: this one is unhealthy,
// shutting down, catching up or without a leader. A learner is not ready either, because rolling
// updates and disruption budgets count ready nodes toward the majority. Its promotion does not depend
// on readiness.
func (h *Hub) Readyz() error {
	if err := h.Healthz(); err != nil {
		return err
	}
	if h.draining.Load() {
		return wire.Errorf(wire.ReasonHubDraining, "node %s is shutting down", h.self.Name)
	}
	if err := h.checkReady(); err != nil {
		return err
	}
	members, err := h.replica.Members()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(members, func(m replica.Member) bool { return m.Node == h.self.Name && m.Voter }) {
		return wire.Errorf(wire.ReasonHubBusy, "node %s does not vote yet", h.self.Name)
	}
	return nil
}

// checkReady returns the error for agents if the node cannot serve them, or nil.
func (h *Hub) checkReady() *wire.Error {
	s := h.Status()
	id, _ := h.State().Hub()
	switch {
	case s.Stopped != nil:
		return wire.Errorf(wire.ReasonHubReadonly, "node %s has stopped itself", h.self.Name)
	case s.Leader == "":
		return wire.Errorf(wire.ReasonLeaderNone, "node %s has no leader", h.self.Name)
	case !s.CaughtUp || id.IsZero():
		return wire.Errorf(wire.ReasonHubBusy, "node %s is catching up", h.self.Name)
	}
	return nil
}

// checkLeader returns nil on the leader. Elsewhere it returns an error that redirects
// the agent to the leader, if there is one.
func (h *Hub) checkLeader() *wire.Error {
	if h.replica.Leading() {
		return nil
	}
	leader := h.replica.Leader()
	if address := h.cluster.AgentAddress(leader); leader != h.self.Name && address != "" {
		err := wire.Errorf(wire.ReasonLeaderMoved, "node %s is the leader", leader)
		err.Leader = address
		return err
	}
	return wire.Errorf(wire.ReasonLeaderNone, "node %s has no leader", h.self.Name)
}

// confirmLeader is like checkLeader, but asks a quorum. It returns when this node's term began.
func (h *Hub) confirmLeader() (time.Time, *wire.Error) {
	if err := h.checkLeader(); err != nil {
		return time.Time{}, err
	}
	since, ok := h.replica.ConfirmLeadership()
	if !ok {
		return since, wire.Errorf(wire.ReasonLeaderNone, "node %s cannot confirm that it is the leader", h.self.Name)
	}
	return since, nil
}

// nodeStatus returns the node's status for the admin API.
func (h *Hub) nodeStatus() *adminv1.NodeStatus {
	status := h.sources.Status(h.cfg.Now())
	status.Node = h.self.Name
	if err := h.Healthz(); err != nil {
		status.Unhealthy = err.Error()
	}
	return status
}
