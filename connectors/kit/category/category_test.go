package category

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

// format writes the categories as "open: A, B; done: C".
func format(m map[connectors.Category][]string) string {
	var rows []string
	for _, c := range slices.Concat([]connectors.Category{"open", "in_progress", "waiting", "done", "closed", "canceled"}, levels) {
		if len(m[c]) > 0 {
			rows = append(rows, string(c)+": "+strings.Join(m[c], ", "))
		}
	}
	return strings.Join(rows, "; ")
}

func TestStatuses(t *testing.T) {
	of := func(known connectors.Category, names string) (all []Status) {
		for name := range strings.SplitSeq(names, ", ") {
			value, initial := strings.CutPrefix(name, "*")
			value, avoid := strings.CutPrefix(value, "-")
			all = append(all, Status{Value: value, Known: known, Initial: initial, Avoid: avoid})
		}
		return all
	}
	const open, progress = connectors.CategoryOpen, connectors.CategoryInProgress
	for _, c := range []struct {
		name     string
		statuses [][]Status
		want     string
	}{
		{
			"software project",
			[][]Status{of(open, "Blocked, Backlog, To Do"), of(progress, "In Review, On Hold, In Progress"), of(Finished, "Won't Do, Canceled, Closed, Released, Done")},
			"open: To Do, Backlog, Blocked; in_progress: In Progress, In Review; waiting: On Hold; done: Done, Released; closed: Closed; canceled: Canceled, Won't Do",
		},
		{
			"the category outranks the name",
			[][]Status{of(open, "Done"), of(progress, "Resolved, Open"), of(Finished, "Shipped")},
			"open: Done; in_progress: Open, Resolved; done: Shipped",
		},
		{
			"service desk",
			[][]Status{of(progress, "Pending, Waiting for customer, Escalated, Waiting for support, In Progress"), of(Finished, "Declined, Resolved")},
			"open: Waiting for support; in_progress: In Progress, Escalated; waiting: Pending, Waiting for customer; done: Resolved; canceled: Declined",
		},
		{
			"statuses of another issue type",
			[][]Status{of(Finished, "Shipped, -Done, -Shipped")},
			"done: Shipped, Done",
		},
		{
			"German, with only a closed flag",
			[][]Status{of(Unfinished, "*Eingang, Feedback, In Bearbeitung, Gelöst, Dev done"), of(Finished, "Abgewiesen, Erledigt")},
			"open: Eingang; in_progress: In Bearbeitung, Dev done; waiting: Feedback; done: Erledigt, Gelöst; canceled: Abgewiesen",
		},
		{
			"names only",
			[][]Status{of("", "*Draft, Not started, No response, Pending closure, Assess, Closed Incomplete, Closed Complete, Resolved by vendor, Won't fix")},
			"open: Draft, Not started; in_progress: No response, Assess; waiting: Pending closure; done: Resolved by vendor; " +
				"closed: Closed Complete; canceled: Closed Incomplete, Won't fix",
		},
	} {
		if got := format(Statuses(slices.Concat(c.statuses...))); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestResolutions(t *testing.T) {
	f := connectors.FieldSchema{Values: []string{"Not Solved (Too Costly)", "Solved (Work Around)", "Solved (Permanently)", "Duplicate"}}
	want := "done: Solved (Permanently), Solved (Work Around); canceled: Not Solved (Too Costly), Duplicate"
	if got := format(Resolutions(&f)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPriorities(t *testing.T) {
	for _, c := range []struct {
		names string
		order Order
		want  string
	}{
		{"Highest, High, Medium, Low, Lowest", HighestFirst, "low: Low, Lowest; normal: Medium; high: High; urgent: Highest"},
		{"Blocker, Critical, Major, Minor, Trivial", HighestFirst, "low: Minor, Trivial; normal: Major; high: Critical; urgent: Blocker"},
		{"P1, P2, P3, P4, P5", HighestFirst, "low: P4, P5; normal: P3; high: P2; urgent: P1"},
		{"P3, P2, P1, P0", LowestFirst, "low: P3; normal: P2; high: P1; urgent: P0"},
		{"Sev 1, Sev 2, Sev 3", LowestFirst, "low: Sev 3; normal: Sev 2; high: Sev 1"},
		{"High, Medium, Low, Critical", HighestFirst, "low: Low; normal: Medium; high: High; urgent: Critical"},
		{"Low, Normal, High, Urgent, Immediate, Fire", LowestFirst, "low: Low; normal: Normal; high: High; urgent: Urgent, Immediate, Fire"},
		{"Låg, Normal, Hög, Omedelbar", LowestFirst, "low: Låg; normal: Normal; high: Hög; urgent: Omedelbar"},
		{"Someday, Low, Medium, High", HighestFirst, "low: Low, Someday; normal: Medium; high: High"},
		{"Must, Should, Could", HighestFirst, "low: Could; normal: Should; high: Must"},
		{"Any", HighestFirst, "normal: Any"},
	} {
		if got := format(Priorities(&connectors.FieldSchema{Values: strings.Split(c.names, ", ")}, c.order)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.names, got, c.want)
		}
	}
}
