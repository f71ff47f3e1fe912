//go:build servers

package company_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// fastAttestations is the head interval of the tests that wait for summaries.
const fastAttestations = 100 * time.Millisecond

// awaitUnapplied waits until the agent lists exactly these changes, each as "partner record field reason".
func awaitUnapplied(t *testing.T, c *rig.Company, want ...string) {
	t.Helper()
	var got []string
	defer func() {
		if t.Failed() {
			t.Logf("the last list was %q", got)
		}
	}()
	rig.Until(t, fmt.Sprintf("the unapplied changes are %q", want), func() bool {
		items, _ := c.Admin().FindItems(t.Context(), admin.CodePartnerUnapplied, true) // it fails if there are none
		got = nil
		for _, item := range items {
			page, _ := c.Admin().GetInboxItem(t.Context(), &adminv1.GetInboxItemRequest{Id: item.Id, All: true}) // it may be gone by now
			for _, r := range page.GetRecords() {
				change, reason := cmp.Or(r.Field.GetName(), "(new record)"), strings.TrimPrefix(r.Unapplied.String(), "UNAPPLIED_REASON_")
				got = append(got, strings.Join([]string{item.Instance, cmp.Or(r.Copies...).GetNumber(), change, reason}, " "))
			}
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
}

// makeThreeChanges edits the first ticket, comments on it, and creates a second.
func makeThreeChanges(t *testing.T, c *rig.Company) {
	t.Helper()
	edit(t, c, "1", "title", "Scanner")
	if _, err := c.System.AddComment("ana", "1", "Still broken", false, time.Time{}); err != nil {
		t.Fatal(err)
	}
	c.CreateTicket("Plotter")
}

func threeChanges(reason string) []string {
	return []string{"globex T-1 comments " + reason, "globex T-1 title " + reason, "globex T-2 (new record) " + reason}
}

func TestSenderSeesWhatThePartnerHasNotApplied(t *testing.T) {
	writes := []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallAddEntry}
	fail := func(f memory.Fault) func(*testing.T, *rig.Company) {
		return func(_ *testing.T, c *rig.Company) { c.System.SetFaults(f) }
	}
	heal := func(t *testing.T, c *rig.Company) { // a restart ends the backoffs
		c.System.SetFaults()
		c.Stop()
		c.Run()
	}
	for _, c := range []struct {
		reason      string
		cause, cure func(*testing.T, *rig.Company)
	}{
		{"REFUSED", fail(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassDenied, Calls: writes}), func(t *testing.T, c *rig.Company) {
			c.System.SetFaults()
			// The agent's own retries may close the holds first.
			holds, _ := c.Admin().Holds(t.Context(), nil)
			for _, h := range holds {
				_, err := c.Admin().ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{Id: h.Item, Action: admin.Retry, All: true})
				if err != nil && adminrpc.CodeOf(err) != admin.CodeNoItem {
					t.Fatal(err)
				}
			}
		}},
		{"SYSTEM_DOWN", fail(memory.Fault{Kind: memory.Unauthenticated}), heal},
		{"PAUSED", func(t *testing.T, c *rig.Company) {
			if _, err := c.Admin().PauseSystems(t.Context(), &adminv1.PauseSystemsRequest{Name: "tracker", Reason: "secret"}); err != nil {
				t.Fatal(err)
			}
		}, func(t *testing.T, c *rig.Company) {
			if _, err := c.Admin().ResumeSystems(t.Context(), &adminv1.ResumeSystemsRequest{Name: "tracker"}); err != nil {
				t.Fatal(err)
			}
		}},
		// For its first 30 seconds, the hub still calls a stopped agent connected.
		{"NOT_RECEIVED", func(_ *testing.T, c *rig.Company) { c.Stop() }, func(_ *testing.T, c *rig.Company) { c.Run() }},
	} {
		t.Run(c.reason, func(t *testing.T) {
			all := startSites(t, site{attestations: fastAttestations}, site{attestations: fastAttestations}, site{attestations: fastAttestations})
			acme, globex, initech := all[0], all[1], all[2]
			share(t, "Printer", all...)
			globex.WaitIdle() // its link follows its copy
			acme.WaitIdle()
			rig.Until(t, "globex reports that it has everything", func() bool {
				p := acme.Status().Pacts[0]
				return p.PartnerAttestations[0].Digest == p.Digest && p.PartnerSummaries[0].Reported != nil
			})
			awaitUnapplied(t, acme) // on a slow machine, that report can still list the first ticket as queued
			c.cause(t, globex)
			makeThreeChanges(t, acme)
			awaitUnapplied(t, acme, threeChanges(c.reason)...)
			awaitUnapplied(t, initech) // they are not its changes

			rig.Until(t, "the problem is listed", func() bool {
				return slices.ContainsFunc(acme.Status().Problems, func(p *adminv1.Problem) bool {
					return p.Code == admin.CodePartnerUnapplied && p.Instance == "globex" && p.Count == 3
				})
			})
			why, err := acme.Admin().ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: "T-1", Field: "title"})
			if err != nil || !slices.ContainsFunc(why.Unapplied, func(u *adminv1.UnappliedChange) bool { return u.Partner == "globex" && u.Field == "title" }) {
				t.Errorf("the explanation lacks the change: %v, %v", why, err)
			}

			c.cure(t, globex)
			waitForTitle(t, globex, "Plotter", 1)
			awaitUnapplied(t, acme)
		})
	}
}
