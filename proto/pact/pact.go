// Package pact is the agreement between sites as a pure model: record types,
// typed fields, who may write which field, delete rights and limits. Hub and
// agents check ops with the same functions. It reads no files: package pactfile
// reads the YAML.
package pact

import (
	"strings"

	"github.com/entente-sync/entente/crdt"
)

// Pact is one version of an agreement. A Pact that passed Validate is immutable.
type Pact struct {
	Name    crdt.Pact
	Version uint32 // from 1, grows by one
	Members []crdt.Site
	Record  crdt.Type
	// Deletes lists the sites whose deletes travel.
	Deletes []crdt.Site
	Fields  []Field // sorted by name
	Limits  Limits
	// Key names the fields whose values together name a record (an SKU, a number),
	// so that sites which hold the same thing meet in one record. Without it, ids are
	// random.
	Key []crdt.Field
	// Merges lists the sites that may say that two records are one, and take that
	// back.
	Merges []crdt.Site
}

// Field is one shared field.
type Field struct {
	Name crdt.Field
	Type FieldType
	// Values of an enum.
	Values []string
	// Writers lists the sites that may write it; none means every member.
	Writers []crdt.Site
	// MaxLength limits a text, in characters (Unicode code points); 0 means no limit.
	// In any case a text has at most crdt.ValueBytesMax bytes.
	MaxLength int
	Required  bool
	Default   string
	// Pattern is a regular expression (RE2) that text must match; "" means any.
	Pattern string
	// Conflict says who settles a conflict; "" means PolicyNewest.
	Conflict Policy
	// Share names what of a person travels: "email".
	Share []string
	// Withdraw lets who may write a log delete entries of it, whether or not
	// deletes of records are granted.
	Withdraw bool
	// Visibility is the class of a log's entries; "" means that each is shown as its
	// author wrote it.
	Visibility Visibility
	// Since is the pact version in which the field last changed: older ops on it
	// are refused.
	Since uint32
}

// FieldType is the type of a shared field.
type FieldType string

// Field types.
const (
	TypeText     FieldType = "text"
	TypeRichText FieldType = "richtext"
	TypeEnum     FieldType = "enum"
	TypeNumber   FieldType = "number"
	TypeDecimal  FieldType = "decimal"
	TypeBool     FieldType = "bool"
	TypeDate     FieldType = "date"
	TypeDateTime FieldType = "datetime"
	TypePerson   FieldType = "person"
	TypeRef      FieldType = "link"    // the id of another record of the pact
	TypeJSON     FieldType = "json"    // any value
	TypeCounter  FieldType = "counter" // a register per author, and one of stocktakes
	TypeTextSet  FieldType = "set<text>"
	TypeRefSet   FieldType = "set<link>" // elements are ids as text
	// Logs: each entry is a child record.
	TypeComments    FieldType = "collection<comment>"
	TypeWorklogs    FieldType = "collection<worklog>"
	TypeAttachments FieldType = "collection<attachment>"
)

// IsCollection reports whether fields of type t have child records.
func (t FieldType) IsCollection() bool {
	return t == TypeComments || t == TypeWorklogs || t == TypeAttachments
}

// IsSet reports whether fields of type t have a register for each element.
func (t FieldType) IsSet() bool { return t == TypeTextSet || t == TypeRefSet }

// IsRef reports whether fields of type t name other records of the pact.
func (t FieldType) IsRef() bool { return t == TypeRef || t == TypeRefSet }

// Visibility is a class of comments or attachments: who sees them inside the members'
// systems. It keeps nothing that travels from any member, nor from the hub.
type Visibility string

// Classes.
const (
	VisibilityPublic   Visibility = "public"   // internal entries never travel, whatever a binding says
	VisibilityInternal Visibility = "internal" // every copy is internal, or is not written
)

// Visibilities lists the classes.
func Visibilities() []Visibility { return []Visibility{VisibilityPublic, VisibilityInternal} }

// HasVisibility reports whether entries of a log of type t can be internal.
func (t FieldType) HasVisibility() bool { return t == TypeComments || t == TypeAttachments }

// Policy says who settles a conflict; the merge always keeps the newest.
type Policy string

// Policies.
const (
	PolicyNewest Policy = "newest"
	PolicyAsk    Policy = "ask"
	PolicyMerge  Policy = "merge"

	preferPrefix = "prefer "
)

// Prefer is the policy under which the edits of site win.
func Prefer(site crdt.Site) Policy { return preferPrefix + Policy(site) }

// Preferred returns the site whose edits win under p; ok is false for other
// policies.
func (p Policy) Preferred() (site crdt.Site, ok bool) {
	name, ok := strings.CutPrefix(string(p), preferPrefix)
	return crdt.Site(name), ok
}

// Limits of one pact; zero fields mean the hub's own.
type Limits struct {
	// OpsPerSecond and BytesPerSecond bound each member.
	OpsPerSecond   int
	BytesPerSecond int
	// Records bounds how many records there are, child records included, and
	// Registers how many registers, conflict records included.
	Records   int
	Registers int
	// HistoryDays is how long versions are kept that were replaced; HistoryNone
	// keeps none.
	HistoryDays int
}

// HistoryNone as Limits.HistoryDays keeps no version that was replaced.
const HistoryNone = -1

// HistoryDaysMax bounds Limits.HistoryDays: a hundred years.
const HistoryDaysMax = 36_525

// plain reports whether l has only what pacts of format 1 could say.
func (l Limits) plain() bool {
	return l.BytesPerSecond == 0 && l.Registers == 0 && l.HistoryDays == 0
}
