package state

import (
	"slices"

	"github.com/entente-sync/entente/hub/command"
)

// node changes r by one act; a reason means that r is as it was, or to be
// thrown away.
func (r *Membership) node(c *command.Node, nowMillis int64) Reason {
	if !validNode(c.Name) || c.Replaces != "" && (!validNode(c.Replaces) || c.Replaces == c.Name) {
		return ReasonNodeMalformed
	}
	if r.IsRemoved(c.Name) {
		return ReasonNodeRemoved
	}
	switch c.Action {
	case command.NodeAdmit:
		return r.admit(c.Name, c.Replaces, nowMillis)
	case command.NodeAnnounce:
		return r.tell(c)
	case command.NodeReplace:
		return r.replace(c, nowMillis)
	case command.NodeRemove:
		return r.remove(c, nowMillis)
	}
	return ReasonNodeMalformed
}

// admit lets a node of that name join. One that has joined already is not
// admitted again: that would be a second node of one name.
func (r *Membership) admit(name, replaces string, nowMillis int64) Reason {
	if n, ok := r.Node(name); ok && n.Announced() {
		return ReasonNodeExists
	}
	if reason := r.mayReplace(replaces); reason != "" {
		return reason
	}
	n, reason := r.entry(name)
	if reason != "" {
		return reason
	}
	n.Replaces, n.UpdatedMillis = replaces, nowMillis
	return ""
}

// tell takes what a node says of itself. Founders are members before anybody
// admits them, so this may be the first that is heard of a node: the leader lets
// only members speak.
func (r *Membership) tell(c *command.Node) Reason {
	if command.CheckAddress(c.NodeAddress) != nil || command.CheckAddress(c.AgentAddress) != nil || c.FeatureVersion < command.MinFeatureVersion {
		return ReasonNodeMalformed
	}
	n, reason := r.entry(c.Name)
	if reason != "" {
		return reason
	}
	n.NodeAddress, n.AgentAddress, n.Software, n.FeatureVersion, n.ExpiresMillis = c.NodeAddress, c.AgentAddress, c.Software, c.FeatureVersion, c.ExpiresMillis
	return ""
}

func (r *Membership) replace(c *command.Node, nowMillis int64) Reason {
	i, ok := r.find(c.Name)
	if !ok {
		return ReasonNodeUnknown
	}
	if reason := r.mayReplace(c.Replaces); reason != "" {
		return reason
	}
	r.Nodes[i].Replaces, r.Nodes[i].UpdatedMillis = c.Replaces, nowMillis
	return ""
}

// mayReplace: nobody takes the place of one who is gone.
func (r *Membership) mayReplace(name string) Reason {
	if name != "" && r.IsRemoved(name) {
		return ReasonNodeRemoved
	}
	return ""
}

// remove marks a node as gone for good, and forgets the one that has been gone
// longest when there are too many.
func (r *Membership) remove(c *command.Node, nowMillis int64) Reason {
	n, reason := r.entry(c.Name)
	if reason != "" {
		return reason
	}
	*n = NodeState{Name: n.Name, Software: n.Software, Removed: true, RemovalReason: c.RemovalReason, UpdatedMillis: nowMillis}
	for i := range r.Nodes {
		if r.Nodes[i].Replaces == c.Name {
			r.Nodes[i].Replaces = "" // done
		}
	}
	r.Tokens = slices.DeleteFunc(r.Tokens, func(t TokenState) bool { return t.Node == c.Name })
	oldest, removed := -1, 0
	for i := range r.Nodes {
		if !r.Nodes[i].Removed {
			continue
		}
		removed++
		if oldest < 0 || r.Nodes[i].UpdatedMillis < r.Nodes[oldest].UpdatedMillis {
			oldest = i
		}
	}
	if removed > removedMax {
		r.Nodes = slices.Delete(r.Nodes, oldest, oldest+1)
	}
	return ""
}

// entry returns the node of that name, a new one if need be; it is valid until
// the next call.
func (r *Membership) entry(name string) (*NodeState, Reason) {
	i, ok := r.find(name)
	if ok {
		return &r.Nodes[i], ""
	}
	live := 0
	for j := range r.Nodes {
		if !r.Nodes[j].Removed {
			live++
		}
	}
	if live >= MaxNodes {
		return nil, ReasonQuotaNodes
	}
	r.Nodes = slices.Insert(r.Nodes, i, NodeState{Name: name})
	return &r.Nodes[i], ""
}

// issue makes a token valid, in the place of an older one for the same node.
func (r *Membership) issue(c *command.Token, nowMillis int64) Reason {
	switch {
	case !validNode(c.Node) || c.Replaces != "" && (!validNode(c.Replaces) || c.Replaces == c.Node):
		return ReasonNodeMalformed
	case c.ExpiresMillis <= nowMillis:
		return ReasonTokenInvalid
	case r.IsRemoved(c.Node):
		return ReasonNodeRemoved
	}
	if n, ok := r.Node(c.Node); ok && n.Announced() {
		return ReasonNodeExists
	}
	if reason := r.mayReplace(c.Replaces); reason != "" {
		return reason
	}
	r.Tokens = slices.DeleteFunc(r.Tokens, func(t TokenState) bool { return t.Node == c.Node })
	if len(r.Tokens) >= MaxTokens {
		return ReasonQuotaTokens
	}
	i, taken := r.findToken(c.ID)
	if taken {
		return ReasonTokenInvalid
	}
	r.Tokens = slices.Insert(r.Tokens, i, TokenState{
		ID: c.ID, Node: c.Node, Replaces: c.Replaces, SecretHash: c.SecretHash, ExpiresMillis: c.ExpiresMillis,
	})
	return ""
}

// spend uses a token up for one key, and admits its node.
func (r *Membership) spend(c *command.Token, nowMillis int64) Reason {
	i, ok := r.findToken(c.ID)
	if !ok || c.KeyHash == [32]byte{} {
		return ReasonTokenInvalid
	}
	t := &r.Tokens[i]
	switch t.KeyHash {
	case c.KeyHash:
		return "" // again
	case [32]byte{}:
	default:
		return ReasonTokenInvalid
	}
	t.KeyHash = c.KeyHash
	if r.IsRemoved(t.Node) {
		return ReasonNodeRemoved
	}
	return r.admit(t.Node, t.Replaces, nowMillis)
}
