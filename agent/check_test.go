package agent

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// checked returns the results of check.All that have a severity, as lines.
func checked(t *testing.T, c *Config, severity adminv1.Problem_Severity) (lines string) {
	t.Helper()
	for _, p := range check.All(t.Context(), c) {
		if p.Severity == severity && p.Check != "clock" { // the fake hub has none
			lines += p.Subject + ": " + p.Message + "; " + p.Remedy + "\n"
		}
	}
	return lines
}

func TestCheckWarnsOfAMissingRelay(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	if node := checked(t, &c, problem.Warning) + checked(t, &c, problem.Critical); node != "" {
		t.Errorf("without webhooks: %+v", node)
	}
	c.Connections = []Connection{{Name: "desk", Webhook: &webhook.Settings{Relay: true}}}
	if node := checked(t, &c, problem.Warning); !strings.Contains(node, "relay is not enabled") {
		t.Errorf("with relay: %+v", node)
	}
}

// readOnlyAccount is an object whose account may not write.
type readOnlyAccount struct{ connectors.Object }

func (readOnlyAccount) CheckWrites(_ context.Context, needs connectors.Needs) (string, error) {
	return "", &connectors.Error{Class: connectors.ClassDenied, Message: fmt.Sprint(needs), Hint: "grant it"}
}

func TestCheckAsksForTheWritesOfTheBinding(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	s := &c.Systems[0]
	s.Object = readOnlyAccount{s.Object}
	if got := checked(t, &c, problem.Critical); !strings.Contains(got, "title") || !strings.Contains(got, "; grant it") {
		t.Errorf("a binding that receives: %+v", got)
	}

	header, _, _ := strings.Cut(bindingText, "fields:")
	oneWay, findings := pactfile.Load("pact.yaml", []byte(strings.Replace(pactText, "required: true", "required: true, writer: acme", 1)))
	if oneWay == nil {
		t.Fatal(findings)
	}
	s.Binding, findings = binding.Load("binding.yaml", []byte(header+"fields:\n  title: {field: title, direction: send}\n"), oneWay)
	if s.Binding == nil {
		t.Fatal(findings)
	}
	if got := checked(t, &c, problem.Critical); got != "" {
		t.Errorf("a binding that only sends: %+v", got)
	}
}

// throttledAndMissing is an object whose check is throttled, and that cannot be listed.
type throttledAndMissing struct{ withCapabilities }

func (throttledAndMissing) Check(context.Context) error {
	return &connectors.Error{Class: connectors.ClassThrottled}
}

func (throttledAndMissing) Scan(context.Context, connectors.Query) (connectors.Page, error) {
	return connectors.Page{}, &connectors.Error{Class: connectors.ClassNotFound, Message: "no such project"}
}

func TestThrottledCheckHidesNoFailure(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Systems[0].Object = throttledAndMissing{withCapabilities{Source: c.Systems[0].Object.(connectors.Source)}}
	if got := checked(t, &c, problem.Critical); !strings.Contains(got, "no such project") {
		t.Errorf("got %q", got)
	}
}

// withCapabilities is an object that declares other capabilities.
type withCapabilities struct {
	connectors.Source
	caps connectors.Capabilities
}

func (o withCapabilities) Capabilities() connectors.Capabilities { return o.caps }

func TestCheckWarnsOfUnguardedFields(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	source := c.Systems[0].Object.(connectors.Source)
	for _, test := range []struct {
		caps connectors.Capabilities
		warn bool
	}{
		{connectors.Capabilities{}, true},
		{connectors.Capabilities{History: true, HistoryFields: []string{"status"}}, true},
		{connectors.Capabilities{History: true}, false},
		{connectors.Capabilities{Conditional: true}, false},
	} {
		c.Systems[0].Object = withCapabilities{source, test.caps}
		notes := checked(t, &c, problem.Info)
		if warned := strings.Contains(notes, "nor a history") && strings.Contains(notes, "title"); warned != test.warn {
			t.Errorf("with %+v the notes are %q", test.caps, notes)
		}
	}
}

func TestTrialRecordIsSharedOnlyOnRequest(t *testing.T) {
	desk := newDesk()
	a := start(t, copyingExisting(t, newConfig(t, &hub{}, desk)))
	a.waitUntilIdle(0)
	desk.Create("sync", titled(connectors.TrialText+"1"), time.Now())
	key := desk.Keys()[0]
	desk.Create("ann", titled("real"), time.Now())
	a.waitFor("a linked record and no waiting read", func(s *adminv1.AgentStatus) bool { return s.Systems[0].Linked > 0 && s.Systems[0].PendingReads == 0 })
	a.waitUntilIdle(1)
	if _, err := a.agent.Admin().SyncRecord(t.Context(), &adminv1.SyncRecordRequest{Record: string(key)}); err != nil {
		t.Fatal(err)
	}
	a.waitUntilIdle(2)
}
