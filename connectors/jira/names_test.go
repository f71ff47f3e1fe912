package jira

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) administer(f func(*jirasim.Site)) {
	s.sim.Use(func(tracker simkit.Tracker) { f(tracker.(*jirasim.Site)) })
}

func TestCreateMissing(t *testing.T) {
	software, service := Scope{Project: jirasim.Project}, ServiceScope{Project: jirasim.ServiceCloud().Scope["project"]}
	for _, c := range []struct {
		def         simkit.Definition
		scope       any
		field, noun string
		v           value.Value
	}{
		{jirasim.Cloud(), software, "components", nounComponent, set("Backend", "New")},
		{jirasim.Cloud(), software, "fixVersions", nounVersion, set("New")},
		{jirasim.DataCenter(), software, "fixVersions", nounVersion, set("New")},
		{jirasim.Cloud(), software, fieldSprint, nounSprint, value.Text("New")},
		{jirasim.ServiceCloud(), service, fieldOrganizations, nounOrganization, set("Acme", "New")},
	} {
		s := newSite(t, c.def, simkit.Config{Quota: -1, Admin: true})
		o := s.open(c.scope)
		w := update(s.create(o, values{}), values{c.field: c.v})
		wantError(t, s.try(o, w), connectors.ClassInvalid, c.field)

		w.CreateMissing = []string{c.field}
		s.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
		wantError(t, s.try(o, w), connectors.ClassUnavailable, "")
		s.advance(lookup.CreateWait)
		s.write(o, w)
		s.wantField(o, w.Key, c.field, c.v)
		s.administer(func(site *jirasim.Site) {
			if names := site.Names(c.noun); slices.Index(names, "New") != len(names)-1 {
				t.Errorf("the project has the %ss %v, want one more", c.noun, names)
			}
		})
		schema, err := o.Discover(t.Context())
		check(t, err)
		if f, _ := schema.Field(c.field); !slices.Contains(f.Values, "New") || !f.Lookup.Creatable {
			t.Errorf("the schema has %+v", f)
		}
	}
}

func TestSprint(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		const first, second = "Sprint 1, EU", "Sprint 2"
		s.administer(func(site *jirasim.Site) {
			for _, name := range []string{first, second, "Twin", "Twin"} {
				site.AddSprint(name)
			}
		})
		s.setPageSize(3)
		o := s.open(Scope{Project: jirasim.Project})
		open, done := s.create(o, values{fieldSprint: value.Text(first)}), s.create(o, values{fieldSprint: value.Text(first), fieldStatus: value.Text("Done")})
		s.wantField(o, open, fieldSprint, value.Text(first))

		s.administer(func(site *jirasim.Site) { site.CloseSprint(first) })
		s.wantField(o, open, fieldSprint, value.Null())
		s.wantField(o, done, fieldSprint, value.Text(first))
		for _, refused := range []string{first, first, "Twin"} { // the first is refused by Jira, because its id is cached
			wantError(s.T, s.try(o, update(open, values{fieldSprint: value.Text(refused)})), connectors.ClassInvalid, fieldSprint)
		}
		for _, v := range []value.Value{value.Text(second), value.Null()} {
			s.set(o, open, fieldSprint, v)
			s.wantField(o, open, fieldSprint, v)
		}
	})
}

func TestCheckWritesKnowsThePermissionsOfCreateMissing(t *testing.T) {
	for _, admin := range []bool{false, true} {
		s := newSite(t, jirasim.Cloud(), simkit.Config{Quota: -1, Admin: admin})
		s.administer(func(site *jirasim.Site) { site.Withheld = []string{"MANAGE_SPRINTS_PERMISSION"} })
		for field, denied := range map[string]bool{"components": !admin, "fixVersions": !admin, fieldSprint: true} {
			needs := connectors.Needs{Fields: []string{field}}
			_, errWrites := s.sync.CheckWrites(t.Context(), needs)
			check(t, errWrites)
			needs.CreateMissing = needs.Fields
			if _, err := s.sync.CheckWrites(t.Context(), needs); (connectors.ClassOf(err) == connectors.ClassDenied) != denied {
				t.Errorf("%s, administrator %t: got %v", field, admin, err)
			}
		}
	}
}

func TestCreateSetsARequiredSprint(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		s.administer(func(site *jirasim.Site) {
			site.AddSprint("Sprint 7")
			site.RequireSprint()
		})
		key := s.create(s.sync, values{fieldSprint: value.Text("Sprint 7"), fieldStatus: value.Text("Done")})
		s.wantField(s.sync, key, fieldSprint, value.Text("Sprint 7"))
	})
}
