// Package notify sends the warnings and critical entries of an agent's list of problems to administrators
// by Slack, webhook or email. Run sends one message when a problem appears and one when it is gone.
//
// The package only reads the agent's admin API, so a slow or failing destination cannot delay
// syncing. Each destination has its own goroutine and state file.
//
// Within agent, it may import admin/....
package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// DefaultInterval is the default of Config.Interval.
const DefaultInterval = 30 * time.Second

// Timeout limits one check of the agent, and one delivery.
const Timeout = 30 * time.Second

// Sender delivers messages to one destination.
type Sender interface {
	// Send returns nil once the destination has accepted m. Errors contain no secrets.
	Send(ctx context.Context, m Message) error
}

// Config configures the notifications of one agent.
type Config struct {
	// Agent is "site/name", and Socket the path of its admin socket.
	Agent, Socket string
	// DisplayName, unless it is empty, replaces Agent in titles.
	DisplayName string
	// Dir is the agent's data directory, which gets the files notifications-NAME.json.
	Dir string
	// Interval is the time between checks, and between attempts to deliver a message.
	Interval time.Duration
	// Destinations are keyed by names that are safe in a file name.
	Destinations map[string]Sender
	// Log receives failed deliveries. Nil discards.
	Log *slog.Logger
	// Failures learns which destinations fail. It may be nil.
	Failures *Failures
}

// agentAPI is the part of admin.API that a watcher uses.
type agentAPI interface {
	Status(context.Context) (*adminv1.AgentStatus, error)
	GetInboxItem(context.Context, *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error)
	Names(context.Context) *names.Names
}

type agentClient struct{ *admin.API }

// Names ignores errors, because a message with the IDs of systems is better than none.
func (c agentClient) Names(ctx context.Context) *names.Names {
	all, _ := names.Load(ctx, c.API)
	return all
}

// Run sends notifications until ctx ends. It logs failures and tries again.
func Run(ctx context.Context, c Config) {
	var group sync.WaitGroup
	for name := range c.Destinations {
		group.Go(func() {
			w := newWatcher(c, name, agentClient{admin.NewClient(c.Socket)})
			defer c.Failures.set(name, nil) // the next configuration may lack the destination, or correct it
			for {
				retry.Sleep(ctx, cmp.Or(c.Interval, DefaultInterval))
				err := w.check(ctx, time.Now())
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					w.log.Warn("notification failed; it is retried", "error", err)
				}
			}
		})
	}
	group.Wait()
}

// SendTest sends a test message to one of the destinations.
func (c *Config) SendTest(ctx context.Context, destination string) error {
	sender, ok := c.Destinations[destination]
	if !ok {
		return errors.New("this destination is turned off")
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	return sender.Send(ctx, c.TestMessage(time.Now()))
}

// watcher serves one destination.
type watcher struct {
	config  Config
	name    string
	agent   agentAPI
	sender  Sender
	log     *slog.Logger
	file    string
	entries []entry
	// saved is the content of file.
	saved []byte
}

func newWatcher(c Config, name string, agent agentAPI) *watcher {
	w := &watcher{
		config: c, name: name, agent: agent, sender: c.Destinations[name], file: filepath.Join(c.Dir, "notifications-"+name+".json"),
		log: cmp.Or(c.Log, slog.New(slog.DiscardHandler)).With("destination", name),
	}
	var err error
	if w.saved, err = os.ReadFile(w.file); err == nil {
		err = json.Unmarshal(w.saved, &w.entries)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.entries = nil
		w.log.Warn("cannot read the list of sent notifications; open problems are reported again", "file", w.file, "error", err)
	}
	return w
}

// check observes the agent once and delivers the messages that are due.
func (w *watcher) check(ctx context.Context, now time.Time) error {
	o, err := w.observe(ctx, now)
	if err != nil {
		return err
	}
	w.entries = track(w.entries, o)
	w.save()
	err = w.deliverDue(ctx)
	w.config.Failures.set(w.name, err)
	return err
}

// deliverDue delivers the messages that are due, until one fails.
func (w *watcher) deliverDue(ctx context.Context) error {
	for _, e := range slices.Clone(w.entries) {
		if !e.needsMessage() {
			continue
		}
		if err := w.deliver(ctx, &e); err != nil {
			return err // the destination is probably down or rate limited
		}
		w.entries = delivered(w.entries, e.Cause, e.Headline)
		w.save()
	}
	return nil
}

// observe reads the agent's state. Its problems name systems and syncs as the console does.
func (w *watcher) observe(ctx context.Context, now time.Time) (*observation, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	status, err := w.agent.Status(ctx)
	if err != nil {
		return nil, err
	}
	// A message about the destination's own failure could arrive only when that is over.
	status.Problems = lists.Without(status.Problems, func(p *adminv1.Problem) bool { return p.Code == admin.CodeNotificationFailed && p.Instance == w.name })
	return &observation{now, status}, nil
}

// deliver sends the message about e, and sets its headline.
func (w *watcher) deliver(ctx context.Context, e *entry) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if e.cleared() {
		return w.sender.Send(ctx, w.config.clearedMessage(*e))
	}
	item := admin.ProblemItem(e.asListed())
	page, err := w.agent.GetInboxItem(ctx, &adminv1.GetInboxItemRequest{Id: item.Id, PageSize: 2 * maxExamples, Offline: true})
	if err == nil {
		item = inboxtext.WithoutValues(page.Item)
	} else { // the inbox does not list it, or the disk is full
		w.log.Debug("cannot get the inbox item for a notification", "error", err)
	}
	item.Subject = w.agent.Names(ctx).Subject(e.asListed())
	text := inboxtext.Of(item)
	e.Headline = oneLine(text.Headline)
	return w.sender.Send(ctx, w.config.message(*e, text, examples(page.GetRecords())))
}

// save stores the entries if they changed. A failure only risks a repeated message
// after a restart, so it does not stop deliveries.
func (w *watcher) save() {
	content, err := json.Marshal(w.entries)
	if err == nil && !slices.Equal(content, w.saved) {
		err = atomicfile.WriteFile(w.file, content)
	}
	if err != nil {
		w.log.Warn("cannot store the list of sent notifications", "file", w.file, "error", err)
		return
	}
	w.saved = content
}
