package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// pair is two simulators of one vendor, and the hub and the agents that sync them.
type pair struct {
	*report.Step   // set by run
	source, target *system
	rig            *rig.Rig // set by run
}

func (p *pair) sides() [2]*system { return [2]*system{p.source, p.target} }

// run calls measure while the agents run with the given settings.
func (p *pair) run(ctx context.Context, systems [2]rig.System, measure func()) error {
	ctx, cancel := context.WithTimeout(ctx, maxRunTime)
	defer cancel()
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	return new(report.Run).Try(ctx, func(t *report.Step) {
		running, err := rig.Start(ctx, t.TempDir(), log, systems)
		t.Must(err)
		t.Cleanup(running.Close)
		p.Step, p.rig = t, running
		measure()
	})
}

// await calls check until it succeeds, and fails the step when its time is up.
func (p *pair) await(check func() error) { p.Must(rig.Await(p, check)) }

func (p *pair) close() {
	for _, s := range p.sides() {
		s.Close()
		s.http.Close()
	}
}

// system is one simulator behind an HTTP server.
type system struct {
	*simkit.Server
	http *httptest.Server
	// offset is how far the simulator's clock is ahead, in nanoseconds.
	offset atomic.Int64
}

func newSystem(d simkit.Definition, config simkit.Config) *system {
	s := &system{}
	config.Now = s.now
	s.Server = simkit.New(d, config)
	s.http = httptest.NewServer(s.Server)
	return s
}

// now is the simulator's clock. It skips whole seconds. Jira Data Center's connector takes such a time for
// a rounded one, and reads the issue at every poll for two seconds, which pollUntilQuiet would multiply.
func (s *system) now() time.Time {
	now := time.Now().Add(time.Duration(s.offset.Load()))
	if now.UnixMilli()%1000 == 0 {
		return now.Add(time.Millisecond)
	}
	return now
}

// config returns the settings of an agent that polls only on request.
func (s *system) config() rig.System {
	c := rig.Simulated(s.Definition, s.http.URL, time.Hour)
	c.EditBinding = strings.NewReplacer("links: true", "links: false") // see measureLinks
	return c
}

// calls returns the number of calls since the last reset, and the listings among them.
func (s *system) calls() (all, listings int) {
	counts := s.Counts()
	for _, n := range counts.ByKind {
		all += n
	}
	return all, counts.ByKind[simkit.KindList]
}

// seed creates tickets ten minutes apart, the last one a day ago. Each has three
// comments and two changes in its history.
func (s *system) seed(n int) (keys []connectors.Key, err error) {
	defer s.offset.Store(0)
	s.Use(func(t simkit.Tracker) {
		for i := 0; i < n && err == nil; i++ {
			s.offset.Store(int64(-24*time.Hour - time.Duration(n-i)*10*time.Minute))
			var key connectors.Key
			key, err = seedTicket(t, i)
			keys = append(keys, key)
		}
	})
	return keys, err
}

func seedTicket(t simkit.Tracker, i int) (connectors.Key, error) {
	key, err := t.Create(map[string]string{"title": "Draft", "description": fmt.Sprintf("The export of account %d times out.", i)})
	if err != nil {
		return "", err
	}
	for _, fields := range []map[string]string{{"title": fmt.Sprint("Ticket ", i)}, {"labels": "bug,triage"}} {
		if err := t.Edit(key, fields); err != nil {
			return "", err
		}
	}
	for n := range 3 {
		if err := comment(t, key, fmt.Sprintf("Comment %d on ticket %d.", n, i)); err != nil {
			return "", err
		}
	}
	return key, nil
}

// comment adds a public comment and changes nothing else. In Jira Service Management it is the customer's,
// because a rule changes the status when an agent answers.
func comment(t simkit.Tracker, key connectors.Key, text string) error {
	if portal, ok := t.(simkit.Portal); ok && slices.Contains(t.Choices()["status"], "Waiting for customer") {
		return portal.CommentAsCustomer(key, text)
	}
	return t.Comment(key, text)
}

// content returns one line for each ticket, sorted.
func (s *system) content() (lines []string) {
	for _, ticket := range s.Tickets() {
		f := ticket.Fields
		labels := slices.Sorted(strings.SplitSeq(f["labels"], ","))
		public := slices.DeleteFunc(ticket.Comments, func(c simkit.Comment) bool { return c.Internal })
		lines = append(lines, fmt.Sprintf("%q %q %s %v, %d comments", f["title"], f["description"], f["status"], labels, len(public)))
	}
	slices.Sort(lines)
	return lines
}

// editKind is one kind of user edit to a seeded ticket.
type editKind struct {
	name string
	// field is the name in the ticket pact.
	field string
	apply func(simkit.Tracker, connectors.Key) error
}

func editKinds() []editKind {
	set := func(field, text string) func(simkit.Tracker, connectors.Key) error {
		return func(t simkit.Tracker, key connectors.Key) error { return t.Edit(key, map[string]string{field: text}) }
	}
	return []editKind{
		{"title", "title", set("title", "A new title")},
		{"description", "description", set("description", "A new description.")},
		{"status", "status", func(t simkit.Tracker, key connectors.Key) error {
			return set("status", t.Choices()["status"][1])(t, key)
		}},
		{"label", "labels", set("labels", "bug,triage,urgent")},
		{"comment", "comments", func(t simkit.Tracker, key connectors.Key) error { return comment(t, key, "A new comment.") }},
	}
}
