package render

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/wire"
)

// Exit codes, which are the same for every command.
const (
	ExitDone        = 0 // success, including a graceful stop
	ExitFailed      = 1 // a runtime failure or a failed check
	ExitInvalid     = 2 // bad usage or configuration, or a rejected request
	ExitEnvironment = 3 // unreachable, timed out or denied
	ExitFound       = 4 // success, with findings: only with --exit-code, and from verify
)

// Codes of errors that the CLI itself detects.
const (
	codeUsage       = "cli.usage"
	codeConfig      = "config.invalid"
	codeEnvironment = "cli.environment"
	codeFailed      = "cli.failed"
)

// codedError attaches an exit code to an error.
type codedError struct {
	error
	exit int
}

func (e *codedError) Unwrap() error { return e.error }

// UsageError marks err as a mistake in the command line or in a file that it names.
func UsageError(err error) error { return &codedError{err, ExitInvalid} }

// Usagef formats a UsageError.
func Usagef(format string, args ...any) error { return UsageError(fmt.Errorf(format, args...)) }

// EnvironmentError marks err as a failure of something that the command depends on.
func EnvironmentError(err error) error { return &codedError{err, ExitEnvironment} }

var errReported = errors.New("already reported")

// Exit returns an error that ends a command with an exit code and no message, or nil for ExitDone.
func Exit(code int) error {
	if code == ExitDone {
		return nil
	}
	return &codedError{errReported, code}
}

// AddExitCodeFlag adds --exit-code to c. The condition completes the flag's help text.
func AddExitCodeFlag(c *cobra.Command, condition string) {
	c.Flags().Bool("exit-code", false, "exit with code 4 if "+condition)
}

// ExitIfFound returns Exit(ExitFound) if found is true and --exit-code is set.
func ExitIfFound(c *cobra.Command, found bool) error {
	if set, _ := c.Flags().GetBool("exit-code"); set && found {
		return Exit(ExitFound)
	}
	return nil
}

// ExitCode returns the exit code for an error that a command returned.
func ExitCode(err error) int {
	var coded *codedError
	var remote *wire.Error
	var backupErr *backup.Error
	var admin *adminrpc.Error
	switch {
	case err == nil:
		return ExitDone
	case errors.Is(err, configfile.ErrInvalid):
		return ExitInvalid
	case errors.As(err, &coded):
		return coded.exit
	case errors.As(err, &remote):
		return ExitEnvironment
	case errors.As(err, &admin):
		return exitCodeForStatus(admin.Status)
	case errors.As(err, &backupErr) && backupErr.IsUsageError():
		return ExitInvalid
	case errors.Is(err, context.DeadlineExceeded):
		return ExitEnvironment
	}
	return ExitFailed
}

func exitCodeForStatus(status adminrpc.Status) int {
	switch status {
	case adminrpc.Unavailable, adminrpc.Denied:
		return ExitEnvironment
	case adminrpc.Internal:
		return ExitFailed
	}
	return ExitInvalid
}

// Error prints the error that c returned, if any, and returns the exit code. With
// structured output, it prints a Result instead of writing to standard error.
func Error(c *cobra.Command, err error) int {
	if err == nil || errors.Is(err, errReported) {
		return ExitCode(err)
	}
	message := err.Error()
	if admin, ok := errors.AsType[*adminrpc.Error](err); ok {
		// The server does not know the flags by which the user selected it.
		original := admin.Error()
		admin.Hint, admin.Command = Commands(c, admin.Hint), Commands(c, admin.Command)
		message = strings.Replace(message, original, admin.Error(), 1)
	}
	if Structured(c) && format(c) != "name" {
		e := describe(c, err)
		if Print(c, Result{Summary: e.Message, Error: e}) == nil {
			return ExitCode(err)
		}
	}
	c.PrintErrln("entente:", LinkDocs(message))
	return ExitCode(err)
}

// errorInfo is the structured form of an error.
type errorInfo struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Next    string `json:"next,omitempty"`
}

// CheckError returns the Result.Error of a failed check, whose exit code is ExitInvalid for a
// mistake in a file and otherwise ExitEnvironment.
func CheckError(exit int, message, next string) any {
	if exit == ExitInvalid {
		return errorInfo{codeConfig, message, next}
	}
	return errorInfo{codeEnvironment, message, next}
}

func describe(c *cobra.Command, err error) errorInfo {
	out := errorInfo{Code: codeFailed, Message: err.Error()}
	var admin *adminrpc.Error
	var backupErr *backup.Error
	var remote *wire.Error
	switch {
	case errors.As(err, &admin):
		out = errorInfo{admin.Code, admin.Message, admin.Next()}
	case errors.As(err, &backupErr):
		out.Code, out.Message, out.Next = string(backupErr.Code), backupErr.Err.Error(), backup.NextStep(backupErr.Code)
	case errors.As(err, &remote):
		out.Code = string(remote.Reason)
	case errors.Is(err, configfile.ErrInvalid):
		out.Code, out.Next = codeConfig, "correct the file"
	case ExitCode(err) == ExitInvalid:
		out.Code, out.Next = codeUsage, "see "+c.CommandPath()+" --help"
	case ExitCode(err) == ExitEnvironment:
		out.Code = codeEnvironment
	}
	return out
}
