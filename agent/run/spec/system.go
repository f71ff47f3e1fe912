package spec

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Schedule is a set of minutes. A system syncs in each of them, and then until it has caught up.
type Schedule interface {
	// Next returns the start of the first such minute that starts after t.
	Next(t time.Time) time.Time
}

// System is one object of a connection together with its binding.
type System struct {
	Name string
	// Connection names the entry of Config.Connections that Object belongs to. If
	// there is no such entry, the system has a connection of its own.
	Connection string
	Object     connectors.Object
	Binding    *binding.Binding
	// Connector and the connection's Options provide the ready rules for fields that are added later. They may be zero.
	Connector connectors.Spec
	Options   any
	// State is the state of the connection. It may be nil.
	State connectors.State
	// Header takes the place of a nil Binding, and is compiled with Config.Pacts. If its pact is
	// missing or it does not fit, only this system stays stopped, and the status shows why.
	Header *binding.Header
	// Poll is the interval between polls; 0 means 5 s.
	Poll time.Duration
	// IdlePoll is the longest interval, reached while nothing changes; 0 means 12 times Poll.
	IdlePoll time.Duration
	// Schedule, unless it is nil, limits the times at which the system syncs.
	Schedule Schedule
	// Concurrency limits the calls in progress; 0 means 8.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to
	// take effect before it is retried; 0 means 2 minutes. The wait is at least 5 s.
	AmbiguousWait time.Duration
	// Sweep is the interval between sweeps over all records; 0 means a day.
	Sweep time.Duration
	// BackfillBefore excludes old records: one that was last changed before this time is shared
	// only by a backfill.
	BackfillBefore time.Time
	// AwaitStart keeps the system paused, with admin.ReasonAwaitStart, until a configuration without
	// it is loaded. Its binding need not fit the pact yet.
	AwaitStart bool
	// Neighbors are the bindings of the same object to other pacts.
	Neighbors []binding.Neighbor
	// WebhookSettings is stored in Config.Dir for Config.UnregisterWebhook. It must not contain secrets.
	WebhookSettings string
}

// Capabilities returns the capabilities that the core plans with. For a write-only system, they are
// those of its mirror.
func (s *System) Capabilities() connectors.Capabilities {
	if _, ok := s.Object.(connectors.Source); !ok {
		return systemio.MirrorCapabilities(s.Object.Capabilities())
	}
	return s.Object.Capabilities()
}

// BindingHeader returns the header of the system's binding, or nil if it has none.
func (s *System) BindingHeader() *binding.Header {
	if s.Binding != nil {
		return &s.Binding.Header
	}
	return s.Header
}

// Compile compiles a binding for the system. It returns either the binding or findings.
func (s System) Compile(file string, source []byte, pacts []*pact.Pact) (*binding.Binding, []binding.Finding) {
	b, findings := binding.Load(file, source, pacts...)
	if b == nil {
		return nil, findings
	}
	s.Binding, findings = b, nil
	if !s.IsDeferred() { // else it is compiled again when its object is loaded
		findings = b.Checks().CheckWrites(s.Capabilities())
		if err := s.checkRoles(); err != nil {
			findings = append(findings, b.Finding("config.invalid", "/system", "", err.Error()))
		}
	}
	if len(findings) > 0 {
		return nil, findings
	}
	return b, nil
}

// FileBinding returns the binding of the system's file, or the findings that keep it from running.
func (s *System) FileBinding(pacts []*pact.Pact) (*binding.Binding, []binding.Finding) {
	if s.Binding != nil {
		if err := s.CheckObject(); err != nil { // Validate could not check a deferred object
			return nil, []binding.Finding{s.Binding.Finding("config.invalid", "/system", "", err.Error())}
		}
		return s.Binding, nil
	}
	file, source := s.Header.Source()
	return s.Compile(file, source, pacts)
}

// CheckObject reports a binding that needs more than the object can do. It accepts a deferred object,
// which is checked once it is loaded.
func (s *System) CheckObject() error {
	if s.IsDeferred() || s.Binding == nil {
		return nil
	}
	return errors.Join(yamlfile.Err(s.Binding.Checks().CheckWrites(s.Capabilities())), s.checkRoles())
}

// checkRoles reports a binding that needs to read a write-only system or to write
// to a read-only one.
func (s *System) checkRoles() error {
	_, readable := s.Object.(connectors.Source)
	_, writable := s.Object.(connectors.Sink)
	b := s.Binding
	receives := slices.ContainsFunc(b.Fields(), b.Receives) || slices.ContainsFunc(b.CollectionRules(), mapping.CollectionRule.Receives)
	switch {
	case !readable && !writable:
		return fmt.Errorf("system %s can neither be read nor written", s.Name)
	case !writable && receives:
		return fmt.Errorf("system %s is read-only: set read_only: true in %s", s.Name, b.File())
	case !readable && slices.ContainsFunc(b.Fields(), b.Sends):
		return fmt.Errorf("system %s is write-only: set write_only: true in %s", s.Name, b.File())
	case readable && b.WriteOnly():
		return fmt.Errorf("system %s can be read: remove write_only from %s", s.Name, b.File())
	}
	return nil
}

// IsDeferred reports whether the system's object is not loaded yet.
func (s *System) IsDeferred() bool {
	_, ok := s.Object.(connectors.Deferred)
	return ok
}

// CodeWaiting is the code of a system that is stopped until its pact is active.
const CodeWaiting = "binding.waiting"

// DescribeWait returns why a binding waits for its pact. active is nil if no version is active.
func DescribeWait(h *binding.Header, active *pact.Pact) string {
	if active != nil {
		return fmt.Sprintf("its rules are for version %d of sync %s, but version %d is active; the system starts when all members have accepted that version",
			h.PactVersion(), h.Pact(), active.Version)
	}
	return fmt.Sprintf("sync %s is not active; the system starts when one side has invited the other, and that has accepted", h.Pact())
}
