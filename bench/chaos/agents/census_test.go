package agents

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// world is a book and a census that agree: one record, a description that was
// replaced twice, and a comment of each kind.
func world() (*book, *census) {
	b := &book{
		records: []record{{"one"}},
		edits:   []edit{{"q1q", "one", pair.Acme}, {"q2q", "one", pair.Globex}, {"q3q", "one", pair.Acme}, {"q4q", "one", pair.Acme}},
		comments: []comment{
			{mark: "q5q", title: "one", site: pair.Acme}, {mark: "q6q", title: "one", site: pair.Globex, internal: true},
		},
	}
	c := &census{
		sides: map[string][]pair.Ticket{
			pair.Acme: {{
				Key: "7", Title: "one", Description: "at q3q.", Status: "new", Comments: []string{"I saw q5q"},
				Replaced: []pair.Replaced{{Old: "at q2q.", New: "at q3q."}},
			}},
			pair.Globex: {{
				Key: "8", Title: "one", Description: "at q3q.", Status: "new", Comments: []string{"I saw q5q"}, Internal: []string{"q6q"},
				Replaced: []pair.Replaced{{Old: "at q1q.", New: "at q2q."}},
			}},
		},
		reported: map[string]bool{"q4q": true},
		held:     map[heldAt]bool{},
	}
	return b, c
}

// Each thing that may go wrong is told apart from what may not.
func TestJudge(t *testing.T) {
	all := func(string) bool { return true }
	at := func(c *census, site string) *pair.Ticket { return &c.sides[site][0] }
	for name, try := range map[string]struct {
		change func(*book, *census)
		want   []Kind
	}{
		"all is well": {func(*book, *census) {}, nil},
		"a record is missing": {func(_ *book, c *census) {
			c.sides[pair.Globex] = nil
		}, []Kind{Loss}},
		"a record is there twice": {func(_ *book, c *census) {
			c.sides[pair.Acme] = append(c.sides[pair.Acme], *at(c, pair.Acme))
		}, []Kind{Duplicate}},
		"a record that nobody made": {func(_ *book, c *census) {
			c.sides[pair.Acme] = append(c.sides[pair.Acme], pair.Ticket{Title: "two"})
		}, []Kind{Duplicate}},
		"a comment is missing": {func(_ *book, c *census) { at(c, pair.Globex).Comments = nil }, []Kind{Loss, Differs}},
		"a comment is there twice": {func(_ *book, c *census) {
			at(c, pair.Acme).Comments = []string{"I saw q5q", "I saw q5q"}
		}, []Kind{Duplicate, Differs}},
		"an internal comment left":            {func(_ *book, c *census) { at(c, pair.Acme).Internal = []string{"q6q"} }, []Kind{Duplicate}},
		"an edit went without a word":         {func(_ *book, c *census) { delete(c.reported, "q4q") }, []Kind{Loss}},
		"an edit was replaced by our account": {func(_ *book, c *census) { at(c, pair.Acme).Replaced = nil }, []Kind{Loss, Loss}},
		"both sides differ":                   {func(_ *book, c *census) { at(c, pair.Acme).Status = "closed" }, []Kind{Differs}},
		"both sides differ where a field is held": {func(_ *book, c *census) {
			at(c, pair.Acme).Status = "closed"
			c.held[heldAt{pair.Globex, "8", "status"}] = true
		}, nil},
	} {
		b, c := world()
		try.change(b, c)
		var got []Kind
		for _, v := range b.judge(c, all) {
			got = append(got, v.Kind)
		}
		if !slices.Equal(got, try.want) {
			t.Errorf("%s: %v, want %v", name, got, try.want)
		}
	}
}

// Each class comes once before any comes first again, and a plan is always the
// same.
func TestPlan(t *testing.T) {
	first := map[Class]bool{}
	for round := range Classes() {
		a, b := Plan(7, round), Plan(7, round)
		if !slices.Equal(a, b) {
			t.Errorf("round %d is planned in two ways", round)
		}
		for _, f := range a {
			first[f.Class] = true
		}
	}
	if len(first) != len(Classes()) {
		t.Errorf("%d of %d classes", len(first), len(Classes()))
	}
}
