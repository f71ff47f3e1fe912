package command

import (
	"encoding/hex"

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
	// NodeAdmit allows a node to join.
	NodeAdmit NodeAction = 1
	// NodeAnnounce records a node's addresses and versions.
	NodeAnnounce NodeAction = 2
	// NodeReplace makes a node the successor of another, which is removed once the successor is a
	// voter. An empty Replaces cancels the replacement.
	NodeReplace NodeAction = 3
	// NodeRemove removes a node permanently.
	NodeRemove NodeAction = 4
)

// Node changes the replicated information about one hub node; see state.Membership. It does not
// change the Raft configuration. Fields that an action does not use are zero.
type Node struct {
	Action NodeAction
	Name   string

	// Replaces is the node that this one succeeds, for NodeAdmit and NodeReplace.
	Replaces string

	// For NodeAnnounce: the addresses at which other nodes and agents reach the node (see
	// CheckAddress), its versions, and the expiry of its certificate.
	NodeAddress, AgentAddress string
	Software                  string
	FeatureVersion            FeatureVersion
	ExpiresMillis             int64

	// RemovalReason is the operator's comment, for NodeRemove.
	RemovalReason string
}

// TokenAction selects the effect of a Token command. The values are part of the format.
type TokenAction uint8

const (
	// TokenIssue adds a token and invalidates any older token for the same node.
	TokenIssue TokenAction = 1
	// TokenRedeem binds a token to one key and admits its node. The same key may redeem it again
	// until it expires, in case the response was lost.
	TokenRedeem TokenAction = 2
)

// TokenID identifies a token. It is not secret.
type TokenID [8]byte

// String returns 16 hexadecimal digits.
func (id TokenID) String() string { return hex.EncodeToString(id[:]) }

// Token issues or redeems a join token, with which one node can enroll once. Expiry is checked
// against the entry's time. The secret itself is never written to the log.
type Token struct {
	Action TokenAction
	ID     TokenID

	// For TokenIssue: the node that may enroll, the node that it replaces, the SHA-256 of the
	// secret, and the expiry.
	Node          string
	Replaces      string
	SecretHash    [32]byte
	ExpiresMillis int64

	// KeyHash is the SHA-256 of the enrolling node's public key, for TokenRedeem.
	KeyHash [32]byte
}

// Kind implements Command.
func (*Node) Kind() Kind  { return KindNode }
func (*Token) Kind() Kind { return KindToken } // Kind implements Command.

// Version bytes at the start of the bodies.
const (
	nodeFormat  = 1
	tokenFormat = 1
)

func (c *Node) appendBody(b []byte) []byte {
	b = append(b, nodeFormat, byte(c.Action))
	b = codec.AppendBytes(b, c.Name)
	b = codec.AppendBytes(b, c.Replaces)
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
		Action: NodeAction(r.Byte()), Name: r.String(crdt.NameBytesMax), Replaces: r.String(crdt.NameBytesMax),
		NodeAddress: r.String(maxAddressBytes), AgentAddress: r.String(maxAddressBytes), Software: r.String(MaxSoftwareBytes),
		FeatureVersion: FeatureVersion(r.Byte()), ExpiresMillis: int64(r.Fixed64()), RemovalReason: r.String(MaxRemovalReasonBytes),
	}, nil
}

func (c *Token) appendBody(b []byte) []byte {
	b = append(b, tokenFormat, byte(c.Action))
	b = append(b, c.ID[:]...)
	b = codec.AppendBytes(b, c.Node)
	b = codec.AppendBytes(b, c.Replaces)
	b = append(b, c.SecretHash[:]...)
	b = codec.AppendFixed64(b, uint64(c.ExpiresMillis))
	return append(b, c.KeyHash[:]...)
}

func readToken(r *codec.Reader) (*Token, error) {
	if err := readBodyFormat(r, KindToken, tokenFormat); err != nil {
		return nil, err
	}
	c := &Token{Action: TokenAction(r.Byte())}
	copy(c.ID[:], r.Take(len(c.ID)))
	c.Node, c.Replaces = r.String(crdt.NameBytesMax), r.String(crdt.NameBytesMax)
	copy(c.SecretHash[:], r.Take(len(c.SecretHash)))
	c.ExpiresMillis = int64(r.Fixed64())
	copy(c.KeyHash[:], r.Take(len(c.KeyHash)))
	return c, nil
}
