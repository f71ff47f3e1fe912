// Package memory implements an in-memory ticket system, with a connector that follows every rule of
// package connectors. It is the reference implementation, and the system that the agent's tests and
// simulations run against. A [Fault] makes it misbehave as real systems do.
//
// It is deterministic: times and random choices depend only on the [Config] and the order of calls.
// Seeded simulations rely on that, so a change must not add, remove or reorder clock reads or
// random draws under an existing Config.
//
// Within connectors, it may import connectors.
package memory

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Config configures a System. The zero Config has all capabilities, and reads
// and writes one record per call.
type Config struct {
	// Name appears in errors. Empty means "memory".
	Name string
	// Capabilities are enforced: a feature that is off does not work. Nil means
	// [All]. MaxStaleness must cover the longest Lag fault. A collection with a
	// name of its own, such as "line_items", stores Entry.Fields.
	Capabilities *connectors.Capabilities
	// Schema lists the fields. Nil means [Tickets].
	Schema []connectors.FieldSchema
	// Now is the system's clock. Nil means a clock that starts in 2026 and advances
	// by a millisecond each time it is read.
	Now  func() time.Time
	Seed uint64
	// EntryCorrelation stores Write.Correlation with the entries of all collections.
	EntryCorrelation bool
	Faults           []Fault

	// ItemRecords sets Item.Record in listings, unless Query.KeysOnly is set.
	ItemRecords bool
	// Tombstones reports deletions as Item.Deleted instead of Record.Deleted. A
	// Read of a deleted record then returns ClassNotFound.
	Tombstones bool
	// WriteRecords sets WriteResult.Record, except after a delete.
	WriteRecords bool
	// ReadBatch and WriteBatch, if positive, override those of Capabilities. They
	// affect only Counts.Requests.
	ReadBatch, WriteBatch int
	// Select leaves out the fields and collections that the caller did not select.
	Select bool
	// OmitOwnWrites keeps the connector's changes to existing records out of Changes.
	OmitOwnWrites bool
	// Ack makes the objects of [System.Spec] and [System.Object] Ackers. Cursors
	// before an acknowledged one expire.
	Ack bool
	// LinkSlots, if positive, makes those objects Linkers that show at most this many links on a
	// record. It cannot be combined with Ack.
	LinkSlots int
	// Format, if set, is declared for all rich text fields and for comments.
	Format connectors.TextFormat
	// AttachmentURL, if set, is the prefix of each attachment's Entry.URL. The attachment's key
	// follows it.
	AttachmentURL string
	// Secret, if set, is the only credential that connections of [System.Spec] accept.
	Secret string
}

// All returns every capability.
func All() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, Conditional: true, WriteRevision: true, History: true, Correlation: true,
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments:    {Add: true, Update: true, Delete: true, Internal: true, Complete: true, Quiet: true, Files: 5},
			connectors.Worklogs:    {Add: true, Update: true, Delete: true, Internal: true, Complete: true, Quiet: true},
			connectors.Attachments: {Add: true, Delete: true, Internal: true, Complete: true, Quiet: true},
		},
		Deletes: true, DeleteEvidence: true, Quiet: true,
		Deltas: []string{"effort", "labels"},
	}
}

// Tickets returns the default schema.
func Tickets() []connectors.FieldSchema {
	return []connectors.FieldSchema{
		{Name: "assignee", Kind: connectors.FieldPerson},
		{Name: "blocks", Kind: connectors.FieldRefs},
		{Name: "description", Kind: connectors.FieldRichText},
		{Name: "due", Kind: connectors.FieldDate},
		{Name: "effort", Kind: connectors.FieldNumber},
		{Name: "labels", Kind: connectors.FieldSet},
		{Name: "parent", Kind: connectors.FieldRef},
		{Name: "priority", Kind: connectors.FieldEnum, Values: []string{"low", "normal", "high"}},
		{Name: "status", Kind: connectors.FieldEnum, Values: []string{"new", "open", "waiting", "done"}},
		{Name: "title", Kind: connectors.FieldText, Required: true},
	}
}

// System is one ticket system. It is safe for concurrent use.
type System struct {
	cfg    Config
	name   string
	caps   connectors.Capabilities
	schema map[string]connectors.FieldSchema
	now    func() time.Time

	mu      sync.Mutex
	random  *rand.Rand
	faults  []*fault
	records map[connectors.Key]*record
	merged  map[connectors.Key]connectors.Key // the survivor of each merged record
	keys    uint64                            // the last record key
	seq     uint64                            // the number of the last change of any record
	changes uint64                            // the last id of a history change or an entry
	due     []automationRun
	late    []lateWrite
	counts  Counts

	generation byte              // cursors of other generations have expired
	acked      map[string]uint64 // the acknowledged position, by project

	workflows map[string]connectors.Workflow // by field; replaced, never modified
}

// record is a ticket. Its actors have only a name, because Actor.Self depends on
// the account that reads it.
type record struct {
	key         connectors.Key
	project     string
	fields      map[string]value.Value
	correlation string
	pairKey     string
	created     time.Time
	createdBy   string
	updated     time.Time
	version     uint64    // incremented by each change
	seq         uint64    // the position in listings
	listedAt    time.Time // when the last change appears in listings
	findableAt  time.Time // when Find starts to return the record
	deleted     bool
	restricted  bool
	collections collections
	history     []connectors.Change
	links       []connectors.Link // replaced, never modified
	// appliedDeltas holds the correlation keys of updates with deltas. It is replaced, never modified.
	appliedDeltas map[string]bool
}

// New returns a system with no records.
func New(cfg Config) *System {
	s := &System{
		cfg: cfg, name: cmp.Or(cfg.Name, "memory"), caps: All(), now: cfg.Now,
		schema:  map[string]connectors.FieldSchema{},
		random:  rand.New(rand.NewPCG(cfg.Seed, 1)),
		records: map[connectors.Key]*record{},
		merged:  map[connectors.Key]connectors.Key{},
		counts:  newCounts(),
		acked:   map[string]uint64{},
	}
	if cfg.Capabilities != nil {
		s.caps = *cfg.Capabilities
	}
	s.caps.ReadBatch, s.caps.WriteBatch = cmp.Or(cfg.ReadBatch, s.caps.ReadBatch), cmp.Or(cfg.WriteBatch, s.caps.WriteBatch)
	if cfg.Format != "" {
		s.caps.EditCollections(func(name connectors.Collection, c *connectors.CollectionCapabilities) bool {
			if name == connectors.Comments {
				c.Format = cfg.Format
			}
			if cfg.Format == connectors.FormatADF { // it cannot refer to a file by its name
				c.Files = 0
			}
			return true
		})
	}
	if s.now == nil {
		s.now = tickingClock()
	}
	if cfg.Schema == nil {
		cfg.Schema = Tickets()
	}
	for _, f := range cfg.Schema {
		if f.Kind == connectors.FieldRichText {
			f.Format = cmp.Or(cfg.Format, f.Format)
		}
		s.schema[f.Name] = f
	}
	s.SetFaults(cfg.Faults...)
	return s
}

func tickingClock() func() time.Time {
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return func() time.Time {
		at = at.Add(time.Millisecond)
		return at
	}
}

// Capabilities returns the configured capabilities, adjusted for the active faults:
// Normalize adds its field to Normalizes, and ClockCoarse turns off the features
// that need exact revisions.
func (s *System) Capabilities() connectors.Capabilities {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.capabilities()
}

func (s *System) capabilities() connectors.Capabilities {
	caps := s.caps
	fields := slices.Clone(caps.Normalizes)
	for _, f := range s.faults {
		switch f.Kind {
		case Normalize:
			fields = append(fields, f.Field)
		case ClockCoarse:
			caps.Conditional, caps.WriteRevision = false, false
		}
	}
	slices.Sort(fields)
	caps.Normalizes = slices.Compact(fields)
	return caps
}

// clock returns the system's time, with its skew and at its resolution.
func (s *System) clock() time.Time { return s.truncate(s.exactTime()) }

func (s *System) exactTime() time.Time {
	at := s.now()
	for _, f := range s.faults {
		if f.Kind == ClockSkew {
			at = at.Add(f.Duration)
		}
	}
	return at.UTC()
}

func (s *System) truncate(at time.Time) time.Time {
	if f := s.active(ClockCoarse, ""); f != nil {
		return at.Truncate(f.Duration)
	}
	return at
}

// touch records a change of r: it gets a new revision and moves to the end of listings.
func (s *System) touch(r *record, at time.Time) {
	s.seq++
	r.seq, r.version, r.updated = s.seq, r.version+1, at
	r.listedAt = s.exactTime().Add(s.lag())
}

func (s *System) revision(r *record) string {
	if !s.caps.Revisions {
		return ""
	}
	if s.active(ClockCoarse, "") != nil {
		return r.updated.Format(time.RFC3339)
	}
	return fmt.Sprintf("r%d", r.version)
}

// set changes one field as actor and adds the change to the history. It reports
// whether the value differed.
func (s *System) set(r *record, actor, field string, v value.Value, at time.Time) bool {
	v = s.normalize(field, v)
	old := r.fields[field]
	if old.Equal(v) {
		return false
	}
	r.fields[field] = v
	s.changes++
	r.history = append(r.history, connectors.Change{
		ID: fmt.Sprintf("%08d", s.changes), At: at, Actor: actorNamed(actor), Field: field, Old: old, New: v,
	})
	return true
}

// create adds a record that has every field of the schema.
func (s *System) create(actor, correlation string, fields map[string]value.Value, at time.Time) *record {
	s.keys++
	r := &record{
		key: connectors.Key(fmt.Sprint(s.keys)), fields: map[string]value.Value{},
		collections: collections{}, correlation: correlation, created: at, createdBy: actor,
	}
	for name := range s.schema {
		r.fields[name] = s.normalize(name, fields[name])
	}
	s.records[r.key] = r
	s.touch(r, at)
	r.findableAt = r.listedAt
	return r
}

// view returns a copy of r as account sees it.
func (s *System) view(r *record, account string) connectors.Record {
	person := func(a connectors.Actor) connectors.Actor {
		if strings.Contains(a.Name, "@") {
			a.Email = strings.ToLower(a.Name)
		}
		a.Self, a.Automation = a.Name == account, a.Name == automation
		return a
	}
	rec := connectors.Record{
		Key: r.key, Number: "T-" + string(r.key), Revision: s.revision(r), Correlation: r.correlation, PairKey: r.pairKey,
		Fields: maps.Clone(r.fields), Deleted: r.deleted, Restricted: r.restricted, Created: r.created, Updated: r.updated,
		CreatedBy: person(actorNamed(r.createdBy)),
		History:   slices.Clone(r.history),
	}
	for name, entries := range r.collections {
		rec.SetEntries(name, lists.Map(entries, func(e entry) connectors.Entry {
			e.Author, e.Fields = person(e.Author), maps.Clone(e.Fields)
			return e.Entry
		}))
	}
	for i := range rec.History {
		rec.History[i].Actor = person(rec.History[i].Actor)
	}
	return rec
}

func actorNamed(name string) connectors.Actor {
	return connectors.Actor{Person: connectors.Person{Name: name}}
}
