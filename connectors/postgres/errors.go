package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
)

// SQLSTATE codes: https://www.postgresql.org/docs/17/errcodes-appendix.html
const (
	codeInsufficientPrivilege = "42501"
	codeInvalidSchemaName     = "3F000"
	codeUndefinedObject       = "42704"
	codeLockNotAvailable      = "55P03"
	codeDeadlockDetected      = "40P01"
)

// rejections explains the common reasons why the server rejects a row. The
// server's own messages for these quote the row's values.
var rejections = map[string]string{
	"22001": "the text is too long for the column",
	"22003": "the number is out of range for the column",
	"22007": "the value is not a valid date or time",
	"22008": "the date or time is out of range",
	"22021": "the text contains a character that the database cannot store",
	"22P02": "the value is not valid for the column's type",
	"22P05": "the text contains a character that the database cannot store",
	"23502": "the column must not be null",
	"23503": "the write violates a foreign key",
	"23505": "another row has the same value in a unique index",
	"23514": "the row violates a check constraint",
	"23P01": "the row violates an exclusion constraint",
}

// hints holds the remedies for the errors with which the server refuses a connection.
var hints = map[string]string{
	"28000": "check that the role can log in, and that pg_hba.conf admits it from this host with the url's sslmode",
	"3D000": "check the database name in the connection's url",
	"53300": "raise the server's connection limit, or lower options.max_connections",
}

// problem returns an error that table.fail completes with the system and operation.
func problem(class connectors.Class, field, format string, args ...any) *connectors.Error {
	return &connectors.Error{Class: class, Field: field, Message: fmt.Sprintf(format, args...)}
}

// misconfigured returns the error for a server or table that is not set up for
// syncing. It is ClassUnavailable, because no record is at fault and the call
// succeeds once an administrator has acted.
func misconfigured(format string, args ...any) *connectors.Error {
	e := problem(connectors.ClassUnavailable, "", format, args...)
	e.Hint = "change the database or the settings as the message describes, then check again"
	return e
}

// joinProblems returns one error with the messages of all that are not nil, or nil.
func joinProblems(problems []error) error {
	problems = slices.DeleteFunc(problems, func(err error) bool { return err == nil })
	if len(problems) == 0 {
		return nil
	}
	first := classify(problems[0])
	for _, err := range problems[1:] {
		first.Message += ". Also: " + classify(err).Message
	}
	return first
}

// serverError returns the server's error in err, or an empty one.
func serverError(err error) *pgconn.PgError {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e
	}
	return &pgconn.PgError{}
}

// isDataError reports whether the server rejected a value or a row.
func isDataError(err error) bool {
	code := serverError(err).Code
	return strings.HasPrefix(code, "22") || strings.HasPrefix(code, "23")
}

// classify returns a new Error for a call that had no effect. It never wraps the
// server's error, whose detail and context contain row values.
func classify(err error) *connectors.Error {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		copied := *e
		return &copied
	}
	pg := serverError(err)
	if len(pg.Code) != 5 {
		message, hint := describeFailure(err)
		return &connectors.Error{Class: connectors.ClassUnavailable, Message: message, Hint: hint, Err: err}
	}
	class, message := connectors.ClassInvalid, "the server rejected the statement; its log has the reason"
	switch group := pg.Code[:2]; {
	case pg.Routine == "exec_stmt_raise":
		message = "a trigger or function raised an error; the server's log has its text"
	case rejections[pg.Code] != "":
		message = rejections[pg.Code]
	case group == "28":
		class, message = connectors.ClassUnauthenticated, pg.Message
	case pg.Code == codeInsufficientPrivilege:
		class, message = connectors.ClassDenied, pg.Message
	case group == "42":
		message = pg.Message
	case strings.Contains("08 25 3D 3F 40 53 55 57 58 72 XX", group):
		// Connection, transaction state, missing database or schema, deadlock,
		// resources, locks, shutdown and internal errors.
		class, message = connectors.ClassUnavailable, pg.Message
	}
	if pg.ConstraintName != "" {
		message += fmt.Sprintf(" (%s)", pg.ConstraintName)
	}
	e := problem(class, "", "%s (SQLSTATE %s)", message, pg.Code)
	e.Hint = hints[pg.Code]
	return e
}

// describeFailure names the cause of an error that did not come from the server. The
// hint is for Error.Hint.
func describeFailure(err error) (message, hint string) {
	_, connecting := errors.AsType[*pgconn.ConnectError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(err, netguard.ErrBlocked):
		return "the server's address is not allowed; a private one needs allow_private", "check the connection's url and allow_private"
	case untrusted:
		return "the server's certificate is not trusted; check sslmode and ca", "set the connection's ca, or use the host name that the certificate has"
	case connecting && strings.Contains(err.Error(), "server refused TLS connection"): // pgconn has no type for it
		return "the server does not offer TLS, which sslmode requires", "turn on ssl at the server or, on a trusted network, add ?sslmode=disable to the connection's url"
	case connecting:
		return "cannot connect to the server", ""
	case errors.Is(err, context.DeadlineExceeded):
		return "the server did not answer in time", ""
	}
	return "the call was interrupted", ""
}

// isSchemaError reports whether a statement does not fit the table's definition.
func isSchemaError(err error) bool {
	code := serverError(err).Code
	return strings.HasPrefix(code, "42") && code != codeInsufficientPrivilege || errors.Is(err, errStaleLayout)
}

// isStatementError reports whether one statement is at fault, and not the server
// or the connection.
func isStatementError(err error) bool {
	code := serverError(err).Code
	return code == codeLockNotAvailable || code == codeDeadlockDetected || classify(err).Class != connectors.ClassUnavailable
}
