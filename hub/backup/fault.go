package backup

import (
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/pact"
)

// Code is a stable name for why a backup was not made, read or restored.
type Code string

// Codes. Codes lists what each asks of the operator.
const (
	CodeNotBackup     Code = "backup.not_a_backup"
	CodeDamaged       Code = "backup.damaged"
	CodeNewer         Code = "backup.newer"
	CodeEncrypted     Code = "backup.encrypted"
	CodeWrongIdentity Code = "backup.wrong_identity"
	CodeOtherHub      Code = "backup.other_hub"
	CodeSameHub       Code = "backup.same_hub"
	CodeUninitialized Code = "backup.uninitialized"
	CodeExists        Code = "backup.exists"
	CodeNotEmpty      Code = "backup.not_empty"
	CodeUnverified    Code = "backup.unverified"
	CodePeerRunning   Code = "backup.peer_running"
	CodeNodeRunning   Code = "recover.node_running"
	CodeNotNeeded     Code = "recover.not_needed"
	CodeUnconfirmed   Code = "recover.unconfirmed"
)

// Error is a failure with a code. Whatever it is, what stood at the target before
// stands there still.
type Error struct {
	Code Code
	Err  error
}

func fault(code Code, err error) *Error { return &Error{code, err} }

func (f *Error) Error() string {
	return fmt.Sprintf("%s: %v (next: %s)", f.Code, f.Err, NextStep(f.Code))
}

// IsUsageError reports whether the operator must change what he asked for; otherwise
// something broke.
func (f *Error) IsUsageError() bool { return f.Code != CodeDamaged && f.Code != CodeUnverified }

func (f *Error) Unwrap() error { return f.Err }

// Is matches any Fault of the same code: errors.Is(err, &Fault{Code: c}).
func (f *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Err == nil && t.Code == f.Code
}

// Advice is one row of the table of codes.
type Advice struct {
	Code Code
	// Next is what the operator does now.
	Next string
}

// Codes lists the table, for documentation and tests.
func Codes() []Advice { return slices.Clone(codes) }

// NextStep returns what to do about a code.
func NextStep(code Code) string {
	if i := slices.IndexFunc(codes, func(a Advice) bool { return a.Code == code }); i >= 0 {
		return codes[i].Next
	}
	return "report it"
}

// codes is the one table; it is never written.
var codes = []Advice{
	{CodeNotBackup, "name a file that `entente hub backup save` or a schedule wrote"},
	{CodeDamaged, "take an older backup; this one cannot be repaired, and nothing was touched"},
	{CodeNewer, "use the version of entente that wrote it, or a later one"},
	{CodeEncrypted, "pass the age identity of one of its recipients with --identity FILE"},
	{CodeWrongIdentity, "find the identity of a recipient that the hub's configuration named when this was written"},
	{CodeOtherHub, "use the backup of this node's hub, or --new-cluster if another hub shall begin as its copy"},
	{CodeSameHub, "leave --new-cluster out: this is the node's own hub"},
	{CodeUninitialized, "found the hub first: there is nothing to keep yet"},
	{CodeExists, "choose another name; backups are never overwritten"},
	{CodeNotEmpty, "stop the node, and move its directory away: a restore starts in an empty one"},
	{CodePeerRunning, "stop every other node of the hub and move its directory away: they join the restored one with empty ones"},
	{CodeNodeRunning, "stop this node first"},
	{CodeNotNeeded, "nothing is lost: start this node"},
	{CodeUnconfirmed, "if the other nodes are lost for good, say so: --lose-others HUB_ID --reason TEXT"},
	{CodeUnverified, "try again; what was written does not read back as it should, so look at the disk or the bucket"},
}

// coded gives an error of the packages below its code.
func coded(err error) error {
	var known *Error
	switch {
	case err == nil, errors.As(err, &known):
		return err
	case errors.Is(err, store.ErrNewer), errors.Is(err, pact.ErrNewer):
		return fault(CodeNewer, err)
	case errors.Is(err, store.ErrDamaged), errors.Is(err, pact.ErrMalformed), errors.Is(err, pact.ErrInvalid):
		return fault(CodeDamaged, err)
	}
	return err
}
