package agent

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
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// checkMax bounds Check.
const checkMax = 30 * time.Second

// ClockSkewMax is beyond what a clock is worth a word.
const ClockSkewMax = time.Minute

// Checked is what Check found out about one system or one node of the hub.
type Checked struct {
	What    string   `json:"what"`            // "system tracker", "hub a.example:7443"
	OK      bool     `json:"ok"`              // it can be worked with
	Message string   `json:"message"`         // for people, one line
	Next    string   `json:"next,omitempty"`  // what to do if it is not OK
	Notes   []string `json:"notes,omitempty"` // what to know though it works
	// Warnings are settings that have no effect until somebody acts.
	Warnings []string `json:"warnings,omitempty"`
	// Findings compare the binding with the fields that the system has now.
	Findings []binding.Finding `json:"findings,omitempty"`
	// ClockAhead is how far its clock is ahead of ours, nil if it did not tell.
	ClockAhead *time.Duration `json:"clockAheadNanos,omitempty"`
	// Schema is what the system said of its fields; nil if it says nothing.
	Schema *connectors.Schema `json:"-"`
}

// Check asks every system and every node of the hub whether an agent with this
// configuration could work with them: addresses, certificates, accounts, rights to
// read, fields, clocks, pacts. It changes nothing anywhere, and takes 30 s at most.
func Check(ctx context.Context, c *Config) []Checked {
	ctx, cancel := context.WithTimeout(ctx, checkMax)
	defer cancel()
	out := make([]Checked, len(c.Systems)+len(c.Hub))
	var all sync.WaitGroup
	for i := range c.Systems {
		all.Go(func() { out[i] = checkSystem(ctx, c, &c.Systems[i]) })
	}
	for i, address := range c.Hub {
		all.Go(func() { out[len(c.Systems)+i] = checkNode(ctx, c, address) })
	}
	all.Wait()
	return out
}

func checkSystem(ctx context.Context, c *Config, s *System) Checked {
	out := Checked{What: "system " + s.Name}
	if checker, ok := s.Object.(connectors.Checker); ok {
		if err := checker.Check(ctx); err != nil {
			return out.failed(err)
		}
	}
	if err := checkWrites(ctx, c, s); err != nil {
		return out.failed(err)
	}
	out.Notes = append(out.Notes, checkNotes(s)...)
	said := []string{"answers"}
	if source, ok := s.Object.(connectors.Source); ok {
		page, err := source.Scan(ctx, connectors.Query{Limit: 1, KeysOnly: true})
		if err != nil {
			return out.failed(err)
		}
		if len(page.Items) == 0 && !page.More {
			said = append(said, "shows no record in this scope")
		}
	} else if _, called := s.Object.(connectors.Checker); !called {
		said = []string{"was not called, because it cannot be tested without a write"}
	}
	if d, ok := s.Object.(connectors.Discoverer); ok {
		schema, err := d.Discover(ctx)
		if err != nil {
			return out.failed(err)
		}
		out.Schema, out.Findings = &schema, append(s.Binding.CheckSchema(schema), s.Binding.CheckWrites(s.capabilities())...)
		said = append(said, fmt.Sprintf("has %d fields", len(schema.Fields)))
	}
	out.OK, out.Message = len(yamlfile.Errors(out.Findings)) == 0, strings.Join(said, ", ")
	if !out.OK {
		out.Next = "mend the binding where it is named"
	}
	if clock, ok := s.Object.(connectors.Clocked); ok {
		if ahead, known := clock.ClockOffset(); known {
			out.ClockAhead = &ahead
			if ahead.Abs() > ClockSkewMax {
				out.Notes = append(out.Notes, fmt.Sprintf("its clock is %s off ours; edit times are corrected by that", ahead.Round(time.Second)))
			}
		}
	}
	if fields := unguardedFields(s); len(fields) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("the system has neither conditional writes nor a history for %s: "+
			"an edit that a user saves within about one round trip before the agent writes the same field is lost", strings.Join(fields, ", ")))
	}
	out.Notes = append(out.Notes, unsafe(c.Site, s)...)
	return out
}

// checkWrites verifies the permissions for the writes that a system's binding makes.
func checkWrites(ctx context.Context, c *Config, s *System) error {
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
	if len(fields) > 0 {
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
func unguardedFields(s *System) (fields []string) {
	caps := s.capabilities()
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

// unsafe names what nobody can do about in a system with so few abilities
// (SEMANTICS rules 5 and 6).
func unsafe(site crdt.Site, s *System) []string {
	var out []string
	if !s.capabilities().Correlation {
		out = append(out, "its records carry no key of ours: use an account that only the agent of "+string(site)+" works with")
	}
	if !s.capabilities().DeleteEvidence {
		out = append(out, "it shows no deletions: a deleted record is reported, and never deleted elsewhere")
	}
	return out
}

// failed says why a system cannot be worked with, and who can change that.
func (out Checked) failed(err error) Checked {
	out.Message = err.Error()
	var e *connectors.Error
	if !errors.As(err, &e) {
		return out
	}
	out.Next = cmp.Or(e.Hint, map[connectors.Class]string{
		connectors.ClassUnavailable:     "look at the address, the network, and whether the system runs",
		connectors.ClassDenied:          "give the account the permissions to read and write in this scope",
		connectors.ClassUnauthenticated: "check the connection's auth settings and the content of its secret file",
		connectors.ClassThrottled:       "wait, or lower the system's rate in the agent's file",
		connectors.ClassNotFound:        "look at the scope in the binding: the system does not know it, or hides it from the account",
		connectors.ClassInvalid:         "check system.scope in the binding, and the connection's options in the agent's file",
		connectors.ClassMalformed:       "look whether the address is the one of the API, and not of a login page or a proxy",
	}[e.Class])
	return out
}

// checkNode greets a node of the hub as this agent would, without an incarnation:
// that begins nothing.
func checkNode(ctx context.Context, c *Config, address string) Checked {
	out := Checked{What: "hub " + address}
	conn, err := c.Dial(address)
	if err != nil {
		out.Message, out.Next = err.Error(), "look at the address"
		return out
	}
	defer conn.Close()
	hello := wire.HandshakeRequest{Software: c.Software}
	for _, p := range c.Pacts {
		hello.Pacts = append(hello.Pacts, p.Name)
	}
	welcome, err := wire.NewClient(conn).Handshake(ctx, hello)
	if err != nil {
		out.Message, out.Next = err.Error(), handshakeHint(err)
		return out
	}
	out.OK, out.Message = true, fmt.Sprintf("answers, protocol %d", cmp.Or(welcome.Protocol, wire.Protocol))
	ahead := time.UnixMilli(welcome.TimeMillis).Sub(c.now())
	out.ClockAhead = &ahead
	if ahead.Abs() > ClockSkewMax {
		out.Notes = append(out.Notes, fmt.Sprintf("its clock is %s off ours: set ours by NTP", ahead.Round(time.Second)))
	}
	var problems, hints []string
	for _, p := range welcome.Pacts {
		if p.Refused != "" {
			problems = append(problems, fmt.Sprintf("pact %s: %s (%s)", p.Pact, wire.Describe(p.Refused).Text, p.Refused))
			hints = append(hints, pactHint(c.Site, p.Refused))
		} else if err := c.checkDocument(p); err != nil {
			problems = append(problems, err.Error())
			hints = append(hints, pactHint(c.Site, wire.ReasonPactVersion))
		}
	}
	if len(problems) > 0 {
		out.OK, out.Message = false, "answers, but "+strings.Join(problems, "; ")
		out.Next = strings.Join(slices.Compact(hints), "; ")
	}
	if slices.ContainsFunc(c.Connections, func(conn Connection) bool { return conn.Webhook != nil && conn.Webhook.Relay }) {
		if err := wire.ProbeWebhookRelay(ctx, conn); err != nil {
			out.Warnings = append(out.Warnings, fmt.Sprintf("a connection has webhook.relay, but its changes are found only by polling: %v", err))
		}
	}
	return out
}

// handshakeHint returns the next step after a failed handshake with a hub node.
func handshakeHint(err error) string {
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Reason != wire.ReasonHubUnreachable {
		return "try again; if the problem persists, ask the hub's operator to run entente hub members, and see entente explain " + string(e.Reason)
	}
	return "check that the node is running and reachable, and that this hub issued the agent's certificate; entente doctor tests each step"
}

// pactHint returns the next step when the hub does not serve a pact as this site has it.
func pactHint(site crdt.Site, reason wire.Reason) string {
	const activation = " once it is in the hub's configuration, or the agents of all members have been started with it"
	switch reason {
	case wire.ReasonPactNotMember:
		return "ask the hub's operator and the other members to add site " + string(site) + " to the pact, or remove the pact and its bindings from this agent"
	case wire.ReasonPactUnknown:
		return "check the pact's name; a new pact becomes active" + activation
	}
	return "use the same pact file as the hub; a new version becomes active" + activation
}

func (c *Config) now() time.Time {
	if c.Now != nil {
		return c.Now()
	}
	return time.Now()
}
