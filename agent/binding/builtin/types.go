package builtin

import (
	"regexp"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// typeNames recognizes the types of the ticket pact in the names that teams give to their own issue types. For example, Defect
// is a bug. The first pattern that matches applies.
var typeNames = []struct {
	row     string
	pattern *regexp.Regexp
}{
	{"subtask", regexp.MustCompile(`(?i)^sub[- ]?(task|issue)`)},
	{"epic", regexp.MustCompile(`(?i)\b(epic|initiative|theme)\b`)},
	{"bug", regexp.MustCompile(`(?i)\b(bug|defect|incident)\b`)},
	{"feature", regexp.MustCompile(`(?i)\b(story|feature|improvement|enhancement|requirement|backlog item)\b`)},
	{"question", regexp.MustCompile(`(?i)\b(question|support)\b`)},
	{"task", regexp.MustCompile(`(?i)\b(task|chore)\b`)},
}

// addOtherTypes adds to rows the account's types that no row reads yet, so that every type has a counterpart. A type whose name
// matches no pattern, such as Spike, is read like a task.
func addOtherTypes(rows []row, field *connectors.FieldSchema) {
	reader := func(local string) int {
		return slices.IndexFunc(rows, func(r row) bool {
			return !r.writeOnly && slices.ContainsFunc(r.cells, func(cell []string) bool { return cell[0] == local })
		})
	}
	named := func(name string) int { return slices.IndexFunc(rows, func(r row) bool { return r.name == name }) }
	var unknown []string
	for _, local := range field.Values {
		if reader(local) >= 0 {
			continue
		}
		at := -1
		for _, t := range typeNames {
			if at < 0 && t.pattern.MatchString(local+" "+field.ValueLabels[local]) {
				at = named(t.row)
			}
		}
		switch {
		case at < 0:
			unknown = append(unknown, local)
		case rows[at].writeOnly:
			rows[at].cells, rows[at].writeOnly = [][]string{{local}}, false
		default:
			rows[at].cells = append(rows[at].cells, []string{local})
		}
	}
	at := named("task")
	if at < 0 {
		return
	}
	// If the project has tasks, but no subtasks or questions, these are written as tasks.
	for _, name := range []string{"subtask", "question"} {
		if i := named(name); i >= 0 && rows[i].writeOnly && !rows[at].writeOnly && len(rows[at].cells) > 0 {
			rows[i].cells = rows[at].cells[:1]
		}
	}
	if len(unknown) == 0 {
		return
	}
	// If the project has no tasks, they are written as some other type. The unknown types then join the row of that type. In the
	// row task they would be written, and the other side's tasks would become spikes.
	if task := &rows[at]; task.writeOnly && len(task.cells) > 0 && reader(task.cells[0][0]) >= 0 {
		at = reader(task.cells[0][0])
	} else {
		task.writeOnly = false
	}
	for _, local := range unknown {
		rows[at].cells = append(rows[at].cells, []string{local})
	}
}
