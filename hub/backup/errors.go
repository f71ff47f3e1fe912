package backup

import (
	"cmp"
	"fmt"
	"maps"
)

// Code is a stable identifier for the reason why an operation of this package failed.
type Code string

// Error codes. NextStep returns the remedy for each.
const (
	CodeNotBackup     Code = "backup.not_a_backup"
	CodeDamaged       Code = "backup.damaged"
	CodeNewer         Code = "backup.newer"
	CodeOlder         Code = "data.older"
	CodeEncrypted     Code = "backup.encrypted"
	CodeWrongIdentity Code = "backup.wrong_identity"
	CodeOtherHub      Code = "backup.other_hub"
	CodeSameHub       Code = "backup.same_hub"
	CodeUninitialized Code = "backup.uninitialized"
	CodeExists        Code = "backup.exists"
	CodeNotEmpty      Code = "backup.not_empty"
	CodeUnverified    Code = "backup.unverified"
	CodePeerRunning   Code = "backup.peer_running"
	CodeHubExisted    Code = "backup.hub_existed"
	CodeNodeRunning   Code = "recover.node_running"
	CodeNotNeeded     Code = "recover.not_needed"
	CodeUnconfirmed   Code = "recover.unconfirmed"
)

// Error is a failure with a Code. The operation's target is unchanged.
type Error struct {
	Code Code
	Err  error
}

func newError(code Code, err error) *Error { return &Error{code, err} }

func errorf(code Code, format string, args ...any) *Error {
	return newError(code, fmt.Errorf(format, args...))
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s: %v (next: %s)", e.Code, e.Err, NextStep(e.Code))
}

// IsUsageError reports whether the operator must change the request, as opposed to data being
// damaged.
func (e *Error) IsUsageError() bool { return e.Code != CodeDamaged && e.Code != CodeUnverified }

func (e *Error) Unwrap() error { return e.Err }

// Is matches a target that has the same code and no Err: errors.Is(err, &Error{Code: c}).
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Err == nil && t.Code == e.Code
}

// NextSteps returns the codes of this package, each with the operator's next step.
func NextSteps() map[Code]string { return maps.Clone(nextSteps) }

// NextStep returns the operator's next step after an error with the code.
func NextStep(code Code) string { return cmp.Or(nextSteps[code], "report it") }

var nextSteps = map[Code]string{
	CodeNotBackup:     "pass a file written by `entente hub backup save` or by a scheduled backup",
	CodeDamaged:       "use an older backup; this one cannot be repaired, and nothing was changed",
	CodeNewer:         "use the version of Entente that wrote it, or a later one",
	CodeOlder:         "restore it with the older version, and move your syncs to a new directory; see docs/compatibility.md#move-to-a-newer-format",
	CodeEncrypted:     "pass the age identity of one of its recipients with --identity FILE",
	CodeWrongIdentity: "use the identity of a recipient that was configured when the backup was written",
	CodeOtherHub:      "use a backup of this node's hub, or pass --new-cluster to start this hub as a copy of the other",
	CodeSameHub:       "omit --new-cluster: the backup is of this node's own hub",
	CodeUninitialized: "start the hub first: it has no state yet",
	CodeExists:        "choose another name; backups are never overwritten",
	CodeNotEmpty:      "stop the node and move its directory away: a restore needs an empty directory",
	CodePeerRunning:   "stop all other nodes and move their directories away: they must join the restored node with empty directories",
	CodeHubExisted:    "restore the newest backup with `entente hub backup restore` (see docs/operate/backup.md); to start an empty hub instead, move the backups away or choose another destination",
	CodeNodeRunning:   "stop this node first",
	CodeNotNeeded:     "start this node: it has a quorum by itself",
	CodeUnconfirmed:   "if the other nodes are permanently lost, confirm with --lose-others HUB_ID --reason TEXT",
	CodeUnverified:    "try again; the backup failed verification after it was written, so check the disk or the bucket",
}
