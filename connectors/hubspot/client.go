package hubspot

import (
	"context"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// HubSpot publishes a version of all its APIs every March and September, and supports it for 18 months.
// https://github.com/HubSpot/HubSpot-public-api-spec-collection
const (
	apiVersion     = "2026-09"
	objectsPath    = "crm/objects/" + apiVersion + "/"
	propertiesPath = "crm/properties/" + apiVersion + "/"
)

// maxPages prevents an endless loop if the server always reports another page.
const maxPages = 1000

type body = map[string]any

// row is a record as the API returns it. A property that is null decodes as "".
type row struct {
	ID, URL                          string
	Properties                       map[string]string
	PropertiesWithHistory            map[string][]version
	CreatedAt, UpdatedAt, ArchivedAt time.Time
	Archived                         bool

	damaged bool // only in a listing; see httpx.Partial
}

func (r row) key() connectors.Key { return connectors.Key(r.ID) }

func (r row) revision() string { return strconv.FormatInt(r.UpdatedAt.UnixMilli(), 10) }

// mergedKeys returns the former keys of the records that were merged into r.
func (r row) mergedKeys() (keys []connectors.Key) {
	for id := range strings.SplitSeq(r.Properties[propertyMerged], ";") {
		if isID(id) && id != r.ID {
			keys = append(keys, connectors.Key(id))
		}
	}
	return keys
}

// mergeTime returns when another record was last merged into r, or zero. Without a history, that may have been its last change.
func (r row) mergeTime() time.Time {
	versions := r.PropertiesWithHistory[propertyMerged] // the newest is first
	switch {
	case len(r.mergedKeys()) == 0:
		return time.Time{}
	case len(versions) == 0:
		return r.UpdatedAt
	}
	return versions[0].Timestamp
}

// version is one value in the history of a property.
type version struct {
	Value, SourceType, SourceID string
	UpdatedByUserID             int64
	Timestamp                   time.Time
}

func (v version) source() source { return source{v.SourceType, v.SourceID} }

type paging struct{ Next struct{ After string } }

// list is the response to a listing or a batch. A batch has the status COMPLETE even if it has errors.
type list[T any] struct {
	Results []T
	Paging  paging
	Errors  []struct{ Category, Message string }

	date time.Time // from the Date header, or zero
}

// fetch makes a call whose response is a list.
func fetch[T any](ctx context.Context, c *connection, r httpx.Request) (list[T], error) {
	var l list[T]
	resp, err := c.JSON(ctx, r, &l)
	if err != nil {
		return l, err
	}
	if l.Results == nil && l.Errors == nil {
		return l, c.Unexpected(r, "it has neither results nor errors")
	}
	l.date = resp.Date
	return l, nil
}

// fetchListing is fetch for a page of records, which one damaged record does not fail.
func fetchListing(ctx context.Context, c *connection, r httpx.Request) (list[row], error) {
	page, err := fetch[httpx.Partial[row]](ctx, c, r)
	if err != nil {
		return list[row]{}, err
	}
	l := list[row]{Paging: page.Paging, date: page.date}
	for _, listed := range page.Results {
		if listed.Damaged && !isID(listed.Value.ID) {
			return list[row]{}, c.Unexpected(r, "a record has no valid id: "+listed.Err.Error())
		}
		listed.Value.damaged = listed.Damaged
		l.Results = append(l.Results, listed.Value)
	}
	return l, nil
}

// fetchBatch makes a batch read. It fails if an input failed for another reason than that it does
// not exist, since that input would look deleted or empty.
func fetchBatch[T any](ctx context.Context, c *connection, r httpx.Request) ([]T, error) {
	l, err := fetch[T](ctx, c, r)
	if err != nil {
		return nil, err
	}
	for _, e := range l.Errors {
		if e.Category != "OBJECT_NOT_FOUND" {
			return nil, c.Fail(r, connectors.ClassUnavailable, "", "a part of the batch failed: "+e.Message)
		}
	}
	return l.Results, nil
}

func inputs[S ~string](ids []S) []body {
	in := make([]body, len(ids))
	for i, id := range ids {
		in[i] = body{"id": id}
	}
	return in
}

func isID(s string) bool {
	n, err := strconv.ParseInt(s, 10, 64)
	return err == nil && n > 0 && strconv.FormatInt(n, 10) == s
}

// readQuota returns the daily quota, or the ten-second one if that is used up or the only one.
// HubSpot does not report when the day ends.
// https://developers.hubspot.com/docs/developer-tooling/platform/usage-guidelines
func readQuota(h http.Header) (connectors.Quota, bool) {
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(h.Get("X-HubSpot-RateLimit-"+name), 10, 32) // zero if it is missing
		return max(0, n)
	}
	daily := connectors.Quota{Limit: number("Daily"), Remaining: number("Daily-Remaining")}
	burst := connectors.Quota{Limit: number("Max"), Remaining: number("Remaining")}
	if daily.Limit > 0 && (burst.Limit == 0 || burst.Remaining > 0) {
		return daily, true
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		burst.ResetUnix = date.Add(time.Duration(number("Interval-Milliseconds")) * time.Millisecond).Unix()
	}
	return burst, burst.Limit > 0
}

var (
	// policyWaits has the time to wait for each rate limit, since a 429 may lack Retry-After.
	policyWaits = map[string]time.Duration{"SECONDLY": time.Second, "TEN_SECONDLY_ROLLING": 10 * time.Second, "DAILY": 15 * time.Minute}

	// The messages about unique values name the property and the other record only in their text.
	duplicateValue   = regexp.MustCompile(`(?s)propertyName=(\w+),.* (\d+) already has that value`)
	duplicateContact = regexp.MustCompile(`^Contact already exists(?:\. Existing ID: (\d+))?`)
	invalidProperty  = regexp.MustCompile(`"name":"(\w+)"`)
)

// classify reads HubSpot's error format.
func classify(resp *httpx.Response, e *connectors.Error) {
	var b struct {
		Message, PolicyName string
		Errors              []struct {
			Code, Message string
			Context       struct{ PropertyName, RequiredGranularScopes []string }
		}
	}
	if resp.Decode(&b) != nil {
		return
	}
	if e.Class == connectors.ClassThrottled && e.RetryAfter == 0 {
		e.RetryAfter = policyWaits[b.PolicyName]
	}
	if m := invalidProperty.FindStringSubmatch(b.Message); m != nil {
		e.Field = m[1]
	}
	if len(b.Errors) > 0 {
		switch first := b.Errors[0]; {
		case len(first.Context.PropertyName) > 0:
			e.Field, e.Message = first.Context.PropertyName[0], first.Message
			if strings.HasPrefix(first.Code, "MISSING_") && strings.HasSuffix(first.Code, "REQUIRED_PROPERTY") {
				// https://developers.hubspot.com/changelog/crm-api-write-validation-enforcement
				e.Hint = "A rule of the HubSpot account requires " + e.Field + ". Give it a value under on_create or with in the binding."
			}
		case len(first.Context.RequiredGranularScopes) > 0:
			e.Hint = "Give the service key or the app one of these scopes: " + strings.Join(first.Context.RequiredGranularScopes, ", ") + "."
		}
	}
	duplicate := func(field, other string) {
		e.Class, e.Field = connectors.ClassInvalid, field
		e.Message = strings.TrimSuffix("another record already has this value: "+other, ": ")
		e.Hint = "Merge the two records in HubSpot, or change the value in one of them."
	}
	if m := duplicateValue.FindStringSubmatch(b.Message); m != nil {
		duplicate(m[1], m[2])
	} else if m := duplicateContact.FindStringSubmatch(b.Message); m != nil {
		duplicate(propertyEmail, m[1])
	} else if e.Class == connectors.ClassConflict { // HubSpot has no conditional writes
		e.Class = connectors.ClassInvalid
	}
	if e.Field == propertyEmail && e.Hint == "" {
		// HubSpot quotes the address in lower case, which the redaction would miss.
		e.Message = "HubSpot does not accept this e-mail address"
	}
}
