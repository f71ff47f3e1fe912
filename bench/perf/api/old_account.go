package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// oldAccountSettings describe one measurement with old tickets.
type oldAccountSettings struct {
	tickets int
	// sharedSuffix ends the titles of the old tickets that match the binding from the start.
	sharedSuffix string
	// unlimited turns off the vendor's rate limits and polls often.
	unlimited bool
}

// oldAccount holds the figures of one connector.
type oldAccount struct {
	Connector string `json:"connector"`
	// Seconds is the time from tagging a ticket until the partner has it, and LimitSeconds that of two polls.
	Seconds      float64 `json:"seconds"`
	LimitSeconds float64 `json:"limitSeconds"`
	// Calls counts the source's calls until all old tickets were listed, and the matching ones copied.
	Calls int `json:"calls"`
	// Matching counts the old tickets that match, and NeedlessReads the others that were read.
	Matching      int `json:"matching"`
	NeedlessReads int `json:"needlessReads"`
}

func (r oldAccount) missed() (missed []string) {
	if r.Seconds > r.LimitSeconds {
		missed = append(missed, fmt.Sprintf("%s: a tagged ticket took %.1f s in an old account, want at most %.0f s", r.Connector, r.Seconds, r.LimitSeconds))
	}
	if r.NeedlessReads > 0 {
		missed = append(missed, fmt.Sprintf("%s: %d old tickets were read although they do not match", r.Connector, r.NeedlessReads))
	}
	return missed
}

func writeOldAccounts(t *tabwriter.Writer, tickets int, results []oldAccount) {
	if len(results) == 0 {
		return
	}
	fmt.Fprintf(t, "\n%d old tickets on each side, with the vendor's rate limits. One is tagged after the first poll.\n\n", tickets)
	fmt.Fprintln(t, "\ttag to arrival\ttwo polls\tcalls for the old tickets\tmatching\tothers read")
	for _, r := range results {
		fmt.Fprintf(t, "%s\t%.1f s\t%.0f s\t%d\t%d\t%d\n", r.Connector, r.Seconds, r.LimitSeconds, r.Calls, r.Matching, r.NeedlessReads)
	}
}

// twoPolls returns the time in which a tagged ticket must arrive.
func twoPolls(connector string) time.Duration {
	if connector == "zendesk" { // its export withholds the last minute, and is called at every third poll
		return time.Minute + 2*3*spec.DefaultPoll
	}
	return 2 * spec.DefaultPoll
}

// tagging describes how a ticket is marked for the partner.
type tagging struct {
	title  string // the local field
	labels string // the local field, or "" if the tag goes into the title
}

const tag = "escalate"

// taggings is keyed by the connector.
var taggings = map[string]tagging{
	"azuredevops": {"System.Title", "System.Tags"}, "github": {"title", "labels"}, "hubspot": {"subject", ""},
	"jira": {"summary", "labels"}, "jsm": {"summary", "labels"}, "salesforce": {"Subject", ""},
	"servicedeskplus": {"subject", ""}, "servicenow": {"short_description", ""}, "zendesk": {"subject", "tags"},
}

// match returns the condition for a tagged ticket, or one whose title has the suffix.
func (t tagging) match(suffix string) string {
	tagged := fmt.Sprintf("%q in it[%q]", tag, t.labels)
	if t.labels == "" {
		tagged = fmt.Sprintf("it[%q].startsWith(%q)", t.title, tag)
	}
	return fmt.Sprintf("%s || it[%q].endsWith(%q)", tagged, t.title, suffix)
}

// apply tags a ticket, and returns its title afterward.
func (t tagging) apply(tracker simkit.Tracker, ticket simkit.Ticket) (string, error) {
	title := ticket.Fields["title"]
	if t.labels != "" {
		return title, tracker.Edit(ticket.Key, map[string]string{"labels": tag})
	}
	return tag + " " + title, tracker.Edit(ticket.Key, map[string]string{"title": tag + " " + title})
}

// ticketObject is what every ticket connector's object implements.
type ticketObject interface {
	connectors.Object
	connectors.Source
	connectors.Sink
	connectors.Finder
	connectors.Discoverer
	connectors.Clocked
}

// loggedObject records the keys that an agent reads, and when it has created a ticket.
type loggedObject struct {
	ticketObject
	title string // the name of the field

	read    sync.Map // with keys of type connectors.Key
	created sync.Map // from a title to a time.Time
}

// wrap is a rig.System.Wrap.
func (o *loggedObject) wrap(object connectors.Object) connectors.Object {
	var ok bool
	if o.ticketObject, ok = object.(ticketObject); !ok {
		return nil // which the agent refuses
	}
	return o
}

func (o *loggedObject) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	for _, key := range keys {
		o.read.Store(key, true)
	}
	return o.ticketObject.Read(ctx, keys, sel)
}

func (o *loggedObject) Write(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	results := o.ticketObject.Write(ctx, writes)
	for i, w := range writes {
		if w.Kind == connectors.WriteCreate && results[i].Err == nil {
			o.created.Store(w.Fields[o.title].AsText(), time.Now())
		}
	}
	return results
}

// oldBench syncs two old accounts of one vendor. The target shares nothing.
type oldBench struct {
	oldAccountSettings
	pair
	tagging tagging
	logs    [2]loggedObject // of the source and the target

	// tagged is the oldest open ticket, which a listing of the recent ones reaches last.
	tagged   simkit.Ticket
	matching map[connectors.Key]string // the titles of the tickets that match
}

func (b *oldBench) newSystem(d simkit.Definition, company string) *system {
	config := simkit.Config{OldTickets: b.tickets, Company: company}
	if b.unlimited {
		config.Quota = -1
	} else {
		d.Options = maps.Clone(d.Options)
		delete(d.Options, "export_lag") // Zendesk's export then has its real delay
	}
	return newSystem(d, config)
}

func (b *oldBench) config(s *system, match string) rig.System {
	c := rig.Simulated(s.Definition, s.http.URL, spec.DefaultPoll)
	c.EditBinding, c.Defaults = strings.NewReplacer("\nfields:\n", "\nmatch: '"+match+"'\nfields:\n"), !b.unlimited
	if b.unlimited {
		c.Poll = 50 * time.Millisecond
	}
	return c
}

func measureOldAccount(ctx context.Context, d simkit.Definition, s oldAccountSettings) (r oldAccount, err error) {
	b := &oldBench{oldAccountSettings: s, tagging: taggings[d.Connector]}
	b.source, b.target = b.newSystem(d, "acme"), b.newSystem(d, "globex")
	defer b.close()
	b.source.Use(b.chooseTickets)
	systems := [2]rig.System{b.config(b.source, b.tagging.match(s.sharedSuffix)), b.config(b.target, "false")}
	for i := range systems {
		b.logs[i].title, systems[i].Wrap = b.tagging.title, b.logs[i].wrap
	}
	err = b.run(ctx, systems, func() { r = b.measureAll() })
	return r, err
}

func (b *oldBench) chooseTickets(t simkit.Tracker) {
	tickets := t.Tickets()
	b.matching = map[connectors.Key]string{}
	open := tickets[len(tickets)-1].Fields["status"]
	for _, ticket := range slices.Backward(tickets) {
		if title := ticket.Fields["title"]; strings.HasSuffix(title, b.sharedSuffix) {
			b.matching[ticket.Key] = title
		} else if ticket.Fields["status"] == open {
			b.tagged = ticket
		}
	}
}

func (b *oldBench) measureAll() oldAccount {
	r := oldAccount{Connector: b.source.Definition.Name, LimitSeconds: twoPolls(b.source.Definition.Connector).Seconds(), Matching: len(b.matching)}
	if r.Seconds = b.tagAndWait().Seconds(); !b.unlimited {
		fmt.Fprintf(os.Stderr, "%s: the tagged ticket arrived after %.1f s; listing the rest\n", r.Connector, r.Seconds)
	}
	// At the vendor's rate, listing the rest takes up to half an hour. The restart also interrupts that listing.
	b.source.Use(func(simkit.Tracker) { b.source.Quota = -1 })
	b.rig.Agents[0].Defaults = false
	b.Must(b.rig.Agents[0].Restart())
	b.Phase = "list the old tickets"
	b.await(b.checkComplete)
	r.Calls, _ = b.source.calls()
	for key := range b.logs[0].read.Range {
		if b.matching[key.(connectors.Key)] == "" {
			r.NeedlessReads++
		}
	}
	b.Must(b.compare())
	return r
}

// tagAndWait tags a ticket just after the first poll, and returns the time until the target has its copy.
func (b *oldBench) tagAndWait() time.Duration {
	b.await(func() error {
		status, err := b.rig.Agents[0].Status()
		if err == nil && status.Systems[0].LastPoll == nil {
			return errors.New("the first poll has not finished")
		}
		return err
	})
	var title string
	var err error
	b.Phase = "tag a ticket"
	b.source.Use(func(t simkit.Tracker) { title, err = b.tagging.apply(t, b.tagged) })
	b.Must(err)
	b.matching[b.tagged.Key] = title
	began := time.Now()
	var arrived time.Time
	b.await(func() error {
		at, _ := b.logs[1].created.Load(title)
		if arrived, _ = at.(time.Time); arrived.IsZero() {
			return errors.Join(errors.New("the tagged ticket has not arrived"), b.rig.CheckIdle())
		}
		return nil
	})
	return arrived.Sub(began)
}

func (b *oldBench) checkComplete() error {
	for i, a := range b.rig.Agents {
		status, err := a.Status()
		if err != nil {
			return err
		}
		if s := status.Systems[0]; i == 0 && s.PendingReads > 0 || int(s.Linked) < len(b.matching) {
			return fmt.Errorf("%s: %d of %d tickets are linked, %d reads are pending; last failure: %v",
				status.Site, s.Linked, len(b.matching), s.PendingReads, s.LastFailure)
		}
	}
	return nil
}

// compare verifies that the target has exactly the matching tickets.
func (b *oldBench) compare() error {
	got := simkit.Map(b.target.Tickets()[b.tickets:], func(t simkit.Ticket) string { return t.Fields["title"] })
	slices.Sort(got)
	if want := slices.Sorted(maps.Values(b.matching)); !slices.Equal(got, want) {
		return fmt.Errorf("the target has received %q, want %q", got, want)
	}
	return nil
}
