package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Refusal explains why a membership change is unsafe and what the operator can do instead.
type Refusal struct {
	Code    string // one of the Refused constants
	Message string
	Next    string
	// Forceable reports whether the operator may override the refusal. A change that loses the
	// quorum is never forceable.
	Forceable bool
}

func (r *Refusal) Error() string { return r.Code + ": " + r.Message }

// Refusal codes.
const (
	RefusedUnknown   = "member.unknown"   // the node is not a member
	RefusedLeader    = "member.leader"    // the node is the leader
	RefusedQuorum    = "member.quorum"    // there is no quorum, or the change would lose it
	RefusedTolerance = "member.tolerance" // the remaining nodes could not survive a failure
	RefusedReplacing = "member.replacing" // a replacement is in progress
	RefusedLearner   = "member.learner"   // the node is not a voter
	RefusedVoter     = "member.voter"     // the node is already a voter
	RefusedBehind    = "member.behind"    // the node is unreachable or lagging
)

// ClusterView is the cluster state that a membership change is checked against. Its Check methods
// return nil if the change is safe.
type ClusterView struct {
	Leader  string
	Members []Member
	// Successors maps each member that is being replaced to its replacement.
	Successors map[string]string
}

// FaultTolerance returns how many more voters may fail without losing the quorum. It is negative if
// the quorum is already lost.
func (v *ClusterView) FaultTolerance() int {
	voters, alive := 0, 0
	for _, m := range v.Members {
		if m.Voter {
			voters++
			if m.Alive {
				alive++
			}
		}
	}
	return alive - (voters/2 + 1)
}

func (v *ClusterView) member(node string) (Member, bool) {
	for _, m := range v.Members {
		if m.Node == node {
			return m, true
		}
	}
	return Member{}, false
}

// withAlive returns a copy of v in which node is reachable.
func (v *ClusterView) withAlive(node string) *ClusterView {
	view := &ClusterView{Leader: v.Leader, Members: slices.Clone(v.Members)}
	for i := range view.Members {
		view.Members[i].Alive = view.Members[i].Alive || view.Members[i].Node == node
	}
	return view
}

func (v *ClusterView) without(node string) *ClusterView {
	rest := &ClusterView{Leader: v.Leader}
	for _, m := range v.Members {
		if m.Node != node {
			rest.Members = append(rest.Members, m)
		}
	}
	return rest
}

const quorumHint = "start the unreachable nodes; if they are permanently lost: entente hub recover --dry-run"

// CheckReplace checks whether successor may start to replace node. The successor must not be a
// voter yet, or the hub would end up with one voter fewer.
func (v *ClusterView) CheckReplace(node, successor string) *Refusal {
	candidate, _ := v.member(successor)
	switch predecessor := v.predecessorOf(successor); {
	case v.FaultTolerance() < 0:
		return &Refusal{Code: RefusedQuorum, Message: "a majority of the voters is unreachable, so the membership cannot change", Next: quorumHint}
	case predecessor == node:
		return nil
	case predecessor != "":
		return &Refusal{
			Code: RefusedReplacing, Message: fmt.Sprintf("%s is already replacing %s", successor, predecessor),
			Next: "name another node, or cancel the replacement: entente hub replace " + predecessor + " --cancel",
		}
	case v.Successors[node] != "":
		return &Refusal{
			Code: RefusedReplacing, Message: fmt.Sprintf("%s is already replacing %s", v.Successors[node], node),
			Next: "wait, or cancel the replacement: entente hub replace " + node + " --cancel",
		}
	case candidate.Voter:
		return &Refusal{
			Code: RefusedVoter, Message: successor + " is already a voter, so the hub would end up with one voter fewer",
			Next: "name a node that is not a member yet; to reduce the number of voters: entente hub remove " + node,
		}
	}
	return nil
}

// predecessorOf returns the first member, by name, that successor is replacing, or "".
func (v *ClusterView) predecessorOf(successor string) string {
	for _, node := range slices.Sorted(maps.Keys(v.Successors)) {
		if v.Successors[node] == successor {
			return node
		}
	}
	return ""
}

// CheckRemove checks whether node may be removed now.
func (v *ClusterView) CheckRemove(node string) *Refusal {
	m, ok := v.member(node)
	switch {
	case !ok:
		return &Refusal{Code: RefusedUnknown, Message: fmt.Sprintf("%s is not a member; the members are %s", node, v.names())}
	case !m.Voter:
		return nil
	case node == v.Leader:
		return &Refusal{
			Code: RefusedLeader, Message: node + " is the leader",
			Next: "transfer leadership first: entente hub transfer", Forceable: len(v.Members) > 1 && v.without(node).FaultTolerance() >= 0,
		}
	}
	rest := v.without(node)
	switch tolerance := rest.FaultTolerance(); {
	case tolerance < 0:
		return &Refusal{
			Code: RefusedQuorum, Message: fmt.Sprintf("without %s a majority of the voters would be unreachable, and the hub could not commit", node),
			Next: quorumHint,
		}
	case tolerance == 0:
		return &Refusal{
			Code: RefusedTolerance, Message: fmt.Sprintf("without %s the hub could not survive another node failure", node),
			Next: "add a replacement first: entente hub replace " + node + " --by NEW", Forceable: true,
		}
	}
	if successor := v.Successors[node]; successor != "" {
		return &Refusal{
			Code: RefusedReplacing, Message: fmt.Sprintf("%s is replacing %s, which will then be removed automatically", successor, node),
			Next: "wait, and check progress with: entente hub members", Forceable: true,
		}
	}
	return nil
}

// CheckReplaced checks whether node may be removed now that its successor votes. The removal must
// not reduce the fault tolerance. If the hub would survive a failure with node reachable, it must
// also do so without node: a brief outage of node must not weaken the check.
func (v *ClusterView) CheckReplaced(node, successor string) *Refusal {
	member, ok := v.member(successor)
	if !ok || successor == node || !member.Voter || !member.Alive || member.Lag > maxLagEntries {
		return &Refusal{Code: RefusedBehind, Message: successor + " is not a voter yet, or is unreachable"}
	}
	if rest := v.without(node); rest.FaultTolerance() < max(0, v.FaultTolerance(), min(1, v.withAlive(node).FaultTolerance())) {
		return &Refusal{Code: RefusedTolerance, Message: fmt.Sprintf("without %s the hub would survive fewer node failures", node)}
	}
	return nil
}

// CheckTransfer checks whether leadership may be transferred to node.
func (v *ClusterView) CheckTransfer(node string) *Refusal {
	m, ok := v.member(node)
	switch {
	case !ok:
		return &Refusal{Code: RefusedUnknown, Message: fmt.Sprintf("%s is not a member; the members are %s", node, v.names())}
	case !m.Voter:
		return &Refusal{Code: RefusedLearner, Message: node + " is not a voter yet", Next: "wait until it has caught up: entente hub members"}
	case node != v.Leader && (!m.Alive || m.Lag > maxLagEntries):
		return &Refusal{
			Code: RefusedBehind, Message: fmt.Sprintf("%s is unreachable or lagging (%d entries behind)", node, m.Lag),
			Next: "choose another node, or let the hub choose: entente hub transfer",
		}
	}
	return nil
}

func (v *ClusterView) names() string {
	var names []string
	for _, m := range v.Members {
		names = append(names, m.Node)
	}
	return strings.Join(names, ", ")
}
