package model

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// MinRetryDelay is the first delay of the exponential backoff after a failed call.
	MinRetryDelay = time.Second
	// MinAmbiguousWait is the least time to wait for the effect of an ambiguous write before the
	// write counts as failed. It applies if the system's MaxStaleness is shorter.
	MinAmbiguousWait = 5 * time.Second
	// EchoWindow is how long after the agent's write an automation's normalization of the value
	// counts as an echo and is not sent.
	EchoWindow = 10 * time.Minute
	// FileWait is how long a loose file waits for a comment of its uploader. The wait only groups the two; it never
	// decides whether the file is sent.
	FileWait = 2 * time.Minute
	// FetchAttempts is how often the fetch of a file may fail before its comment is written without it.
	FetchAttempts = 3
)

// ReasonFileWaits is the reason of a record's queued read during FileWait.
const ReasonFileWaits = "a new file waits for its comment"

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
	// Ended has the pacts that are over, sorted by name.
	Ended []EndedPact
	// Keyring holds the keys of the pacts. If it is nil, ops are neither encrypted nor signed.
	Keyring *keyring.Keyring
	// Seed is Opened.Recovery, of which the store then keeps only a hash. If it is zero, the store keeps the seed.
	Seed [32]byte

	// Draining means that the agent is about to stop, so no queued work is started.
	Draining bool
	// BackoffMax bounds the backoff after a failed call. The default is 5 minutes.
	BackoffMax time.Duration
	// JournalRetention is how long journal lines are kept. The default is 30 days.
	JournalRetention time.Duration
	// JournalBytes is the size above which the oldest journal lines are deleted. The default is 1 GiB.
	JournalBytes int64
	// MemberStoredBytes lowers the result of MemberLimit, unless it is 0.
	MemberStoredBytes int64
	// AttestationInterval is the time from a change of a pact's state to the attestation that reports it, and so
	// the least time between two attestations. If it is 0, the agent emits no attestations.
	AttestationInterval time.Duration
}

// EndedPact identifies a pact that has ended, or that the agent has left.
type EndedPact struct {
	Name crdt.Pact
	ID   [32]byte
}

// System is the configuration of one business system that the agent syncs.
type System struct {
	// Title is the name by which users know the system, such as "Jira".
	Title        string
	Capabilities connectors.Capabilities
	Binding      Binding
	// Record is the type of the pact's records that the system syncs; "" means the first.
	Record crdt.Type
	// Targets names, for each other record type to which the binding maps references, the system that
	// has those records. Each must be in Config.Systems, with that type of the same pact.
	Targets map[crdt.Type]string
	// KeyTargets is like Targets for foreign keys, and may name this system. It lacks the types that are not bound.
	KeyTargets map[crdt.Type]string
	// Siblings are the systems that sync the same local records as another record type of the pact.
	Siblings []string
	// Neighbors are the systems that sync the same local records in other pacts.
	Neighbors []Neighbor
	// WithinCompany means that the pact has never had a partner, and that its other side is a system of this agent.
	WithinCompany bool
	Role          Role
	// Addressees has the words after /escalate that mean this system, in lower case. It has "" if the command alone does.
	Addressees []string
	// KeepsDeletes means that the deletion of a local record is not sent, whatever the pact allows.
	KeepsDeletes bool
	// RestoresDeletes means that a deleted row is inserted again. It implies KeepsDeletes.
	RestoresDeletes bool
	// RestoresEdits means that a local edit of a field that only receives is undone at once.
	RestoresEdits bool
	// HasReplica means that another system of this agent has RestoresEdits for the same records, and so shows them exactly as they
	// are here. The defaults of a new record are then sent, and a record that is merged into another counts as deleted.
	HasReplica bool
	// LinkOnly means that the agent links records in the system, but never creates one.
	LinkOnly bool
	// Intake selects the shared records to create. If it is nil, all are, and the system has no peers.
	Intake Intake
	// Peers are the other projects of the system's account that have the same record type of the pact, sorted. A record
	// is in at most one of a system and its peers. They need not be in Config.Systems.
	Peers []string
	// Lineage has the links that the system may adopt. If it is "", the system adopts none.
	Lineage shadow.Lineage
	// Source is compared with the traces that other syncs have left on the system's records. HasTraces means that there were some when
	// the agent started.
	Source    shadow.Source
	HasTraces bool
	// SchemaPending means that Binding lacks the system's text formats. No record of the
	// system is read or created until it has them.
	SchemaPending bool
	// Concurrency limits the concurrent reads, writes and lookups. The default is 8.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to take effect
	// before it is retried. The wait is at least MinAmbiguousWait.
	AmbiguousWait time.Duration
	// RefusalGrace is how long the hold of a refused write is quiet, because a retry may succeed.
	RefusalGrace time.Duration
	// OnInitialSync decides the fields of a record that exists on both sides and has no shadow.
	// Empty means InitialSyncNewest, except for the rows of a primary key; see links.InitialSyncPolicy.
	OnInitialSync InitialSyncPolicy
	// OnExisting applies if the record type has no key, and this system and another both had records before they
	// were bound. It is ChooseAsk, ChooseCopy or ChooseLink. Empty means that the system takes no part in that decision.
	OnExisting Choice
	// LinkBy lists the fields that ChooseLink compares. Without any, it compares the numbers of the records.
	LinkBy []crdt.Field
	// OnAutomation applies to the changes that the system's automations make. Empty means AutomationShare.
	OnAutomation AutomationPolicy
	// OnDelete applies to records that were deleted elsewhere.
	OnDelete DeletePolicy
	// KeepOutOfScope keeps syncing records that leave the binding's match.
	KeepOutOfScope bool
	// ChildrenFollow means that a record counts as matching and as requested while its parent is shared, unless the record is
	// restricted. The binding then maps the field Parent.
	ChildrenFollow bool
	// ShareNumber publishes the number and URL of every linked record.
	ShareNumber bool
	// IntroField is the field of the pact that begins with a [wording.Intro] in a new copy, or "".
	IntroField crdt.Field
	// NotesEdits means that a user whose change is held gets a note in the ticket.
	NotesEdits bool
	// NotesEnds means that the sync tells its users in their tickets when a counterpart has disappeared, so that no operator needs to.
	NotesEnds bool
	// Manual means that a local record is shared only after an event.SyncRequested event.
	Manual bool
	// Commands means that staff may write commands in internal notes.
	Commands bool
	// LinkFrom is a local field whose value acts as a /link command, or "". It needs Commands.
	LinkFrom string
	// CommentMark is the word with which staff begin an internal note that is meant for the other side, or "".
	CommentMark string
	// Derived has the needs of each derived field. If there is one, Binding is a [Deriver].
	Derived map[crdt.Field]Needs
	// BackfillBefore excludes records that were last changed earlier, unless a backfill selects
	// them.
	BackfillBefore time.Time
	// SweepInterval is the time between two sweeps; 0 means DefaultSweepInterval.
	SweepInterval time.Duration
	// IdlePoll is the longest time between two polls.
	IdlePoll time.Duration
	// WriteOnly means that reads return the agent's own record of its writes, and so prove nothing.
	WriteOnly bool
	// Filter evaluates the filters of jobs. If it is nil, every record passes.
	Filter Filter
	// Excludes reports whether the binding's match is false for every record with these fields, whatever its
	// other fields are. If it is nil, no record is excluded without a read.
	Excludes func(fields map[string]value.Value) bool
	// Brakes has an hourly limit, BrakeOff or BrakeMostRows for each kind, and 0 for the default. A table has no default
	// limit. Otherwise it is 10,000, or for deletes 5% of the linked records, at least 10 and at most 50.
	Brakes map[BrakeKind]int
	// AmongTables means that all other systems in which this site has the records are tables.
	AmongTables bool
}

// Role is a system's part in its sync, where that decides what passes to and from its other syncs. It may be "".
type Role string

// The roles.
const (
	RoleDesk     Role = "desk"     // it escalates tickets to the other side
	RoleProvider Role = "provider" // the other side is one of its customers
	RoleTeam     Role = "team"     // the other side is a desk
	RoleCustomer Role = "customer" // the other side is its provider
	RoleUpstream Role = "upstream" // the other side tracks some of its issues
	RoleTracker  Role = "tracker"  // the other side is its upstream
)

// Neighbor is a system that syncs the same local records as another one, in another pact. It need not be in Config.Systems.
type Neighbor struct {
	System string
	Pact   crdt.Pact
	Role   Role
	// Apart means that it has another project, so that the same key is the same record only after a move.
	Apart bool
	// Passes means that what arrives through it may leave through the other system.
	Passes bool
	// KeptApart means that the user has chosen that nothing passes between the two syncs.
	KeptApart bool
	// Undecided means that nothing passes only because nobody has allowed it. A value that stays behind for that
	// reason counts as a difference, like a warehouse's new price that a partner's store does not get.
	Undecided bool
}

// NeighborNames returns the names of s.Neighbors.
func (s *System) NeighborNames() (names []string) {
	for _, n := range s.Neighbors {
		names = append(names, n.System)
	}
	return names
}

// SendsDeletes reports whether the deletion of a record in a system is sent.
func (c *Config) SendsDeletes(system string) bool {
	return !c.Systems[system].KeepsDeletes && c.PactOf(system).MayDelete(c.Site)
}

// GuardsEdits reports whether an edit of most rows of a table needs approval. By default it does unless the rows sync
// only with other tables of this site.
func (c *Config) GuardsEdits(system string) bool {
	sys, p := c.Systems[system], c.PactOf(system)
	if setting := sys.Brakes[BrakeChangeOut]; setting != 0 {
		return setting == BrakeMostRows
	}
	return p != nil && (len(p.Members) > 1 || !sys.AmongTables)
}

// HasTickets reports whether the system's records are tickets, whose users get notes about the sync.
func (s *System) HasTickets() bool { return s.Capabilities.Has(connectors.Comments) }

// Creates reports whether the agent may create records in the system.
func (s *System) Creates() bool {
	return !s.LinkOnly && slices.ContainsFunc(s.Binding.Fields(), s.Binding.Receives)
}

// PredatesBackfill reports whether a record was last changed before BackfillBefore.
func (s *System) PredatesBackfill(rec *connectors.Record) bool {
	return !rec.Updated.IsZero() && rec.Updated.Before(s.BackfillBefore)
}

// UpdateTime returns when a listed record was last changed, or zero if the listing does not show that.
func UpdateTime(item connectors.Item) time.Time {
	switch {
	case item.Summary != nil:
		return item.Summary.Updated
	case item.Record != nil:
		return item.Record.Updated
	}
	return time.Time{}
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

// Choice is an operator's answer to a question that the agent cannot decide.
type Choice string

// The choices for two different rows with one primary key, and for existing records without a key.
const (
	ChooseMine   Choice = "mine"   // the rows are the same, and the local values are right
	ChooseTheirs Choice = "theirs" // the rows are the same, and the pact's values are right
	ChooseCopy   Choice = "copy"   // the records are different, and each side gets the other's
	ChooseLink   Choice = "link"   // the records are copies of each other
	ChooseAsk    Choice = "ask"    // in a binding: open a hold
)

// IsSide reports whether c is ChooseMine or ChooseTheirs.
func (c Choice) IsSide() bool { return c == ChooseMine || c == ChooseTheirs }

// IsLinkable reports whether ChooseLink can compare f, which takes one value that is the same at every site.
func IsLinkable(f *pact.Field) bool {
	return len(f.Refs()) == 0 && !f.Type.IsSet() && !f.Type.IsCollection() && f.Type != pact.TypeCounter
}

// AutomationPolicy decides what happens to a change by one of a system's rules, triggers or bots.
type AutomationPolicy string

// Automation policies.
const (
	AutomationShare  AutomationPolicy = "share"  // it is an edit of this site
	AutomationLocal  AutomationPolicy = "local"  // it stays in this system until the field is next edited anywhere
	AutomationRevert AutomationPolicy = "revert" // the agent writes the previous value back
)

// DeletePolicy specifies what happens to a local record that was deleted elsewhere, if the pact
// syncs deletes. The zero value opens a hold.
type DeletePolicy struct {
	Ignore  bool                   // leave the record unchanged
	Comment string                 // a comment to add; "" for none
	Set     map[string]value.Value // local fields to set, for example to close or archive the record
	Delete  bool                   // delete the record here too
	// IfEmpty lists the fields that Set fills only if they are empty, such as the notes that closing requires.
	IfEmpty []string
}

// Writes returns those values of Set that must be written to a record with the given fields.
func (p *DeletePolicy) Writes(local map[string]value.Value) map[string]value.Value {
	writes := map[string]value.Value{}
	for name, v := range p.Set {
		if !slices.Contains(p.IfEmpty, name) || IsEmpty(local[name]) {
			writes[name] = v
		}
	}
	return ChangedValues(shadow.TupleFrom(writes), local).Map()
}

// NeedsOperator reports whether the policy is the zero value, which opens a hold.
func (p *DeletePolicy) NeedsOperator() bool {
	return !p.Ignore && p.Comment == "" && len(p.Set) == 0 && !p.Delete
}

// DefaultSweepInterval is the default of System.SweepInterval.
const DefaultSweepInterval = 24 * time.Hour

// PactOf returns the view of a system's pact for its record type. It returns nil if the system or
// its pact is not configured.
func (c *Config) PactOf(system string) *pact.Pact {
	b := c.Systems[system].Binding // without copying the System
	if b == nil {
		return nil
	}
	return c.View(b.Pact(), c.Systems[system].Record)
}

// SystemNames returns the names of all systems, in order.
func (c *Config) SystemNames() []string { return lists.SortedKeys(c.Systems) }

// View returns [pact.Pact.ViewFor] of a pact, or nil if that is not configured.
func (c *Config) View(name crdt.Pact, typ crdt.Type) *pact.Pact {
	p := c.Pacts[name]
	if p == nil || len(p.Related) == 0 {
		return p
	}
	return p.ViewFor(typ)
}

// MaxRetryDelay returns BackoffMax or its default.
func (c *Config) MaxRetryDelay() time.Duration { return positiveOr(c.BackoffMax, 5*time.Minute) }

// MemberLimit returns the bytes that the agent stores for each other member of p. By default it is
// more than a hub that enforces the pact's limit can cause.
func (c *Config) MemberLimit(p *pact.Pact) int64 {
	_, limit := p.StorageLimits()
	limit = quota.Merged(limit)
	if c.MemberStoredBytes > 0 {
		return min(limit, c.MemberStoredBytes)
	}
	return limit
}

// JournalBytesOrDefault returns JournalBytes or its default.
func (c *Config) JournalBytesOrDefault() int64 { return positiveOr(c.JournalBytes, 1<<30) }

// JournalRetentionOrDefault returns JournalRetention or its default.
func (c *Config) JournalRetentionOrDefault() time.Duration {
	return positiveOr(c.JournalRetention, 30*24*time.Hour)
}

// SweepInterval returns a system's SweepInterval or its default.
func (c *Config) SweepInterval(system string) time.Duration {
	return positiveOr(c.Systems[system].SweepInterval, DefaultSweepInterval)
}

func positiveOr[T int | int64 | time.Duration](n, fallback T) T {
	if n > 0 {
		return n
	}
	return fallback
}
