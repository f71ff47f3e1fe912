//go:build servers

package tickets_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

// content is what the users of a ticket see, without the agent's notes.
type content struct {
	key             connectors.Key
	description     string
	comments, notes []string
	files           []string // their contents, sorted
}

// awaitContent returns the first ticket of a side once check accepts it, and the agents are idle without holds.
func (s *fixture) awaitContent(side int, what string, check func(content) bool) (c content) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		if err := s.rig.CheckIdle(); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		tickets := s.tickets(side)
		if len(tickets) == 0 {
			return fmt.Errorf("%s: side %d has no ticket", what, side)
		}
		c = content{key: tickets[0].Key, description: tickets[0].Fields["description"]}
		for _, comment := range tickets[0].Comments {
			if rig.IsLinkNote(comment.Text) || strings.HasPrefix(comment.Text, "Not shared with ") {
				c.notes = append(c.notes, comment.Text)
			} else {
				c.comments = append(c.comments, comment.Text)
			}
		}
		object := s.rig.Agents[side].Object()
		rec, err := connectors.ReadOne(s.ctx, object.(connectors.Source), c.key, connectors.Selection{})
		for _, f := range rec.Attachments() {
			body, err := object.(connectors.Downloader).Download(s.ctx, c.key, f.Key)
			if err != nil {
				return err
			}
			data, err := io.ReadAll(body)
			if body.Close(); err != nil {
				return err
			}
			c.files = append(c.files, strings.TrimSpace(string(data)))
		}
		if slices.Sort(c.files); err == nil && !check(c) {
			err = fmt.Errorf("%s: side %d has the description %.60q...%q, the comments %.100q and the files %.60q",
				what, side, c.description, c.description[max(0, len(c.description)-60):], c.comments, c.files)
		}
		return err
	}))
	return c
}

func (s *fixture) act(side int, do func(simkit.Tracker) error) {
	s.t.Helper()
	var err error
	s.sims[side].Use(func(tracker simkit.Tracker) { err = do(tracker) })
	s.must(err)
}

func TestZendeskChatEscalatesWithItsMessagesAndScreenshots(t *testing.T) {
	s := newFixture(t, zendesksim.Definition(), jirasim.Cloud(), 20*time.Millisecond)
	s.systems[0].EditBinding = strings.NewReplacer("\nfields:", "\nmatch: '\"escalate\" in it.tags'\nfields:")
	s.start()
	var chat connectors.Key
	s.act(0, func(tracker simkit.Tracker) (err error) {
		a := tracker.(*zendesksim.Account)
		if chat, err = a.StartChat(); err != nil {
			return err
		}
		_, err = a.Paste(chat, s.systems[0].URL, "Known fraud", false, []byte("internal pixels"))
		return errors.Join(err, a.Chat(chat, zendesksim.Customer, "Checkout fails"), a.ChatFile(chat, zendesksim.Customer, "error.png", []byte("chat pixels")),
			a.Chat(chat, zendesksim.Alice, "I will ask"), a.Edit(chat, map[string]string{"labels": "escalate"}))
	})
	s.awaitContent(1, "the chat", func(c content) bool {
		return c.description == "Checkout fails" && len(c.comments) == 2 && strings.HasSuffix(c.comments[1], "I will ask") && slices.Equal(c.files, []string{"chat pixels"})
	})
	s.act(0, func(tracker simkit.Tracker) error {
		a := tracker.(*zendesksim.Account)
		ended := a.EndChat(chat, true)
		_, err := a.Paste(chat, s.systems[0].URL, "Like this", true, []byte("pasted pixels"))
		return errors.Join(ended, err)
	})
	s.awaitContent(1, "the screenshot", func(c content) bool {
		return len(c.comments) == 3 && !strings.Contains(c.comments[2], "/attachments/token/") && slices.Equal(c.files, []string{"chat pixels", "pasted pixels"})
	})
}

func TestUsersAreToldWhyATaggedTicketStays(t *testing.T) {
	s := newFixture(t, zendesksim.Definition(), jirasim.Cloud(), 20*time.Millisecond)
	s.systems[0].EditBinding = strings.NewReplacer("\nfields:", "\nmatch: '\"escalate\" in it.tags'\nfields:")
	s.start()
	var key connectors.Key
	s.act(0, func(tracker simkit.Tracker) (err error) {
		if key, err = tracker.Create(map[string]string{"title": "Refund", "labels": "escalate"}); err != nil {
			return err
		}
		return tracker.(*zendesksim.Account).MakePrivate(key)
	})
	s.awaitContent(0, "the note", func(c content) bool {
		return len(c.notes) == 1 && rig.Shows(c.notes[0], wording.Restricted(wording.Side{Name: rig.Any}))
	})
	if notes := s.tickets(0)[0].Comments; len(s.tickets(1)) != 0 || !notes[0].Internal {
		t.Fatalf("the partner has %v, and the ticket has the comments %+v", s.tickets(1), notes)
	}
	s.act(0, func(tracker simkit.Tracker) error { return tracker.Comment(key, "We are on it") })
	s.awaitContent(1, "the public reply", func(c content) bool { return len(c.comments) == 1 })
}

// longText returns about size bytes of lines that differ.
func longText(first string, size int) string {
	lines := []string{first}
	for i := range size / 40 {
		lines = append(lines, fmt.Sprintf("line %05d of a thread that goes on and", i))
	}
	return strings.Join(lines, "\n")
}

func isBeginning(text, first string) bool {
	return strings.Contains(text, first) && strings.HasSuffix(strings.TrimSpace(text), "(shortened)")
}

func TestTextOverThePactsLimitArrivesAsItsBeginningAndAFile(t *testing.T) {
	s := newFixture(t, servicenowsim.Definition(), jirasim.Cloud(), 20*time.Millisecond)
	s.start()
	var key connectors.Key
	mail := longText("Still broken", 77_000)
	s.act(0, func(tracker simkit.Tracker) (err error) {
		if key, err = tracker.Create(map[string]string{"title": "Printer"}); err != nil {
			return err
		}
		return errors.Join(tracker.Comment(key, mail), tracker.(simkit.NoteTaker).Note(key, longText("Internal", 77_000)))
	})
	s.awaitContent(1, "the mail", func(c content) bool {
		return len(c.comments) == 1 && isBeginning(c.comments[0], "Still broken") && slices.Equal(c.files, []string{mail})
	})
	s.awaitContent(0, "the source", func(c content) bool { return len(c.comments) == 2 && len(c.files) == 0 })
}

func TestFileOfALongTextFollowsItsEditsAndWithdrawal(t *testing.T) {
	for name, size := range map[string]int{"over the target's limit": 40_000, "over the pact's limit": 65_000} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, githubsim.Definition(), jirasim.DataCenter(), 500*time.Millisecond) // a poll may convert the long texts again
			s.start()
			var key connectors.Key
			description, comment := longText("Crash report", size), longText("Password hunter2", size)
			s.act(0, func(tracker simkit.Tracker) (err error) {
				if key, err = tracker.Create(map[string]string{"title": "Crash", "description": description}); err != nil {
					return err
				}
				return tracker.Comment(key, comment)
			})
			copied := s.awaitContent(1, "the texts", func(c content) bool {
				return isBeginning(c.description, "Crash report") && len(c.comments) == 1 && isBeginning(c.comments[0], "hunter2") &&
					slices.Equal(c.files, []string{description, comment})
			})

			s.act(1, func(tracker simkit.Tracker) error {
				return tracker.Edit(copied.key, map[string]string{"description": strings.Replace(copied.description, "Crash report", "Crash notes", 1)})
			})
			description = strings.Replace(description, "Crash report", "Crash notes", 1)
			s.awaitContent(0, "the partner's edit", func(c content) bool { return c.description == description && len(c.comments) == 1 && len(c.files) == 0 })
			s.awaitContent(1, "the new file", func(c content) bool { return slices.Equal(c.files, []string{description, comment}) })

			s.act(0, func(tracker simkit.Tracker) error {
				return errors.Join(tracker.(*githubsim.GitHub).Minimize(key, comment), tracker.Edit(key, map[string]string{"description": description + " more"}))
			})
			s.awaitContent(1, "the withdrawal", func(c content) bool {
				return len(c.comments) == 0 && slices.Equal(c.files, []string{description + " more"})
			})
		})
	}
}

func TestGitHubScreenshotAndMentionReachSalesforce(t *testing.T) {
	s := newFixture(t, githubsim.Definition(), salesforcesim.Definition(), 20*time.Millisecond)
	s.start()
	s.act(0, func(tracker simkit.Tracker) error {
		image := s.systems[0].URL + tracker.(*githubsim.GitHub).Upload("", []byte("pixels"))
		key, err := tracker.Create(map[string]string{"title": "Crash", "description": "Ask @bob"})
		return errors.Join(err, tracker.Comment(key, "See ![Image]("+image+")"))
	})
	copied := s.awaitContent(1, "the issue", func(c content) bool {
		return c.description == "Ask @Bob Baker" && len(c.comments) == 1 && !strings.Contains(c.comments[0], "user-attachments") && slices.Equal(c.files, []string{"pixels"})
	})
	s.act(1, func(tracker simkit.Tracker) error {
		return tracker.Edit(copied.key, map[string]string{"description": "Ask @Bob Baker and @carol"})
	})
	s.awaitContent(0, "the live mention", func(c content) bool { return c.description == "Ask @bob and @\u2060carol" })
}

// Each system either takes a long text, or has its beginning and the whole text as a file.
func TestLongTextsReachEverySystem(t *testing.T) {
	for _, target := range simulators.All() {
		t.Run(target.Name, func(t *testing.T) {
			s := newFixture(t, jirasim.DataCenter(), target, 20*time.Millisecond)
			s.start()
			var key connectors.Key
			description, comment := longText("Crash report", 30_000), longText("The log", 30_000)
			s.act(0, func(tracker simkit.Tracker) (err error) {
				if key, err = tracker.Create(map[string]string{"title": "Crash", "description": description}); err != nil {
					return err
				}
				return tracker.Comment(key, comment)
			})
			arrived := func(c content, shown, text string) bool {
				first, _, _ := strings.Cut(text, "\n")
				return strings.Contains(shown, first) && strings.Contains(shown, text[len(text)-39:]) || isBeginning(shown, first) && slices.Contains(c.files, text)
			}
			s.awaitContent(1, "the texts", func(c content) bool {
				return len(c.comments) > 0 && arrived(c, c.description, description) && slices.ContainsFunc(c.comments, func(shown string) bool { return arrived(c, shown, comment) })
			})
			edited := strings.Replace(description, "Crash report", "Crash report 2", 1)
			s.act(0, func(tracker simkit.Tracker) error { return tracker.Edit(key, map[string]string{"description": edited}) })
			s.awaitContent(1, "the edit", func(c content) bool {
				inNote := arrived(c, c.comments[len(c.comments)-1], edited) // Zendesk cannot change a description
				return !slices.Contains(c.files, description) && (arrived(c, c.description, edited) || inNote)
			})
			s.awaitContent(0, "the source", func(c content) bool { return c.description == edited && len(c.comments) == 1 && len(c.files) == 0 })
		})
	}
}
