// Package mailchimpsim simulates a Mailchimp account: audiences, members, merge fields, tags,
// webhooks, campaigns and their reports. It is not Mailchimp. It follows the reference of the
// Marketing API 3.0, recordings, and error messages from public bug reports.
//
// The account has the audiences [DefaultAudience], with the default merge fields, and
// [OtherAudience], which also has SCORE (a number), TIER (a required drop-down) and RENEWAL (a
// date). The API keys are "sync-token" and "alice-token". Its simkit.Editor is an [Account] and
// works on the default audience.
//
// It does not simulate the OAuth server, the limit on simultaneous requests, groups, marketing
// permissions, the parameters fields and exclude_fields, or the form media type of webhooks.
//
// Within connectors, it may import connectors, kit/... and simkit.
package mailchimpsim

import (
	"crypto/md5" //nolint:gosec // Mailchimp's id of a member
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The ids of the audiences.
const (
	DefaultAudience = "a1b2c3d4e5"
	OtherAudience   = "f6a7b8c9d0"
)

// Definition returns the simulator. It has no tickets.
func Definition() simkit.Definition {
	return simkit.Definition{
		Name: "mailchimp", Connector: "mailchimp", Scope: map[string]string{"audience": DefaultAudience},
		SyncAuth: simkit.TokenAuth("sync-token"), UserAuth: simkit.TokenAuth("alice-token"),
		New: func(server *simkit.Server) simkit.Tracker {
			a := newAccount(server)
			a.Records = simkit.Records{Schema: recordTypes(), List: a.listRows, Save: a.saveRow}
			server.SetEditor(a)
			return nil
		},
	}
}

type object = map[string]any

// Account is the state of one simulator. Access it only within Server.Edit.
type Account struct {
	simkit.Records

	// Role is what the API root reports for the key's user. The default is "manager".
	Role      string
	server    *simkit.Server
	audiences map[string]*audience
	campaigns []*campaign
	serial    int
}

type audience struct {
	id, name string
	fields   []mergeField
	members  []*member
	webhooks []*webhook
	// forgotten has the hashes of permanently deleted addresses.
	forgotten map[string]bool
}

type mergeField struct {
	tag, name, kind string
	required        bool
	choices         []string
}

type member struct {
	audience      *audience
	webID         int
	email, status string
	language      string
	vip           bool
	merges        object
	tags          []string
	// optedOut is set if the person unsubscribed, as opposed to a user or the API.
	optedOut       bool
	added, changed time.Time
	// consents has the signups and unsubscribes of the activity feed, newest first.
	consents []object
}

type campaign struct {
	audience      *audience
	webID         int
	title, status string
	sent          time.Time
	recipients    []*recipient
}

type recipient struct {
	member  *member
	actions []string
}

type webhook struct{ id, url, secret string }

// Statuses of a member.
const (
	subscribed    = "subscribed"
	unsubscribed  = "unsubscribed"
	pending       = "pending"
	cleaned       = "cleaned"
	transactional = "transactional"
	archived      = "archived"
)

func newAccount(server *simkit.Server) *Account {
	defaults := []mergeField{
		{tag: "FNAME", name: "First Name", kind: "text"},
		{tag: "LNAME", name: "Last Name", kind: "text"},
		{tag: "ADDRESS", name: "Address", kind: "address"},
		{tag: "PHONE", name: "Phone Number", kind: "phone"},
		{tag: "BIRTHDAY", name: "Birthday", kind: "birthday"},
	}
	a := &Account{server: server, audiences: map[string]*audience{
		DefaultAudience: {id: DefaultAudience, name: "Newsletter", fields: defaults, forgotten: map[string]bool{}},
		OtherAudience: {id: OtherAudience, name: "Customers", forgotten: map[string]bool{}, fields: slices.Concat(defaults, []mergeField{
			{tag: "SCORE", name: "Score", kind: "number"},
			{tag: "TIER", name: "Tier", kind: "dropdown", required: true, choices: []string{"Gold", "Silver"}},
			{tag: "RENEWAL", name: "Renewal", kind: "date"},
		})},
	}}
	a.registerRoutes()
	return a
}

func (a *Account) now() time.Time { return a.server.Now().UTC().Truncate(time.Second) }

func (a *Account) nextID() int {
	a.serial++
	return 1000 + a.serial
}

func hash(text string) string {
	sum := md5.Sum([]byte(strings.ToLower(text))) //nolint:gosec // Mailchimp's id of a member
	return hex.EncodeToString(sum[:])
}

func (m *member) contactID() string { return hash(fmt.Sprint("contact ", m.webID)) }
func (c *campaign) id() string      { return hash(fmt.Sprint("campaign ", c.webID))[:10] }

// find returns the member with a hash, an address or a contact_id, or nil.
func (l *audience) find(id string) *member {
	id = strings.ToLower(id)
	for _, m := range l.members {
		if strings.ToLower(m.email) == id || len(id) == 2*md5.Size && (hash(m.email) == id || m.contactID() == id) {
			return m
		}
	}
	return nil
}

func (a *Account) findCampaign(id string) *campaign {
	return lists.FindBy(a.campaigns, (*campaign).id, id)
}

// problem returns an error of the API. field and message are the element of its array errors, if there is one.
func problem(status int, title, detail, field, message string) error {
	body := object{
		"type": "https://mailchimp.com/developer/marketing/docs/errors/", "title": title, "status": status, "detail": detail,
		"instance": "00000000-0000-4000-8000-000000000000",
	}
	if message != "" {
		body["errors"] = []object{{"field": field, "message": message}}
	}
	return simkit.Reject(status, strings.TrimSpace(title+": "+detail+" "+message), body)
}

func notFound() error {
	return problem(404, "Resource Not Found", "The requested resource could not be found.", "", "")
}

func rejected(title, detail string) error { return problem(400, title, detail, "", "") }

func invalid(field, message string) error {
	return problem(400, "Invalid Resource", "The resource submitted could not be validated. For field-specific details, see the 'errors' array.", field, message)
}
