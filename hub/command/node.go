package command

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/codec"
)

// Limits on the text fields of a Node command.
const (
	MaxSoftwareBytes      = 64
	MaxRemovalReasonBytes = 256
)

// NodeAction selects the effect of a Node command. The values are part of the format.
type NodeAction uint8

const (
	// NodeAnnounce records a node's addresses and versions.
	NodeAnnounce NodeAction = 1
	// NodeRemove removes a node permanently.
	NodeRemove NodeAction = 2
)

// Node changes the replicated information about one hub node; see state.Membership. It does not
// change the Raft configuration. Fields that an action does not use are zero.
type Node struct {
	Action NodeAction
	Name   string

	// For NodeAnnounce: the addresses at which other nodes and agents reach the node (see
	// CheckAddress), its versions, and the expiry of its certificate.
	NodeAddress, AgentAddress string
	Software                  string
	FeatureVersion            FeatureVersion
	ExpiresMillis             int64

	// RemovalReason is the operator's comment, for NodeRemove.
	RemovalReason string
}

// Kind implements Command.
func (*Node) Kind() Kind { return KindNode }

// nodeFormat is the version byte at the start of the body.
const nodeFormat = 1

func (c *Node) appendBody(b []byte) []byte {
	b = append(b, nodeFormat, byte(c.Action))
	b = codec.AppendBytes(b, c.Name)
	b = codec.AppendBytes(b, c.NodeAddress)
	b = codec.AppendBytes(b, c.AgentAddress)
	b = codec.AppendBytes(b, c.Software)
	b = append(b, byte(c.FeatureVersion))
	b = codec.AppendFixed64(b, uint64(c.ExpiresMillis))
	return codec.AppendBytes(b, c.RemovalReason)
}

func readNode(r *codec.Reader) (*Node, error) {
	if err := readBodyFormat(r, KindNode, nodeFormat); err != nil {
		return nil, err
	}
	return &Node{
		Action: NodeAction(r.Byte()), Name: r.String(crdt.NameBytesMax),
		NodeAddress: r.String(maxAddressBytes), AgentAddress: r.String(maxAddressBytes), Software: r.String(MaxSoftwareBytes),
		FeatureVersion: FeatureVersion(r.Byte()), ExpiresMillis: int64(r.Fixed64()), RemovalReason: r.String(MaxRemovalReasonBytes),
	}, nil
}
