package health

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

// maxPerCode limits the problems with one code, because each becomes a series and an alert.
const maxPerCode = 20

// finding is a condition that holds now.
type finding struct {
	*adminv1.Problem
	// grace is how long the condition is ordinary. Until then it is listed as info or, if quiet is set, not at all.
	grace time.Duration
	quiet bool
	// restart means that restarting the process would help.
	restart bool
	// refusal is the error with which the node turns agents away, or nil. It has no local details.
	refusal *wire.Error
}

func find(code string, severity adminv1.Problem_Severity, subject, format string, args ...any) finding {
	return finding{Problem: &adminv1.Problem{Code: code, Severity: severity, Subject: subject, Message: fmt.Sprintf(format, args...)}}
}

// fix sets the remedy, and the arguments of the entente command that goes with it.
func (f finding) fix(remedy string, command ...string) finding {
	f.Remedy, f.Command = remedy, command
	return f
}

func (f finding) after(grace time.Duration) finding {
	f.grace = grace
	return f
}

func (f finding) onlyAfter(grace time.Duration) finding {
	f.grace, f.quiet = grace, true
	return f
}

// unready makes /readyz fail.
func (f finding) unready() finding {
	f.Blocking = true
	return f
}

// unhealthy makes /healthz and /readyz fail.
func (f finding) unhealthy() finding {
	f.restart = true
	return f.unready()
}

// refusing makes /readyz fail, and turns agents away.
func (f finding) refusing(refusal *wire.Error) finding {
	f.refusal = refusal
	return f.unready()
}

// Evaluate returns the problems of a node, the most severe first. observed also has the conditions that have
// not lasted long enough to be listed. Pass it to the next call as previous, so that each keeps its start.
func Evaluate(f *Facts, previous []*adminv1.Problem) (list, observed []*adminv1.Problem) {
	found := slices.Concat(nodeRules(&f.Node), eventRules(f), clockRules(f), certificateRules(f), feedRules(f))
	if f.Node.Leading {
		found = slices.Concat(found, memberRules(f), backupRules(f), siteRules(f), storageRules(f))
	}
	starts := map[[3]string][]*adminv1.Problem{} // thousands of sites can be offline at once
	for _, p := range previous {
		starts[key(p)] = []*adminv1.Problem{p}
	}
	for _, p := range found {
		p.Since = problem.Start(p.Problem, starts[key(p.Problem)], f.Now)
		observed = append(observed, p.Problem)
		if f.Now.Sub(p.Since.AsTime()) < p.grace {
			if p.quiet {
				continue
			}
			p.Severity = problem.Info
		}
		list = append(list, p.Problem)
	}
	problem.Sort(list)
	return shorten(list), observed
}

func key(p *adminv1.Problem) [3]string { return [3]string{p.Code, p.Subject, p.Instance} }

// shorten replaces the problems beyond maxPerCode by one that counts them. list must be sorted.
func shorten(list []*adminv1.Problem) (short []*adminv1.Problem) {
	counts, rest := map[string]int{}, map[string]*adminv1.Problem{}
	for _, p := range list {
		if counts[p.Code]++; counts[p.Code] <= maxPerCode {
			short = append(short, p)
			continue
		}
		if rest[p.Code] == nil {
			rest[p.Code] = &adminv1.Problem{Code: p.Code, Severity: p.Severity, Since: p.Since, Subject: "other", Remedy: p.Remedy, Command: p.Command}
			short = append(short, rest[p.Code])
		}
		rest[p.Code].Count++
		rest[p.Code].Message = fmt.Sprintf("%d more of this kind are not listed", rest[p.Code].Count)
	}
	return short
}

// Serving is the part of a node's list that decides whether it serves. Each error is nil if its check passes.
type Serving struct {
	// Problems are about the node's replica and disk. They have no start.
	Problems []*adminv1.Problem
	// Unhealthy is why the process should be restarted.
	Unhealthy error
	// Unready is why load balancers should avoid the node.
	Unready *wire.Error
	// Refusal is the error for agents that connect.
	Refusal *wire.Error
}

// Check applies only those rules of Evaluate that decide whether a node serves.
func Check(n *Node) (s Serving) {
	for _, f := range nodeRules(n) {
		if f.grace > 0 {
			f.Severity = problem.Info // the duration is unknown here
		}
		s.Problems = append(s.Problems, f.Problem)
		if f.restart && s.Unhealthy == nil {
			s.Unhealthy = fmt.Errorf("%s (%s)", f.Message, f.Code)
		}
		if f.Blocking && s.Unready == nil {
			s.Unready = wire.Errorf(wire.Reason(f.Code), "%s", f.Message)
		}
		if s.Refusal == nil {
			s.Refusal = f.refusal
		}
	}
	return s
}

// Merge combines the lists of the nodes that responded, and adds a problem for each member that did not.
func Merge(hub *adminv1.ListMembersResponse, nodes []*adminv1.NodeStatus) (list []*adminv1.Problem) {
	seen, responded := map[[3]string]bool{}, map[string]bool{}
	add := func(p *adminv1.Problem) {
		if !seen[key(p)] {
			seen[key(p)] = true
			list = append(list, p)
		}
	}
	for _, n := range nodes {
		responded[n.Node] = true
		for _, p := range n.Problems {
			if p.Code == codeNoLeader && hub.Health == adminv1.HubHealth_HUB_HEALTH_OK {
				p = proto.CloneOf(p)
				p.Severity = problem.Warning // only this node is cut off
			}
			add(p)
		}
	}
	for _, m := range hub.Members {
		if !responded[m.Name] {
			p := noResponse(m.Name).Problem
			if m.Name == hub.Leader { // without its list, nothing shows that the hub works
				p.Severity = problem.Critical
			}
			add(p)
		}
	}
	problem.Sort(list)
	return list
}
