// Package command is the format of the hub's log: what the leader has frozen,
// so that every replica applies exactly the same. The package is pure.
package command

import (
	"encoding/hex"
	"fmt"

	"github.com/entente-sync/entente/crdt"
)

// Kind numbers the commands. The numbers are part of the format.
type Kind uint8

// Kinds.
const (
	KindBootstrap  Kind = 1
	KindFork       Kind = 2
	KindPutPact    Kind = 3
	KindPublish    Kind = 4
	KindAudit      Kind = 5
	KindReseed     Kind = 6
	KindAcceptPact Kind = 7
	KindNode       Kind = 8
	KindToken      Kind = 9
	KindTally      Kind = 10
)

func (k Kind) String() string {
	names := [...]string{
		"none", "bootstrap", "fork", "put-pact", "publish", "audit", "reseed", "accept-pact", "node", "token", "tally",
	}
	if int(k) < len(names) {
		return names[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// Command is one of *Found, *Fork, *PutPact, *Publish, *Audit, *Offer, *AcceptPact,
// *Node, *Token, *Tally. Commands are immutable once built.
type Command interface {
	Kind() Kind
	appendBody(b []byte) []byte
}

// FeatureVersion identifies the commands and pact formats that a node can apply. Each node
// announces its version, and the leader proposes a command only if every member supports it.
// Otherwise an older node would stop at the command, or refuse a pact that the others accept.
type FeatureVersion uint8

// The range of feature versions that this program supports. Increment CurrentFeatureVersion
// whenever a command kind or a pact format is added or the meaning of a command changes.
const (
	MinFeatureVersion     FeatureVersion = 1
	CurrentFeatureVersion FeatureVersion = 1
)

// RequiredVersion returns the feature version that every member must support before the command
// is proposed. So far, all commands belong to the first version.
func RequiredVersion(Command) FeatureVersion { return MinFeatureVersion }

// HubID names a hub for ever. It is random; the zero one names none.
type HubID [16]byte

// String returns 32 hexadecimal digits.
func (id HubID) String() string { return hex.EncodeToString(id[:]) }

// IsZero reports whether id names no hub.
func (id HubID) IsZero() bool { return id == HubID{} }

// Bootstrap is the first command of a new hub. It brings the randomness that Apply
// may not make; the first one in the log counts, later ones are refused.
type Bootstrap struct {
	Hub   HubID
	Epoch crdt.Epoch
}

// Fork begins epoch Child as a copy of epoch Parent, in every pact at its head:
// the first command after a hub was restored from a backup. It is refused unless
// Parent is the current epoch.
type Fork struct {
	Parent crdt.Epoch
	Child  crdt.Epoch
}

// PutPact brings the next version of a pact, or a new pact.
type PutPact struct {
	Document []byte // canonical bytes of package pact
}

// Publish is one batch of one agent in one pact. Admission has authenticated
// Site and Agent; everything else is as the agent sent it.
type Publish struct {
	Site  crdt.Site
	Agent crdt.AgentName
	Pact  crdt.Pact
	Epoch crdt.Epoch // that the agent believes in
	// After is the op before Ops[0] in the agent's outbox, across incarnations;
	// zero for the very first.
	After crdt.OpID
	Ops   []crdt.Op

	// encoded is the bytes of Ops in the body; nil in a command that was neither
	// decoded nor split.
	encoded []byte
}

// Audit makes every replica record its pact digests at this entry. A later Tally compares them.
type Audit struct{}

// PactDigest sums up one pact at one applied index.
type PactDigest struct {
	Pact    crdt.Pact
	Version uint32
	Head    crdt.Offset
	// Registers is the digest of every current version, and their count.
	Registers crdt.Multiset
	// Authors sums up what is known of the authors.
	Authors AuthorSum
}

// AuthorSum is a check on the rows of a pact's authors: how many there are, and
// the sums, modulo 2^64, of their newest seqs (seen and heard) and of their
// refused ops.
type AuthorSum struct {
	Count, Seen, Refused uint64
}

// Reseed brings registers as one agent holds them, whoever wrote them, to a hub
// that may have lost them. Admission has authenticated Site and Agent.
type Reseed struct {
	Site      crdt.Site
	Agent     crdt.AgentName
	Pact      crdt.Pact
	Epoch     crdt.Epoch // of the hub that the agent talks to
	Registers []ReseedRegister
	// Lineage is the ancestry of the epochs that they were read in, as their hubs
	// told it; with the first part.
	Lineage crdt.Lineage
	End     *ReseedEnd // with the last part of an offer, else nil
}

// ReseedRegister is one register as its bearer read it from an older hub's feed. The
// op of a conflict record has no seq.
type ReseedRegister struct {
	Op     crdt.Op
	Origin crdt.Position
	ReadAt crdt.Position // where its bearer read it; zero: where it was born
}

// ReseedEnd completes an offer.
type ReseedEnd struct {
	// After is the op before the first that the agent has yet to publish: it and
	// what came before it in the agent's outbox was answered by an older hub. Zero:
	// nothing was.
	After crdt.OpID
	// Cursors lists, for each epoch that the agent had read, how far it had read:
	// together with the hub's own state what it offered is all of that.
	Cursors []crdt.Position
}

// AcceptPact puts a version of a pact in force that all of its members hold.
type AcceptPact struct {
	// Sites whose agents offered the document, sorted; admission has authenticated
	// each of them.
	Sites    []crdt.Site
	Document []byte // canonical bytes of package pact
}

// Kind implements Command.
func (*Bootstrap) Kind() Kind { return KindBootstrap }
func (*Fork) Kind() Kind      { return KindFork }    // Kind implements Command.
func (*PutPact) Kind() Kind   { return KindPutPact } // Kind implements Command.
func (*Audit) Kind() Kind     { return KindAudit }   // Kind implements Command.
func (*Reseed) Kind() Kind    { return KindReseed }  // Kind implements Command.

// Kind implements Command.
func (*AcceptPact) Kind() Kind { return KindAcceptPact }

// Kind implements Command.
func (*Publish) Kind() Kind { return KindPublish }
