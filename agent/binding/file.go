package binding

import (
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/yamlfile"
)

type file struct {
	Metadata struct {
		Name string `yaml:"name,required" doc:"name of the binding, by which tests, traces and plans call it"`
	} `yaml:"metadata,required" doc:"who the file is"`
	Pact          string        `yaml:"pact,required" as:"pact" doc:"pact that it is for, with the version that its fields were checked against"`
	System        systemFile    `yaml:"system,required" doc:"system that it is for"`
	Match         yamlfile.Node `yaml:"match" as:"expression" doc:"which records are shared; it.NAME is a local field. Without it all are"`
	OnOutOfScope  string        `yaml:"on_out_of_scope" as:"on_out_of_scope" doc:"what becomes of a record that leaves the match: detach ends the sharing and deletes nothing (the default), keep goes on"`
	OnDelete      yamlfile.Node `yaml:"on_delete" as:"on_delete" doc:"what becomes of a record that was deleted elsewhere, where the pact lets that travel: hold asks a person (the default), ignore, delete, or a mapping of what to comment and what to set"`
	OnCreate      yamlfile.Node `yaml:"on_create" as:"locals" doc:"local fields that every new record gets besides the mapped ones"`
	OnInitialSync string        `yaml:"on_initial_sync" as:"on_initial_sync" doc:"who wins where two sides that were never compared differ: newest (the default), prefer SITE, or hold"`
	ShareNumber   bool          `yaml:"share_number" doc:"let the other members see each record's number and URL in this system; entente record link --file needs them"`
	ShareHolds    bool          `yaml:"share_holds" doc:"let the other members see which of their changes this system cannot apply, but not why, so that the editor gets a note; default false"`
	Brakes        yamlfile.Node `yaml:"brakes" as:"brakes" doc:"how much may pass in an hour before a person is asked"`
	Fields        yamlfile.Node `yaml:"fields,required" as:"fields" doc:"field of the pact: its local field, or a mapping that says more"`
	Tests         yamlfile.Node `yaml:"tests" as:"tests" doc:"cases that entente binding test runs"`

	Manual bool  `yaml:"manual" doc:"share a local record only when entente record sync names it; from then on it stays in sync; default false"`
	Notes  Notes `yaml:"notes" doc:"what the users of a ticket see of the sync: partner links, and notes about lost or held edits"`

	ShareRestricted bool `yaml:"share_restricted" doc:"also sync records that the system restricts, such as private issues and issues with a security level; default false. In match, it['$restricted'] is true for them"`
	WriteOnly       bool `yaml:"write_only" doc:"the system cannot be read, as with Slack or a webhook; every field then has direction: receive, even if the pact names no writer"`
}

type systemFile struct {
	Name       string        `yaml:"name" doc:"name of this synced system in commands, status and metrics; unique within the agent and never changed; default: the connection's name"`
	Connection string        `yaml:"connection" doc:"name of the connection in the agent's file; default: name, or else the connector's name"`
	Connector  string        `yaml:"connector" as:"connector" doc:"connector that the binding was written for"`
	Object     string        `yaml:"object" doc:"record type, such as issue; default: the connector's first"`
	Scope      yamlfile.Node `yaml:"scope" as:"scope" doc:"part of the system to sync, such as a project; the keys depend on the connector"`
}

type fieldFile struct {
	Field     string            `yaml:"field" as:"local" doc:"the local field; $number and $url are what people call the record here, and its page"`
	Fields    []string          `yaml:"fields" as:"local" doc:"several local fields that are one in the pact; map, or read and write, say how"`
	Direction mapping.Direction `yaml:"direction" as:"direction" doc:"both (the default), send (only from here), receive (only to here). One way only where the pact names the writer"`
	Format    string            `yaml:"format" as:"format" doc:"overrides the markup that the connector reports for a richtext or for comments; rarely needed"`
	TimeZone  string            `yaml:"time_zone" as:"zone" doc:"IANA time zone of the time in a comment's byline, or of a date that the system stores as a time; default UTC"`
	MatchBy   string            `yaml:"match_by" as:"match_by" doc:"how a person is found in the system; every person needs it"`
	People    yamlfile.Node     `yaml:"people" as:"people" doc:"who is who where addresses differ: a table, or the path of a file of kind People"`
	Map       yamlfile.Node     `yaml:"map" as:"map" doc:"value of the pact: local value. Of a list the first is written and all are read; {write: VALUE} is written and never read; with several local fields a value is a list with one element for each"`
	With      yamlfile.Node     `yaml:"with" as:"with" doc:"value of the pact: local fields to set when it is written"`
	Read      yamlfile.Node     `yaml:"read" as:"expression" doc:"makes the pact's value from it.value; of several local fields from it.NAME"`
	Write     yamlfile.Node     `yaml:"write" as:"expression" doc:"makes the local value from it, the pact's; for several local fields a list"`
	Default   yamlfile.Node     `yaml:"default" as:"scalar" doc:"value of the pact that an empty local field means"`
	Unmapped  string            `yaml:"unmapped" as:"unmapped" doc:"what becomes of a value without a row: hold asks a person (the default), keep leaves the field as it is on both sides, clear empties it on the other side. For a person, the default and keep also empty it, so that the previous person does not stay"`
	// For collections.
	Send   yamlfile.Node `yaml:"send" as:"expression" doc:"which entries of a log travel: it.internal, it.kind, it.author, and it.body or, of files, it.name, it.media, it.bytes. Without it all that are not internal"`
	Byline yamlfile.Node `yaml:"byline" as:"expression" doc:"first line of an entry from another site, made from it.author.name, it.site and it.time (a text such as 2026-03-01 14:05 UTC)"`
	Max    yamlfile.Node `yaml:"max" as:"size" doc:"largest attachment that travels; 100 MiB without it"`
	// For sets.
	Except yamlfile.Node `yaml:"except" as:"elements" doc:"elements of a set that stay at home"`
	// For single values.
	Via      string        `yaml:"via" as:"via" doc:"transition: a status is not set, but reached step by step along the workflow. Statuses on the way never travel"`
	Workflow yamlfile.Node `yaml:"workflow" as:"statuses" doc:"local status: those that may follow it, for via. What the system itself tells of a status comes first"`
	Debounce yamlfile.Node `yaml:"debounce" as:"debounce" doc:"how long a value must stand unchanged before it travels, 1s to 1h; a new record waits for it too"`
	// Scripts are not supported. The key is decoded so that its finding can explain that.
	Transform yamlfile.Node `yaml:"transform" as:"-"`
}

// onDeleteFile is the mapping form of on_delete.
type onDeleteFile struct {
	Comment string        `yaml:"comment" doc:"comment to append to the record"`
	Set     yamlfile.Node `yaml:"set" as:"locals" doc:"local fields to set, such as a status"`
}

// Notes configures what a ticket's users see of the sync. The zero Notes shows nothing.
type Notes struct {
	Links     bool   `yaml:"links" doc:"show the number and URL of the partners' copies on each record: as a native link, or else in an internal note; default false"`
	LinkField string `yaml:"link_field" doc:"local text field that shows them instead; it must not be bound, and implies links"`
	Edits     bool   `yaml:"edits" doc:"add an internal note when an edit made here lost a conflict or is held, or a received one cannot be applied; default false"`
	Public    bool   `yaml:"public" doc:"where the system has no internal comments, post these notes as public comments; default false"`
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
)

var unmappedValues = []string{unmappedHold, unmappedKeep, unmappedClear}

// directions lists the values of the direction key.
var directions = []string{string(mapping.Both), string(mapping.Send), string(mapping.Receive)}

const viaTransition = "transition"

// brakeKinds lists the keys of the brakes mapping.
var brakeKinds = []string{"change_in", "change_out", "create_in", "create_out", "delete_in", "delete_out"}

// A brake limit is a number up to maxBrakeLimit, or noLimit.
const (
	maxBrakeLimit = 1_000_000_000
	noLimit       = "none"
)

// brakeDoc describes the changes that a kind of brake counts.
func brakeDoc(kind string) string {
	verb, way, _ := strings.Cut(kind, "_")
	what := map[string]string{"create": "new records", "change": "edited fields", "delete": "deletions"}[verb]
	if way == "in" {
		return what + " from elsewhere"
	}
	return what + " of this system"
}
