package wire

import (
	"fmt"

	"github.com/entente-sync/entente/crdt"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// Membership is what a hub knows of its nodes, at rest.
type Membership struct {
	Nodes  []MembershipNode
	Tokens []MembershipToken
}

// MembershipNode is one node.
type MembershipNode struct {
	Name                      string
	NodeAddress, AgentAddress string
	Software                  string
	FeatureVersion            uint8
	ExpiresMillis             int64
	Replaces                  string
	Removed                   bool
	RemovalReason             string
	UpdatedMillis             int64
}

// MembershipToken is one join token.
type MembershipToken struct {
	ID            [8]byte
	Node          string
	Replaces      string
	SecretHash    [32]byte
	ExpiresMillis int64
	KeyHash       [32]byte // zero while it is not spent
}

// AppendMembership appends r.
func AppendMembership(b []byte, r *Membership) []byte {
	m := &storagev1.Roster{}
	for _, n := range r.Nodes {
		m.Nodes = append(m.Nodes, &storagev1.RosterNode{
			Name: n.Name, Nodes: n.NodeAddress, Agents: n.AgentAddress, Software: n.Software, Speaks: uint32(n.FeatureVersion),
			ExpiresMs: n.ExpiresMillis, Replaces: n.Replaces, Removed: n.Removed, Why: n.RemovalReason, ActedMs: n.UpdatedMillis,
		})
	}
	for _, t := range r.Tokens {
		one := &storagev1.RosterToken{
			Id: t.ID[:], Node: t.Node, Replaces: t.Replaces, Secret: t.SecretHash[:], ExpiresMs: t.ExpiresMillis,
		}
		if t.KeyHash != [32]byte{} {
			one.Key = t.KeyHash[:]
		}
		m.Tokens = append(m.Tokens, one)
	}
	return marshal(b, m)
}

// ReadMembership reads what AppendMembership wrote.
func ReadMembership(b []byte) (Membership, error) {
	var m storagev1.Roster
	if err := unmarshal(b, &m); err != nil {
		return Membership{}, err
	}
	var r Membership
	for _, n := range m.GetNodes() {
		if n.GetSpeaks() > 255 {
			return Membership{}, fmt.Errorf("roster: %w: node %.64q speaks %d", crdt.ErrMalformed, n.GetName(), n.GetSpeaks())
		}
		r.Nodes = append(r.Nodes, MembershipNode{
			Name: n.GetName(), NodeAddress: n.GetNodes(), AgentAddress: n.GetAgents(), Software: n.GetSoftware(), FeatureVersion: uint8(n.GetSpeaks()),
			ExpiresMillis: n.GetExpiresMs(), Replaces: n.GetReplaces(), Removed: n.GetRemoved(), RemovalReason: n.GetWhy(), UpdatedMillis: n.GetActedMs(),
		})
	}
	for _, t := range m.GetTokens() {
		one := MembershipToken{Node: t.GetNode(), Replaces: t.GetReplaces(), ExpiresMillis: t.GetExpiresMs()}
		if len(t.GetId()) != len(one.ID) || len(t.GetSecret()) != len(one.SecretHash) || len(t.GetKey()) != 0 && len(t.GetKey()) != len(one.KeyHash) {
			return Membership{}, fmt.Errorf("roster: %w: token of %d, %d and %d bytes", crdt.ErrMalformed, len(t.GetId()), len(t.GetSecret()), len(t.GetKey()))
		}
		copy(one.ID[:], t.GetId())
		copy(one.SecretHash[:], t.GetSecret())
		copy(one.KeyHash[:], t.GetKey())
		r.Tokens = append(r.Tokens, one)
	}
	return r, nil
}
