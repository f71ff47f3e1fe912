package agent

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/problem"
)

func TestStatusReportsAMissingKeyUntilItArrives(t *testing.T) {
	h, desk := &hub{}, newDesk()
	c := newConfig(t, h, desk)
	agents := []identity.Agent{{Site: "acme", Name: "main"}, {Site: "globex", Name: "main"}}
	keys := func(agent, rotations int) keyring.Pact {
		return keyringtest.Keys(c.Pacts[0], agents[agent], agents, rotations)
	}
	keyless := keys(0, 0)
	keyless.Current = ""
	var ahead atomic.Int64
	c.Keyring, c.Now = keyring.New(keyless), func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	a := start(t, c)
	waitForProblem := func(parts ...string) {
		a.waitFor(parts[0], func(s *adminv1.AgentStatus) bool {
			for _, p := range s.Problems {
				if p.Code == admin.CodeKeyMissing && !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(problem.Text(p), part) }) {
					return true
				}
			}
			return false
		})
	}
	waitForProblem("key.missing", "no current encryption key")
	a.agent.SetKeyring(keyring.New(keys(0, 0)))
	a.waitUntilIdle(0)

	partner := keyring.New(keys(1, 1))
	ops := make([]crdt.Op, 2)
	for i, v := range []value.Value{value.Text("printer"), crdt.Lifecycle{}.Value()} {
		ops[i] = crdt.Op{
			Key:    crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: []crdt.Field{"title", crdt.FieldLifecycle}[i]},
			Author: crdt.Author{Site: "globex", Agent: "main", Incarnation: 1}, Seq: crdt.Seq(i + 1), Stamp: crdt.StampAt(time.Now()),
			PactVersion: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll},
		}
		var err error
		if ops[i].Value, err = partner.Seal(&ops[i], v); err != nil {
			t.Fatal(err)
		}
	}
	if err := partner.Sign("tickets", crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	h.append(ops[0])
	head := h.append(ops[1])
	a.waitFor("the ops", func(s *adminv1.AgentStatus) bool { return s.Pacts[0].Cursor >= uint64(head) })
	ahead.Store(int64(feed.KeyGrace))
	waitForProblem("key.missing", "field title", "by globex")

	a.agent.SetKeyring(keyring.New(keys(0, 1)))
	if s := a.waitUntilIdle(1); s.Holds != 0 {
		t.Errorf("%d holds", s.Holds)
	}
}

// stalledClient keeps a request open until release is closed. It closes entered when the response begins.
type stalledClient struct {
	http.ResponseWriter
	entered, release chan struct{}
}

func (c stalledClient) WriteHeader(int) {
	close(c.entered)
	<-c.release
}

// The old agent cannot stop while a request is open, and meanwhile reads a new ticket.
func TestNoOpUsesTheOldKeyWhileTheAgentIsReplaced(t *testing.T) {
	for _, suspended := range []bool{false, true} {
		t.Run(fmt.Sprint("suspended=", suspended), func(t *testing.T) {
			t.Parallel()
			s := startSite(t, nil)
			agents := []identity.Agent{{Site: "acme", Name: "main"}, {Site: "globex", Name: "main"}}
			first := ticketsPact(t)
			second, _ := pactfile.Load("pact.yaml", []byte(strings.Replace(pactText, "version: 1", "version: 2", 1)))
			oldKeys, newKeys := keyringtest.Keys(first, agents[0], agents, 0), keyringtest.Keys(second, agents[0], agents, 1)
			s.setPacts(keyring.New(oldKeys), first)
			s.waitForLine("has no system")
			s.reload("desk", bindingOf("desk"))
			s.waitUntilIdle(0)
			old := s.last.Load()

			entered, release := make(chan struct{}), make(chan struct{})
			finish := sync.OnceFunc(func() { close(release) })
			defer finish()
			go s.supervisor.AdminHandler().ServeHTTP(stalledClient{httptest.NewRecorder(), entered, release}, httptest.NewRequest("GET", "/", nil))
			<-entered
			keysBefore, head := old.Engine.Core().Keyring, s.hub.head.Load()
			if suspended {
				s.setPacts(keyring.New())
			} else {
				s.setPacts(keyring.New(newKeys), second)
			}
			eventually(t, "the old agent to get other keys", func() bool { return old.Engine.Core().Keyring != keysBefore })
			s.systems["desk"].Create("ana", titled("printer"), time.Time{})
			eventually(t, "the old agent to read the ticket", func() bool { return old.Engine.Failed() || s.hub.head.Load() > head })
			if old.Engine.Failed() != suspended {
				t.Errorf("the old agent has failed: %v", old.Engine.Failed())
			}
			s.hub.mu.Lock()
			s.hub.document = second.Encode()
			s.hub.mu.Unlock()
			finish()
			s.setPacts(keyring.New(newKeys), second)

			status := s.waitFor("the ticket", func(status *adminv1.AgentStatus) bool {
				return status.Ready && len(status.Systems) == 1 && status.Pacts[0].Version == 2 && status.Systems[0].Linked == 1 && status.Pacts[0].Outbox == 0
			})
			entries, _ := s.hub.entriesAfter(crdt.Offset(head))
			var used []string
			for i := range entries {
				if op := &entries[i].Register.Op; op.Key.Field == "title" {
					used = append(used, keyring.KeyID(op))
				}
			}
			if want := []string{newKeys.Current}; !slices.Equal(used, want) || status.Holds != 0 {
				t.Errorf("the title was sealed with %q, want %q; %d holds", used, want, status.Holds)
			}
		})
	}
}
