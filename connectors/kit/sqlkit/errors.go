package sqlkit

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
)

// Problem returns an error without a system and an operation, which the connector adds.
func Problem(class connectors.Class, field, format string, args ...any) *connectors.Error {
	return &connectors.Error{Class: class, Field: field, Message: fmt.Sprintf(format, args...)}
}

// Misconfigured returns the error for a server or table that is not set up for syncing. It is
// ClassUnavailable, because no record is at fault and the call succeeds once an administrator has acted.
func Misconfigured(format string, args ...any) *connectors.Error {
	e := Problem(connectors.ClassUnavailable, "", format, args...)
	e.Hint = "change the database or the settings as the message describes, then check again"
	return e
}

// IsMisconfigured reports whether e is from [Misconfigured].
func IsMisconfigured(e *connectors.Error) bool { return e.Hint == Misconfigured("").Hint }

// tableSetting is the setting that names the table of a system.
const tableSetting = "scope.table"

// MissingTable is [Misconfigured] for a table that the database does not have, or does not show.
func MissingTable(format string, args ...any) *connectors.Error {
	e := Misconfigured(format, args...)
	e.Field = tableSetting
	return e
}

// IsMissingTable reports whether e is from [MissingTable].
func IsMissingTable(e *connectors.Error) bool { return IsMisconfigured(e) && e.Field == tableSetting }

// JoinProblems returns one error with the distinct messages of all problems that are not nil, or nil.
// classify converts a driver's error to a new Error.
func JoinProblems(classify func(error) *connectors.Error, problems []error) error {
	const separator = ". Also: "
	problems = slices.DeleteFunc(problems, func(err error) bool { return err == nil })
	if len(problems) == 0 {
		return nil
	}
	first := classify(problems[0])
	for _, err := range problems[1:] {
		for message := range strings.SplitSeq(classify(err).Message, separator) {
			if !strings.Contains(first.Message, message) {
				first.Message += separator + message
			}
		}
	}
	return first
}

// ErrNoRow returns the error for a key that no row in scope has.
func ErrNoRow() error { return Problem(connectors.ClassNotFound, "", "no such row") }

// ErrExpired returns the error that makes the agent list the table again.
func ErrExpired(reason string) error { return Problem(connectors.ClassCursorExpired, "", "%s", reason) }

// ErrRestored is ErrExpired for a database that may lack its latest changes.
func ErrRestored(reason string) error {
	e := Problem(connectors.ClassCursorExpired, "", "%s", reason)
	e.Restored = true
	return e
}

// ErrRewritten is ErrExpired for a table whose rows a statement such as TRUNCATE may have replaced.
func ErrRewritten(reason string) error {
	e := Problem(connectors.ClassCursorExpired, "", "%s", reason)
	e.Err = rewrittenError{}
	return e
}

// rewrittenError is a cause that the agent recognizes by its method TableRewritten.
type rewrittenError struct{}

func (rewrittenError) Error() string { return "any row may have changed" }

func (rewrittenError) TableRewritten() {}

// ErrTableChanged returns the error for a cursor with an outdated [Layout.ListingID].
func ErrTableChanged() error {
	return ErrRewritten("the table was truncated, rewritten or replaced, or its columns, partitions or filter changed")
}

// ErrKeyChanged returns the error for a table whose key columns are not those by which the agent
// linked its rows.
func ErrKeyChanged(old, current []string) error {
	return Misconfigured("the key changed from (%[1]s) to (%[2]s), so the table is not synced; make the original columns the primary key again, "+
		"or keep them unique and change the setting Key to [%[1]s]; to link all rows anew, create the sync again, "+
		"which duplicates them unless the sides share their keys", strings.Join(old, ", "), strings.Join(current, ", "))
}

// Messages for rows that a database rejects. Its own messages quote the row's values.
const (
	MessageTooLong    = "the text is too long for the column"
	MessageOutOfRange = "the number is out of range for the column"
	MessageBadValue   = "the value is not valid for the column's type"
	MessageNull       = "the column must not be null"
	MessageForeignKey = "the write violates a foreign key"
	MessageUnique     = "another row has the same value in a unique index"
	MessageCheck      = "the row violates a check constraint"
	MessageTrigger    = "a trigger or function raised an error"
)

// blame adds the columns of a violated constraint to e. The first of them that w sets becomes e.Field.
func blame(e *connectors.Error, w connectors.Write, columns []string) {
	if len(columns) == 0 {
		return
	}
	e.Message += "; check column " + strings.Join(columns, ", ")
	if w.Kind == connectors.WriteCreate && len(columns) == 1 {
		e.Field = columns[0]
	}
	for _, name := range slices.Backward(columns) {
		_, set := w.Fields[name]
		if _, added := w.Deltas[name]; set || added {
			e.Field = name
		}
	}
}

// DescribeFailure names the cause of an error that did not come from the database. The hint is for
// Error.Hint.
func DescribeFailure(err error) (message, hint string) {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, netguard.ErrBlocked):
		return "the server's address is not allowed; it may be a private one", `check the address, and the setting "The system is in a private network"`
	case untrusted:
		return "the server's certificate is not trusted", "use the host name that the certificate has, or ask the person who runs Entente to add the certificate of its CA"
	case op != nil && op.Op == "dial":
		return "cannot connect to the server", ""
	case errors.Is(err, context.DeadlineExceeded):
		return "the server did not answer in time", ""
	}
	return "the call was interrupted", ""
}

// ErrNoTLS returns the error for a server that refused to start TLS.
func ErrNoTLS(cause error) *connectors.Error {
	return &connectors.Error{
		Class: connectors.ClassUnavailable, Message: "the server does not offer TLS, which sslmode requires", Err: cause,
		Hint: "turn on ssl at the server or, on a trusted network, add ?sslmode=disable to the system's address",
	}
}
