package httpx

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/transport"
)

// Class returns the error class of an HTTP status for a read or a write, or "" for
// 2xx and 304. A write is ambiguous after a 5xx, and after the redirects that
// commonly follow a successful form submission.
func Class(status int, read bool) connectors.Class {
	uncertain := connectors.ClassAmbiguous
	if read {
		uncertain = connectors.ClassUnavailable
	}
	switch status {
	case http.StatusNotModified:
		return ""
	case http.StatusTemporaryRedirect, http.StatusPermanentRedirect, http.StatusNotImplemented:
		return connectors.ClassInvalid
	case http.StatusUnauthorized:
		return connectors.ClassUnauthenticated
	case http.StatusForbidden, http.StatusPaymentRequired:
		return connectors.ClassDenied
	case http.StatusNotFound, http.StatusGone:
		return connectors.ClassNotFound
	case http.StatusConflict, http.StatusPreconditionFailed:
		return connectors.ClassConflict
	case http.StatusTooManyRequests:
		return connectors.ClassThrottled
	case http.StatusLocked, http.StatusTooEarly, http.StatusMisdirectedRequest, http.StatusProxyAuthRequired:
		return connectors.ClassUnavailable
	case http.StatusRequestTimeout:
		return uncertain
	case http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong:
		if read { // a smaller page or batch may pass
			return connectors.ClassUnavailable
		}
	}
	switch {
	case status >= 200 && status < 300:
		return ""
	case status >= 400 && status < 500:
		return connectors.ClassInvalid
	case status >= 300 && status < 400 && read:
		return connectors.ClassInvalid
	}
	return uncertain
}

// statusError returns the error for the status of resp, or nil for success.
func (c *Client) statusError(r Request, resp *Response) *connectors.Error {
	class := Class(resp.Status, r.isRead())
	if resp.Status == c.cfg.SignInStatus {
		class = connectors.ClassUnauthenticated
	}
	if class == "" {
		return nil
	}
	e := c.newError(r, class)
	e.Status, e.Message = resp.Status, errorMessage(resp)
	if resp.Status >= 300 && resp.Status < 400 {
		e.Message = "the redirect was not followed; set url to the system's final address"
	}
	e.RetryAfter = retryAfter(resp.Header, c.cfg.Env.Now())
	isAnnounced := e.RetryAfter > 0
	if reason := e.Message; c.cfg.Classify != nil {
		c.cfg.Classify(resp, e)
		if e.Message == "" && e.Err == nil { // the body is not in the format that Classify knows
			e.Message = reason
		}
	}
	if e.Class == class && isGatewayRejection(r, resp) {
		e.Class = connectors.ClassUnavailable
	}
	e.Message = c.redact(r, e.Message)
	// The calls that fail during a pause, and the retry of this one, would otherwise hide the system's reason.
	reason := strings.TrimSuffix(fmt.Sprintf("waiting after HTTP %d: %s", e.Status, e.Message), ": ")
	if e.Class == connectors.ClassThrottled {
		e.RetryAfter = c.budget.throttle(r, e.RetryAfter, isAnnounced, reason)
	} else if e.RetryAfter > 0 {
		e.RetryAfter = min(e.RetryAfter, maxOutageWait)
		c.budget.pause(e.RetryAfter, reason)
	}
	return e
}

// isGatewayRejection reports whether an error response came from a proxy or firewall instead of the
// API, which would respond in JSON. Such a response does not mean that the request is invalid, so
// the request is retried. A 404 page for a read does not count: it usually means that the URL is
// wrong.
func isGatewayRejection(r Request, resp *Response) bool {
	rejected := resp.Status == http.StatusBadRequest || resp.Status == http.StatusForbidden || resp.Status == http.StatusNotFound && !r.isRead()
	return rejected && r.Header.Get("Accept") == "" && isHTML(resp.Body)
}

// transportError classifies a call that got no response. sent is false if the
// system cannot have received the whole request.
func (c *Client) transportError(r Request, err error, sent bool) *connectors.Error {
	e := c.Unavailable(r.Op, "", c.redactError(r, err))
	var setting *transport.Error
	switch {
	case errors.As(err, &setting):
		e.Field = setting.Key
	case sent && !r.isRead() && !isDialError(err):
		e.Class = connectors.ClassAmbiguous
	}
	return e
}

// bodyError classifies a successful response whose body could not be read.
func (c *Client) bodyError(r Request, resp *Response, err error) *connectors.Error {
	class := connectors.ClassAmbiguous
	switch {
	case r.isRead() && errors.Is(err, errTooLarge):
		class = connectors.ClassMalformed
	case r.isRead():
		class = connectors.ClassUnavailable
	}
	e := c.newError(r, class)
	e.Status, e.Err, e.TooLarge = resp.Status, c.redactError(r, err), errors.Is(err, errTooLarge)
	return e
}

func (c *Client) decodeError(r Request, resp *Response, err error) *connectors.Error {
	e := c.Unexpected(r, err.Error())
	e.Status = resp.Status
	return e
}

// UnexpectedPrefix starts the message of an error from [Client.Unexpected].
const UnexpectedPrefix = "unexpected response to "

// Failure is like Fail for a failure that belongs to no single request. op is as in [Request].
func (c *Client) Failure(op string, class connectors.Class, field, message string) *connectors.Error {
	return c.Fail(Request{Op: op}, class, field, message)
}

// Rejected returns the error for a value or a setting that cannot be used. field is optional.
func (c *Client) Rejected(op, field, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassInvalid, field, message)
}

// NotFound returns the error for a record or an entry that does not exist within the scope.
func (c *Client) NotFound(op, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassNotFound, "", message)
}

// Denied returns the error for an operation that the account may not perform.
func (c *Client) Denied(op, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassDenied, "", message)
}

// Unconfirmed returns the error for a write that may or may not have taken effect.
func (c *Client) Unconfirmed(op, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassAmbiguous, "", message)
}

// Temporary returns an error of the class ClassUnavailable. Unlike Unavailable, it redacts the message.
func (c *Client) Temporary(op, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassUnavailable, "", message)
}

// Malformed returns the error for a webhook, or a response to a read, that the connector cannot use.
func (c *Client) Malformed(op, message string) *connectors.Error {
	return c.Failure(op, connectors.ClassMalformed, "", message)
}

// Lacks is like Malformed for a response without a part, such as "the id of a ticket".
func (c *Client) Lacks(op, part string) *connectors.Error {
	return c.Malformed(op, "the response lacks "+part)
}

// NoLink returns the error of a connectors.Linker that cannot show a link, or of a connectors.PairKeyWriter that cannot store a key.
func (c *Client) NoLink(reason string) *connectors.Error {
	e := c.Rejected("set link", "", reason)
	e.Err = errors.ErrUnsupported
	return e
}

// Invalid returns the error for a write that is refused because of a field, before it is sent.
func (c *Client) Invalid(field, message string) *connectors.Error {
	return c.Rejected("write", field, message)
}

// Unsupported is like [Client.Invalid] for a value that the record cannot have; see connectors.Error.Unsupported.
func (c *Client) Unsupported(field, message string) *connectors.Error {
	e := c.Invalid(field, message)
	e.Unsupported = true
	return e
}

// Unavailable returns the error for a failure outside a request, such as a canceled wait or an unreadable
// Env.State. message and cause are optional, and are not redacted.
func (c *Client) Unavailable(op, message string, cause error) *connectors.Error {
	return &connectors.Error{Class: connectors.ClassUnavailable, System: c.cfg.Env.Name, Op: op, Message: message, Err: cause}
}

// Missing returns the error for a response to a read that lacks a valid member.
func (c *Client) Missing(op, member string) *connectors.Error {
	return c.Failure(op, connectors.ClassMalformed, member, "the response has no valid "+member+"; check the url")
}

// Unexpected returns the error for a successful response that the connector cannot use: ClassMalformed after a
// read, and ClassAmbiguous after a write. The message names the request. problem is the text of an error from
// [DecodeJSON], or names a missing member. It must not contain field values.
func (c *Client) Unexpected(r Request, problem string) *connectors.Error {
	e := c.newError(r, connectors.ClassMalformed)
	if !r.isRead() {
		e.Class = connectors.ClassAmbiguous
	}
	e.Message = c.redact(Request{}, UnexpectedPrefix+c.describe(r)+": "+problem)
	return e
}

// Fail returns the error for a failure that only the connector can detect, such as a
// 200 response that contains an error. message is redacted and truncated.
func (c *Client) Fail(r Request, class connectors.Class, field, message string) *connectors.Error {
	e := c.newError(r, class)
	e.Field, e.Message = field, c.redact(r, message)
	return e
}

func (c *Client) newError(r Request, class connectors.Class) *connectors.Error {
	return &connectors.Error{Class: class, System: c.cfg.Env.Name, Op: r.Op}
}

// copyError returns a copy of the *connectors.Error in err, or else err as ClassUnavailable.
func (c *Client) copyError(r Request, err error) *connectors.Error {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		return new(*e)
	}
	return c.Unavailable(r.Op, "", err)
}

// Amend returns a copy of the *connectors.Error in err that edit has changed, or err if it has none. It makes a
// copy because concurrent callers may share one error through a cache.
func Amend(err error, edit func(*connectors.Error)) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return err
	}
	copied := *e
	edit(&copied)
	return &copied
}

// Ambiguous reclassifies the error of a write of which a part has taken effect.
func Ambiguous(err error) error {
	return Amend(err, func(e *connectors.Error) { e.Class = connectors.ClassAmbiguous })
}

// StepFailed returns the error of a write that takes several requests, one of which failed with err.
// A rejection or denial names field, unless that is empty. Any other error becomes ambiguous if an
// earlier request has written something.
func StepFailed(err error, field string, written bool) error {
	return Amend(err, func(e *connectors.Error) {
		if IsInvalid(e) || IsDenied(e) {
			e.Field = cmp.Or(field, e.Field)
		} else if written {
			e.Class = connectors.ClassAmbiguous
		}
	})
}

// StatusOf returns the HTTP status that caused err, or 0.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		return e.Status
	}
	return 0
}

// IsNotFound reports whether err has ClassNotFound.
func IsNotFound(err error) bool { return connectors.ClassOf(err) == connectors.ClassNotFound }

// IsDenied reports whether err has ClassDenied.
func IsDenied(err error) bool { return connectors.ClassOf(err) == connectors.ClassDenied }

// IsInvalid reports whether err has ClassInvalid.
func IsInvalid(err error) bool { return connectors.ClassOf(err) == connectors.ClassInvalid }

// IsHidden reports whether a resource does not exist or the account may not see it.
func IsHidden(err error) bool { return IsNotFound(err) || IsDenied(err) }

// IsRefusal reports whether the system has refused a call, so that repeating it is pointless.
func IsRefusal(err error) bool { return IsHidden(err) || IsInvalid(err) }

// isDialError reports whether err arose before a connection existed.
func isDialError(err error) bool {
	var dns *net.DNSError
	var op *net.OpError
	return errors.As(err, &dns) || errors.As(err, &op) && op.Op == "dial"
}

// retryAfter parses the Retry-After header (RFC 9110, section 10.2.3). It returns 0
// if the header is missing, invalid or in the past.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := strings.TrimSpace(h.Get("Retry-After"))
	if seconds, err := strconv.ParseFloat(text, 64); err == nil {
		if !(seconds > 0) {
			return 0
		}
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	// The date is on the server's clock, so compare it with the server's Date header.
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date
	}
	return min(max(0, at.Sub(now)), maxRetryAfter)
}

const (
	// maxRetryAfter bounds the wait for a rate limit. Some quotas are daily.
	maxRetryAfter = 24 * time.Hour
	// maxOutageWait bounds the wait after any other error. Maintenance pages often ask for
	// hours, and a retry costs no quota.
	maxOutageWait = time.Minute
)
