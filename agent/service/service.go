package service

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// CallTimeout limits the calls to the hub or to a system that one request makes. It is
// shorter than the client's timeout, so that the client receives the cause.
const CallTimeout = 20 * time.Second

// Env is the part of an agent that the services use. It is safe for concurrent use.
type Env struct {
	Site    crdt.Site
	Agent   crdt.AgentName
	Pacts   []*pact.Pact
	Systems []*System
	Store   store.Store
	Engine  *engine.Engine
	Hubs    Hubs
	// Stopped lists the systems that are configured but do not run.
	Stopped []*adminv1.SystemStatus
	// DryRunConfig returns a private copy of the core's configuration. A candidate that
	// is not nil replaces the active binding of its system.
	DryRunConfig func(candidate *binding.Binding) *model.Config
	Now          func() time.Time
	Log          *slog.Logger
	AuditLog     *audit.Log
	// Problems returns the agent's latest list of problems.
	Problems func() []*adminv1.Problem
}

// System is one of the agent's systems.
type System struct {
	Name, Connection string
	Pact             *pact.Pact // the view for its record type
	Object           connectors.Object
	// Connector is the name of the system's connector, such as "jira". It may be empty.
	Connector string
	// ObjectType is the connector's name for the system's records, such as "issue". It may be empty.
	ObjectType string
	// Source reads the system, or its mirror if the system is write-only.
	Source       connectors.Source
	Capabilities func() connectors.Capabilities
	// Binding is the active binding. A change of it replaces the agent.
	Binding *binding.Binding
	// Neighbors names the systems that bind the same records, by the same keys, to other pacts. They may not be running.
	Neighbors []string
	// AwaitStart means that the system is paused until its setup is finished.
	AwaitStart bool
	// Schema holds nil until the schema is loaded.
	Schema atomic.Pointer[connectors.Schema]

	Gate     *systemio.AuthGate
	Poller   *systemio.Poller
	Failures *systemio.Failures
	Reach    *systemio.Reachability
	Streak   *systemio.Streak
	Lag      *health.Lag
	Notes    *notes.Writer // nil for a read-only or write-only system
	// Poll and IdlePoll are the shortest and the longest interval between polls.
	Poll, IdlePoll time.Duration
	// Sent and Written count the outgoing changes and the writes since the agent started.
	Sent, Written atomic.Uint64
	// LastSentMillis and LastWriteMillis are when a change was last captured, and a write last confirmed, or 0.
	LastSentMillis, LastWriteMillis atomic.Int64
	// Hidden holds health.System.Hidden, or nil.
	Hidden atomic.Pointer[error]
	// HiddenRows holds health.System.HiddenRows, or nil.
	HiddenRows atomic.Pointer[[]string]
	// Warnings holds SystemStatus.warnings, or nil.
	Warnings atomic.Pointer[[]string]
	// EstimatedRows is the size of a table, if its first listing had not ended when the agent started. Otherwise it is 0.
	EstimatedRows atomic.Int64

	waits waitWatch
}

// WithSchema adapts b to the system's schema. If that is not loaded yet, it returns b and nil.
func (s *System) WithSchema(b *binding.Binding) (*binding.Binding, *connectors.Schema) {
	schema := s.Schema.Load()
	if schema == nil {
		return b, nil
	}
	return b.ForSystem(*schema, s.Capabilities()), schema
}

// adaptedBinding returns the active binding, adapted to the system's schema.
func (s *System) adaptedBinding() *binding.Binding {
	b, _ := s.WithSchema(s.Binding)
	return b
}

// RecordKey returns the key of a record in the system's pact.
func (s *System) RecordKey(id crdt.RecordID) crdt.Key { return recordKey(s.Pact, id) }

// IsPaused reports whether an operator has paused the system.
func (s *System) IsPaused(tx store.Tx) (bool, error) {
	_, paused, err := scan.GetPause(tx, s.Name)
	return paused, err
}

// HasStarted reports whether the system syncs or has synced. One that has been paused from the
// beginning has not.
func (s *System) HasStarted(tx store.Tx) (bool, error) {
	paused, err := s.IsPaused(tx)
	if err != nil || !paused {
		return !paused, err
	}
	linked, inactive, err := shadow.Count(tx, s.Name)
	return linked+inactive > 0, err
}

// InvalidBinding returns the error for a binding with findings.
func InvalidBinding(file string, findings []binding.Finding) error {
	e := adminrpc.Errorf(adminrpc.Invalid, "config.invalid", "%s is not a valid binding", file).WithHint("fix the file and try again")
	for _, f := range findings {
		e.Message += "\n" + f.Error()
	}
	return e
}

func recordKey(p *pact.Pact, id crdt.RecordID) crdt.Key {
	return crdt.Key{Pact: p.Name, Type: p.Record, Record: id}
}

// Keyring returns the current keyring, together with the value keys in the store.
func (e *Env) Keyring() *keyring.Keyring { return txn.StoredKeys(e.Store, e.Engine.Core().Keyring) }

// begin returns the core's view of tx at the present time.
func (e *Env) begin(tx store.Tx) *txn.Txn { return txn.New(tx, e.Engine.Core(), e.Now().UnixMilli()) }

// view is like begin, for reads that do not depend on the time.
func (e *Env) view(tx store.Tx) *txn.Txn { return txn.New(tx, e.Engine.Core(), 0) }

// Bindings returns the active binding of each system.
func (e *Env) Bindings() []*binding.Binding {
	return lists.Map(e.Systems, func(s *System) *binding.Binding { return s.Binding })
}

// System returns the system with the given name, or nil.
func (e *Env) System(name string) *System {
	return lists.Find(e.Systems, func(s *System) bool { return s.Name == name })
}

// Pact returns the pact with the given name, or nil.
func (e *Env) Pact(name crdt.Pact) *pact.Pact {
	return lists.Find(e.Pacts, func(p *pact.Pact) bool { return p.Name == name })
}

// SystemsOf returns the systems that are bound to a pact.
func (e *Env) SystemsOf(name crdt.Pact) []*System {
	return lists.Filter(e.Systems, func(s *System) bool { return s.Pact.Name == name })
}

// PactFor returns the view of a pact for the type of key; see pact.Pact.ViewFor. The pact must exist.
func (e *Env) PactFor(key crdt.Key) *pact.Pact { return e.Pact(key.Pact).ViewFor(key.Type) }

// SystemsFor returns the systems that sync the record, or the parent of the entry, that key names.
func (e *Env) SystemsFor(key crdt.Key) []*System {
	return slices.DeleteFunc(e.SystemsOf(key.Pact), func(s *System) bool { return s.Pact.Record != s.Pact.ViewFor(key.Type).Record })
}

// systemsLike returns the systems that have the pact and the record type of s, including s.
func (e *Env) systemsLike(s *System) []*System { return e.SystemsFor(s.RecordKey(crdt.RecordID{})) }

// SystemsNamed returns the systems whose own name, binding name or pact name is name.
// An empty name selects all systems.
func (e *Env) SystemsNamed(name string) []*System {
	return lists.Without(e.Systems, func(s *System) bool {
		return name != "" && name != s.Name && name != s.Binding.Name() && name != string(s.Pact.Name)
	})
}

// Send runs one step of the engine and returns its first effect of type T, or the zero T.
func Send[T effect.Effect](e *Env, build func(nowMillis int64) event.Event) (result T, err error) {
	effects, err := e.Engine.StepWithEffects(build)
	for _, eff := range effects {
		if result, ok := eff.(T); ok {
			return result, err
		}
	}
	return result, err
}

// Command sends an operator's command to the engine and returns its result.
func (e *Env) Command(build func(nowMillis int64) event.Event) (effect.CommandResult, error) {
	return Send[effect.CommandResult](e, build)
}

// Read calls read in a read-only transaction and returns its result.
func Read[T any](e *Env, read func(store.Tx) (T, error)) (result T, err error) {
	err = e.Store.View(func(tx store.Tx) (err error) {
		result, err = read(tx)
		return err
	})
	return result, err
}

// Operator returns the name of the caller, for storing with an action. It is never empty.
func Operator(ctx context.Context) string { return cmp.Or(adminrpc.CallerFrom(ctx).Name, "unknown") }

// AuditRead records that the caller reads records that may not be shared; see audit.Log.RecordRead.
func (e *Env) AuditRead(ctx context.Context, via, system, records string) {
	e.AuditLog.RecordRead(adminrpc.CallerFrom(ctx).String(), via, system, records)
}

// AuditIfUnshared calls AuditRead for a record unless it is linked and neither paused nor restricted.
func (e *Env) AuditIfUnshared(ctx context.Context, via, system string, rec *connectors.Record) error {
	shared, err := Read(e, func(tx store.Tx) (bool, error) { return IsShared(tx, system, rec.Key) })
	if err != nil {
		return err
	}
	if !shared || rec.Restricted {
		e.AuditRead(ctx, via, system, numberOf(rec))
	}
	return nil
}

// Audit adds an operator's action to the audit log. The attributes must not contain
// field values.
func (e *Env) Audit(ctx context.Context, action, reason string, attrs ...any) {
	e.AuditLog.RecordCaller(ctx, action, reason, attrs...)
}

// RefusalError returns the error for a command that the core refused. The hint and the command
// are used unless the refusal is temporary.
func RefusalError(r effect.Refusal, hint, command string) *adminrpc.Error {
	if r.Temporary {
		return adminrpc.Unavailablef(r.Code, "%s", r.Message).WithHint("try again in a moment")
	}
	return &adminrpc.Error{Status: adminrpc.Refused, Code: r.Code, Message: r.Message, Hint: hint, Command: command}
}

// Time converts Unix milliseconds to a timestamp. It returns nil for 0.
func Time(millis int64) *timestamppb.Timestamp {
	if millis == 0 {
		return nil
	}
	return timestamppb.New(time.UnixMilli(millis))
}

// optionalTime converts t to a timestamp in whole milliseconds. It returns nil for the zero time.
func optionalTime(t time.Time) *timestamppb.Timestamp { return Time(max(t.UnixMilli(), 0)) }

// Millis is the inverse of [Time].
func Millis(t *timestamppb.Timestamp) int64 {
	if t == nil {
		return 0
	}
	return t.AsTime().UnixMilli()
}

// Revision formats the revision of a binding.
func Revision(revision uint32) string { return fmt.Sprintf("%08x", revision) }
