package core_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// Both companies know sam and pat. In a world from eachTwoCompanies, only acme knows ana and al, and only
// globex knows kim and its fallback user.
const (
	ana, al       = "ana@acme.example", "al@acme.example"
	kim, fallback = "kim@globex.example", "desk@globex.example"
	sam, pat      = "sam@contractor.example", "pat@contractor.example"
)

// missingAccountClient is a system without accounts for the addresses of one domain. It rejects an
// assignment to them, with or without naming the field, ignores it, or clears the field.
type missingAccountClient struct {
	memory.Client
	behavior, domain string
	attempts         *int
}

func (c missingAccountClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if !strings.HasSuffix(w.Fields["assignee"].AsText(), c.domain) {
		return c.Client.WriteOne(ctx, w)
	}
	*c.attempts++
	switch c.behavior {
	case "refuses":
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: "assignee"}
	case "refuses the update":
		if w.Kind == connectors.WriteUpdate {
			return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write"}
		}
		delete(w.Fields, "assignee")
	case "ignores":
		delete(w.Fields, "assignee")
	default:
		w.Fields["assignee"] = value.Null()
	}
	return c.Client.WriteOne(ctx, w)
}

// twoCompanies is a world whose systems do not know each other's staff, with one ticket.
type twoCompanies struct {
	*world
	acme, globex *site
	a, b         connectors.Key
	attempts     int // writes of unknown people
}

// eachTwoCompanies runs a test for each kind of system. options are further keys of globex's rule.
func eachTwoCompanies(t *testing.T, options string, test func(*testing.T, *twoCompanies)) {
	for i, behavior := range []string{"refuses", "refuses the update", "ignores", "empties"} {
		t.Run(behavior, func(t *testing.T) {
			eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
				c := new(twoCompanies)
				c.world, c.acme, c.globex = newYAMLWorld(t, uint64(i), caps, ticketPact, assigneeRule(""), assigneeRule(options))
				c.acme.conn = missingAccountClient{c.acme.conn, behavior, "@globex.example", &c.attempts}
				c.globex.conn = missingAccountClient{c.globex.conn, behavior, "@acme.example", &c.attempts}
				test(t, c)
			})
		})
	}
}

// assign edits the assignee at a site, and checks both after syncing.
func (c *twoCompanies) assign(s *site, person, atAcme, atGlobex string) {
	c.t.Helper()
	s.edit(map[*site]connectors.Key{c.acme: c.a, c.globex: c.b}[s], "assignee", person)
	c.want(atAcme, atGlobex)
}

// want syncs, and fails unless the sites have these assignees, no hold and no conflict.
func (c *twoCompanies) want(atAcme, atGlobex string) {
	c.t.Helper()
	c.runUntilIdle()
	c.acme.wantField(c.a, "assignee", atAcme)
	c.globex.wantField(c.b, "assignee", atGlobex)
	for _, s := range c.sites {
		if len(s.holds()) > 0 || len(s.openConflicts()) > 0 || s.countNotices(effect.NoticeHoldOpened)+s.countNotices(effect.NoticeUnapplied) > 0 {
			c.fatalf("%s: holds %+v, conflicts %+v, notices %+v", s.name, s.holds(), s.openConflicts(), s.notices)
		}
	}
}

func TestEachCompanyKeepsItsOwnAssignee(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, "", func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.want(ana, "")
		c.assign(c.globex, kim, ana, kim)
		c.assign(c.acme, al, al, kim)
		c.assign(c.acme, "", "", kim)
		c.assign(c.acme, ana, ana, kim)
		c.assign(c.globex, "", ana, "")
		c.assign(c.globex, kim, ana, kim)
		c.assign(c.globex, "", ana, "")
		c.assign(c.acme, group, group, "")
		c.assign(c.globex, kim, group, kim)
		c.assign(c.acme, "", "", kim)
	})
}

func TestPersonKnownToBothCompaniesSyncs(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, "", func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.assign(c.globex, kim, ana, kim)
		c.assign(c.acme, sam, sam, sam)
		c.assign(c.acme, "", "", "")
		c.assign(c.acme, sam, sam, sam)
		c.assign(c.globex, "", "", "")
		c.assign(c.globex, pat, pat, pat)
		c.assign(c.acme, ana, ana, pat)
		c.assign(c.globex, "", ana, "")
	})
}

func TestConcurrentAssignmentsOfOwnPeopleDoNotConflict(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, "", func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share()
		c.acme.edit(c.a, "assignee", ana)
		c.assign(c.globex, kim, ana, kim)
		c.assign(c.globex, "", ana, "")
		c.assign(c.acme, al, al, "")

		c.globex.edit(c.b, "assignee", kim)
		c.assign(c.acme, "", "", kim) // the newer edit
		c.assign(c.globex, sam, sam, sam)
		c.globex.edit(c.b, "assignee", pat)
		c.assign(c.acme, "", pat, pat) // it removed sam, and had not seen pat
	})
}

// The feed skips the versions that were replaced while an agent was offline.
func TestUnassignmentAfterASkippedVersion(t *testing.T) {
	t.Parallel()
	for _, s := range []struct{ atGlobex, next, want string }{{kim, ana, kim}, {sam, pat, ""}} {
		eachTwoCompanies(t, "", func(_ *testing.T, c *twoCompanies) {
			c.a, c.b = c.share()
			c.globex.edit(c.b, "assignee", s.atGlobex)
			c.runUntilIdle()
			c.without(c.globex, func() {
				for _, person := range []string{s.next, ""} {
					c.acme.edit(c.a, "assignee", person)
					c.runUntilIdle()
				}
			})
			c.want("", s.want)
		})
	}
}

func TestUnknownPersonIsNotLookedUpAgain(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, "", func(t *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.assign(c.globex, kim, ana, kim)
		before := c.attempts
		for _, s := range c.sites {
			s.restart()
			s.reload(assigneeRule("") + ", status: status")
		}
		c.acme.edit(c.a, "title", "scanner")
		c.want(ana, kim)
		if c.attempts != before {
			t.Errorf("%d more attempts", c.attempts-before)
		}
		c.acme.loseStore()
		c.want(ana, kim)
		c.assign(c.globex, "", ana, "")
	})
}

func TestFallbackUser(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, ", fallback: "+fallback, func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.want(ana, fallback)
		c.assign(c.acme, al, al, fallback)
		c.assign(c.acme, "", "", "")
		c.assign(c.acme, ana, ana, fallback)
		c.assign(c.globex, "", ana, "")
		c.assign(c.globex, kim, ana, kim)
		c.assign(c.acme, al, al, kim)
		c.assign(c.acme, "", "", kim)
	})
}

func TestRejectedFallbackUserOpensAHold(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, ", fallback: "+al, func(t *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		if h := c.globex.holds()["assignee"]; h.Code != "system.invalid" {
			t.Errorf("hold %+v", h)
		}
	})
}

func TestUnmappedAppliesToAReceivedPerson(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, ", unmapped: clear", func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", sam)
		c.assign(c.acme, ana, ana, "")
	})
	eachTwoCompanies(t, ", unmapped: hold", func(t *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.acme.wantField(c.a, "assignee", ana)
		if h := c.globex.holds()["assignee"]; h.Code != "system.invalid" || h.Quiet {
			t.Errorf("hold %+v", h)
		}
	})
}

func TestNewRowInThePeopleTableAssignsThePerson(t *testing.T) {
	t.Parallel()
	eachTwoCompanies(t, "", func(_ *testing.T, c *twoCompanies) {
		c.a, c.b = c.share("assignee", ana)
		c.globex.reload(assigneeRule(", people: {" + ana + ": guest-ana}"))
		c.want(ana, "guest-ana")

		c.assign(c.globex, group, ana, group)
		c.globex.reload(assigneeRule(", people: {" + sam + `: "` + group + `"}`))
		c.want(sam, group)
	})
}

func TestUnidentifiedPersonIsJournaled(t *testing.T) {
	t.Parallel()
	const rules = "title: title, assignee: {field: assignee, match_by: email, unmapped: keep}"
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, _ := newYAMLWorld(t, 1, caps, "assignee: {type: person, share: [email]}", rules, rules)
		a, _ := w.share("assignee", "5b10a28")
		for _, person := range []string{ana, "5b10a28", kim, ""} {
			acme.edit(a, "assignee", person)
			w.runUntilIdle()
		}
		var codes []string
		for _, l := range acme.journalLines(a) {
			if (l.Kind == journal.Edited || l.Kind == journal.KeptPerson) && l.Field == "assignee" {
				codes = append(codes, l.Code)
			}
		}
		if want := []string{"person.unidentified", "", "person.unidentified", "", ""}; !slices.Equal(codes, want) {
			t.Errorf("the edits have the codes %q, want %q", codes, want)
		}
	})
}
