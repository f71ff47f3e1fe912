package state

import (
	"slices"

	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// applyNode applies a Node command. If it returns a reason, the caller must discard ms.
func (ms *Membership) applyNode(c *command.Node, nowMillis int64) wire.Reason {
	if !validNode(c.Name) {
		return wire.ReasonNodeMalformed
	}
	if ms.IsRemoved(c.Name) {
		return wire.ReasonNodeRemoved
	}
	switch c.Action {
	case command.NodeAnnounce:
		return ms.announce(c)
	case command.NodeRemove:
		return ms.remove(c, nowMillis)
	}
	return wire.ReasonNodeMalformed
}

// announce records a node's addresses and versions. The node may be new here; the leader has
// verified that it may announce itself.
func (ms *Membership) announce(c *command.Node) wire.Reason {
	if command.CheckAddress(c.NodeAddress) != nil || command.CheckAddress(c.AgentAddress) != nil || c.FeatureVersion < command.MinFeatureVersion {
		return wire.ReasonNodeMalformed
	}
	n, reason := ms.findOrAdd(c.Name)
	if reason != "" {
		return reason
	}
	n.NodeAddress, n.AgentAddress, n.Software, n.FeatureVersion, n.ExpiresMillis = c.NodeAddress, c.AgentAddress, c.Software, c.FeatureVersion, c.ExpiresMillis
	return ""
}

// remove marks a node as permanently removed. Above maxRemovedNodes, it drops the oldest removal.
func (ms *Membership) remove(c *command.Node, nowMillis int64) wire.Reason {
	n, reason := ms.findOrAdd(c.Name)
	if reason != "" {
		return reason
	}
	*n = NodeState{Name: n.Name, Software: n.Software, Removed: true, RemovalReason: c.RemovalReason, UpdatedMillis: nowMillis}
	oldest, removed := -1, 0
	for i, other := range ms.Nodes {
		if !other.Removed {
			continue
		}
		removed++
		if oldest < 0 || other.UpdatedMillis < ms.Nodes[oldest].UpdatedMillis {
			oldest = i
		}
	}
	if removed > maxRemovedNodes {
		ms.Nodes = slices.Delete(ms.Nodes, oldest, oldest+1)
	}
	return ""
}

// findOrAdd returns the named node, adding it if necessary. The pointer is valid until the next
// call.
func (ms *Membership) findOrAdd(name string) (*NodeState, wire.Reason) {
	i, ok := ms.find(name)
	if ok {
		return &ms.Nodes[i], ""
	}
	if len(lists.Without(ms.Nodes, func(n NodeState) bool { return n.Removed })) >= MaxNodes {
		return nil, wire.ReasonQuotaNodes
	}
	ms.Nodes = slices.Insert(ms.Nodes, i, NodeState{Name: name})
	return &ms.Nodes[i], ""
}
