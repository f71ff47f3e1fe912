// Package caldav syncs the events of a calendar on a CalDAV server (RFC 4791).
//
// A record is one calendar object resource: an event, or a series with its exceptions. Its key is
// the resource's name and its revision is the ETag. Changes and deletions come from sync tokens
// (RFC 6578), or else from comparing listings of ETags (etags.go). Updates are conditional. Some servers
// choose the name of a new event themselves (names.go).
//
// To-dos and journal entries are outside the scope.
//
// Rare cases and quirks:
//   - Servers rewrite what they store. Radicale 3.1 cuts the value of an unknown property at an unescaped comma, as
//     in Apple's geo:52.5,13.4, and rejects periods in RDATE and zone names with a comma. Xandikos 0.2 turns a
//     backslash that precedes n into a line break. A rejected event is held.
//   - If a server returns no ETag for a write, an edit that a user saves in the moment before the agent reads the
//     event back counts as the server's rewriting, and is not sent, except for the title and the location.
//     Conversely, if that read or the write's response is lost, the rewriting counts as an edit.
//   - Neither server copes with every damaged file in its own storage: Radicale then fails to list the calendar,
//     and Xandikos may fail to store events. The agent retries until the file is repaired.
//   - Xandikos does not report when an entry was modified, so its events never count as newer under
//     on_initial_sync: newest. Use hold or prefer SITE.
//   - If both sides change the same part of one item, or one removes an item that the other changes, the whole
//     field is held as conflict.merge at the losing site. Its other items wait too, until you resolve the conflict.
//   - An occurrence is not converted from or to a zone without an IANA name. If one client writes it in such a zone
//     and another in UTC, both overrides are kept. Delete one of them.
//   - If a series is removed from an entry whose overrides stay, the copy loses its title and keeps its recurrence,
//     and schedule is held. Restore the series, or delete the whole entry.
//   - Control characters in a text are dropped from the copy, and from the original when the agent next updates it.
//     Do not rely on them.
//   - Unknown parameters of an EXDATE stay in their calendar, but are not copied.
//   - The calendars must be on the host in url. If the server keeps them on another host, use that one.
//   - Google keeps only what its data model has, may add default reminders, and may refuse changes of events that
//     others organize. A service account with domain-wide delegation uses oauth2_jwt_bearer.
//   - DavMail ignores SCHEDULE-AGENT and the ETag of a deletion, converts the names of zones, and creates no event
//     with attendees that someone else organizes. Without caldavAutoSchedule it replaces an event to update it.
//
// Within connectors, it may import connectors, kit/... and event.
package caldav

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// Scope selects the events of an object.
type Scope struct {
	Calendar string `yaml:"calendar,required" doc:"name of one of the account's calendars, a calendar's path on the server, starting with /, or the ID of a Google calendar"`
}

// Spec describes the CalDAV connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "caldav",
		Title:         "CalDAV",
		Summary:       "Events of a calendar, with recurrences, exceptions and attendees.",
		Setup:         describeSetup(),
		Tier:          connectors.TierReal,
		TestedAgainst: "real Radicale 3.1.8 and Xandikos 0.2.8 servers",
		Preparation: []string{
			"Choose an account that may read and write the calendar. If the server offers app passwords, create one.",
		},
		Scope:   Scope{},
		Objects: []string{"event"},
		Auth: []connectors.AuthMethod{
			connectors.AuthBasic, connectors.AuthToken, connectors.AuthAuthorizationCode, connectors.AuthJWTBearer,
			connectors.AuthClientCredentials, connectors.AuthNone,
		},
		// Google accepts only OAuth 2.0. https://developers.google.com/workspace/calendar/caldav/v2/guide
		OAuth: connectors.OAuthEndpoint{
			AuthURL: "https://accounts.google.com/o/oauth2/v2/auth", TokenURL: "https://oauth2.googleapis.com/token",
			Scopes: []string{"https://www.googleapis.com/auth/calendar"},
		},
		Bindings: connectors.OneBinding(binding),
		Open:     open,
	}
}

const (
	// defaultRate is higher than usual, because CalDAV writes one event per request.
	defaultRate = 50
	// googleRate stays below Google's default quota of 600 requests a minute for each user.
	googleRate = 5
	// googleRoot is followed by CALENDAR_ID/events, or by CALENDAR_ID/user for the principal.
	googleRoot = "/caldav/v2/"
	// maxResponseBytes allows for the listing of about 200,000 events.
	maxResponseBytes = 64 << 20
	// readBatch is the number of events in one calendar-multiget report.
	readBatch = 100
	// writeBatch is the number of writes that share one read-back.
	writeBatch = 25
	// pathTTL is how long the result of calendar discovery is used.
	pathTTL = 10 * time.Minute
)

// connection is one account on one server.
type connection struct {
	env  connectors.Env
	base *url.URL
	*httpx.Client
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	rate := float64(defaultRate)
	if strings.HasPrefix(env.URL, "https://apidata.googleusercontent.com") {
		rate = googleRate
	}
	if env.Auth.Method == connectors.AuthClientCredentials && slices.Equal(env.Auth.OAuth.Scopes, Spec().OAuth.Scopes) {
		env.Auth.OAuth.Scopes = nil // the default is Google's, and Google does not have this grant
	}
	client, err := httpx.New(httpx.Config{
		Env: env, RatePerSecond: rate, MaxBodyBytes: maxResponseBytes, Classify: classify,
		Header: http.Header{"Accept": {"application/xml, text/xml, text/calendar"}},
	})
	if err != nil {
		return nil, err
	}
	base, _ := url.Parse(env.URL) // httpx.New has checked it
	return &connection{env: env, base: base, Client: client}, nil
}

func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	name := connectors.Settings[Scope](cfg.Scope).Calendar
	switch {
	case cfg.Type != "" && cfg.Type != "event":
		return nil, c.env.BadSetting("object", "must be event")
	case name == "":
		return nil, c.env.BadSetting("scope.calendar", "set it to the calendar's name or path")
	}
	return &calendar{connection: c, name: name, id: digest(cfg.Name, c.env.URL, name), path: cache.Value[string]{TTL: pathTTL, Now: c.env.Now}}, nil
}

// Check verifies the address and the credentials.
func (c *connection) Check(ctx context.Context) error {
	_, err := c.propfind(ctx, c.base.Path, "<resourcetype/>")
	return err
}

// digest returns a part of a key in Env.State.
func digest(parts ...string) string {
	return schema.Digest([]byte(strings.Join(parts, "\x00")), 12)
}

// url returns the address of an unescaped path on the server.
func (c *connection) url(path string) string {
	return (&url.URL{Scheme: c.base.Scheme, Host: c.base.Host, Path: path}).String()
}

// calendar is the object for the events of one calendar.
type calendar struct {
	*connection
	name   string                // Scope.Calendar
	path   cache.Value[string]   // unescaped, with a final slash
	owner  cache.Value[[]string] // see loadOwner
	id     string                // distinguishes its keys in Env.State
	recent recent
	etags  etags
	// lacksTokens is set once the server has refused a sync-collection report.
	lacksTokens atomic.Bool
	// keepsNames is set once the server has listed a new event under the name that the agent chose.
	keepsNames atomic.Bool
	// naming is held for reading while new events may have names that are not stored yet, and for writing while
	// a listing needs those.
	naming sync.RWMutex
}

func (c *calendar) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, ExactRevisions: true, Conditional: true, WriteRevision: true,
		Correlation: true, IdempotentCreate: true, Deletes: true, DeleteEvidence: true,
		ReadBatch: readBatch, WriteBatch: writeBatch,
		Audience: connectors.AudienceCustomer, // attendees get the whole event
		// Servers parse and rewrite what they store.
		Normalizes: []string{
			event.Attendees, event.Description, event.Exceptions, event.Location, event.Organizer, event.Other, event.Schedule,
			event.TimeZones, event.Title,
		},
		QuietAdvice: "New events send no invitations, but a server with scheduling may tell attendees about changes " +
			"to events that were made on it; its administrator can turn scheduling off until the backfill is done.",
	}
}

// Discover returns the fields of an event. It fails if the calendar does not exist.
func (c *calendar) Discover(ctx context.Context) (connectors.Schema, error) {
	if _, err := c.path.GetFresh(ctx, 0, c.locate); err != nil {
		return connectors.Schema{}, err
	}
	return event.Schema(), nil
}

// Check verifies that the calendar exists and can be listed.
func (c *calendar) Check(ctx context.Context) error {
	path, err := c.path.GetFresh(ctx, 0, c.locate)
	if err != nil {
		return err
	}
	_, err = c.listAll(ctx, path)
	return err
}
