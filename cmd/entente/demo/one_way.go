package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// OneWay is a ticket simulator at Acme whose tickets are posted to a write-only
// simulator, such as Slack, at Globex. It is used like a [Pair].
type OneWay struct {
	*host
	source, sink *pairSide
	threads      []*expectedThread
}

// expectedThread is what the sink must show of one ticket: a message that contains
// title, and one reply for each of replies that contains that text.
type expectedThread struct {
	key     connectors.Key
	title   string
	replies []string
}

// IsSink reports whether name is the simulator of a write-only system.
func IsSink(name string) bool {
	return slices.ContainsFunc(simulators.Sinks(), func(d simkit.Definition) bool { return d.Name == name })
}

// OpenOneWay is like [OpenPair], for a ticket simulator followed by a write-only one.
func OpenOneWay(ctx context.Context, cfg Config, names [2]string) (*OneWay, error) {
	if IsSink(names[0]) {
		return nil, fmt.Errorf("%w: %s is write-only, so name a ticket system first, as in jira,%[2]s", ErrSystem, names[0])
	}
	p, err := openSides(ctx, cfg, names)
	if err != nil {
		return nil, err
	}
	o := &OneWay{host: p.host, source: p.sides[0], sink: p.sides[1]}
	o.page.Gap, o.page.Globex.ReadOnly = nil, true
	if err := o.seed(); err != nil {
		return nil, errors.Join(err, o.Close())
	}
	err = o.serveTour(false, "Create a ticket at Acme. Globex's channel lists its message.",
		"Edit the ticket, or add a comment. Open the message to see the replies in its thread.")
	if err != nil {
		return nil, errors.Join(err, o.Close())
	}
	return o, nil
}

func (o *OneWay) seed() error {
	for _, title := range []string{"Export times out for large accounts", "Add a dark theme"} {
		if err := o.create(title); err != nil {
			return err
		}
	}
	return o.comment(o.threads[0], "It fails above 50,000 rows.")
}

func (o *OneWay) create(title string) (err error) {
	t := &expectedThread{title: title}
	o.threads = append(o.threads, t)
	o.source.server.Use(func(tracker simkit.Tracker) { t.key, err = tracker.Create(fieldMap{"title": title}) })
	return err
}

func (o *OneWay) comment(t *expectedThread, text string) error {
	public, err := o.source.comment(t.key, text)
	if public {
		t.replies = append(t.replies, text)
	}
	return err
}

// edit sets a field, given by the pact's name and value.
func (o *OneWay) edit(t *expectedThread, field, text string) (err error) {
	t.replies = append(t.replies, field+": "+text)
	o.source.server.Use(func(tracker simkit.Tracker) {
		err = tracker.Edit(t.key, fieldMap{field: o.source.terms.Local(field, text)})
	})
	return err
}

// Check edits tickets as a user, and after each edit waits until the sink shows
// exactly the expected messages. The OneWay must be running.
func (o *OneWay) Check(ctx context.Context) Report {
	report := runSteps(ctx, o, []step[*OneWay]{
		{"initial sync", (*OneWay).checkInitialSync},
		{"create", (*OneWay).checkCreate},
		{"edits", (*OneWay).checkEdits},
		{"comments", (*OneWay).checkComments},
		{"idle", (*OneWay).checkQuiet},
	})
	report.Simulators = []string{o.source.server.Definition.Name, o.sink.server.Definition.Name}
	return report
}

func (o *OneWay) checkInitialSync(ctx context.Context) (string, error) {
	return fmt.Sprintf("%d existing tickets have one message each", len(o.threads)), o.converge(ctx)
}

// loseResponse makes the sink apply its next write but drop the response.
func (o *OneWay) loseResponse() {
	o.sink.server.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
}

func (o *OneWay) checkCreate(ctx context.Context) (string, error) {
	if err := o.create("Größe < 5 MB & rising"); err != nil {
		return "", err
	}
	return "a new ticket has one message", o.converge(ctx)
}

func (o *OneWay) checkEdits(ctx context.Context) (string, error) {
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

func (o *OneWay) checkComments(ctx context.Context) (string, error) {
	for _, t := range o.threads {
		if err := o.comment(t, "Written at acme"); err != nil {
			return "", err
		}
	}
	return "each public comment has one reply in its thread", o.converge(ctx)
}

func (o *OneWay) checkQuiet(ctx context.Context) (string, error) {
	o.source.server.ResetCounts()
	o.sink.server.ResetCounts()
	if !retry.Sleep(ctx, quietPeriod) {
		return "", ctx.Err()
	}
	if writes, calls := o.source.server.Counts().ByKind[simkit.KindWrite], o.sink.server.Counts().ByPattern; writes > 0 || len(calls) > 0 {
		return "", fmt.Errorf("while idle, %s got %d writes and %s the calls %v", o.source, writes, o.sink, calls)
	}
	return fmt.Sprintf("no duplicates, no holds, and no call to %s within %s", o.sink, quietPeriod), o.converge(ctx)
}

// converge waits until the sink shows the expected threads and the agents are idle.
func (o *OneWay) converge(ctx context.Context) error {
	return await(ctx, func() error {
		for _, site := range sites {
			holds, err := admin.NewClient(o.socket(site)).Holds(ctx, nil)
			if err != nil {
				return err
			}
			if len(holds) > 0 {
				return fmt.Errorf("%s has a hold: %s: %s", site, holds[0].Code, holds[0].Message)
			}
		}
		var shown []simkit.Ticket
		o.sink.server.Use(func(tracker simkit.Tracker) { shown = tracker.Tickets() })
		if err := compareThreads(shown, o.threads); err != nil {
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
