package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// expectedThread is what the sink must show of one ticket: a message that contains
// title, and one reply for each of replies that contains that text.
type expectedThread struct {
	key     connectors.Key
	title   string
	replies []string
}

// oneWay is a demo of oneWayScenario.
type oneWay struct {
	*Demo
	source, sink *company
}

// oneWayCheck is one check of a oneWay in progress.
type oneWayCheck struct {
	*oneWay
	threads []*expectedThread
}

// check edits tickets as a user, and after each edit waits until the sink shows
// exactly the expected messages. The oneWay must be running.
func (o *oneWay) check(t *testing.T) {
	t.Helper()
	c := &oneWayCheck{oneWay: o}
	for _, seed := range oneWayTickets {
		thread := &expectedThread{key: o.source.titled(seed.fields["title"]).Key, title: seed.fields["title"]}
		if seed.comment != "" && o.source.isPublic(seed.comment) {
			thread.replies = []string{seed.comment}
		}
		c.threads = append(c.threads, thread)
	}
	runSteps(t, c, []step[*oneWayCheck]{
		{"initial sync", (*oneWayCheck).checkInitialSync},
		{"create", (*oneWayCheck).checkCreate},
		{"edits", (*oneWayCheck).checkEdits},
		{"comments", (*oneWayCheck).checkComments},
		{"idle", (*oneWayCheck).checkQuiet},
	})
}

func (o *oneWayCheck) create(title string) (err error) {
	t := &expectedThread{title: title}
	o.threads = append(o.threads, t)
	o.source.server.Use(func(tracker simkit.Tracker) { t.key, err = tracker.Create(fieldMap{"title": title}) })
	return err
}

func (o *oneWayCheck) comment(t *expectedThread, text string) error {
	public, err := o.source.comment(t.key, text)
	if public {
		t.replies = append(t.replies, text)
	}
	return err
}

// edit sets a field, given by the pact's name and value.
func (o *oneWayCheck) edit(t *expectedThread, field, text string) (err error) {
	inWords := func(name string) string { return strings.ToUpper(name[:1]) + name[1:] }
	local := o.source.terms.Local(field, text)
	if o.source.entersCloseNotes(fieldMap{field: local}) {
		t.replies = append(t.replies, servicenowsim.CloseNotes)
	}
	t.replies = append(t.replies, inWords(field)+": "+inWords(text))
	o.source.server.Use(func(tracker simkit.Tracker) {
		err = tracker.Edit(t.key, fieldMap{field: local})
	})
	return err
}

func (o *oneWayCheck) checkInitialSync(ctx context.Context) (string, error) {
	return fmt.Sprintf("%d existing tickets have one message each", len(o.threads)), o.converge(ctx)
}

// loseResponse makes the sink apply its next write but drop the response.
func (o *oneWayCheck) loseResponse() {
	o.sink.server.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
}

func (o *oneWayCheck) checkCreate(ctx context.Context) (string, error) {
	if err := o.create("Größe < 5 MB & rising"); err != nil {
		return "", err
	}
	return "a new ticket has one message", o.converge(ctx)
}

func (o *oneWayCheck) checkEdits(ctx context.Context) (string, error) {
	o.loseResponse()
	for _, edit := range [][2]string{{"title", "Renamed at acme"}, {"status", "done"}} {
		if err := o.edit(o.threads[1], edit[0], edit[1]); err != nil {
			return "", err
		}
		if err := o.converge(ctx); err != nil {
			return "", err
		}
	}
	return "each edit has one reply in its thread, although a response was lost", nil
}

func (o *oneWayCheck) checkComments(ctx context.Context) (string, error) {
	for _, t := range o.threads {
		if err := o.comment(t, "Written at acme"); err != nil {
			return "", err
		}
	}
	return "each public comment has one reply in its thread", o.converge(ctx)
}

// checkQuiet looks for a period without any call to the sink. The agent asks a write-only system once a minute
// whether it is up. That read can fall into one period, but not into two in a row.
func (o *oneWayCheck) checkQuiet(ctx context.Context) (string, error) {
	var calls map[string]int
	for range 2 {
		o.source.server.ResetCounts()
		o.sink.server.ResetCounts()
		if !retry.Sleep(ctx, quietPeriod) {
			return "", ctx.Err()
		}
		source, sink := o.source.server.Counts(), o.sink.server.Counts()
		if source.ByKind[simkit.KindWrite]+sink.ByKind[simkit.KindWrite] > 0 {
			return "", fmt.Errorf("writes while idle: %s got the calls %v, and %s %v", o.source, source.ByPattern, o.sink, sink.ByPattern)
		}
		if calls = sink.ByPattern; len(calls) == 0 {
			return fmt.Sprintf("no duplicates, no holds, and no call to %s within %s", o.sink, quietPeriod), o.converge(ctx)
		}
	}
	return "", fmt.Errorf("while idle, %s keeps getting calls: %v", o.sink, calls)
}

// converge waits until the sink shows the expected threads and the agents are idle.
func (o *oneWayCheck) converge(ctx context.Context) error {
	return await(ctx, func() error {
		if err := o.checkNoHolds(ctx); err != nil {
			return err
		}
		if err := compareThreads(o.sink.tickets(), o.threads); err != nil {
			return fmt.Errorf("%s: %w", o.sink, err)
		}
		return o.checkIdle(ctx)
	})
}

func compareThreads(shown []simkit.Ticket, expected []*expectedThread) error {
	if len(shown) != len(expected) {
		return fmt.Errorf("%d messages, want %d", len(shown), len(expected))
	}
	for _, want := range expected {
		i := slices.IndexFunc(shown, func(t simkit.Ticket) bool { return strings.Contains(t.Fields["title"], want.title) })
		if i < 0 {
			return fmt.Errorf("no message about %q", want.title)
		}
		if !slices.EqualFunc(shown[i].Comments, want.replies, func(c simkit.Comment, text string) bool { return strings.Contains(c.Text, text) }) {
			return fmt.Errorf("the message about %q has the replies %+v, want %q", want.title, shown[i].Comments, want.replies)
		}
	}
	return nil
}
