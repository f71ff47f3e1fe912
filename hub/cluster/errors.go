package cluster

import (
	"errors"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/wire"
)

// ErrRemoved means that this node was permanently removed from the hub. To join
// again, the machine needs an empty directory, which gives it a new name.
var ErrRemoved = errors.New("this node was removed from the hub")

const (
	codeOutdated     = string(wire.ReasonMemberOutdated)
	codeNotRenewable = "enroll.not_renewable"
	codeOtherKeys    = "enroll.other_keys"
	codeLeaderLost   = string(wire.ReasonLeaderLost)

	hintCheckOutcome = "the change may have been applied; check with: entente hub members"
)

func noLeaderError(node string) error {
	return adminrpc.Unavailablef(string(wire.ReasonLeaderNone), "node %s has no leader", node).
		WithHint("retry, or start the other nodes; if they are permanently lost: entente hub recover --dry-run")
}

func notMemberError(node string) error {
	return adminrpc.Errorf(adminrpc.Denied, replica.RefusedUnknown, "node %s is not a member of this hub", node).
		WithHint("to add it, start it with a new, empty dir")
}

// refusalError converts a failed safety check.
func refusalError(r *replica.Refusal) error {
	e := &adminrpc.Error{Status: adminrpc.Refused, Code: r.Code, Message: r.Message, Hint: r.Next}
	if r.Forceable {
		e.Message += " (--force with --reason overrides this check)"
	}
	return e
}

// reasonError converts a rejection by the state machine. node may be empty.
func reasonError(reason wire.Reason, node string) error {
	if reason == wire.ReasonHubReadonly {
		return adminrpc.Unavailablef(string(reason), "the hub is not accepting writes").
			WithHint("retry; a new hub needs a moment to initialize")
	}
	text := wire.Describe(reason).Text
	if node != "" {
		text = "node " + node + ": " + text
	}
	return adminrpc.Refusedf(string(reason), "%s", text)
}

// replicaError gives a replica's error a code and a hint. It returns nil and unknown
// errors unchanged.
func replicaError(err error) error {
	var code, hint string
	switch {
	case errors.Is(err, replica.ErrInvalidCommand):
		return adminrpc.Invalidf("%v", err)
	case errors.Is(err, replica.ErrMembershipChanging):
		code, hint = adminrpc.CodeBusy, "retry in a moment"
	case errors.Is(err, replica.ErrNotLeader), errors.Is(err, replica.ErrOutcomeUnknown), errors.Is(err, replica.ErrBusy):
		code, hint = codeLeaderLost, hintCheckOutcome
	case errors.Is(err, replica.ErrUnsupportedCommand):
		code, hint = codeOutdated, "upgrade the older nodes; to list versions: entente hub members"
	case errors.Is(err, replica.ErrDisputed):
		code, hint = string(wire.ReasonHubReadonly), "start the nodes that are down; to list them: entente hub members"
	case errors.Is(err, disk.ErrLow):
		code, hint = string(wire.ReasonHubDiskLow), "free disk space on the leader and retry"
	default:
		return err
	}
	return &adminrpc.Error{Status: adminrpc.Unavailable, Code: code, Message: err.Error(), Hint: hint}
}

// isTemporary reports whether a failed proposal is expected during elections,
// shutdown or overload.
func isTemporary(err error) bool {
	return errors.Is(err, replica.ErrNotLeader) || errors.Is(err, replica.ErrOutcomeUnknown) ||
		errors.Is(err, replica.ErrBusy) || errors.Is(err, failstop.ErrStopped) || errors.Is(err, disk.ErrLow)
}
