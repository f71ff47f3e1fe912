package core

import (
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Config is what Step knows besides its store. It is read-only while in use; a
// driver may pass another one from one event to the next, for a new pact version
// or a new binding. Zero limits mean the defaults named with them.
type Config struct {
	Site  crdt.Site
	Agent crdt.AgentName
	// Systems by name, one binding each.
	Systems map[string]System
	// Pacts that this site accepted, by name.
	Pacts map[crdt.Pact]*pact.Pact

	// InFlightMax bounds the reads, writes and look-ups under way per system; 8.
	InFlightMax int
	// BackoffMin and BackoffMax bound the wait after a failed call, doubling from
	// one to the other; 1 s and 5 min.
	BackoffMin, BackoffMax time.Duration
	// MinAmbiguousWait is the least time after a doubtful write before its absence is
	// believed, for systems whose MaxStaleness is shorter; 5 s.
	MinAmbiguousWait time.Duration
	// EchoWindow bounds how long after our own write an automation's change counts as
	// its consequence and stays at home (SEMANTICS rule 7); 10 min.
	EchoWindow time.Duration
	// JournalRetention is how long the journal remembers; 30 days.
	JournalRetention time.Duration
}

// System is one business system beside the agent.
type System struct {
	Capabilities connectors.Capabilities
	Binding      Binding
	// SchemaPending means that Binding lacks the system's text formats. No record of the
	// system is read or created until it has them.
	SchemaPending bool
	// Concurrency overrides Config.InFlightMax for this system if it is above 0.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to
	// take effect before it is retried. The wait is at least Config.MinAmbiguousWait.
	AmbiguousWait time.Duration
	// OnInitialSync settles fields of a record that is found on both sides without a
	// shadow; "" means newest.
	OnInitialSync InitialSyncPolicy
	// OnDelete is what becomes of records that were deleted elsewhere.
	OnDelete DeletePolicy
	// KeepOutOfScope: records that leave the binding's match stay shared.
	KeepOutOfScope bool
	// ShareNumber publishes the number and URL of every linked record.
	ShareNumber bool
	// ShareHolds publishes which received values the system cannot apply.
	ShareHolds bool
	// Manual means that a local record enters the pact only after a Requested event.
	Manual bool
	// BackfillBefore: a record that was last changed earlier is born by a backfill only.
	BackfillBefore time.Time
	// SweepInterval is the time between two sweeps; 0 means DefaultSweepInterval.
	SweepInterval time.Duration
	// Filter evaluates the filters of jobs; nil lets everything pass.
	Filter Filter
	// Brakes are limits in an hour, by kind: 0 or none is the default (deletes: 50,
	// or one in twenty linked records where that is less, though never under 10; all
	// else 10000), below 0 no limit.
	Brakes map[BrakeKind]int
}

// InitialSyncPolicy decides between two filled fields that nobody ever compared.
type InitialSyncPolicy string

// Policies.
const (
	InitialSyncNewest InitialSyncPolicy = "newest" // the later edit time wins
	InitialSyncPact   InitialSyncPolicy = "pact"   // what the pact has wins
	InitialSyncLocal  InitialSyncPolicy = "local"  // what the system shows wins
	InitialSyncHold   InitialSyncPolicy = "hold"   // a person decides
)

// Problem says why a value cannot cross a binding: that field is held.
type Problem struct {
	Code    string // stable, such as "value.unmapped"
	Message string // for people; names no secret, but may name the local value
	// Keep: nobody needs to act; the field keeps its local value.
	Keep bool
	// Clear means that a local edit to this value is sent as an empty field.
	Clear bool
}

// Binding is what Step needs of a site's mapping between a system and a pact.
// Methods are pure. Maps are local fields by name and are never changed.
type Binding interface {
	Pact() crdt.Pact
	// Revision goes into every op that the binding makes.
	Revision() uint32
	// Fields are the pact's scalar fields that the binding maps, sorted.
	Fields() []crdt.Field
	// Locals are the local fields that make up f.
	Locals(f crdt.Field) []string
	Sends(f crdt.Field) bool
	Receives(f crdt.Field) bool
	// Get reads a pact value from what the system shows.
	Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem)
	// Put returns what to write so that the system shows v; local is what it shows
	// now, nil before a create.
	Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem)
	// InScope reports whether an unlinked local record becomes part of the pact.
	InScope(local map[string]value.Value) (bool, *Problem)
	// IsRestricted reports whether rec is restricted and must therefore stay at this site.
	IsRestricted(rec *connectors.Record) bool
	// OnCreate are local fields that every create sets besides the mapped ones.
	OnCreate() map[string]value.Value
	// Collections are the rules for the pact's logs that the binding maps, one for each
	// local log.
	Collections() []CollectionRule

	// UsesTransitions reports whether f is a status, in one local field, that is reached by
	// transitions. Step returns the next write on the way to goal, which Put gave,
	// through none of the statuses passed.
	UsesTransitions(f crdt.Field) bool
	NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *Problem)
	// Debounce is how long a local value of f must stand before it travels, at most an hour.
	Debounce(f crdt.Field) time.Duration
	// UsesNumberOrURL reports whether f is made of the record's number or URL, which Referred
	// puts among the fields of a copy of rec.
	UsesNumberOrURL(f crdt.Field) bool
	WithNumberAndURL(rec *connectors.Record) *connectors.Record
}

// Merger is a Binding with fields that show less than the pact has.
type Merger interface {
	// Merge reads an edit of f: had is the pact's value that the system showed as
	// before, after what it shows now.
	Merge(f crdt.Field, base value.Value, before, after map[string]value.Value) (value.Value, *Problem)
}

// CollectionRule says which entries of a log travel and how they are shown.
type CollectionRule interface {
	// Field is the pact's log field ("comments"), Log the system's.
	Field() crdt.Field
	Collection() connectors.Collection
	// Sends reports whether a local entry leaves; internal ones never by default.
	// With a problem that entry is held.
	Sends(connectors.Entry) (bool, *Problem)
	Receives() bool
	// BytesMax bounds an attachment, in either direction.
	BytesMax() int64
	// Text is the body of a local entry in the pact's markup. An empty format means the
	// one in which entries are written.
	Text(body string, format connectors.TextFormat) string
	// Body renders the text of an entry from elsewhere, with its byline. It returns "" if
	// the text cannot be converted, and the entry is then held.
	Body(author string, site crdt.Site, at time.Time, body string) string
}

func (c *Config) inFlightMax() int          { return orInt(c.InFlightMax, 8) }
func (c *Config) backoffMin() time.Duration { return orDuration(c.BackoffMin, time.Second) }
func (c *Config) backoffMax() time.Duration { return orDuration(c.BackoffMax, 5*time.Minute) }
func (c *Config) minAmbiguousWait() time.Duration {
	return orDuration(c.MinAmbiguousWait, 5*time.Second)
}
func (c *Config) echoWindow() time.Duration { return orDuration(c.EchoWindow, 10*time.Minute) }
func (c *Config) journalRetention() time.Duration {
	return orDuration(c.JournalRetention, 30*24*time.Hour)
}

func orInt(n, fallback int) int {
	if n > 0 {
		return n
	}
	return fallback
}

func orDuration(d, fallback time.Duration) time.Duration {
	if d > 0 {
		return d
	}
	return fallback
}
