// Package check tests whether an agent could sync with its systems and hubs. It changes nothing.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/internal/notes"
	"github.com/entente-sync/entente/agent/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Timeout limits the duration of [All].
const Timeout = 30 * time.Second

// MaxClockSkew is the largest clock difference that is not reported.
const MaxClockSkew = time.Minute

// Result is the result of [All] for one system, hub node or connection.
type Result struct {
	Subject string   `json:"subject"`         // "system tracker", "hub a.example:7443"
	OK      bool     `json:"ok"`              // the agent can sync with it
	Message string   `json:"message"`         // one line
	Next    string   `json:"next,omitempty"`  // the next step, if not OK
	Notes   []string `json:"notes,omitempty"` // limitations that do not prevent syncing
	// Skipped means that nothing was tested. OK is then true.
	Skipped bool `json:"skipped,omitempty"`
	// Warnings describe settings that have no effect until an operator acts.
	Warnings []string `json:"warnings,omitempty"`
	// Findings are mismatches between the binding and the system's current fields.
	Findings []binding.Finding `json:"findings,omitempty"`
	// Err is the error of the system, if it caused the failure.
	Err error `json:"-"`
	// PactMismatch means that a hub node accepted the certificate, but does not serve a pact as
	// this site has it.
	PactMismatch bool `json:"-"`
	// ClockAhead is how far the remote clock is ahead of the local one, or nil if unknown.
	ClockAhead *time.Duration `json:"clock_ahead_nanos,omitempty,string"`
	// Schema describes the system's fields. It is nil if the connector cannot discover them.
	Schema *connectors.Schema `json:"-"`
}

// All tests whether an agent with this configuration could sync with each system and hub node. It
// verifies addresses, certificates, credentials, permissions, fields, clocks and pacts. The last results
// are for the connections without a binding. All changes nothing and takes at most 30 seconds.
func All(ctx context.Context, c *spec.Config) []Result {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	unbound := c.UnboundConnections()
	var checks []func() Result
	for i := range c.Systems {
		checks = append(checks, func() Result { return checkSystem(ctx, c, &c.Systems[i]) })
	}
	for _, h := range c.Hubs() {
		for _, address := range h.Addresses {
			checks = append(checks, func() Result { return checkNode(ctx, c, h, address) })
		}
	}
	for _, conn := range unbound {
		checks = append(checks, func() Result { return Connection(ctx, conn) })
	}
	out := make([]Result, len(checks))
	var all sync.WaitGroup
	for i, check := range checks {
		all.Go(func() { out[i] = check() })
	}
	all.Wait()
	checkTables(ctx, c, out)
	return out
}

// Connection checks a connection by itself if its connector can, and otherwise with the default
// scope, if there is one.
func Connection(ctx context.Context, conn spec.Connection) Result {
	out := Result{Subject: "connection " + conn.Name}
	checker, direct := conn.Connection.(connectors.Checker)
	if !direct && conn.Connection != nil {
		if object, err := conn.Connection.Object(connectors.ObjectConfig{Name: conn.Name}); err == nil {
			checker, _ = object.(connectors.Checker)
		}
	}
	if checker == nil {
		out.OK, out.Skipped, out.Message = true, true, "was not checked, because its connector needs the scope of a binding for that"
		return out
	}
	err := checker.Check(ctx)
	if err == nil {
		out.OK, out.Message = true, "reachable, accepts the credentials; it has no binding yet"
		return out
	}
	if !direct && slices.Contains([]connectors.Class{connectors.ClassDenied, connectors.ClassNotFound, connectors.ClassInvalid}, connectors.ClassOf(err)) {
		// The binding may select a scope that the account can use.
		out.OK, out.Skipped, out.Message = true, true, "was not checked, because it has no binding and the default scope fails: "+err.Error()
		return out
	}
	return out.withError(err)
}

// Warner is an object that can find settings that are valid but probably wrong.
type Warner interface {
	// Warnings returns one line for each such setting, without field values. It changes nothing.
	Warnings(ctx context.Context) ([]string, error)
}

func checkSystem(ctx context.Context, c *spec.Config, s *spec.System) Result {
	out := Result{Subject: "system " + s.Name}
	if s.IsDeferred() {
		loaded := *s
		var err error
		if loaded.Object, err = connectors.Load(ctx, s.Object); err != nil {
			return out.withError(err)
		}
		if err := loaded.CheckObject(); err != nil {
			return out.withError(err)
		}
		s = &loaded
	}
	if checker, ok := s.Object.(connectors.Checker); ok {
		if err := recording.Check(ctx, checker); err != nil {
			return out.withError(err)
		}
	}
	if s.Binding != nil {
		if err := checkWrites(ctx, c, s); err != nil {
			return out.withError(err)
		}
		out.Notes = append(out.Notes, notesLimitations(s)...)
	}
	if s.Binding != nil {
		var others []*binding.Binding
		for i := range c.Systems {
			if b := c.Systems[i].Binding; b != nil {
				others = append(others, b)
			}
		}
		_, out.Findings = s.Binding.Targets(others)
		out.Findings = append(out.Findings, s.Binding.Warnings()...)
	}
	facts := []string{"reachable"}
	if source, ok := s.Object.(connectors.Source); ok {
		page, err := recording.Source(source).Scan(ctx, connectors.Query{Limit: 1, KeysOnly: true})
		if err != nil {
			return out.withError(err)
		}
		if len(page.Items) == 0 && !page.More {
			facts = append(facts, "has no records in this scope")
		}
	} else if _, called := s.Object.(connectors.Checker); !called {
		facts = []string{"was not called, because it cannot be tested without a write"}
	}
	if s.Binding == nil {
		out.OK, out.Message = true, strings.Join(facts, ", ")+"; its binding was not checked"
		out.Notes = append(out.Notes, spec.DescribeWait(s.Header, c.Pact(s.Header.Pact())))
		return out
	}
	if d, ok := s.Object.(connectors.Discoverer); ok {
		schema, err := recording.Discover(ctx, d)
		if err != nil {
			return out.withError(err)
		}
		out.Schema, out.Findings = &schema, slices.Concat(out.Findings, s.Binding.Checks().CheckSchema(schema), s.Binding.Checks().CheckWrites(s.Capabilities()))
		facts = append(facts, fmt.Sprintf("has %d fields", len(schema.Fields)))
	}
	out.OK, out.Message = len(yamlfile.Errors(out.Findings)) == 0, strings.Join(facts, ", ")
	if !out.OK {
		out.Next = "correct the binding at the positions shown"
	}
	if clock, ok := s.Object.(connectors.Clocked); ok {
		if ahead, known := clock.ClockOffset(); known {
			out.ClockAhead = &ahead
			if ahead.Abs() > MaxClockSkew {
				out.Notes = append(out.Notes, fmt.Sprintf("its clock differs from this machine's by %s; edit times are adjusted accordingly", ahead.Round(time.Second)))
			}
		}
	}
	if w, ok := s.Object.(Warner); ok {
		warnings, err := w.Warnings(ctx)
		if err != nil {
			return out.withError(err)
		}
		out.Notes = append(out.Notes, warnings...)
	}
	if fields := unguardedFields(s); len(fields) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("the system has neither conditional writes nor a history for %s: "+
			"an edit that a user saves within about one round trip before the agent writes the same field is lost", strings.Join(fields, ", ")))
	}
	out.Notes = append(out.Notes, capabilityNotes(c.Site, s)...)
	return out
}

// checkWrites verifies that the account may make the writes that a system's binding needs. It
// writes nothing.
func checkWrites(ctx context.Context, c *spec.Config, s *spec.System) error {
	checker, ok := s.Object.(connectors.WriteChecker)
	if !ok {
		return nil
	}
	b := s.Binding
	var fields []string
	for _, f := range b.Fields() {
		if b.Receives(f) {
			fields = append(fields, b.Locals(f)...)
		}
	}
	if len(fields) > 0 && !b.LinkOnly() {
		fields = slices.AppendSeq(fields, maps.Keys(b.OnCreate()))
	}
	fields = slices.AppendSeq(fields, maps.Keys(b.OnDelete().Set))
	deletes := b.OnDelete().Delete && slices.ContainsFunc(c.Pacts, func(p *pact.Pact) bool {
		return p.Name == b.Pact() && slices.ContainsFunc(p.Members, func(site crdt.Site) bool { return site != c.Site && p.MayDelete(site) })
	})
	if len(fields) == 0 && !deletes {
		return nil
	}
	return checker.CheckWrites(ctx, fields, deletes)
}

// unguardedFields returns the local fields in which a write of the binding can replace a
// user's edit without a trace, sorted.
func unguardedFields(s *spec.System) (fields []string) {
	caps := s.Capabilities()
	for _, f := range s.Binding.Fields() {
		for _, local := range s.Binding.Locals(f) {
			if s.Binding.Receives(f) && !caps.Guards(local) && !slices.Contains(caps.Deltas, local) {
				fields = append(fields, local)
			}
		}
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

// capabilityNotes describes the risks that follow from capabilities that a system lacks.
func capabilityNotes(site crdt.Site, s *spec.System) []string {
	var out []string
	if !s.Binding.LinkOnly() && !s.Capabilities().Correlation {
		out = append(out, "the system cannot store a correlation key, so use an account that only the agent of "+string(site)+" uses")
	}
	if _, checks := s.Object.(connectors.AbsenceChecker); !checks && !s.Capabilities().DeleteEvidence {
		out = append(out, "the system does not report deletions, so a missing record opens a hold and is never deleted at other sites")
	}
	if warning := NotificationWarning(s.Binding, s.Capabilities()); warning != "" {
		out = append(out, warning)
	}
	return out
}

// NotificationWarning returns a warning if the system may notify its users of the records and entries
// that b copies into it, which includes all existing ones at first. Otherwise it returns "".
func NotificationWarning(b *binding.Binding, c connectors.Capabilities) string {
	var copied []string
	if !c.Quiet && slices.ContainsFunc(b.Fields(), b.Receives) {
		copied = append(copied, "record")
	}
	for _, r := range b.CollectionRules() {
		if caps := c.Collections[r.Local]; r.Receives() && caps.Add && !caps.Quiet {
			copied = append(copied, strings.TrimSuffix(string(r.Local), "s"))
		}
	}
	if len(copied) == 0 {
		return ""
	}
	list := copied[0]
	if last := len(copied) - 1; last > 0 {
		list = strings.Join(copied[:last], ", ") + " and " + copied[last]
	}
	return strings.TrimSpace(b.System() + " cannot suppress notifications, so its users may get an e-mail for each " + list +
		" that is copied, including the partner's existing ones. " + c.QuietAdvice)
}

// withError returns the result with err as its message, and the next step for err's class.
func (out Result) withError(err error) Result {
	out.Err, out.Message = err, err.Error()
	var e *connectors.Error
	if !errors.As(err, &e) {
		return out
	}
	out.Next = cmp.Or(e.Hint, map[connectors.Class]string{
		connectors.ClassUnavailable:     "check the URL and the network, and that the system is running",
		connectors.ClassDenied:          "give the account the permissions to read and write in this scope",
		connectors.ClassUnauthenticated: "check the connection's auth settings and the content of its secret file",
		connectors.ClassThrottled:       "wait, or lower the connection's rate in the agent's configuration",
		connectors.ClassNotFound:        "check system.scope in the binding; it does not exist, or the account cannot see it",
		connectors.ClassInvalid:         "check system.scope in the binding, and the connection's options in the agent's file",
		connectors.ClassMalformed:       "check that the URL points to the API, and not to a login page or proxy",
	}[e.Class])
	return out
}

// notesLimitations returns a remark if the binding asks for notes that the system cannot show.
func notesLimitations(s *spec.System) []string {
	settings := s.Binding.Notes()
	_, writable := s.Object.(notes.Object)
	if !writable || notes.CanComment(s.Capabilities(), settings) || !s.Object.Capabilities().Collections[connectors.Comments].Add {
		return nil
	}
	const advice = "; the system has no internal comments (see notes.public in docs/guides/ticket-users.md)"
	_, native := s.Object.(connectors.Linker)
	switch {
	case settings.Links && !native && settings.LinkField == "":
		return []string{"users see no partner links and no notes about lost or held edits" + advice}
	case settings.Edits:
		return []string{"users see no notes about lost or held edits" + advice}
	}
	return nil
}
