package github

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// secondaryLimitWait is the wait that GitHub asks for when it names none. See
// https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api.
const secondaryLimitWait = time.Minute

// writePace returns the limits of GitHub's own servers. GitHub Enterprise Server has none, unless its administrator sets them. See
// https://docs.github.com/rest/using-the-rest-api/best-practices-for-using-the-rest-api.
func writePace(address string) httpx.WritePace {
	if u, err := url.Parse(address); err != nil || u.Host != "api.github.com" && !strings.HasSuffix(u.Host, ".ghe.com") {
		return httpx.WritePace{}
	}
	return httpx.WritePace{Gap: time.Second, CreatesPerHour: 500}
}

// errDeleted is the cause of an error that proves that an issue was deleted.
var errDeleted = errors.New("the issue was deleted")

// classify refines the error for a response with a failure status.
func classify(resp *httpx.Response, e *connectors.Error) {
	var body struct {
		Message string
		Errors  []struct{ Resource, Field, Code, Message string }
	}
	_ = resp.Decode(&body) // a proxy's page has no details
	message := strings.ToLower(body.Message)
	switch resp.Status {
	case http.StatusForbidden, http.StatusTooManyRequests:
		if resp.Status == http.StatusTooManyRequests || e.RetryAfter > 0 || exhausted(resp.Header) || strings.Contains(message, "rate limit") {
			e.Class, e.RetryAfter = connectors.ClassThrottled, cmp.Or(e.RetryAfter, rateLimitWait(resp.Header))
		}
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect:
		if message == "moved permanently" {
			e.Class, e.Message = connectors.ClassNotFound, "the issue was transferred or the repository was renamed"
		}
	case http.StatusGone:
		// GitHub also answers 410 for every issue of a repository with issues turned off.
		if strings.Contains(message, "was deleted") {
			e.Message, e.Err = "", errDeleted
		} else {
			e.Class = connectors.ClassDenied
		}
	case http.StatusUnprocessableEntity:
		if len(body.Errors) == 0 || body.Errors[0].Code+body.Errors[0].Message == "" { // some errors are plain strings
			return
		}
		first := body.Errors[0]
		e.Message = strings.Join(strings.Fields("GitHub rejected "+first.Resource+" "+first.Field+": "+first.Code+" "+first.Message), " ")
		switch {
		case strings.Contains(first.Message, "submitted too quickly"):
			e.Class, e.RetryAfter = connectors.ClassThrottled, secondaryLimitWait
		case first.Resource == "Label":
			e.Field = fieldLabels
		case first.Resource == "Issue":
			e.Field = first.Field
		}
	}
}

// reclassifyNotFound replaces a ClassNotFound that is not about a record.
func reclassifyNotFound(err error, class connectors.Class, message string) error {
	if !httpx.IsNotFound(err) {
		return err
	}
	return httpx.Amend(err, func(e *connectors.Error) { e.Class, e.Message = class, message })
}

// repositoryError explains a 404 from an endpoint of the repository itself. GitHub does not distinguish a
// wrong name from a missing permission.
func (o *object) repositoryError(err error) error {
	if !httpx.IsNotFound(err) {
		return err
	}
	return httpx.Amend(err, func(e *connectors.Error) {
		e.Class = connectors.ClassDenied
		e.Message = "repository " + o.scope.Repository + " is misspelled, was renamed, or is hidden from this account"
		e.Hint = "check the spelling of the repository, and then that the token or app has access to it"
	})
}

func exhausted(h http.Header) bool { return h.Get("X-RateLimit-Remaining") == "0" }

// rateLimitWait returns the wait after a rate limit error without Retry-After.
func rateLimitWait(h http.Header) time.Duration {
	quota, ok := httpx.RateLimitHeaders(h)
	date, err := http.ParseTime(h.Get("Date"))
	if !ok || err != nil || quota.Remaining > 0 {
		return secondaryLimitWait
	}
	return min(max(time.Unix(quota.ResetUnix, 0).Sub(date), 0), time.Hour) + time.Second
}
