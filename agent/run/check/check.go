// Package check tests whether an agent could sync with its systems and hubs. Only [Trial] writes, and needs a running agent.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/..., keys/... and spec.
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
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/run/spec"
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
	Subject string // "system tracker", "hub a.example:7443"
	OK      bool   // the agent can sync with it
	// Message is one line about reaching the subject: what was found, or the first failure.
	Message string
	Next    string   // the next step after that failure
	Notes   []string // limitations that do not prevent syncing
	// Skipped means that nothing was tested. OK is then true.
	Skipped bool
	// Warnings describe settings that have no effect until an operator acts.
	Warnings []string
	// Access has the results about the account besides Message, and Sample those of trying the binding
	// on some of the system's records.
	Access, Sample []Item
	// Findings are mismatches between the binding and the system's current fields.
	Findings []binding.Finding
	// Err is the error of the system that Message describes.
	Err error
	// PactMismatch means that a hub node accepted the certificate, but does not serve a pact as
	// this site has it.
	PactMismatch bool
	// ClockAhead is how far the remote clock is ahead of the local one, or nil if unknown.
	ClockAhead *time.Duration
}

// Outcome is the result of testing an [Item].
type Outcome string

// The values of Outcome.
const (
	Passed    Outcome = "ok"
	Warned    Outcome = "warning"
	Failed    Outcome = "failed"
	Unchecked Outcome = "skipped"
)

// Item is one statement about a system. Its message may quote a field's value.
type Item struct {
	Outcome       Outcome
	Message, Next string
}

// All tests whether an agent with this configuration could sync with each system and hub node. It
// verifies addresses, certificates, credentials, permissions, fields, clocks and pacts. The last results
// are for the connections without a binding. All changes nothing and takes at most 30 seconds, or longer with many systems.
func All(ctx context.Context, c *spec.Config) []Result {
	ctx, cancel := context.WithTimeout(ctx, timeoutFor(c))
	defer cancel()
	var others []func() Result
	for _, h := range c.Hubs() {
		for _, address := range h.Addresses {
			others = append(others, func() Result { return checkNode(ctx, c, h, address) })
		}
	}
	for _, conn := range c.UnboundConnections() {
		others = append(others, func() Result { return Connection(ctx, conn) })
	}
	return checkSystems(ctx, c, others)
}

// timeoutFor allows for the tables of a database, which wait for a few connections.
func timeoutFor(c *spec.Config) time.Duration {
	return max(Timeout, time.Duration(len(c.Systems))*Timeout/100)
}

// Systems is like [All], but returns only the result of each of c.Systems, in their order.
func Systems(ctx context.Context, c *spec.Config) []Result {
	ctx, cancel := context.WithTimeout(ctx, timeoutFor(c))
	defer cancel()
	return checkSystems(ctx, c, nil)
}

// maxChecksPerConnection keeps the calls for hundreds of tables from timing out while they wait for a database connection.
const maxChecksPerConnection = 8

// checkSystems returns the results of the systems, and then those of others. All run concurrently.
func checkSystems(ctx context.Context, c *spec.Config, others []func() Result) []Result {
	out := make([]Result, len(c.Systems)+len(others))
	var all sync.WaitGroup
	slots := map[string]chan struct{}{} // by connection
	for i := range c.Systems {
		s := &c.Systems[i]
		if slots[s.Connection] == nil {
			slots[s.Connection] = make(chan struct{}, maxChecksPerConnection)
		}
		slot := slots[s.Connection]
		all.Go(func() {
			slot <- struct{}{}
			defer func() { <-slot }()
			out[i] = checkSystem(ctx, c, s)
		})
	}
	for i, check := range others {
		all.Go(func() { out[len(c.Systems)+i] = check() })
	}
	all.Wait()
	checkTables(ctx, c, out)
	for _, p := range c.Pacts {
		checkOwnRanges(ctx, c, p, out)
	}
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
	out.addError(err)
	return out
}

// Warner is an object that can find settings that are valid but probably wrong.
type Warner interface {
	// Warnings returns one line for each such setting, without field values. It changes nothing.
	Warnings(ctx context.Context) ([]string, error)
}

// writeWarner is like Warner, for what concerns only a binding that writes.
type writeWarner interface {
	WriteWarnings(ctx context.Context) ([]string, error)
}

// load returns s, or a copy with the object that takes the place of a deferred one.
func load(ctx context.Context, s *spec.System) (*spec.System, error) {
	if !s.IsDeferred() {
		return s, nil
	}
	loaded := *s
	var err error
	if loaded.Object, err = connectors.Load(ctx, s.Object); err != nil {
		return nil, err
	}
	return &loaded, loaded.CheckObject()
}

// checkSystem continues after a failure as long as the system responds, so that one run shows all problems.
func checkSystem(ctx context.Context, c *spec.Config, s *spec.System) Result {
	out := Result{Subject: "system " + s.Name}
	s, err := load(ctx, s)
	if err != nil {
		out.addError(err)
		return out
	}
	out.Message = "reachable"
	checker, called := s.Object.(connectors.Checker)
	if called {
		out.addError(recording.Check(ctx, checker))
	}
	var listErr error
	if source, ok := s.Object.(connectors.Source); ok {
		var page connectors.Page
		page, listErr = recording.Source(source).Scan(ctx, connectors.Query{Limit: 1, KeysOnly: true})
		if out.Err == nil && listErr != nil {
			out.addError(listErr)
		} else if out.Err == nil && len(page.Items) == 0 && !page.More {
			out.Message += ", has no records in this scope"
		}
	} else if called {
		listErr = out.Err
	} else {
		out.Message = "was not called, because it cannot be tested without a write"
	}
	switch {
	case s.Binding == nil:
		if out.Err == nil {
			out.Message += "; its binding was not checked"
		}
		out.Notes = append(out.Notes, spec.DescribeWait(s.Header, c.Pact(s.Header.Pact())))
	case listErr != nil && connectors.ClassOf(listErr) != connectors.ClassDenied:
		out.Sample = []Item{{Unchecked, "the permissions and the binding were not checked", "fix the connection first"}}
	default:
		checkWrites(ctx, c, s, &out)
		checkBinding(ctx, c, s, listErr == nil, &out)
		checkClock(s, &out)
	}
	out.OK = out.Err == nil && len(yamlfile.Errors(out.Findings)) == 0
	return out
}

// checkBinding compares a system's binding with its fields and, if it is listable, with some of its records.
func checkBinding(ctx context.Context, c *spec.Config, s *spec.System, listable bool, out *Result) {
	var others []*binding.Binding
	for i := range c.Systems {
		if b := c.Systems[i].Binding; b != nil {
			others = append(others, b)
		}
	}
	_, out.Findings = s.Binding.Targets(others)
	out.Findings = append(out.Findings, s.Binding.Warnings()...)
	out.Notes = slices.Concat(notesLimitations(s), capabilityNotes(c.Site, s))
	if fields := unguardedFields(s); len(fields) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("the system has neither conditional writes nor a history for %s: "+
			"an edit that a user saves within about one round trip before the agent writes the same field is lost", strings.Join(fields, ", ")))
	}
	var schema connectors.Schema
	if d, ok := s.Object.(connectors.Discoverer); ok {
		var err error
		if schema, err = recording.Discover(ctx, d); err != nil {
			out.addError(err)
			return
		}
		out.Findings = slices.Concat(out.Findings, s.Binding.Checks().CheckSchema(schema), s.Binding.Checks().CheckWrites(s.Capabilities()))
		if out.Err == nil {
			out.Message += fmt.Sprintf(", has %d fields", len(schema.Fields))
		}
	}
	if w, ok := s.Object.(Warner); ok {
		warnings, err := w.Warnings(ctx)
		out.addError(err)
		out.Warnings = append(out.Warnings, warnings...)
	}
	if listable {
		checkSample(ctx, c, s, schema, out)
	}
}

func checkClock(s *spec.System, out *Result) {
	if clock, ok := s.Object.(connectors.Clocked); ok {
		if ahead, known := clock.ClockOffset(); known {
			out.ClockAhead = &ahead
		}
	}
}

// checkWrites verifies that the account may make the writes that a system's binding needs. It
// writes nothing.
func checkWrites(ctx context.Context, c *spec.Config, s *spec.System, out *Result) {
	needs := needsOf(c, s)
	if len(needs.Fields) == 0 && len(needs.Collections) == 0 && !needs.Deletes && !needs.Links {
		return
	}
	if w, ok := s.Object.(writeWarner); ok {
		warnings, err := w.WriteWarnings(ctx)
		out.addError(err)
		out.Warnings = append(out.Warnings, warnings...)
	}
	result := connectors.WriteCheck{Unchecked: "the permissions to write, because only a write reveals them"}
	if checker, ok := s.Object.(connectors.WriteChecker); ok {
		result = checker.CheckWrites(ctx, needs)
	}
	out.addError(result.Err)
	if result.Unchecked != "" {
		out.Access = append(out.Access, Item{Unchecked, "not checked: " + result.Unchecked, trialAdvice(s)})
	} else if result.Err == nil {
		out.Access = append(out.Access, Item{Outcome: Passed, Message: "the account has the permissions for the binding's writes"})
	}
}

// needsOf returns the writes that a system's binding makes.
func needsOf(c *spec.Config, s *spec.System) (needs connectors.Needs) {
	b := s.Binding
	for _, f := range b.Fields() {
		if b.Receives(f) {
			needs.Fields = append(needs.Fields, b.Locals(f)...)
		}
	}
	needs.CreateMissing = binding.CreateMissing(b)
	if needs.Creates = len(needs.Fields) > 0 && binding.CreatesRecords(b); needs.Creates {
		needs.Fields = append(needs.Fields, slices.Sorted(maps.Keys(b.OnCreate()))...)
	}
	needs.Fields = append(needs.Fields, slices.Sorted(maps.Keys(b.OnDelete().Set))...)
	for _, r := range b.CollectionRules() {
		if r.Receives() && s.Capabilities().Collections[r.Local].Add {
			needs.Collections = append(needs.Collections, r.Local)
		}
	}
	settings := b.Notes()
	_, native := s.Object.(connectors.Linker)
	needs.Links = settings.Links && settings.LinkField == "" && native
	if settings.LinkField != "" {
		needs.Fields = append(needs.Fields, settings.LinkField)
	}
	writesNotes := settings.Edits || len(binding.OnChange(b)) > 0 || settings.Links && settings.LinkField == "" && !native
	if writesNotes && notes.CanComment(s.Capabilities(), settings) && !needs.Adds(connectors.Comments) {
		needs.Collections = append(needs.Collections, connectors.Comments)
	}
	needs.Deletes = b.OnDelete().Delete && slices.ContainsFunc(c.Pacts, func(p *pact.Pact) bool {
		return p.Name == b.Pact() && slices.ContainsFunc(p.Members, func(site crdt.Site) bool { return site != c.Site && p.MayDelete(site) })
	})
	return needs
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
	if binding.CreatesRecords(s.Binding) && !s.Capabilities().Correlation {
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

// addError records err unless it is nil or repeats an earlier one.
func (out *Result) addError(err error) {
	switch {
	case err == nil:
	case out.Err == nil:
		out.Err, out.Message, out.Next = err, err.Error(), adviceFor(err)
	case err.Error() != out.Message && !slices.ContainsFunc(out.Access, func(i Item) bool { return i.Message == err.Error() }):
		out.Access = append(out.Access, Item{Failed, err.Error(), adviceFor(err)})
	}
}

// adviceFor returns the next step after a connector's error, or "".
func adviceFor(err error) string {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return ""
	}
	return cmp.Or(e.Hint, map[connectors.Class]string{
		connectors.ClassUnavailable:     "check the URL and the network, and that the system is running",
		connectors.ClassDenied:          "give the account the permissions to read and write in this scope",
		connectors.ClassUnauthenticated: "check the connection's auth settings and the content of its secret file",
		connectors.ClassThrottled:       "wait, or lower the connection's rate in the agent's configuration",
		connectors.ClassNotFound:        "check system.scope in the binding; it does not exist, or the account cannot see it",
		connectors.ClassInvalid:         "check system.scope in the binding, and the connection's options in the agent's file",
		connectors.ClassMalformed:       "check that the URL points to the API, and not to a login page or proxy",
	}[e.Class])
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
