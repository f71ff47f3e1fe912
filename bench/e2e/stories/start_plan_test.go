package stories

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// people returns the first and the last name of each person in a system, by address.
func (at *site) people() map[string][]string {
	all := map[string][]string{}
	for _, row := range at.rows("contact.contact", "email", "first_name", "last_name") {
		all[row[0]] = row[1:]
	}
	return all
}

// The two systems have random equal, differing and one-sided people. What they receive is compared with the plan.
func TestStartDoesWhatItsPlanShows(t *testing.T) {
	seeds := uint64(5)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		for _, template := range []string{"mirror", "copy"} {
			t.Run(fmt.Sprint(template, seed), func(t *testing.T) { checkStartPlan(t, template, rand.New(rand.NewPCG(seed, 1))) })
		}
	}
}

func checkStartPlan(t *testing.T, template string, rng *rand.Rand) {
	s := newStory(t, "")
	sites := []*site{newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "shopify")}
	for i := range 25 {
		for _, at := range sites {
			if person := (values{"email": fmt.Sprintf("p%d@example.com", i), "last_name": []string{"Lee", "Lee", "Kim"}[rng.IntN(3)]}); rng.IntN(4) > 0 {
				if rng.IntN(3) > 0 {
					person["first_name"] = []string{"Ann", "Bo"}[rng.IntN(2)]
				}
				at.add("contact.contact", person)
			}
		}
	}
	before := []map[string][]string{sites[0].people(), sites[1].people()}
	s.startHub("acme", sites...)
	agent, create := sites[0].Agent, []string{"sync", "create", "hubspot", "shopify", "--kind", "contact", "--existing", "copy", "--template", template, "--name", "people"}
	agent.Entente(append(create, "--no-start")...)
	preview, err := sites[0].API.ProposeChange(t.Context(), &adminv1.SyncChange{Pact: "people", Sample: true})
	rig.Must(t, err)
	agent.Entente(create...)
	s.settle()

	var matched, differing, created uint32
	var overwrites []string
	after := []map[string][]string{sites[0].people(), sites[1].people()}
	for i := range sites {
		created += uint32(len(after[i]) - len(before[i]))
		for email, names := range before[i] {
			for j, name := range names {
				if name != "" && after[i][email][j] != name {
					overwrites = append(overwrites, email+name+after[i][email][j])
				}
			}
			if i == 0 && before[1][email] != nil {
				if matched++; !slices.Equal(after[0][email], after[1][email]) && template == "mirror" {
					differing++
				}
			}
		}
	}
	plan := preview.ExistingPlan
	var planned []string
	for _, o := range plan.GetOverwrites() {
		planned = append(planned, o.Record+o.OldValue+o.NewValue)
	}
	var plannedCreates uint32
	for _, n := range plan.GetCreated() {
		plannedCreates += n
	}
	slices.Sort(planned)
	slices.Sort(overwrites)
	if plan.GetMatched() != matched || plan.GetDiffering() != differing || plannedCreates != created || !slices.Equal(planned, overwrites) {
		t.Errorf("the plan was %v, but %d were matched, %d differ, %d were created, and the overwrites are %q", plan, matched, differing, created, overwrites)
	}
	if isMirror := template == "mirror"; (differing > 0) != isMirror || (len(overwrites) > 0) == isMirror {
		t.Fatalf("%d people differ, and the overwrites are %q", differing, overwrites)
	}
	if template == "mirror" {
		chooseEachSide(t, s, sites)
	}
}

// chooseEachSide answers the items about differing values, and checks that the chosen system keeps its values.
func chooseEachSide(t *testing.T, s *story, sites []*site) {
	items, err := sites[0].API.Inbox(t.Context())
	rig.Must(t, err)
	want := sites[0].people()
	for _, item := range items {
		if item.Code != "initial_sync.mismatch" {
			continue
		}
		shown, err := sites[0].API.GetInboxItem(t.Context(), &adminv1.GetInboxItemRequest{Id: item.Id})
		rig.Must(t, err)
		if rows := shown.Records[0].Rows; len(rows) != 2 || rows[0].Columns[0].Text == rows[1].Columns[0].Text {
			t.Errorf("the item does not show both values: %v", shown.Records[0])
		}
		sites[0].Agent.Entente("inbox", "resolve", item.Id, map[bool]string{true: "mine", false: "theirs"}[item.System.Connection == "hubspot"])
	}
	s.settle()
	for _, at := range sites {
		if got := at.people(); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s has %v, want %v", at.Connector, got, want)
		}
	}
	sites[0].Agent.CheckInSync()
}
