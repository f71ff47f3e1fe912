//go:build servers && long

package requests

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// object is a JSON object.
type object = map[string]any

// administer calls f with the state of the site's simulator.
func administer[T simkit.Tracker](c *site, f func(T) error) {
	c.setup.Helper()
	var err error
	c.Sim.Use(func(t simkit.Tracker) { err = f(t.(T)) })
	c.setup.must(err)
}

// shows requires that a field of a Jira issue has the given names.
func shows(c *site, field string, names ...string) condition {
	return func(t day.Ticket) (ok bool) {
		administer(c, func(jira *jirasim.Site) error { ok = slices.Equal(jira.Shown(t.Key, field), names); return nil })
		return ok
	}
}

func (c *site) awaitHold(message string) {
	c.setup.Helper()
	rig.Eventually(c.setup, "a hold at "+c.name, func() error {
		holds, err := c.API.Holds(c.setup.Context(), nil)
		if err == nil && !strings.Contains(fmt.Sprint(holds), message) {
			return fmt.Errorf("no %q in the holds %v", message, holds)
		}
		return err
	})
}

func TestRequest01ShareByTag(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.create(fields{"title": "Old and tagged", "labels": "escalate"})
		later := s.acme.create(fields{"title": "Only tagged later"})
		s.acme.addRecipe("share-by-tag")
		s.start()
		s.globex.await("Old and tagged")
		s.globex.wantNone("tagged later")
		s.acme.edit(later, fields{"labels": "escalate"})
		s.globex.await("tagged later")
		s.finish()
	}, "zendesk-jira")
}

func TestRequest01ShareByGroup(t *testing.T) {
	forPairs(t, func(s *setup) {
		key := s.acme.create(fields{"title": "Old secret", "group": "Database"})
		s.acme.create(fields{"title": "Old cable", "group": "Network"})
		s.acme.addRecipe("share-by-group")
		s.start()
		s.globex.await("Old cable")
		s.finish()

		administer(s.acme, func(snow *servicenowsim.Instance) error {
			database := connectors.Key(snow.Stored("incident", key)["assignment_group"])
			return snow.Update("sys_user_group", database, fields{"name": "Data Platform"})
		})
		s.acme.create(fields{"title": "New secret", "group": "Data Platform"})
		s.acme.create(fields{"title": "New cable", "group": "Network"})
		s.globex.await("New cable")
		s.finish()
		s.globex.wantNone("secret")

		// A new group takes the former name. The unknown group of a ticket makes the agent read the groups again.
		administer(s.acme, func(snow *servicenowsim.Instance) error {
			_, database := snow.Insert("sys_user_group", fields{"name": "Database"})
			_, storage := snow.Insert("sys_user_group", fields{"name": "Storage"})
			return errors.Join(database, storage)
		})
		s.acme.create(fields{"title": "Disk full", "group": "Storage"})
		s.globex.await("Disk full")
		s.acme.create(fields{"title": "Third secret", "group": "Data Platform"})
		s.acme.create(fields{"title": "Fourth secret", "group": "Database"})
		s.finish()
		s.globex.wantNone("secret")
		s.acme.Agent.Entente("doctor")
	}, "servicenow-jira")
}

func TestRequest23NameOfARelatedRecord(t *testing.T) {
	const team, mailbox, email = "customfield_10050", "customfield_10051", "storage@acme.example"
	forPairs(t, func(s *setup) {
		s.addPactRecipe("related-pact")
		s.acme.addRecipe("related-servicenow")
		s.globex.addRecipe("related-jira")
		s.start()
		var storage connectors.Key
		administer(s.acme, func(snow *servicenowsim.Instance) (err error) {
			storage, err = snow.Insert("sys_user_group", fields{"name": "Storage", "email": email})
			return err
		})
		key := s.acme.create(fields{"title": "Disk full", "group": "Storage"})
		copied := s.globex.await("Disk full", shows(s.globex, team, "Storage"), shows(s.globex, mailbox, email))

		administer(s.acme, func(snow *servicenowsim.Instance) error {
			return snow.Update("sys_user_group", storage, fields{"name": "Storage EU"})
		})
		s.acme.edit(key, fields{"title": "Disk full again"})
		s.globex.await("Disk full again", shows(s.globex, team, "Storage EU"))

		set := func(name string) {
			administer(s.globex, func(jira *jirasim.Site) error { return jira.Fill(copied.Key, team, name) })
		}
		administer(s.acme, func(snow *servicenowsim.Instance) error {
			_, err := snow.Insert("sys_user_group", fields{"name": "Database"})
			return err
		})
		set("Database")
		s.acme.awaitHold("ambiguous")
		set("Network")
		s.acme.await("Disk full", hasField("group", "Network"))
		s.globex.await("Disk full", shows(s.globex, mailbox))
		s.finish()
	}, "servicenow-jira")
}

func TestRequest25VersionsOnDemand(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.addPactRecipe("versions-pact")
		for _, c := range []*site{s.acme, s.globex} {
			c.addRecipe("versions")
			administer(c, func(*jirasim.Site) error { c.Sim.Admin = true; return nil })
		}
		s.start()
		s.globex.Sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Pattern: "/version", Kind: simkit.KindWrite, Times: 1})
		administer(s.acme, func(jira *jirasim.Site) error { jira.AddComponent("Billing"); jira.AddVersion("3.0"); return nil })
		for _, title := range []string{"First of 3.0", "Second of 3.0"} {
			key := s.acme.create(fields{"title": title})
			administer(s.acme, func(jira *jirasim.Site) error {
				return errors.Join(jira.Fill(key, "fixVersions", []any{object{"name": "3.0"}}), jira.Fill(key, "components", []any{object{"name": "Billing"}}))
			})
		}
		for _, title := range []string{"First of 3.0", "Second of 3.0"} {
			s.globex.await(title, shows(s.globex, "fixVersions", "3.0"), shows(s.globex, "components", "Billing"))
		}
		s.finish()
		administer(s.globex, func(jira *jirasim.Site) error {
			if versions := jira.Names("version"); slices.Index(versions, "3.0") != len(versions)-1 {
				return fmt.Errorf("the versions are %v, want one more", versions)
			}
			return nil
		})
	}, "jira-jira-datacenter")
}

func TestRequest25OneVersionOnDemand(t *testing.T) {
	forPairs(t, func(s *setup) {
		rm, rt := s.acme.Redmine, s.globex.RT
		s.acme.Secret = rm.Admin.Token // it may manage versions
		s.addPactRecipe("release-pact")
		s.acme.addRecipe("release")
		s.globex.addRecipe("release", "fixed_version", "Region")
		s.start()
		key := s.globex.create(fields{"title": "Slow login"})
		for _, name := range []string{"north", "south"} {
			s.must(rt.Edit(s.Context(), rt.Human, string(key), object{"CustomFields": object{"Region": name}}))
			s.acme.await("Slow login", func(t day.Ticket) bool {
				issue, err := rm.Issue(s.Context(), rm.Human, string(t.Key))
				s.must(err)
				version, _ := issue["fixed_version"].(object)
				return version["name"] == name
			})
		}
		s.finish()
	}, "redmine-rt")
}

func TestRequest26Sprints(t *testing.T) {
	const sprint = "customfield_10020"
	forPairs(t, func(s *setup) {
		s.addPactRecipe("sprint-pact")
		s.acme.addRecipe("sprint")
		s.globex.addRecipe("sprint")
		s.start()
		key := s.acme.create(fields{"title": "Dark mode"})
		administer(s.acme, func(jira *jirasim.Site) error { jira.AddSprint("Sprint 7"); return jira.Plan(key, "Sprint 7") })
		copied := s.globex.await("Dark mode", shows(s.globex, sprint, "Sprint 7"))
		s.settle()
		administer(s.globex, func(jira *jirasim.Site) error { jira.AddSprint("Sprint 8"); return jira.Plan(copied.Key, "Sprint 8") })
		s.acme.await("Dark mode", shows(s.acme, sprint, "Sprint 8"))
		s.settle()
		administer(s.acme, func(jira *jirasim.Site) error { return jira.Plan(key, "") })
		s.globex.await("Dark mode", shows(s.globex, sprint))
		s.finish()
	}, "jira-jira-datacenter")
}
