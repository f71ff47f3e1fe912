package transport

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/command"
)

// Message kinds, as numbered by raft.NetworkTransport.
const (
	rpcAppendEntries byte = iota
	rpcRequestVote
	rpcInstallSnapshot
	rpcTimeoutNow
	rpcRequestPreVote
	rpcKinds
)

const (
	// MaxTerm is an exclusive limit on terms, far above what elections reach. Without it a peer
	// could send the highest possible term, after which no election could ever succeed.
	MaxTerm = 1 << 62
	// maxSnapshotBytes limits the size that an InstallSnapshot message may announce.
	maxSnapshotBytes = 1 << 40
	// maxExtensionBytes limits raft.Log.Extensions, which only raftlog's checksum uses.
	maxExtensionBytes = 5
	// maxMembers and maxMembershipBytes limit a Raft configuration.
	maxMembers         = 64
	maxMembershipBytes = 64 << 10
)

// Refusal codes. They are metric labels.
const (
	refusedKind       = "frame.kind"       // unknown message kind
	refusedShape      = "frame.shape"      // too large, too deeply nested, or not MessagePack
	refusedDecode     = "frame.decode"     // does not decode as its kind
	refusedSender     = "frame.sender"     // the sender differs from the certificate
	refusedTerm       = "frame.term"       // term or index out of range
	refusedEntries    = "frame.entries"    // an entry would crash Raft or the state machine
	refusedMembership = "frame.membership" // invalid Raft configuration
	refusedSnapshot   = "frame.snapshot"   // invalid snapshot header
	refusedSlow       = "frame.slow"       // not completed within the timeout
	refusedCrowded    = "port.crowded"     // too many connections
	refusedRemoved    = "port.removed"     // the sender was removed from the hub
)

var refusalCodes = []string{
	refusedKind, refusedShape, refusedDecode, refusedSender, refusedTerm, refusedEntries, refusedMembership,
	refusedSnapshot, refusedSlow, refusedCrowded, refusedRemoved,
}

// refusalError is the reason why a message was not passed to Raft.
type refusalError struct {
	code string
	err  error
}

func (r *refusalError) Error() string { return r.code + ": " + r.err.Error() }
func (r *refusalError) Unwrap() error { return r.err }

func refuse(code, format string, args ...any) error {
	return &refusalError{code, fmt.Errorf(format, args...)}
}

// validator checks the messages on one connection. It is not safe for concurrent use.
type validator struct {
	peer string // name in the certificate; empty without TLS
	// checkCommand, if set, validates the data of each command entry.
	checkCommand func(data []byte) error
	// leaderCommit is the commit index in the last message, or 0 if it had none.
	leaderCommit uint64
}

// validate returns the number of snapshot bytes that follow the message, or a *refusalError. It
// uses Raft's own codec, so Raft can decode every message that passes.
func (v *validator) validate(message []byte) (snapshotBytes int64, err error) {
	v.leaderCommit = 0
	switch message[0] {
	case rpcAppendEntries:
		var req raft.AppendEntriesRequest
		if err := decode(message[1:], &req); err != nil {
			return 0, err
		}
		v.leaderCommit = req.LeaderCommitIndex
		if err := v.checkHeader(req.RPCHeader, req.Term); err != nil {
			return 0, err
		}
		return 0, v.checkEntries(&req)
	case rpcRequestVote:
		var req raft.RequestVoteRequest
		if err := decode(message[1:], &req); err != nil {
			return 0, err
		}
		return 0, v.checkHeader(req.RPCHeader, req.Term, req.LastLogTerm)
	case rpcRequestPreVote:
		var req raft.RequestPreVoteRequest
		if err := decode(message[1:], &req); err != nil {
			return 0, err
		}
		return 0, v.checkHeader(req.RPCHeader, req.Term, req.LastLogTerm)
	case rpcTimeoutNow:
		var req raft.TimeoutNowRequest
		if err := decode(message[1:], &req); err != nil {
			return 0, err
		}
		return 0, v.checkHeader(req.RPCHeader)
	case rpcInstallSnapshot:
		var req raft.InstallSnapshotRequest
		if err := decode(message[1:], &req); err != nil {
			return 0, err
		}
		v.leaderCommit = req.LastLogIndex
		if err := v.checkHeader(req.RPCHeader, req.Term, req.LastLogTerm); err != nil {
			return 0, err
		}
		return req.Size, v.checkSnapshot(&req)
	}
	return 0, refuse(refusedKind, "%#x", message[0])
}

func decode(value []byte, into any) error {
	if err := codec.NewDecoderBytes(value, &codec.MsgpackHandle{}).Decode(into); err != nil {
		return refuse(refusedDecode, "%w", err)
	}
	return nil
}

// checkHeader checks that the sender matches the certificate and that the terms are in range.
func (v *validator) checkHeader(h raft.RPCHeader, terms ...uint64) error {
	if v.peer != "" && (string(h.ID) != v.peer || string(h.Addr) != v.peer) {
		return refuse(refusedSender, "the header names node %.64q at %.64q", h.ID, h.Addr)
	}
	for _, term := range terms {
		if term >= MaxTerm {
			return refuse(refusedTerm, "term %d", term)
		}
	}
	return nil
}

// checkEntries rejects entries that would stop this node. Raft dereferences every entry and panics
// on unknown types, and the log treats a gap as a failed write.
func (v *validator) checkEntries(req *raft.AppendEntriesRequest) error {
	if req.PrevLogTerm >= MaxTerm || req.PrevLogEntry >= 1<<63 {
		return refuse(refusedTerm, "previous entry %d of term %d", req.PrevLogEntry, req.PrevLogTerm)
	}
	if len(req.Entries) > MaxAppendEntries {
		return refuse(refusedEntries, "%d entries, at most %d", len(req.Entries), MaxAppendEntries)
	}
	term := req.PrevLogTerm
	for i, e := range req.Entries {
		if e == nil {
			return refuse(refusedEntries, "entry %d of %d is nil", i, len(req.Entries))
		}
		if e.Index != req.PrevLogEntry+1+uint64(i) || e.Term < term || e.Term > req.Term {
			return refuse(refusedEntries, "entry %d of term %d at position %d does not follow entry %d of term %d (leader term %d)",
				e.Index, e.Term, i, req.PrevLogEntry, req.PrevLogTerm, req.Term)
		}
		term = e.Term
		if err := v.checkEntry(e); err != nil {
			return err
		}
	}
	return nil
}

func (v *validator) checkEntry(e *raft.Log) error {
	switch {
	case len(e.Data) > command.MaxEntryBytes || len(e.Extensions) > maxExtensionBytes:
		return refuse(refusedEntries, "entry %d has %d bytes of data and %d of extensions", e.Index, len(e.Data), len(e.Extensions))
	case e.Type == raft.LogCommand && v.checkCommand != nil:
		if err := v.checkCommand(e.Data); err != nil {
			return refuse(refusedEntries, "entry %d: %w", e.Index, err)
		}
	case e.Type == raft.LogConfiguration:
		return ValidateMembership(e.Data)
	case e.Type != raft.LogCommand && e.Type != raft.LogNoop && e.Type != raft.LogBarrier:
		return refuse(refusedEntries, "entry %d has unsupported type %d", e.Index, e.Type)
	}
	return nil
}

func (v *validator) checkSnapshot(req *raft.InstallSnapshotRequest) error {
	if req.SnapshotVersion != 1 || req.Size < 1 || req.Size > maxSnapshotBytes || req.LastLogIndex == 0 ||
		req.LastLogIndex >= 1<<63 || req.LastLogTerm > req.Term || req.ConfigurationIndex > req.LastLogIndex {
		return refuse(refusedSnapshot, "version %d, %d bytes, up to entry %d of term %d, membership from entry %d",
			req.SnapshotVersion, req.Size, req.LastLogIndex, req.LastLogTerm, req.ConfigurationIndex)
	}
	return ValidateMembership(req.Configuration)
}

// ValidateMembership checks an encoded raft.Configuration. It rejects data on which
// raft.DecodeConfiguration panics, and configurations that no leader can have proposed.
func ValidateMembership(data []byte) error {
	var members raft.Configuration
	if len(data) > maxMembershipBytes || !isSingleValue(data) {
		return refuse(refusedMembership, "%d bytes do not decode as a membership", len(data))
	}
	if err := decode(data, &members); err != nil {
		return refuse(refusedMembership, "%w", err)
	}
	seen, voters := map[raft.ServerID]bool{}, 0
	for _, s := range members.Servers {
		if s.ID == "" || string(s.ID) != string(s.Address) || seen[s.ID] || s.Suffrage > raft.Staging || s.Suffrage < raft.Voter {
			return refuse(refusedMembership, "member %.64q at %.64q", s.ID, s.Address)
		}
		seen[s.ID] = true
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	if voters == 0 || len(seen) > maxMembers {
		return refuse(refusedMembership, "%d members, %d voters", len(seen), voters)
	}
	return nil
}

// newCommandCheck returns a function that rejects undecodable command entries, which would stop
// every node once committed. Entries in a newer format pass: this node must stop at them until it
// is upgraded.
func newCommandCheck() func([]byte) error {
	var decoder command.Decoder
	return func(data []byte) error {
		_, err := decoder.Decode(data)
		if errors.Is(err, command.ErrNewer) || errors.Is(err, command.ErrKind) {
			return nil
		}
		return err
	}
}
