package hub

import (
	"fmt"
	"sync"

	"github.com/entente-sync/entente/hub/state"
)

// dials counts the dials to each node.
type dials struct {
	mu sync.Mutex
	to map[string]int
}

func (d *dials) next(node string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.to == nil {
		d.to = map[string]int{}
	}
	d.to[node]++
	return d.to[node] - 1
}

// nodeAddress says where to dial a node. What the node itself told the hub comes
// first, and the configuration, which is only the beginning of a hub, in turn
// with it: a hub whose nodes have all moved while they were down finds together
// again. Whoever answers must show that node's certificate.
func (h *Hub) nodeAddress(node string) (string, error) {
	var at []string
	if n, ok := h.roster().Node(node); ok && n.Announced() {
		at = append(at, n.NodeAddress)
	}
	if p, ok := h.peer(node); ok && (len(at) == 0 || at[0] != p.NodeAddress) {
		at = append(at, p.NodeAddress)
	}
	if len(at) == 0 {
		return "", fmt.Errorf("no address of node %s is known", node)
	}
	return at[h.dials.next(node)%len(at)], nil
}

// agentAddress says where agents reach a node, "" if that is not known.
func (h *Hub) agentAddress(node string) string {
	if n, ok := h.State().Membership().Node(node); ok && n.Announced() {
		return n.AgentAddress
	}
	p, _ := h.peer(node)
	return p.AgentAddress
}

// removed reports whether a node has left for good.
func (h *Hub) removed(node string) bool { return h.roster().IsRemoved(node) }

// roster is what is known of nodes, nothing while this one opens.
func (h *Hub) roster() *state.Membership {
	select {
	case <-h.opened:
		return h.State().Membership()
	default:
		return &state.Membership{}
	}
}
