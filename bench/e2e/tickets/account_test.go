//go:build servers

package tickets_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type fields = map[string]string

// newAccounts returns a fixture whose bindings are generated from the accounts. scope is added to that
// of the second simulator.
func newAccounts(t *testing.T, first, second simkit.Definition, scope fields) *fixture {
	second.Scope = maps.Clone(second.Scope)
	if second.Scope == nil {
		second.Scope = fields{}
	}
	maps.Copy(second.Scope, scope)
	s := newFixture(t, first, second, 20*time.Millisecond)
	s.systems[0].FromAccount, s.systems[1].FromAccount = true, true
	return s
}

// rename makes the agent of a side see other names for the values of its simulator. names returns
// pairs of the simulator's name and the new one.
func (s *fixture) rename(side int, names func() []string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in, out []string
		for pairs := names(); len(pairs) > 0; pairs = pairs[2:] {
			old, renamed := `"`+pairs[0]+`"`, `"`+pairs[1]+`"`
			in, out = append(in, renamed, old), append(out, old, renamed)
		}
		body, _ := io.ReadAll(r.Body)
		body = []byte(strings.NewReplacer(in...).Replace(string(body)))
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		response := httptest.NewRecorder()
		s.sims[side].ServeHTTP(response, r)
		maps.Copy(w.Header(), response.Header())
		w.Header().Del("Content-Length")
		w.WriteHeader(response.Code)
		_, _ = strings.NewReplacer(out...).WriteString(w, response.Body.String())
	}))
	s.t.Cleanup(server.Close)
	s.systems[side].URL = server.URL
}

// change edits the only ticket of a side, or creates it.
func (s *fixture) change(side int, values fields) {
	s.t.Helper()
	var err error
	s.sims[side].Use(func(tracker simkit.Tracker) {
		if all := tracker.Tickets(); len(all) > 0 {
			err = tracker.Edit(all[0].Key, values)
		} else {
			_, err = tracker.Create(values)
		}
	})
	s.must(err)
}

// expect waits until each side has one ticket with the given values, and the agents are idle without holds.
func (s *fixture) expect(want ...fields) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		if err := s.rig.CheckIdle(); err != nil {
			return err
		}
		for side, values := range want {
			all := s.tickets(side)
			for name, v := range values {
				if len(all) != 1 || all[0].Fields[name] != v {
					return fmt.Errorf("side %d has %v, want one ticket with %s %q", side, all, name, v)
				}
			}
		}
		return nil
	}))
}

func TestTranslatedAccountWithOwnPriorities(t *testing.T) {
	s := newAccounts(t, jirasim.Cloud(), servicenowsim.Definition(), nil)
	var renamedAgain atomic.Bool
	s.rename(0, func() []string {
		review := map[bool]string{false: "Prüfung", true: "Abnahme"}[renamedAgain.Load()]
		return []string{
			"Task", "Aufgabe", "To Do", "Eingang", "In Progress", "In Arbeit", "In Review", review, "On Hold", "Blockiert", "Done", "Ausgeliefert",
			"Highest", "P1", "High", "P2", "Medium", "P3", "Low", "P4", "Lowest", "P5",
		}
	})
	s.start()
	s.change(1, fields{"title": "VPN", "status": "In Progress", "priority": s.sims[1].Definition.Terms.Local("priority", "high")})
	s.expect(fields{"status": "In Progress", "priority": "High"})
	s.change(1, fields{"status": "Resolved"})
	s.expect(fields{"status": "Done"}) // its transition has no resolution field

	renamedAgain.Store(true) // neither the binding nor the agent knows this status
	s.change(0, fields{"status": "In Review"})
	s.expect(fields{"status": "In Review"}, fields{"status": "In Progress"})
}

// Only In Progress leads to Resolved, and Jira reveals only the next transitions.
func TestStrictWorkflowNeedsNoConfiguration(t *testing.T) {
	s := newAccounts(t, jirasim.Cloud(), jirasim.Cloud(), fields{"project": jirasim.StrictProject})
	s.start()
	s.change(0, fields{"title": "VPN", "status": "Done"})
	s.expectRecord("status", "Resolved")
	s.change(0, fields{"status": "In Progress"})
	s.expectRecord("status", "In Progress")
	s.expect(fields{"status": "In Progress"})
}

func TestWaitingInServiceDeskNeitherStartsNorStopsWork(t *testing.T) {
	s := newAccounts(t, jirasim.Cloud(), jirasim.ServiceCloud(), nil)
	s.start()
	s.change(1, fields{"title": "VPN"})
	s.expect(fields{"title": "VPN", "status": "To Do"})
	s.change(1, fields{"title": "VPN down", "status": "Waiting for customer"})
	s.expect(fields{"title": "VPN down", "status": "To Do"})
	s.change(0, fields{"title": "VPN slow", "status": "In Progress"})
	s.expect(nil, fields{"title": "VPN slow", "status": "Waiting for customer"})
	s.change(1, fields{"title": "VPN up", "status": "Waiting for support"})
	s.expect(fields{"title": "VPN up", "status": "In Progress"})
}

func TestPriorityOffScreenOpensNoHold(t *testing.T) {
	s := newAccounts(t, jirasim.Cloud(), jirasim.TeamManaged(), nil)
	s.start()
	s.change(0, fields{"title": "VPN", "priority": "Highest"})
	s.expect(fields{"priority": "Highest"}, fields{"title": "VPN"})
	s.change(0, fields{"title": "VPN down", "priority": "Low"})
	s.expect(fields{"priority": "Low"}, fields{"title": "VPN down"})
	s.change(1, fields{"title": "VPN up"})
	s.expect(fields{"title": "VPN up", "priority": "Low"})
}

func TestBugUsesReproSteps(t *testing.T) {
	const reproSteps = "Microsoft.VSTS.TCM.ReproSteps"
	s := newAccounts(t, jirasim.Cloud(), azuredevopssim.Services(), fields{"project": azuredevopssim.AgileProject, "wiql": "[System.WorkItemType] = 'Bug'"})
	s.start()
	s.change(0, fields{"title": "Crash", "description": "Press Save twice", "status": "Done"})
	s.expectRecord(reproSteps, "Press Save twice")
	s.expectRecord("System.State", "Closed")
}

func TestNewRecordsLandInScope(t *testing.T) {
	for _, c := range []struct {
		system     simkit.Definition
		key, query string
	}{
		{servicenowsim.Definition(), "query", "assignment_group.name=Network^categoryINnetwork,hardware"},
		{jirasim.Cloud(), "jql", "labels = partner AND component in (Network, Backend) AND type = Bug"},
		{azuredevopssim.Services(), "wiql", "[System.Tags] CONTAINS 'partner'"},
		{salesforcesim.Definition(), "where", "Origin = 'Web' AND Owner.Name = 'Support Queue'"},
	} {
		t.Run(c.key, func(t *testing.T) {
			s := newAccounts(t, jirasim.Cloud(), c.system, fields{c.key: c.query})
			s.start()
			s.change(0, fields{"title": "VPN", "labels": "remote"})
			s.expect(nil, fields{"title": "VPN"})
			s.change(1, fields{"title": "VPN down"})
			s.expect(fields{"title": "VPN down"})
		})
	}
}

// expectRecord is like expect for the second side, if its Tracker shows another project.
func (s *fixture) expectRecord(field, want string) {
	s.t.Helper()
	source := s.rig.Agents[1].Object().(connectors.Source)
	s.must(rig.Await(s.ctx, func() error {
		if err := s.rig.CheckIdle(); err != nil {
			return err
		}
		page, err := source.Scan(s.ctx, connectors.Query{KeysOnly: true})
		if err != nil {
			return err
		}
		if len(page.Items) != 1 {
			return fmt.Errorf("the scope has %d records, want 1", len(page.Items))
		}
		record, err := connectors.ReadOne(s.ctx, source, page.Items[0].Key, connectors.Selection{})
		if got := record.Fields[field].AsText(); err == nil && !strings.Contains(got, want) {
			return fmt.Errorf("%s is %q, want %q", field, got, want)
		}
		return err
	}))
}
