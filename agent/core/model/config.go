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

// A write is ambiguous if the agent cannot tell whether it took effect. "Sync" as a noun means the whole arrangement under one
// pact, and not one pass over the records.

const (
	// MinRetryDelay is the first delay of the exponential backoff after a failed call.
	MinRetryDelay = time.Second
	// MinAmbiguousWait is the least time to wait for the effect of an ambiguous write before the
	// write counts as failed. It applies if the system's MaxStaleness, the time by which its reads may lag, is shorter.
	MinAmbiguousWait = 5 * time.Second
	// EchoWindow is how long after the agent's write an automation may normalize the written value, for example by trimming it.
	// Within that time, the change counts as an echo and is not sent.
	EchoWindow = 10 * time.Minute
	// FileWait is how long a loose file, which belongs to no known comment, waits for a comment by the user who uploaded it. The
	// wait only groups the file with the comment. It never decides whether the file is sent.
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
	// Seed is the secret from which the agent derives record IDs and keys. It is the same as event.Opened.Recovery. If Seed is
	// set, the store keeps only a hash of it. If Seed is zero, the store keeps the secret itself.
	Seed [32]byte

	// Draining is true if the agent is about to stop. No queued work is started then.
	Draining bool
	// BackoffMax bounds the backoff after a failed call. The default is 5 minutes.
	BackoffMax time.Duration
	// JournalRetention is how long journal lines are kept. The default is 30 days.
	JournalRetention time.Duration
	// JournalBytes is the size above which the oldest journal lines are deleted. The default is 1 GiB.
	JournalBytes int64
	// MemberStoredBytes is an upper bound for the result of MemberLimit. Zero means no such bound.
	MemberStoredBytes int64
	// AttestationInterval is the time from a change of a pact's state to the attestation that reports the change. It is
	// therefore also the least time between two attestations. If it is 0, the agent emits no attestations.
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
	// Record is the pact's record type that the system syncs, such as "customer". "" means the pact's first type.
	Record crdt.Type
	// Targets has an entry for each other record type to which the binding maps references. The entry names the system that
	// syncs that type. For example, a system of orders may refer to a system of customers. Each named system must be in
	// Config.Systems, and must sync that type in the same pact.
	Targets map[crdt.Type]string
	// KeyTargets is like Targets, but for a table's foreign keys. An entry may name this system itself. Record types that no
	// system binds are left out.
	KeyTargets map[crdt.Type]string
	// Siblings are the systems that sync the same local records as another record type of the pact. For example, one table may
	// have both customers and suppliers.
	Siblings []string
	// Neighbors are the systems that sync the same local records in other pacts, as when one project syncs with two partners.
	Neighbors []Neighbor
	// WithinCompany is true if the pact has never had a partner, and its other side is a system of this agent.
	WithinCompany bool
	// Company is the company that owns the system, if the pact syncs a system in which another company has given the agent an
	// account. Otherwise it is "".
	Company crdt.Site
	Role    Role
	// Addressees lists the words that address this system after the command /escalate, in lower case. It includes "" if the
	// command without a word addresses this system.
	Addressees []string
	// KeepsDeletes is true if the deletion of a local record is never sent, whatever the pact allows.
	KeepsDeletes bool
	// RestoresDeletes is true if the agent inserts a deleted row again. It implies KeepsDeletes.
	RestoresDeletes bool
	// RestoresEdits is true if the agent at once undoes a local edit of a field that only receives.
	RestoresEdits bool
	// HasReplica is true if another system of this agent has RestoresEdits for the same records. That replica is to show the
	// records exactly as they are here. The default values of a new record are then sent, and a record that is merged into
	// another record counts as deleted.
	HasReplica bool
	// LinkOnly is true if the agent links existing records in the system, but never creates a record there.
	LinkOnly bool
	// ReadOnly is true if not even an undo may write a field that the system only sends.
	ReadOnly bool
	// Intake selects the shared records that are created in this system. If it is nil, all shared records are created, and the
	// system has no Peers.
	Intake Intake
	// Peers are the systems for the other projects of the same account that sync the same record type of the pact, sorted. A
	// shared record is linked either in this system or in one peer, never in several. A peer need not be in Config.Systems.
	Peers []string
	// Lineage identifies the system's place in a sync, regardless of names. It has nothing to do with the lineage of a hub's
	// epochs. The system may adopt the links that an ended sync has left under the same lineage. If Lineage is "", the system
	// adopts no links.
	Lineage shadow.Lineage
	// Source describes this system's sync. When a link of another sync ends, the store keeps a trace of that sync for the local
	// record. Source is compared with those traces, to decide whether the record's content may be passed on.
	Source shadow.Source
	// HasTraces is true if such traces existed when the agent started.
	HasTraces bool
	// SchemaPending is true while Binding does not know the system's text formats. No record of the system is read or created
	// until the formats are known.
	SchemaPending bool
	// Columns is set for a table of a database. Retyped lists the fields whose columns lack the type that the pact describes.
	Columns *connectors.Columns
	Retyped []crdt.Field
	// Concurrency limits the concurrent reads, writes and lookups. The default is 8.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to take effect
	// before it is retried. The wait is at least MinAmbiguousWait.
	AmbiguousWait time.Duration
	// RefusalGrace is how long the hold of a refused write is quiet, because a retry may succeed.
	RefusalGrace time.Duration
	// OnInitialSync decides which values win if a record exists on both sides and has no shadow yet. Empty means
	// InitialSyncNewest, except for rows that are linked by their primary key; see links.InitialSyncPolicy.
	OnInitialSync InitialSyncPolicy
	// OnExisting applies if the record type has no natural key, and both this system and another system had records before they
	// were bound. The agent then cannot tell which records are copies of each other. The value is ChooseAsk, ChooseCopy or
	// ChooseLink. Empty means that the system takes no part in that decision.
	OnExisting Choice
	// LinkBy lists the fields by which ChooseLink matches records. If the list is empty, the records' numbers are compared.
	LinkBy []crdt.Field
	// OnAutomation applies to the changes that the system's automations make. Empty means AutomationShare.
	OnAutomation AutomationPolicy
	// OnDelete applies to records that were deleted elsewhere.
	OnDelete DeletePolicy
	// KeepOutOfScope is true if a linked record keeps syncing after it has stopped satisfying the binding's match.
	KeepOutOfScope bool
	// ChildrenFollow is true if a record, such as a subtask, is shared along with its parent. While the parent is shared, the
	// child counts as matching the binding and as requested, unless the child is restricted. The binding then maps the field
	// Parent.
	ChildrenFollow bool
	// ShareNumber is true if the agent publishes the number and URL of every linked record.
	ShareNumber bool
	// HideRequester is true if a ticket's number is published without the name of its requester.
	HideRequester bool
	// IntroField is the field of the pact that begins with a [wording.Intro] in a new copy, or "".
	IntroField crdt.Field
	// NotesEdits is true if a user whose change is held gets a note in the ticket.
	NotesEdits bool
	// NotesEnds is true if a ticket gets a note when its counterpart on the other side has disappeared. No operator then needs
	// to tell the ticket's users.
	NotesEnds bool
	// Manual is true if a local record is shared only after an event.SyncRequested.
	Manual bool
	// Commands is true if staff may write commands, such as /escalate, in internal notes.
	Commands bool
	// LinkFrom names a local field whose value acts as the argument of a /link command, or is "". It requires Commands.
	LinkFrom string
	// CommentMark is the word with which staff begin an internal note that is meant for the other side, or "".
	CommentMark string
	// Derived lists the fields whose local values an expression computes, each with the shared values that the expression reads.
	// If Derived is not empty, Binding is a [Deriver].
	Derived map[crdt.Field]Needs
	// Seeds lists the fields that are sent only when a record is shared, and that fill only empty fields of other systems.
	Seeds []crdt.Field
	// OffSale is nil unless the records belong to a catalog, and the binding would send their deletions.
	OffSale *OffSale
	// BackfillBefore keeps the records that were last changed before this time from being shared, unless a backfill selects
	// them. If OnlyNew is true, it keeps back the records that were created before it.
	BackfillBefore time.Time
	OnlyNew        bool
	// SweepInterval is the time between two sweeps; 0 means DefaultSweepInterval.
	SweepInterval time.Duration
	// IdlePoll is the longest time between two polls.
	IdlePoll time.Duration
	// WriteOnly is true if the system cannot really be read. A read then returns the agent's own record of its writes, and so
	// proves nothing.
	WriteOnly bool
	// Filter evaluates the filters of jobs. If it is nil, every record passes.
	Filter Filter
	// HasMatch is true if the binding has a condition for the records that it shares.
	HasMatch bool
	// Excludes reports whether the binding's match is false for every record with these fields, whatever its
	// other fields are. If it is nil, no record is excluded without a read.
	Excludes func(fields map[string]value.Value) bool
	// Brakes has the setting of each kind of brake: an hourly limit, BrakeOff, BrakeMostRows, or 0 for the default. A table has
	// no default limit. In other systems, the default is 10,000 for creates and changes. For deletes it is 5% of the linked
	// records, but at least 10 and at most 50.
	Brakes map[BrakeKind]int
	// AmongTables is true if all other systems in which this site has the records are tables.
	AmongTables bool
}

// Role is a system's part in its sync. If the same records are in several syncs, the roles decide what passes from one sync to
// another. A system may have no role, which is "".
type Role string

// The roles.
const (
	RoleDesk     Role = "desk"     // the system escalates tickets to the other side
	RoleProvider Role = "provider" // the other side is a customer of this site
	RoleTeam     Role = "team"     // the other side is a desk
	RoleCustomer Role = "customer" // the other side is a provider of this site
	RoleUpstream Role = "upstream" // the other side tracks some of the system's issues
	RoleTracker  Role = "tracker"  // the system tracks some of the other side's issues
	RoleBusy     Role = "busy"     // the calendar blocks the times of the other side's events, and links none of its own events
)

// Neighbor describes a system that syncs the same local records as the System that lists it, but in another pact. For example, a
// Jira project may sync with two partners. A neighbor need not be in Config.Systems.
type Neighbor struct {
	System string
	Pact   crdt.Pact
	Role   Role
	// Apart is true if the neighbor syncs a different project. The same key then names the same record only after a user has
	// moved the record between the projects.
	Apart bool
	// Passes is true if content that arrives through the neighbor's sync may leave through the sync of the System that lists it.
	Passes bool
	// KeptApart is true if the user has chosen that nothing passes between the two syncs.
	KeptApart bool
	// Undecided is true if nothing passes only because nobody has allowed it yet. A value that stays behind for that reason
	// counts as a difference. An example is a warehouse's new price that a partner's store does not get.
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

// GuardsDeletes reports whether a system is a table that needs an operator's approval to lose over half of its rows. Any setting
// for BrakeDeleteOut takes the place of that rule.
func (c *Config) GuardsDeletes(system string) bool {
	sys := c.Systems[system]
	return sys.Capabilities.Table && sys.Brakes[BrakeDeleteOut] == 0 && c.PactOf(system) != nil && c.SendsDeletes(system)
}

// GuardsReloads reports whether a table needs an operator's approval for the rows that are missing or changed after it was
// truncated or replaced. A table that sends nothing needs none, and neither does a table whose BrakeDeleteOut is off.
func (c *Config) GuardsReloads(system string) bool {
	sys := c.Systems[system]
	return c.PactOf(system) != nil && sys.Brakes[BrakeDeleteOut] != BrakeOff && slices.ContainsFunc(sys.Binding.Fields(), sys.Binding.Sends)
}

// GuardsEdits reports whether an edit of most rows of a table needs an operator's approval. The system's setting for
// BrakeChangeOut decides. Without a setting, approval is needed unless the rows sync only with other tables of this site.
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

// PredatesBackfill reports whether BackfillBefore keeps a record back.
func (s *System) PredatesBackfill(rec *connectors.Record) bool {
	at := rec.Updated
	if s.OnlyNew && !rec.Created.IsZero() {
		at = rec.Created
	}
	return !at.IsZero() && at.Before(s.BackfillBefore)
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
	// InitialSyncAsk is the default. It is InitialSyncHold for two records that are matched for the first time without a preview, and
	// otherwise InitialSyncNewest.
	InitialSyncAsk InitialSyncPolicy = "ask"
)

// IsChosen reports whether a user has set the policy to anything but InitialSyncNewest.
func (p InitialSyncPolicy) IsChosen() bool {
	return p == InitialSyncPact || p == InitialSyncLocal || p == InitialSyncHold
}

// Choice is an operator's answer to a question that the agent cannot decide.
type Choice string

// The choices. ChooseMine and ChooseTheirs decide about two differing rows with the same primary key. ChooseCopy and ChooseLink
// decide about existing records without a key.
const (
	ChooseMine   Choice = "mine"   // the rows are the same, and the local values are right
	ChooseTheirs Choice = "theirs" // the rows are the same, and the pact's values are right
	ChooseCopy   Choice = "copy"   // the records are different, and each side gets the other's
	ChooseLink   Choice = "link"   // the records are copies of each other
	ChooseAsk    Choice = "ask"    // only as a binding's setting: open a hold that asks an operator
)

// IsSide reports whether c is ChooseMine or ChooseTheirs.
func (c Choice) IsSide() bool { return c == ChooseMine || c == ChooseTheirs }

// IsLinkable reports whether ChooseLink can match records by f. That requires a single value that is the same at every site,
// which rules out references, sets, collections and counters.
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

// Writes returns the values of Set that must be written to a record whose fields are local. It leaves out the values that the
// record already has, and the IfEmpty fields that are not empty.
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

// View returns the part of a pact that concerns one record type; see [pact.Pact.ViewFor]. It returns nil if the pact is not
// configured.
func (c *Config) View(name crdt.Pact, typ crdt.Type) *pact.Pact {
	p := c.Pacts[name]
	if p == nil || len(p.Related) == 0 {
		return p
	}
	return p.ViewFor(typ)
}

// MaxRetryDelay returns BackoffMax or its default.
func (c *Config) MaxRetryDelay() time.Duration { return positiveOr(c.BackoffMax, 5*time.Minute) }

// MemberLimit returns the most bytes that the agent stores for each other member of p. The default is high enough that it is
// never reached if the hub enforces the pact's own limit.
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
