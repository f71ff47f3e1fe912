package model

import (
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Window returns how many calls of one kind may be in progress if no others are.
// With batches, that is one batch in progress and one being collected.
func (c *Config) Window(system string, kind callKind) int {
	sys := c.Systems[system]
	concurrency := orInt(sys.Concurrency, c.inFlightMax())
	batch := [...]int{CallRead: sys.Capabilities.ReadBatch, CallWrite: sys.Capabilities.WriteBatch, CallFind: 0}[kind]
	if batch <= 1 {
		return concurrency
	}
	return max(concurrency, 2*min(batch, MaxBatch))
}

// Capacity returns the limit of queue.SystemState.InFlight.
func (c *Config) Capacity(system string) int {
	return max(c.Window(system, CallRead), c.Window(system, CallWrite))
}

// Cost returns how much one call adds to queue.SystemState.InFlight. A write that cannot
// be batched costs more than a read that can, so that a first load does not open
// hundreds of intents that wait for their turn.
func (c *Config) Cost(system string, kind callKind) int {
	return c.Capacity(system) / c.Window(system, kind)
}

// Config is the input of Step besides the store and the event. It must not change during a call. A
// driver may pass a different Config with the next event, for a new pact version or binding. A zero
// limit means its default.
type Config struct {
	Site  crdt.Site
	Agent crdt.AgentName
	// Systems are the systems by name. Each has one binding.
	Systems map[string]System
	// Pacts are the pacts that this site accepted, by name.
	Pacts map[crdt.Pact]*pact.Pact

	// InFlightMax limits the concurrent reads, writes and lookups per system. The default is 8.
	InFlightMax int
	// BackoffMin and BackoffMax bound the exponential backoff after a failed call. The defaults are
	// 1 second and 5 minutes.
	BackoffMin, BackoffMax time.Duration
	// MinAmbiguousWait is the least time after an ambiguous write before its absence counts as
	// failure, for systems with a shorter MaxStaleness. The default is 5 seconds.
	MinAmbiguousWait time.Duration
	// EchoWindow is how long after the agent's write an automation's change counts as an echo and
	// is not sent. The default is 10 minutes.
	EchoWindow time.Duration
	// JournalRetention is how long journal lines are kept. The default is 30 days.
	JournalRetention time.Duration
}

// System is the configuration of one business system that the agent syncs.
type System struct {
	Capabilities connectors.Capabilities
	Binding      Binding
	// SchemaPending means that Binding lacks the system's text formats. No record of the
	// system is read or created until it has them.
	SchemaPending bool
	// Concurrency overrides Config.InFlightMax for this system if it is above 0.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to take effect
	// before it is retried. The wait is at least Config.MinAmbiguousWait.
	AmbiguousWait time.Duration
	// OnInitialSync decides the fields of a record that exists on both sides and has no shadow.
	// Empty means InitialSyncNewest.
	OnInitialSync InitialSyncPolicy
	// OnDelete applies to records that were deleted elsewhere.
	OnDelete DeletePolicy
	// KeepOutOfScope keeps syncing records that leave the binding's match.
	KeepOutOfScope bool
	// ShareNumber publishes the number and URL of every linked record.
	ShareNumber bool
	// ShareHolds publishes which received values the system cannot apply.
	ShareHolds bool
	// Manual means that a local record is shared only after a event.SyncRequested event.
	Manual bool
	// BackfillBefore excludes records that were last changed earlier, unless a backfill selects
	// them.
	BackfillBefore time.Time
	// SweepInterval is the time between two sweeps; 0 means DefaultSweepInterval.
	SweepInterval time.Duration
	// Filter evaluates the filters of jobs. If it is nil, every record passes.
	Filter Filter
	// Brakes are the hourly limits by kind. A negative limit disables the brake, and 0 means the
	// default. For deletes that is 5% of the linked records, at least 10 and at most 50; otherwise
	// it is 10,000.
	Brakes map[BrakeKind]int
}

// InitialSyncPolicy decides between two values of a field that has never been synced.
type InitialSyncPolicy string

// Initial sync policies.
const (
	InitialSyncNewest InitialSyncPolicy = "newest" // the later edit time wins
	InitialSyncPact   InitialSyncPolicy = "pact"   // the pact's value wins
	InitialSyncLocal  InitialSyncPolicy = "local"  // the local value wins
	InitialSyncHold   InitialSyncPolicy = "hold"   // an operator decides
)

// Problem explains why a binding cannot convert a value. The field is then held.
type Problem struct {
	Code    string // stable, such as "value.unmapped"
	Message string // for operators; contains no secret, but may contain the local value
	// Suggestion is advice for the author of the binding, or "".
	Suggestion string
	// Keep means that the field keeps its local value and no operator needs to act.
	Keep bool
	// Clear means that a local edit to this value is sent as an empty field.
	Clear bool
}

// Binding maps between a system's fields and a pact's. Its methods are pure. Maps hold local fields
// by name and must not be modified.
type Binding interface {
	Pact() crdt.Pact
	// Revision identifies the binding in every op that it produces.
	Revision() uint32
	// Fields returns the pact's scalar fields that the binding maps, sorted.
	Fields() []crdt.Field
	// Locals returns the local fields that make up f.
	Locals(f crdt.Field) []string
	Sends(f crdt.Field) bool
	Receives(f crdt.Field) bool
	// Get converts local values to the pact's value of f.
	Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem)
	// Put returns the local values to write for the pact's value v. local holds the current values,
	// or is nil before a create.
	Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem)
	// InScope reports whether a local record satisfies the binding's match.
	InScope(local map[string]value.Value) (bool, *Problem)
	// IsRestricted reports whether rec is restricted and must therefore stay at this site.
	IsRestricted(rec *connectors.Record) bool
	// OnCreate returns the local fields that every create sets besides the mapped ones.
	OnCreate() map[string]value.Value
	// Collections returns one rule for each child collection that the binding maps.
	Collections() []CollectionRule

	// UsesTransitions reports whether f is a status, in a single local field, that changes only by
	// transitions. NextTransition returns the next write toward goal, a result of Put, avoiding the
	// statuses in passed.
	UsesTransitions(f crdt.Field) bool
	NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *Problem)
	// Debounce returns how long a local value of f must stay unchanged before it is sent. It is at
	// most an hour.
	Debounce(f crdt.Field) time.Duration
	// UsesNumberOrURL reports whether f is derived from the record's number or URL.
	// WithNumberAndURL returns a copy of rec that has these among its fields.
	UsesNumberOrURL(f crdt.Field) bool
	WithNumberAndURL(rec *connectors.Record) *connectors.Record
}

// Merger is a Binding with lossy fields, whose local values hold less than the pact's.
type Merger interface {
	// Merge applies a local edit of f, from before to after, to base, the pact's value that before
	// represented.
	Merge(f crdt.Field, base value.Value, before, after map[string]value.Value) (value.Value, *Problem)
}

// CollectionRule selects and formats the entries of one child collection.
type CollectionRule interface {
	// Field returns the pact's field, such as "comments". Collection returns the system's
	// collection.
	Field() crdt.Field
	Collection() connectors.Collection
	// Sends reports whether a local entry is sent. By default, internal entries are not. If there
	// is a Problem, the entry is held.
	Sends(connectors.Entry) (bool, *Problem)
	Receives() bool
	// BytesMax returns the size limit of an attachment, in either direction.
	BytesMax() int64
	// Text converts the body of a local entry to the pact's markup. An empty format means the one
	// in which entries are written.
	Text(body string, format connectors.TextFormat) string
	// Body renders the text of an entry from elsewhere, with its byline. It returns "" if
	// the text cannot be converted, and the entry is then held.
	Body(author string, site crdt.Site, at time.Time, body string) string
}

func (c *Config) inFlightMax() int             { return orInt(c.InFlightMax, 8) }
func (c *Config) MinRetryDelay() time.Duration { return OrDuration(c.BackoffMin, time.Second) }
func (c *Config) MaxRetryDelay() time.Duration { return OrDuration(c.BackoffMax, 5*time.Minute) }
func (c *Config) MinAmbiguousWaitOrDefault() time.Duration {
	return OrDuration(c.MinAmbiguousWait, 5*time.Second)
}
func (c *Config) EchoWindowOrDefault() time.Duration { return OrDuration(c.EchoWindow, 10*time.Minute) }
func (c *Config) JournalRetentionOrDefault() time.Duration {
	return OrDuration(c.JournalRetention, 30*24*time.Hour)
}

func orInt(n, fallback int) int {
	if n > 0 {
		return n
	}
	return fallback
}

func OrDuration(d, fallback time.Duration) time.Duration {
	if d > 0 {
		return d
	}
	return fallback
}

// DeletePolicy specifies what happens to a local record that was deleted elsewhere, if the pact
// syncs deletes. The zero value opens a hold.
type DeletePolicy struct {
	Ignore  bool                   // leave the record unchanged
	Comment string                 // a comment to add; "" for none
	Set     map[string]value.Value // local fields to set, for example to close or archive the record
	Delete  bool                   // delete the record here too
}

func (e *DeletePolicy) NeedsOperator() bool {
	return !e.Ignore && e.Comment == "" && len(e.Set) == 0 && !e.Delete
}

// ImageBinding is a Binding whose rich text can refer to a record's attachments by URL.
type ImageBinding interface {
	// ForAttachments returns the binding for a record with these attachments.
	ForAttachments(attachments []connectors.Entry) Binding
	// LinkImages returns the write that gives the images in field f their missing URLs
	// and changes nothing else, or nil. v is the field's value in the pact.
	LinkImages(f crdt.Field, v value.Value, local map[string]value.Value) map[string]value.Value
}

// ImageRule is a CollectionRule of an ImageBinding.
type ImageRule interface {
	// ImageNames returns the names of the attachments whose URLs the text of an entry needs.
	ImageNames(text string) []string
	// DiffersOnlyInURLs reports whether two local bodies differ, but only in those URLs.
	DiffersOnlyInURLs(a, b string) bool
}

// Filter reports whether a local record passes the expression source, which must be valid.
type Filter func(source string, local map[string]value.Value) (bool, *Problem)

// DefaultSweepInterval is the default of System.SweepInterval.
const DefaultSweepInterval = 24 * time.Hour

// Truncater is a Binding whose system may store only the start of a text. Its Merge
// restores the missing end when a user edits such a text.
type Truncater interface {
	Merger
	// Shortened returns the local fields that represent v as field f, if v exceeds the limit that
	// the system declares.
	Shortened(f crdt.Field, v value.Value) (local map[string]value.Value, ok bool)
	// Truncated reports whether local has the start of the text v, without its end.
	Truncated(f crdt.Field, v value.Value, local map[string]value.Value) bool
	// Clipped returns the value of the text field f cut to the pact's max, if it
	// exceeds it.
	Clipped(f crdt.Field, local map[string]value.Value) (v value.Value, ok bool)
}
