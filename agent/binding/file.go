package binding

import (
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file declares the keys of a binding file, and the words that are allowed as their values. The tag `doc` of each key is
// its text in the reference. The tag `as` names the key's shape in the JSON Schema; see SchemaOptions.shapes.

// file is the top level of a binding file.
type file struct {
	Metadata struct {
		Name string `yaml:"name,required" doc:"name of the binding, used in tests, traces and plans"`
	} `yaml:"metadata,required" doc:"identifies the binding"`
	Pact          string                 `yaml:"pact,required" as:"pact" doc:"name of the pact, and optionally the version that the binding was written for; it also applies to later versions"`
	Record        string                 `yaml:"record" doc:"record type of the pact that this binding syncs; default: the pact's first"`
	System        systemFile             `yaml:"system,required" doc:"system to sync"`
	Match         yamlfile.Node          `yaml:"match" as:"expression" doc:"selects the records to share; it.NAME is a local field; default: all records"`
	OnOutOfScope  string                 `yaml:"on_out_of_scope" as:"on_out_of_scope" doc:"action when a shared record no longer satisfies match: detach (default) stops syncing it and deletes nothing, keep continues to sync it"`
	ShareChildren bool                   `yaml:"share_children" doc:"also share a record while its parent is shared, such as the stories and tasks of a labeled epic. A restricted child is never shared for this reason. The field parent must be sent; default false"`
	OnDelete      yamlfile.Node          `yaml:"on_delete" as:"on_delete" doc:"action when a record is deleted in another system, if the pact syncs deletes: hold (default), ignore, delete, or a mapping with a comment to add and fields to set"`
	OnCreate      yamlfile.Node          `yaml:"on_create" as:"locals" doc:"extra local fields to set on every record that the agent creates"`
	OnChange      yamlfile.Node          `yaml:"on_change" as:"on_change" doc:"notes to add when another system changes a field; the first one that applies to the new value is added once, and is never sent"`
	OnInitialSync string                 `yaml:"on_initial_sync" as:"on_initial_sync" doc:"which value wins if a field differs when two existing records are first linked: newest, prefer SITE, or hold. By default, the differences of matched records wait as with hold, and the newer value wins after a link by hand or in a new field. With a primary key, the setting applies only to the rows that the table had at first"`
	OnExisting    model.Choice           `yaml:"on_existing" as:"on_existing" doc:"action if the record type has no key, and this system and another both have records at first: ask (default) writes none of them and opens a hold, copy gives each side the other's, link treats them as copies of each other"`
	LinkBy        []crdt.Field           `yaml:"link_by" doc:"with on_existing: link, the pact fields that must be equal; default: the primary key or number of the records"`
	OnAutomation  model.AutomationPolicy `yaml:"on_automation" as:"on_automation" doc:"action when a rule or bot of the system changes a field: share (default) sends it as an edit, local keeps it in this system, revert writes the previous value back"`
	Intro         bool                   `yaml:"intro" doc:"begin the description of each new copy with a line that names its requester and its original; that line is never synced; default false"`
	ShareNumber   bool                   `yaml:"share_number" doc:"let the other members see each record's number and URL in this system, and the name of a ticket's requester if comments are sent; entente record link --pairs needs them"`
	Brakes        yamlfile.Node          `yaml:"brakes" as:"brakes" doc:"hourly limits; changes beyond a limit are held for an operator. A table has no default limits. Unless delete_out is set, it needs approval to lose over half of its rows within an hour. With delete_out: none, it also needs none after it was truncated or replaced"`
	Fields        yamlfile.Node          `yaml:"fields,required" as:"fields" doc:"one rule per pact field: the name of a local field, or a mapping with these keys"`
	Tables        yamlfile.Node          `yaml:"tables" as:"tables" doc:"lookup tables and lists, which every expression can read as tables.NAME"`
	Tests         yamlfile.Node          `yaml:"tests" as:"tests" doc:"test cases for entente config test"`

	ShareRequester *bool `yaml:"share_requester" doc:"false keeps share_number from sharing the name of a ticket's requester; default true"`

	Create     *bool             `yaml:"create" doc:"false makes the binding link-only: it links records by their natural key, but never creates one in this system; default true"`
	References map[string]string `yaml:"references" doc:"for each record type that this binding refers to, the name of the system that has those records; default: the one whose binding has the same pact and connection"`

	Accept    yamlfile.Node     `yaml:"accept" as:"expression" doc:"selects the shared records to create in this system; it.NAME is a field of the pact, and it['$site'] the site that shared the record. A record is created as soon as it satisfies this, and then stays in sync; default: all records"`
	Routes    yamlfile.Node     `yaml:"routes" as:"routes" doc:"further projects or queues that the binding covers, and the new records that go to each. The first route whose when is true applies; other records go to system.scope"`
	Direction mapping.Direction `yaml:"direction" as:"direction" doc:"direction of the fields that have none: both (default), send or receive. With receive, deletions are not sent either. If nothing is received, the agent changes nothing in the system, except for notes.link_back"`
	SyncWith  []string          `yaml:"sync_with" doc:"systems of other bindings, for other projects of the same account, that exchange records with this one; by default a record is in only one such project"`

	RestoreEdits   bool `yaml:"restore_edits" doc:"undo a local edit of a field that only receives, by writing the shared value again; by default the edit stays until that value changes. The agent's other systems then also send the defaults of a new record, and send a merge as a deletion"`
	RestoreDeletes bool `yaml:"restore_deletes" doc:"insert a deleted row again instead of sending its deletion, unless no other system has the record; only for a table; default false"`

	PassThrough *bool `yaml:"pass_through" doc:"true lets changes pass between this sync and the other syncs of the same records, as long as neither sync has a partner; the setup sets it for products, stock and contacts. With false in the rules of either sync, changes stay in this system, and entente verify takes the differences as intended"`

	PassTo []crdt.Pact `yaml:"pass_to" doc:"other pacts of this system through which the records, values, comments and files that arrive through this one may leave, even to a partner, as in a chain of suppliers; by default they stay in this system, unless pass_through applies"`
	Role   model.Role  `yaml:"role" as:"role" doc:"desk: the other side is the team to which this desk escalates. It gets what arrives through the system's other bindings, as if they had pass_to, and /escalate and /link mean it. provider: the other side is a customer, whose tickets no other customer gets. team, customer: the counterparts of these two. upstream, tracker: the sides of the template Track. busy: the calendar gets busy times, and none of its own events is ever linked; default: none"`
	Public bool        `yaml:"public" doc:"write to the system even if everybody can read its records without signing in, as in a public repository; default false"`

	OnlyNew bool  `yaml:"only_new" doc:"if the sync has started without the existing records, leave them out even after an edit, as for a chat that announces new records; default false"`
	Manual  bool  `yaml:"manual" doc:"share a local record only when entente record sync names it; from then on it stays in sync; default false"`
	Notes   Notes `yaml:"notes" doc:"what the users of a ticket see of the sync: partner links, notes about lost or held edits, and commands"`

	ShareRestricted bool `yaml:"share_restricted" doc:"also sync records that the system restricts, such as private issues and issues with a security level; default false. In match, it['$restricted'] is true for them"`
	ReadOnly        bool `yaml:"read_only" doc:"the agent never creates or changes these records, as with payments; every field then has direction: send"`
	WriteOnly       bool `yaml:"write_only" doc:"the system cannot be read, as with Slack or a webhook; every field then has direction: receive"`
}

// systemFile is the value of the key `system`.
type systemFile struct {
	Name       string        `yaml:"name" doc:"name of this synced system in commands, status and metrics: lower-case letters, digits and inner hyphens; unique within the agent and never changed; default: the connection's name"`
	Connection string        `yaml:"connection" doc:"name of the connection in the agent's file; default: name, or else the connector's name"`
	Connector  string        `yaml:"connector" as:"connector" doc:"connector that the binding was written for"`
	Object     string        `yaml:"object" doc:"type of the local records, such as issue; default: the connector's first"`
	Scope      yamlfile.Node `yaml:"scope" as:"scope" doc:"part of the system to sync, such as a project; the keys depend on the connector"`
}

// routeFile is an element of the key `routes`.
type routeFile struct {
	When  yamlfile.Node `yaml:"when" as:"expression" doc:"selects the shared records that this route gets, as accept does; default: none, so that the scope only shares its own records"`
	Scope yamlfile.Node `yaml:"scope" as:"scope" doc:"keys that replace those of system.scope, such as another project. The scope is a system of its own in the status, such as jira--sup; default: system.scope"`
	Set   yamlfile.Node `yaml:"set" as:"locals" doc:"local fields to set on the records that this route creates, such as a type or a group"`
}

// onChangeFile is an element of the key on_change.
type onChangeFile struct {
	Field   string        `yaml:"field,required" doc:"field of the pact; the binding need not map it"`
	To      yamlfile.Node `yaml:"to" as:"values" doc:"values of the pact that get the note; default: all"`
	Note    string        `yaml:"note,required" doc:"text in CommonMark. {NAME} stands for the value of a field of the pact, {$site} for the partner or system that made the change, and {$ticket} for the ticket there, such as OPS-1. {{ EXPRESSION }} has the variables of when"`
	When    yamlfile.Node `yaml:"when" as:"expression" doc:"further condition, on the new value in it, and on record.NAME, previous.NAME and linked.NAME"`
	Public  bool          `yaml:"public" doc:"add a comment that the ticket's requester can read, instead of an internal note; default false"`
	AtStart bool          `yaml:"at_start" doc:"also add the note to a new copy whose record has the value already; default false"`
}

// fieldFile is the rule for one field or collection, under the key `fields`.
type fieldFile struct {
	Field     string            `yaml:"field" as:"local" doc:"local field; $number and $url are the record's ticket number and web address"`
	Fields    []string          `yaml:"fields" as:"local" doc:"several local fields that together form one pact field; needs map, or read and write"`
	Direction mapping.Direction `yaml:"direction" as:"direction" doc:"both (default), send (the partners' values are not written here) or receive (local edits are not sent)"`
	Format    string            `yaml:"format" as:"format" doc:"overrides the markup that the connector reports for a richtext or for comments; rarely needed"`
	TimeZone  string            `yaml:"time_zone" as:"zone" doc:"IANA time zone of the time in a comment's byline, default UTC; or of a date that the system stores as a time, default the zone that the system reports"`
	MatchBy   string            `yaml:"match_by" as:"match_by" doc:"how to find a person in the system; required for person fields"`
	People    yamlfile.Node     `yaml:"people" as:"people" doc:"people whose local name differs from their email address in the pact: an inline table, or the path of a People file"`
	Fallback  string            `yaml:"fallback" doc:"local user to assign if the system does not know a received person and the field is empty; it is not sent back"`
	Map       yamlfile.Node     `yaml:"map" as:"map" doc:"table from pact values to local values. In a list of local values, the first is written and all are read. A local value of an enum may be in several lists, and then changes none of these values into another. {write: VALUE} is written but not read, {write: VALUE, keep: OTHER} also leaves OTHER in place, {set: VALUE} also replaces the other values of its list, and {send: VALUE} is read although a list has it. A key of the form VALUE/SYSTEM/NAME pairs two systems of one site: the source has {send: VALUE} there, the receiver {set: VALUE}, and a binding without that row treats it as VALUE. With several local fields, each local value is a list with one element per field"`
	IDs       yamlfile.Node     `yaml:"ids" as:"ids" doc:"the system's id of each local value, which the setup adds. When a value is renamed, the rules follow its id to the new name"`
	Reapply   bool              `yaml:"reapply" doc:"a changed pair of values also applies to existing records, except where a person has chosen the value; set it in both systems. Default: it applies from each record's next change"`
	With      yamlfile.Node     `yaml:"with" as:"with" doc:"constants for other local fields, by pact value. When that value is written, they fill the fields that are empty or have another of these constants. A field that is mapped too gets the pact's value, if there is one"`
	Read      yamlfile.Node     `yaml:"read" as:"expression" doc:"computes the pact value from it.value, or from it.NAME with several local fields. With direction: send and no write, it also has the local record.NAME, worklogs and comments"`
	Write     yamlfile.Node     `yaml:"write" as:"expression" doc:"computes the local value from the pact value in it; returns a list with several local fields. With direction: receive or with map it needs no read, and then also has the shared record.NAME and linked.NAME"`
	Default   yamlfile.Node     `yaml:"default" as:"scalar" doc:"pact value to send when the local field is empty"`
	Unmapped  string            `yaml:"unmapped" as:"unmapped" doc:"action for a value without a mapping: hold (default) opens a hold, category reads a local status or priority like the others of its category, keep leaves the field unchanged on both sides, clear empties it on the other side. For a person the default is keep, and the action also applies to a received person whom the system does not know or may not assign"`
	// For groups, versions and other names.
	CreateMissing bool `yaml:"create_missing" doc:"create a received group, component, version, sprint or the like that the system lacks, instead of holding the field; default false"`
	// For collections.
	Send         yamlfile.Node `yaml:"send" as:"expression" doc:"selects the entries of a collection to send, by it.internal, it.kind, it.author and it.body (the visible text), or for attachments it.name, it.media and it.bytes; default: all. Internal entries also need send_internal"`
	SendInternal yamlfile.Node `yaml:"send_internal" as:"bool" doc:"also send internal comments, worklogs or attachments, if send selects them; default false"`
	ReceiveAs    yamlfile.Node `yaml:"receive_as" as:"receive_as" doc:"how entries from other systems are added: internal hides them from customers, public does not, unless the original is internal. The default is internal in a help desk, and otherwise public; attachments follow the comments"`
	Byline       yamlfile.Node `yaml:"byline" as:"expression" doc:"first line of an entry from another site, made from it.author.name, it.site and it.time (a text such as 2026-03-01 14:05 UTC)"`
	Max          yamlfile.Node `yaml:"max" as:"size" doc:"your own size limit for an attachment, in both directions; a larger file stays behind and needs no action"`
	SystemMax    yamlfile.Node `yaml:"system_max" as:"size" doc:"size limit of an attachment if max is not set, usually that of the system; a larger file waits in the inbox; default 100 MiB"`
	AllFiles     yamlfile.Node `yaml:"all_files" as:"bool" doc:"also send the attachments that no shared comment or description shows, although they may belong to an internal comment. It matters in Jira, ServiceNow and ServiceDesk Plus, which do not record the comment of a file; default false"`
	// For comments.
	Mark         yamlfile.Node `yaml:"mark" as:"word" doc:"an internal note that staff begin with this word, such as #share, counts as an ordinary comment without the word, and is sent if send selects it"`
	AsAuthor     bool          `yaml:"as_author" doc:"add a received comment in the name of the user who has its author's email address, where the system allows that; the pact's field needs share: [email]. Entente cannot verify the address; default false"`
	LiveMentions bool          `yaml:"live_mentions" doc:"turn @Full Name in a received comment into a mention that notifies, if exactly one user has that name; default false"`
	// For sets.
	Except yamlfile.Node `yaml:"except" as:"elements" doc:"elements of a set that are neither sent nor received"`
	// For money, addresses and items.
	Currency string        `yaml:"currency" as:"currency" doc:"currency of a local field that has only an amount; a received amount in another currency is held"`
	InForce  bool          `yaml:"in_force" doc:"the system has only one price, so it gets sale_price while a sale runs. A lower price that is entered there meanwhile changes the sale, and any other ends it; default false"`
	Parts    yamlfile.Node `yaml:"parts" as:"parts" doc:"a local field or a rule for amount and currency, or for the parts of an address: name, company, line1, line2, city, region, postal_code, country, phone. If line1 and line2 name the same field, it gets both lines. With field, the names are keys inside that field"`
	Items    yamlfile.Node `yaml:"items" as:"parts" doc:"a part of the local item or a rule for each field of the pact's items; default: all of them, with the same names"`
	// For consent.
	OptOut bool          `yaml:"opt_out" doc:"the consent is a local boolean in which true means unsubscribed. False is read as empty, so clearing it is no opt-in"`
	Empty  yamlfile.Node `yaml:"empty" as:"scalar" doc:"local value, or list of values, that means that no consent is recorded; the first is written, also to a new record without consent"`
	// For single values.
	Seed     bool          `yaml:"seed" doc:"with direction send: send the value only with a record that this system adds, and let it replace no value elsewhere; default false"`
	Via      string        `yaml:"via" as:"via" doc:"transition: change the status step by step along the workflow instead of setting it; intermediate statuses are not sent"`
	Workflow yamlfile.Node `yaml:"workflow" as:"statuses" doc:"for via: the statuses that may follow each local status; transitions that the system reports take precedence"`
	Debounce yamlfile.Node `yaml:"debounce" as:"debounce" doc:"how long a value must stay unchanged before it is sent, from 1s to 1h; also delays sharing a new record"`
	// For counters.
	SafetyStock int `yaml:"safety_stock" doc:"units that this system does not offer: it shows the shared total minus this number; default 0"`
}

// partFile is the rule for one part of a money value, an address or an item.
type partFile struct {
	Field    string        `yaml:"field" doc:"local field, or part of the local item"`
	Map      yamlfile.Node `yaml:"map" as:"map" doc:"as for a field"`
	Read     yamlfile.Node `yaml:"read" as:"expression" doc:"as for a field"`
	Write    yamlfile.Node `yaml:"write" as:"expression" doc:"as for a field"`
	Default  yamlfile.Node `yaml:"default" as:"scalar" doc:"as for a field"`
	Unmapped string        `yaml:"unmapped" as:"unmapped" doc:"as for a field; hold and keep apply to the whole field"`
	Currency string        `yaml:"currency" as:"currency" doc:"as for a field"`
	Parts    yamlfile.Node `yaml:"parts" as:"money" doc:"local names of the amount and the currency of a money part"`
}

// onDeleteFile is the mapping form of on_delete.
type onDeleteFile struct {
	Comment string        `yaml:"comment" doc:"comment to append to the record"`
	Set     yamlfile.Node `yaml:"set" as:"locals" doc:"local fields to set, such as a status; one that a rule lists under with is set only if it is empty"`
}

// Notes configures what a ticket's users see of the sync. The zero Notes shows nothing.
type Notes struct {
	Links     bool   `yaml:"links" doc:"show the number and URL of the partners' copies on each record: as a native link, or else in an internal note; default false"`
	LinkField string `yaml:"link_field" doc:"local text field that shows them instead; it must not be bound, and implies links"`
	LinkBack  bool   `yaml:"link_back" doc:"show those links although the binding only sends, if necessary in a public comment; nothing else is written; default false"`
	LinkFrom  string `yaml:"link_from" doc:"local field in which staff enter the number or URL of the other side's ticket; it acts as /link, and implies commands"`
	Edits     bool   `yaml:"edits" doc:"add an internal note when an edit made here lost a conflict or is held, or a received one cannot be applied; default false"`
	Commands  bool   `yaml:"commands" doc:"run /escalate, /link, /unlink and /sync when staff write them in an internal note; every changed ticket is then read, even one that is not shared; default false"`
	Public    bool   `yaml:"public" doc:"where customers can read all comments, post these notes as public comments; default false"`
}

const (
	initialSyncNewest = "newest"
	initialSyncHold   = "hold"
	preferPrefix      = "prefer "
)

// The values of the on_out_of_scope key.
const (
	outOfScopeDetach = "detach"
	outOfScopeKeep   = "keep"
)

var automationValues = []model.AutomationPolicy{model.AutomationShare, model.AutomationLocal, model.AutomationRevert}

var roleValues = []model.Role{model.RoleDesk, model.RoleProvider, model.RoleTeam, model.RoleCustomer, model.RoleUpstream, model.RoleTracker, model.RoleBusy}

var outOfScopeValues = []string{outOfScopeDetach, outOfScopeKeep}

// The values of the on_delete key.
const (
	deleteHold   = "hold"
	deleteIgnore = "ignore"
	deleteDelete = "delete"
)

var deleteValues = []string{deleteHold, deleteIgnore, deleteDelete}

// The values of the unmapped key.
const (
	unmappedHold  = "hold"
	unmappedKeep  = "keep"
	unmappedClear = "clear"
	// unmappedCategory reads a status like the other statuses of its category. A status without a category is held.
	unmappedCategory = "category"
)

var unmappedValues = []string{unmappedHold, unmappedKeep, unmappedClear, unmappedCategory}

// directions lists the values of the direction key.
var directions = []string{string(mapping.Both), string(mapping.Send), string(mapping.Receive)}

const viaTransition = "transition"

// brakeKinds lists the keys of the brakes mapping.
var brakeKinds = []string{"change_in", "change_out", "create_in", "create_out", "delete_in", "delete_out"}

// A brake limit is a number up to maxBrakeLimit, or noLimit. The brake editBrake may also be mostRows.
const (
	maxBrakeLimit = 1_000_000_000
	noLimit       = "none"
	mostRows      = "most_rows"
	editBrake     = string(model.BrakeChangeOut)
)

// brakeDoc describes the changes that a kind of brake counts.
func brakeDoc(kind string) string {
	verb, way, _ := strings.Cut(kind, "_")
	what := map[string]string{"create": "new records", "change": "edited fields", "delete": "deletions"}[verb]
	limit := "10000"
	if verb == "delete" {
		limit = "5% of the linked records, but at least 10 and at most 50"
	}
	if kind == editBrake {
		limit += ". With " + mostRows + ", an edit of 80% of a table's rows needs approval; that is a table's default, unless it syncs only with other tables of your company"
	}
	if way == "in" {
		return what + " received from other systems, per hour; default " + limit
	}
	return what + " sent from this system, per hour; default " + limit
}
