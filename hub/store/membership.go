package store

import (
	"fmt"
	"math"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

func appendMembership(b []byte, r *state.Membership) []byte {
	m := &storagev1.Membership{}
	for _, n := range r.Nodes {
		m.Nodes = append(m.Nodes, &storagev1.MembershipNode{
			Name: n.Name, NodeAddress: n.NodeAddress, AgentAddress: n.AgentAddress, Software: n.Software, FeatureVersion: uint32(n.FeatureVersion),
			ExpiresMs: n.ExpiresMillis, Removed: n.Removed, RemovalReason: n.RemovalReason, UpdatedMs: n.UpdatedMillis,
		})
	}
	for _, a := range r.Agents {
		m.Agents = append(m.Agents, &storagev1.MembershipAgent{
			Site: string(a.Site), Name: string(a.Name), EnrolledMs: a.EnrolledMillis, KeyHash: a.KeyHash[:], Fingerprint: a.Fingerprint[:],
			RevokedMs: a.RevokedMillis, RevokeReason: a.RevokeReason,
			TokenHash: a.TokenHash[:], TokenExpiresMs: a.TokenExpiresMillis, TokenUsed: a.TokenUsed,
		})
	}
	return marshal(b, m)
}

func readMembership(b []byte) (*state.Membership, error) {
	var m storagev1.Membership
	if err := unmarshal(b, &m); err != nil {
		return nil, err
	}
	out := &state.Membership{}
	for _, n := range m.Nodes {
		if n.FeatureVersion > math.MaxUint8 {
			return nil, fmt.Errorf("%w: node %.64q has feature version %d", ErrDamaged, n.Name, n.FeatureVersion)
		}
		out.Nodes = append(out.Nodes, state.NodeState{
			Name: n.Name, NodeAddress: n.NodeAddress, AgentAddress: n.AgentAddress, Software: n.Software, FeatureVersion: command.FeatureVersion(n.FeatureVersion),
			ExpiresMillis: n.ExpiresMs, Removed: n.Removed, RemovalReason: n.RemovalReason, UpdatedMillis: n.UpdatedMs,
		})
	}
	for _, a := range m.Agents {
		agent := state.AgentState{
			Site: crdt.Site(a.Site), Name: crdt.AgentName(a.Name), EnrolledMillis: a.EnrolledMs,
			RevokedMillis: a.RevokedMs, RevokeReason: a.RevokeReason, TokenExpiresMillis: a.TokenExpiresMs, TokenUsed: a.TokenUsed,
		}
		if !copyExact(agent.KeyHash[:], a.KeyHash) || !copyExact(agent.TokenHash[:], a.TokenHash) || !copyExact(agent.Fingerprint[:], a.Fingerprint) {
			return nil, fmt.Errorf("%w: a hash of an agent has the wrong length", ErrDamaged)
		}
		out.Agents = append(out.Agents, agent)
	}
	return out, nil
}
