package state

import (
	"slices"

	"github.com/entente-sync/entente/hub/command"
)

// applyNode applies a Node command. If it returns a reason, the caller must discard ms.
func (ms *Membership) applyNode(c *command.Node, nowMillis int64) Reason {
	if !validNode(c.Name) || c.Replaces != "" && (!validNode(c.Replaces) || c.Replaces == c.Name) {
		return ReasonNodeMalformed
	}
	if ms.IsRemoved(c.Name) {
		return ReasonNodeRemoved
	}
	switch c.Action {
	case command.NodeAdmit:
		return ms.admit(c.Name, c.Replaces, nowMillis)
	case command.NodeAnnounce:
		return ms.announce(c)
	case command.NodeReplace:
		return ms.replace(c, nowMillis)
	case command.NodeRemove:
		return ms.remove(c, nowMillis)
	}
	return ReasonNodeMalformed
}

// admit allows a node to join. A name that has already announced itself is refused, since two nodes
// would share it.
func (ms *Membership) admit(name, replaces string, nowMillis int64) Reason {
	if n, ok := ms.Node(name); ok && n.Announced() {
		return ReasonNodeExists
	}
	if reason := ms.checkReplaceable(replaces); reason != "" {
		return reason
	}
	n, reason := ms.findOrAdd(name)
	if reason != "" {
		return reason
	}
	n.Replaces, n.UpdatedMillis = replaces, nowMillis
	return ""
}

// announce records a node's addresses and versions. The nodes that founded the hub never go through
// admit, so the node may be new here. The leader has verified that it may announce itself.
func (ms *Membership) announce(c *command.Node) Reason {
	if command.CheckAddress(c.NodeAddress) != nil || command.CheckAddress(c.AgentAddress) != nil || c.FeatureVersion < command.MinFeatureVersion {
		return ReasonNodeMalformed
	}
	n, reason := ms.findOrAdd(c.Name)
	if reason != "" {
		return reason
	}
	n.NodeAddress, n.AgentAddress, n.Software, n.FeatureVersion, n.ExpiresMillis = c.NodeAddress, c.AgentAddress, c.Software, c.FeatureVersion, c.ExpiresMillis
	return ""
}

func (ms *Membership) replace(c *command.Node, nowMillis int64) Reason {
	i, ok := ms.find(c.Name)
	if !ok {
		return ReasonNodeUnknown
	}
	if reason := ms.checkReplaceable(c.Replaces); reason != "" {
		return reason
	}
	ms.Nodes[i].Replaces, ms.Nodes[i].UpdatedMillis = c.Replaces, nowMillis
	return ""
}

// checkReplaceable refuses to replace a node that was already removed.
func (ms *Membership) checkReplaceable(name string) Reason {
	if name != "" && ms.IsRemoved(name) {
		return ReasonNodeRemoved
	}
	return ""
}

// remove marks a node as permanently removed. Above maxRemovedNodes, it drops the oldest removal.
func (ms *Membership) remove(c *command.Node, nowMillis int64) Reason {
	n, reason := ms.findOrAdd(c.Name)
	if reason != "" {
		return reason
	}
	*n = NodeState{Name: n.Name, Software: n.Software, Removed: true, RemovalReason: c.RemovalReason, UpdatedMillis: nowMillis}
	for i := range ms.Nodes {
		if ms.Nodes[i].Replaces == c.Name {
			ms.Nodes[i].Replaces = "" // the replacement is complete
		}
	}
	ms.Tokens = slices.DeleteFunc(ms.Tokens, func(t TokenState) bool { return t.Node == c.Name })
	oldest, removed := -1, 0
	for i := range ms.Nodes {
		if !ms.Nodes[i].Removed {
			continue
		}
		removed++
		if oldest < 0 || ms.Nodes[i].UpdatedMillis < ms.Nodes[oldest].UpdatedMillis {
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
func (ms *Membership) findOrAdd(name string) (*NodeState, Reason) {
	i, ok := ms.find(name)
	if ok {
		return &ms.Nodes[i], ""
	}
	live := 0
	for j := range ms.Nodes {
		if !ms.Nodes[j].Removed {
			live++
		}
	}
	if live >= MaxNodes {
		return nil, ReasonQuotaNodes
	}
	ms.Nodes = slices.Insert(ms.Nodes, i, NodeState{Name: name})
	return &ms.Nodes[i], ""
}

// issue adds a join token, replacing any older token for the same node.
func (ms *Membership) issue(c *command.Token, nowMillis int64) Reason {
	switch {
	case !validNode(c.Node) || c.Replaces != "" && (!validNode(c.Replaces) || c.Replaces == c.Node):
		return ReasonNodeMalformed
	case c.ExpiresMillis <= nowMillis:
		return ReasonTokenInvalid
	case ms.IsRemoved(c.Node):
		return ReasonNodeRemoved
	}
	if n, ok := ms.Node(c.Node); ok && n.Announced() {
		return ReasonNodeExists
	}
	if reason := ms.checkReplaceable(c.Replaces); reason != "" {
		return reason
	}
	ms.Tokens = slices.DeleteFunc(ms.Tokens, func(t TokenState) bool { return t.Node == c.Node })
	if len(ms.Tokens) >= MaxTokens {
		return ReasonQuotaTokens
	}
	i, taken := ms.findToken(c.ID)
	if taken {
		return ReasonTokenInvalid
	}
	ms.Tokens = slices.Insert(ms.Tokens, i, TokenState{
		ID: c.ID, Node: c.Node, Replaces: c.Replaces, SecretHash: c.SecretHash, ExpiresMillis: c.ExpiresMillis,
	})
	return ""
}

// redeem binds a token to a key and admits its node.
func (ms *Membership) redeem(c *command.Token, nowMillis int64) Reason {
	i, ok := ms.findToken(c.ID)
	if !ok || c.KeyHash == [32]byte{} {
		return ReasonTokenInvalid
	}
	t := &ms.Tokens[i]
	switch t.KeyHash {
	case c.KeyHash:
		return "" // retry by the same key
	case [32]byte{}:
	default:
		return ReasonTokenInvalid
	}
	t.KeyHash = c.KeyHash
	if ms.IsRemoved(t.Node) {
		return ReasonNodeRemoved
	}
	return ms.admit(t.Node, t.Replaces, nowMillis)
}
