package connectors

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// Class states the outcome of a failed call. For every class except
// ClassAmbiguous, the call had no effect.
type Class string

// Error classes.
const (
	// ClassUnavailable means that the system is down or unreachable. The agent
	// retries later.
	ClassUnavailable Class = "unavailable"
	// ClassThrottled means that a rate limit was hit. The agent waits at least
	// Error.RetryAfter.
	ClassThrottled Class = "throttled"
	// ClassAmbiguous means that a write may have taken effect, or still may. The
	// agent reads the system before it writes again, and waits first if the write is
	// not idempotent.
	ClassAmbiguous Class = "ambiguous"
	// ClassConflict means that the record changed since Write.IfRevision.
	ClassConflict Class = "conflict"
	// ClassInvalid means that the system rejected the content. Error.Field names
	// the field if it is known. The agent opens a hold.
	ClassInvalid Class = "invalid"
	// ClassDenied means that the account lacks a permission. The agent opens a hold.
	ClassDenied Class = "denied"
	// ClassUnauthenticated means that the credentials are wrong, expired or revoked.
	// The agent pauses the whole connection and opens no holds.
	ClassUnauthenticated Class = "unauthenticated"
	// ClassNotFound means that the record is not visible. It does not prove that
	// the record was deleted.
	ClassNotFound Class = "not_found"
	// ClassCursorExpired means that a listing cannot continue from its cursor. The
	// agent lists all records again.
	ClassCursorExpired Class = "cursor_expired"
	// ClassMalformed means that the response to a read could not be parsed. After
	// a write, such a response is ClassAmbiguous instead.
	ClassMalformed Class = "malformed"
)

// Error is the error type of all connectors.
type Error struct {
	Class  Class
	System string // Env.Name
	Op     string // "read ticket 12", "create"
	Field  string // the field or setting at fault, if known
	Status int    // HTTP status, or 0
	// RetryAfter is how long the system asked the caller to wait, or 0.
	RetryAfter time.Duration
	// MergedInto is set with ClassNotFound if the system reports that the record was
	// merged into another one of the same type. That record may be outside the scope.
	MergedInto Key
	// Moved is set with ClassNotFound if the record exists outside the scope. Somebody chose that, so its holds
	// do not alert.
	Moved bool
	// Taken is set with ClassInvalid if another record has a value that must be unique. The agent
	// repeats the write for 45 seconds before its hold alerts, and does not create the record
	// without that value.
	Taken bool
	// KeyTaken is set with Taken if a create gives the record's key, and another record has that key.
	KeyTaken bool
	// ForeignKey is set with ClassInvalid if the write refers to a record that does not exist, or deletes
	// one that others refer to. The agent repeats it as with Taken, because the other change may follow.
	ForeignKey bool
	// Referrer is set with ForeignKey if the connector knows through which foreign key other rows refer to the row.
	Referrer Referrer
	// Unsupported is set with ClassInvalid if the record cannot have the value of Field, and no setting or permission
	// would change that. An example is an epic whose parent is an epic in Jira. The agent then tells the author of the
	// change instead of an administrator, so Message must make sense to that user.
	Unsupported bool
	// Restored is set with ClassCursorExpired if the system may have lost its latest changes, as in a failover or
	// a restore. Records that an [AbsenceChecker] then lacks are deleted only if an operator agrees.
	Restored bool
	// TooLarge means that the call may succeed with fewer records. See [IsTooLarge].
	TooLarge bool
	// Message explains the failure to an operator. It is one short line without
	// field values or secrets.
	Message string
	// Hint is advice for an operator. It is set if the usual advice for Class would mislead.
	Hint string
	Err  error
}

// Referrer is a foreign key that keeps a row from being deleted.
type Referrer struct {
	// Name is TABLE.COLUMN, as the scope's setting cascades lists it. It is "*" if the account cannot see the foreign keys.
	Name string
	// Grant is "" if rows are known to refer to the row. Otherwise it is the SQL that lets the account look for them.
	Grant string
	// Cascades means that the database would delete or change those rows, instead of refusing the delete.
	Cascades bool
}

// Error returns the system, the operation, the class and the message.
func (e *Error) Error() string {
	s := fmt.Sprintf("%s: %s: %s", e.System, e.Op, e.Class)
	if e.Field != "" {
		s += " (field " + e.Field + ")"
	}
	if e.Status != 0 {
		s += fmt.Sprintf(" [HTTP %d]", e.Status)
	}
	if e.Message != "" {
		s += ": " + e.Message
	}
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// BadSetting returns the error for an invalid setting of the connection named
// system. key is the setting's path, such as "options.mode" or "scope.project".
func BadSetting(system, key, format string, args ...any) error {
	return &Error{Class: ClassInvalid, System: system, Op: "open", Field: key, Message: fmt.Sprintf(format, args...)}
}

// MovedOut returns the error for a record that exists outside the scope. where completes "the record is".
func MovedOut(system, op, where string) error {
	return &Error{Class: ClassNotFound, System: system, Op: op, Moved: true, Message: "the record is " + where}
}

// NotWritten reclassifies the error of a read that had to precede a write. The
// write was never sent, so ClassMalformed and ClassAmbiguous become
// ClassUnavailable. Other errors are returned unchanged.
func NotWritten(err error) error {
	var e *Error
	if !errors.As(err, &e) || e.Class != ClassMalformed && e.Class != ClassAmbiguous {
		return err
	}
	copied := *e // concurrent callers may share one error through a cache
	copied.Class = ClassUnavailable
	return &copied
}

// IsTooLarge reports whether a call may have failed because of the number of its records: it timed out, a
// gateway gave up on it, or the request or the response exceeded a limit. The agent then halves its pages or
// batches.
func IsTooLarge(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	const cloudflareTimeout = 524
	switch e.Status {
	case http.StatusRequestTimeout, http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong,
		http.StatusBadGateway, http.StatusGatewayTimeout, cloudflareTimeout:
		return true
	}
	return e.TooLarge || errors.Is(e.Err, context.DeadlineExceeded)
}

// ClassOf returns the class of err, or "" for nil. An error that does not wrap
// an *Error is ClassAmbiguous, which is the safe assumption.
func ClassOf(err error) Class {
	if err == nil {
		return ""
	}
	var e *Error
	if errors.As(err, &e) {
		return e.Class
	}
	return ClassAmbiguous
}
