package salesforce

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// quotaRetry is how long to wait when the daily limit is near or reached. The limit
// covers the last 24 hours, so calls become available gradually and there is no reset.
const quotaRetry = 10 * time.Minute

const codeConverted = "CANNOT_UPDATE_CONVERTED_LEAD"

// liveReserve is the part of the daily limit that Entente never uses, so that the org's other integrations keep working.
const liveReserve = 0.1

// readQuota parses "Sforce-Limit-Info: api-usage=25/5000; per-app-api-usage=...".
func readQuota(h http.Header) (connectors.Quota, bool) {
	for part := range strings.FieldsFuncSeq(h.Get("Sforce-Limit-Info"), func(r rune) bool { return r == ';' || r == ',' }) {
		var used, limit int64
		if _, err := fmt.Sscanf(strings.TrimSpace(part), "api-usage=%d/%d", &used, &limit); err != nil || limit <= 0 {
			continue
		}
		q := connectors.Quota{Limit: limit, Remaining: max(0, limit-used)}
		if now, err := http.ParseTime(h.Get("Date")); err == nil {
			q.ResetUnix = now.Add(quotaRetry).Unix()
		}
		return q, true
	}
	return connectors.Quota{}, false
}

// apiError is an error in a response. Its code is in StatusCode for a record of a
// collection, and in ErrorCode otherwise.
type apiError struct {
	ErrorCode, StatusCode, Message string
	Fields                         []string
}

func (a apiError) code() string { return cmp.Or(a.ErrorCode, a.StatusCode) }

// explain sets the message and field of e, and its class if the code determines one.
func (a apiError) explain(e *connectors.Error) {
	message := a.Message
	if _, after, found := strings.Cut(message, "ERROR at Row:"); found { // it follows an excerpt of the query
		_, message, _ = strings.Cut(after, "\n")
	}
	e.Message = strings.TrimSpace(message) + " (" + a.code() + ")"
	if len(a.Fields) > 0 {
		e.Field = a.Fields[0]
	}
	switch a.code() {
	case "REQUEST_LIMIT_EXCEEDED":
		e.Class, e.RetryAfter = connectors.ClassThrottled, quotaRetry
		if strings.Contains(message, "Concurrent") {
			e.RetryAfter = 30 * time.Second
		}
	case "INVALID_SESSION_ID", "API_DISABLED_FOR_ORG", "API_CURRENTLY_DISABLED":
		e.Class = connectors.ClassUnauthenticated
	case "UNABLE_TO_LOCK_ROW", "QUERY_TIMEOUT", "INVALID_QUERY_LOCATOR", "ALL_OR_NONE_OPERATION_ROLLED_BACK":
		e.Class, e.TooLarge = connectors.ClassUnavailable, a.code() == "QUERY_TIMEOUT"
	case "ENTITY_IS_LOCKED", "INSUFFICIENT_ACCESS", "INSUFFICIENT_ACCESS_OR_READONLY", "INSUFFICIENT_ACCESS_ON_CROSS_REFERENCE_ENTITY":
		e.Class = connectors.ClassDenied
	case codeConverted:
		e.Message = "the lead was converted, and Salesforce does not let it change; edit its contact instead (" + a.code() + ")"
	case "ENTITY_IS_DELETED", "INVALID_CROSS_REFERENCE_KEY":
		if e.Field == "" { // otherwise the value of a lookup is at fault
			e.Class = connectors.ClassNotFound
		}
	}
}

func classify(resp *httpx.Response, e *connectors.Error) {
	var errs []apiError
	switch {
	case resp.Decode(&errs) == nil && len(errs) > 0:
		errs[0].explain(e)
	case resp.Status == http.StatusForbidden && bytes.HasSuffix(bytes.TrimSpace(resp.Body), []byte("_OAuth_Token")):
		e.Class, e.Message = connectors.ClassUnauthenticated, "the access token is invalid or expired" // from the userinfo endpoint
	}
}

// embeddedError returns the error for a failure inside a response with status 200.
// The values in r are removed from its message.
func (c *connection) embeddedError(r httpx.Request, class connectors.Class, errs []apiError) *connectors.Error {
	e := connectors.Error{Class: class, Message: "Salesforce gave no reason"}
	if len(errs) > 0 {
		errs[0].explain(&e)
	}
	failure := c.Fail(r, e.Class, e.Field, e.Message)
	failure.RetryAfter = e.RetryAfter
	return failure
}
