// Package check tests whether an agent could sync with its systems and hubs. Only [Trial] writes, and needs a running agent.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/..., keys/..., service and spec.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/driver/notes"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// timeout limits the duration of [All].
const timeout = 30 * time.Second

// maxClockSkew is the largest clock difference that is not reported.
const maxClockSkew = time.Minute

// The values of adminv1.Problem.Check, in the order in which they are reported for one subject.
const (
	clockCheck   = "clock"
	pactCheck    = "pact"
	accessCheck  = "creds"
	bindingCheck = "binding"
)

// A report collects the results for one system, hub node or connection. Their messages may quote a field's value.
type report struct {
	subject string
	owner   string // who must grant access to it
	// The first result says whether the subject is reachable. It is that of err, if that is set.
	results []*adminv1.Problem
	err     error
}

func newReport(subject, owner string) *report {
	r := &report{subject: subject, owner: owner}
	r.add(accessCheck, result(problem.Passed, "reachable", ""))
	return r
}

func result(severity adminv1.Problem_Severity, message, remedy string) *adminv1.Problem {
	return &adminv1.Problem{Severity: severity, Message: message, Remedy: remedy}
}

func (r *report) add(check string, results ...*adminv1.Problem) {
	for _, p := range results {
		p.Subject, p.Check = r.subject, check
		if check == accessCheck && p.Severity >= problem.Warning {
			p.Party = r.owner
		}
		r.results = append(r.results, p)
	}
}

// remark adds results about the binding that have no remedy.
func (r *report) remark(severity adminv1.Problem_Severity, messages ...string) {
	for _, message := range messages {
		r.add(bindingCheck, result(severity, message, ""))
	}
}

// replaceFirst changes the result about reaching the subject.
func (r *report) replaceFirst(p *adminv1.Problem) {
	r.add(accessCheck, p)
	r.results[0], r.results = p, r.results[:len(r.results)-1]
}

// addError records err unless it is nil or repeats an earlier one.
func (r *report) addError(err error) {
	if err == nil {
		return
	}
	p := result(problem.Critical, err.Error(), adviceFor(err))
	p.Phrase = phrase.Format("%s", describeError(err))
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassInvalid && e.Field != "" && e.Hint != "" && e.Err == nil {
		p.Message, p.Phrase = e.Field+": "+e.Message, nil // a step of the preparation is missing, so the failed call does not matter
	}
	if isThrottled(err) {
		p = result(problem.Warning, "some checks were left out, because the system limits the number of requests", "the sync keeps to that limit; to check again, wait a minute")
	}
	if r.err == nil {
		r.err = err
		r.replaceFirst(p)
	} else if !lists.ContainsBy(r.results, (*adminv1.Problem).GetMessage, p.Message) {
		r.add(accessCheck, p)
	}
}

func isThrottled(err error) bool { return connectors.ClassOf(err) == connectors.ClassThrottled }

// canSync reports whether the agent can sync with the subject.
func (r *report) canSync() bool { return r.err == nil && problem.Worst(r.results) < problem.Critical }

// addClock reports how far the subject's clock is ahead of the local one. ahead is nil if that is unknown.
func (r *report) addClock(ahead *time.Duration) {
	var p *adminv1.Problem
	switch {
	case ahead == nil && isThrottled(r.err):
		return
	case ahead == nil && !r.canSync():
		p = result(problem.Skipped, "did not report its time", "fix the access to the system first")
	case ahead == nil:
		p = result(problem.Skipped, "does not report its time", "check that the system's server uses NTP")
		p.Party = r.owner
	case ahead.Abs() <= maxClockSkew:
		p = result(problem.Passed, fmt.Sprintf("differs by %s", ahead.Abs().Round(time.Millisecond)), "")
	case r.owner == problem.HubOperator:
		p = result(problem.Critical, fmt.Sprintf("differs by %s; the hub rejects edits with timestamps in its future", ahead.Abs().Round(time.Second)), "enable NTP on this machine")
	default:
		p = result(problem.Warning, fmt.Sprintf("its clock differs by %s; edit times are adjusted accordingly", ahead.Abs().Round(time.Second)), "enable NTP on the system's server")
		p.Party = r.owner
	}
	r.add(clockCheck, p)
}

// resultsOf returns the results of all reports, by subject and check.
func resultsOf(reports []*report) (all []*adminv1.Problem) {
	order := []string{clockCheck, pactCheck, accessCheck, bindingCheck}
	for _, r := range reports {
		slices.SortStableFunc(r.results, func(a, b *adminv1.Problem) int { return slices.Index(order, a.Check) - slices.Index(order, b.Check) })
		all = append(all, r.results...)
	}
	return all
}

// All tests whether an agent with this configuration could sync with each system and hub node. It
// verifies addresses, certificates, credentials, permissions, fields, clocks and pacts. The subjects are such as
// "system tracker", "hub a.example:7443", and "connection desk" for one without a binding. All changes nothing and takes at most 30 seconds, or longer with many systems.
func All(ctx context.Context, c *spec.Config) []*adminv1.Problem {
	ctx, cancel := context.WithTimeout(ctx, timeoutFor(c))
	defer cancel()
	var others []func() *report
	for _, h := range c.Hubs() {
		for _, address := range h.Addresses {
			others = append(others, func() *report { return checkNode(ctx, c, h, address) })
		}
	}
	for _, conn := range c.UnboundConnections() {
		others = append(others, func() *report { return checkConnection(ctx, conn) })
	}
	reports := checkSystems(ctx, c, "system ", others)
	checkKeptLogs(ctx, c, reports)
	return resultsOf(reports)
}

// timeoutFor allows for the tables of a database, which wait for a few connections.
func timeoutFor(c *spec.Config) time.Duration {
	return max(timeout, time.Duration(len(c.Systems))*timeout/100)
}

// Systems is like [All], but returns only the results about c.Systems, whose names are the subjects. A clock is
// reported only if it is wrong.
func Systems(ctx context.Context, c *spec.Config) []*adminv1.Problem {
	ctx, cancel := context.WithTimeout(ctx, timeoutFor(c))
	defer cancel()
	return slices.DeleteFunc(resultsOf(checkSystems(ctx, c, "", nil)), func(p *adminv1.Problem) bool { return p.Check == clockCheck && p.Severity < problem.Warning })
}

// maxChecksPerConnection keeps the calls for hundreds of tables from timing out while they wait for a database connection.
const maxChecksPerConnection = 8

// checkSystems returns the reports of the systems, whose subjects start with prefix, and then those of others. All run concurrently.
func checkSystems(ctx context.Context, c *spec.Config, prefix string, others []func() *report) []*report {
	ctx = sqlkit.WithMemo(ctx)
	out := make([]*report, len(c.Systems)+len(others))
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
			out[i] = newReport(prefix+s.Name, problem.SystemAdmin)
			out[i].addClock(checkSystem(ctx, c, s, out[i]))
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

// Connection checks a connection by itself if its connector can, and otherwise with the default scope, if there is one. It
// returns the connector's error, and reports whether nothing was tested.
func Connection(ctx context.Context, conn spec.Connection) (skipped bool, err error) {
	r := checkConnection(ctx, conn)
	return r.results[0].Severity == problem.Skipped, r.err
}

func checkConnection(ctx context.Context, conn spec.Connection) *report {
	out := newReport("connection "+conn.Name, problem.SystemAdmin)
	checker, direct := conn.Connection.(connectors.Checker)
	if !direct && conn.Connection != nil {
		if object, err := conn.Connection.Object(connectors.ObjectConfig{Name: conn.Name}); err == nil {
			checker, _ = object.(connectors.Checker)
		}
	}
	const later = "check again once a sync uses it"
	if checker == nil {
		out.replaceFirst(result(problem.Skipped, "was not checked, because that needs the project or table of a sync", later))
		return out
	}
	switch err := checker.Check(ctx); {
	case err == nil:
		out.results[0].Message += ", accepts the credentials; no sync uses it yet"
	case !direct && slices.Contains([]connectors.Class{connectors.ClassDenied, connectors.ClassNotFound, connectors.ClassInvalid}, connectors.ClassOf(err)):
		// The binding may select a scope that the account can use.
		out.replaceFirst(result(problem.Skipped, "was not checked, because no sync uses it and its default records cannot be read: "+err.Error(), later))
	default:
		out.addError(err)
	}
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

// checkSystem continues after a failure as long as the system responds, so that one run shows all problems. It returns how far
// the system's clock is ahead, or nil.
func checkSystem(ctx context.Context, c *spec.Config, s *spec.System, out *report) *time.Duration {
	s, err := load(ctx, s)
	if err != nil {
		out.addError(err)
		return nil
	}
	checker, called := s.Object.(connectors.Checker)
	if called {
		out.addError(recording.Check(ctx, checker))
	}
	var listErr error
	if source, ok := s.Object.(connectors.Source); ok {
		var page connectors.Page
		page, listErr = recording.Source(source).Scan(ctx, connectors.Query{Limit: 1, KeysOnly: true})
		if listErr != nil && (out.err == nil || isThrottled(out.err)) {
			out.addError(listErr)
		} else if out.err == nil && len(page.Items) == 0 && !page.More {
			out.results[0].Message += ", has no such records yet"
		}
	} else if called {
		listErr = out.err
	} else {
		out.results[0].Message = "was not called, because it cannot be tested without a write"
	}
	switch {
	case s.Binding == nil:
		if out.err == nil {
			out.results[0].Message += "; its rules were not checked"
		}
		out.remark(problem.Info, spec.DescribeWait(s.Header, c.Pact(s.Header.Pact())))
	case isThrottled(listErr):
	case listErr != nil && connectors.ClassOf(listErr) != connectors.ClassDenied:
		out.add(bindingCheck, result(problem.Skipped, "the permissions and the rules were not checked", "fix the access to the system first"))
	default:
		checkWrites(ctx, c, s, out)
		checkBinding(ctx, c, s, listErr == nil, out)
		if clock, ok := s.Object.(connectors.Clocked); ok {
			if ahead, known := clock.ClockOffset(); known {
				return &ahead
			}
		}
	}
	return nil
}

// checkBinding compares a system's binding with its fields and, if it is listable, with some of its records.
func checkBinding(ctx context.Context, c *spec.Config, s *spec.System, listable bool, out *report) {
	var others []*binding.Binding
	for i := range c.Systems {
		if b := c.Systems[i].Binding; b != nil {
			others = append(others, b)
		}
	}
	_, findings := s.Binding.Targets(others)
	out.add(bindingCheck, problem.InFiles(append(findings, s.Binding.Checks().Warnings()...))...)
	out.remark(problem.Info, slices.Concat(notesLimitations(s), capabilityNotes(c.Site, s))...)
	if fields := unguardedFields(s); len(fields) > 0 {
		out.remark(problem.Info, fmt.Sprintf("the system has neither conditional writes nor a history for %s: "+
			"an edit that a user saves within about one round trip before Entente writes the same field is lost", strings.Join(fields, ", ")))
	}
	var schema connectors.Schema
	if d, ok := s.Object.(connectors.Discoverer); ok {
		var err error
		if schema, err = recording.Discover(ctx, d); err != nil {
			out.addError(err)
			return
		}
		names, err := c.StoredNames(s)
		out.addError(err)
		names.AddTo(&schema)
		out.add(bindingCheck, problem.InFiles(slices.Concat(s.Binding.Checks().CheckSchema(schema), s.Binding.Checks().CheckWrites(s.Capabilities())))...)
		if out.err == nil {
			out.results[0].Message += fmt.Sprintf(", has %d fields", len(schema.Fields))
		}
	}
	if w, ok := s.Object.(Warner); ok {
		warnings, err := w.Warnings(ctx)
		out.addError(err)
		out.remark(problem.Warning, warnings...)
	}
	if listable {
		checkSample(ctx, c, s, schema, out)
	}
}

// checkWrites verifies that the account may make the writes that a system's binding needs. It
// writes nothing.
func checkWrites(ctx context.Context, c *spec.Config, s *spec.System, out *report) {
	needs := needsOf(c, s)
	if len(needs.Fields) == 0 && len(needs.Collections) == 0 && !needs.Deletes && !needs.Links {
		return
	}
	if w, ok := s.Object.(writeWarner); ok {
		warnings, err := w.WriteWarnings(ctx)
		out.addError(err)
		out.remark(problem.Warning, warnings...)
	}
	var err error
	unchecked := "the permissions to write, because only a write reveals them"
	if checker, ok := s.Object.(connectors.WriteChecker); ok {
		unchecked, err = checker.CheckWrites(ctx, needs)
	}
	out.addError(err)
	if unchecked != "" {
		out.add(accessCheck, withTrialAdvice(result(problem.Skipped, "not checked: "+unchecked, ""), s))
	} else if err == nil {
		out.add(accessCheck, result(problem.Passed, "the account has the permissions for the sync's writes", ""))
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
		needs.Fields = append(needs.Fields, lists.SortedKeys(b.OnCreate())...)
	}
	needs.Fields = append(needs.Fields, lists.SortedKeys(b.OnDelete().Set)...)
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
	if writesNotes && binding.TakesNotes(s.Capabilities(), settings) && !needs.Adds(connectors.Comments) {
		needs.Collections = append(needs.Collections, connectors.Comments)
	}
	needs.Deletes = b.OnDelete().Delete && slices.ContainsFunc(c.Pacts, func(p *pact.Pact) bool {
		// The only member of a pact has the other systems itself.
		return p.Name == b.Pact() && slices.ContainsFunc(p.Members, func(site crdt.Site) bool { return (site != c.Site || len(p.Members) == 1) && p.MayDelete(site) })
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
	return lists.SortedSet(fields)
}

// capabilityNotes describes the risks that follow from capabilities that a system lacks.
func capabilityNotes(site crdt.Site, s *spec.System) []string {
	var out []string
	if binding.CreatesRecords(s.Binding) && !s.Capabilities().Correlation {
		out = append(out, "the system cannot store a correlation key, so use an account that only the installation of "+string(site)+" uses")
	}
	if _, checks := s.Object.(connectors.AbsenceChecker); !checks && !s.Capabilities().DeleteEvidence {
		out = append(out, "the system does not report deletions, so a missing record opens an inbox item and is never deleted on other sides")
	}
	for _, r := range s.Binding.CollectionRules() {
		if notice := r.UnstoredNotice(s.Capabilities()); notice != "" {
			out = append(out, notice)
		}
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

// adviceFor returns the next step after a connector's error, or "".
func adviceFor(err error) string {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return ""
	}
	return cmp.Or(e.Hint, map[connectors.Class]string{
		connectors.ClassUnavailable:     "check the URL and the network, and that the system is running",
		connectors.ClassDenied:          "give the account the permissions to read and write these records",
		connectors.ClassUnauthenticated: "check the account, and its password or token",
		connectors.ClassThrottled:       "wait, or have Entente call the system less often",
		connectors.ClassNotFound:        "check the chosen project, queue or table; it does not exist, or the account cannot see it",
		connectors.ClassInvalid:         "check the chosen project, queue or table, and the system's settings",
		connectors.ClassMalformed:       "check that the URL points to the API, and not to a login page or proxy",
	}[e.Class])
}

// notesLimitations returns a remark if the binding asks for notes that the system cannot show.
func notesLimitations(s *spec.System) []string {
	settings := s.Binding.Notes()
	_, writable := s.Object.(notes.Object)
	if !writable || binding.TakesNotes(s.Capabilities(), settings) || !s.Object.Capabilities().Collections[connectors.Comments].Add {
		return nil
	}
	const advice = "; the system has no internal comments, and the rules allow no public notes"
	_, native := s.Object.(connectors.Linker)
	switch {
	case settings.Links && !native && settings.LinkField == "":
		return []string{"users see no partner links and no notes about lost or waiting edits" + advice}
	case settings.Edits:
		return []string{"users see no notes about lost or waiting edits" + advice}
	}
	return nil
}
