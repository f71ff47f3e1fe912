package builtin_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// checkReadsEveryValue checks that the binding's file maps all statuses and priorities of an account.
func checkReadsEveryValue(t *testing.T, b *binding.Binding, account connectors.Schema) {
	t.Helper()
	for _, name := range []crdt.Field{"status", "priority"} {
		if locals := b.Locals(name); len(locals) == 1 {
			f, _ := account.Field(locals[0])
			for _, v := range f.Values {
				if _, problem := b.Get(name, shadow.TupleFrom(map[string]value.Value{f.Name: value.Text(v)})); problem != nil {
					t.Errorf("%s %s cannot be read: %v", name, v, problem)
				}
			}
		}
	}
}

// statuses returns a field with the statuses in lists such as "open: To Do, Backlog".
func statuses(name string, lists ...string) connectors.FieldSchema {
	f := connectors.FieldSchema{Name: name, Kind: connectors.FieldEnum, Categories: map[connectors.Category][]string{}}
	for _, list := range lists {
		c, values, _ := strings.Cut(list, ": ")
		f.Categories[connectors.Category(c)] = strings.Split(values, ", ")
		f.Values = append(f.Values, strings.Split(values, ", ")...)
	}
	return f
}

func priorities(name string, values ...string) connectors.FieldSchema {
	f := connectors.FieldSchema{Name: name, Kind: connectors.FieldEnum, Values: values}
	f.Categories = category.Priorities(&f, category.HighestFirst)
	return f
}

func TestBindingIsGeneratedFromAccount(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	text := func(name string) connectors.FieldSchema {
		return connectors.FieldSchema{Name: name, Kind: connectors.FieldText}
	}
	stages := statuses("hs_pipeline_stage", "open: 71", "waiting: 72", "closed: 73")
	stages.ValueLabels = map[string]string{"71": "Received", "72": "Waiting on contact", "73": "Closed"}
	for _, c := range []struct {
		name, connector string
		scope           map[string]string
		fields          []connectors.FieldSchema
		want            map[string]string // by path; "" means absent
	}{
		{
			name: "own workflow", connector: "jira",
			fields: []connectors.FieldSchema{
				text("summary"), priorities("priority", "P1", "P2", "P3", "P4", "P5"), statuses("resolution", "canceled: Won't Do", "done: Fixed"),
				statuses("status", "open: Backlog", "in_progress: Doing, In Review", "waiting: Blocked", "canceled: Won't Do", "closed: Closed", "done: Shipped"),
			},
			want: map[string]string{
				"fields/status/map":      "open: Backlog; in_progress: [Doing, In Review, Blocked]; done: [Shipped, Closed, \"Won't Do\"]",
				"fields/status/with":     "{done: {resolution: Fixed}}",
				"fields/status/unmapped": "category",
				"fields/priority/map":    "low: [P4, P5]; normal: P3; high: P2; urgent: P1",
				"fields/labels":          "",
			},
		},
		{
			name: "a service desk", connector: "jsm",
			fields: []connectors.FieldSchema{
				text("summary"), statuses("status", "open: Warten auf Support, Offen", "in_progress: In Arbeit", "waiting: Warten auf Kunden", "done: Erledigt"),
			},
			want: map[string]string{
				"fields/status/map": "open: [Warten auf Support, Offen, Warten auf Kunden]; in_progress: [In Arbeit, Warten auf Kunden, Warten auf Support]; done: Erledigt",
			},
		},
		{
			name: "no status for new work", connector: "azuredevops",
			fields: []connectors.FieldSchema{
				text("System.Title"), text("description"), statuses("System.State", "in_progress: Active", "done: Closed, Resolved"),
				priorities("Microsoft.VSTS.Common.Priority", "1", "2", "3"),
			},
			want: map[string]string{
				"fields/status/map":   "open: {write: Active}; in_progress: Active; done: [Closed, Resolved]",
				"fields/priority/map": `low: "3"; normal: "2"; high: "1"; urgent: {write: "1"}`,
			},
		},
		{
			name: "another pipeline", connector: "hubspot", scope: map[string]string{"pipeline": "70"},
			fields: []connectors.FieldSchema{text("subject"), stages},
			want: map[string]string{
				"system/scope":      `{pipeline: "70"}`,
				"fields/status/map": `open: ["71", "72"] # Received, Waiting on contact; in_progress: {write: "71"} # Received; done: "73"`,
				"tests":             "",
			},
		},
		{
			name: "old close codes and four urgencies", connector: "servicenow",
			fields: []connectors.FieldSchema{
				text("short_description"), text("close_notes"), statuses("close_code", "done: Solved (Permanently)"),
				statuses("state", "open: 1", "in_progress: 2", "waiting: 3, 4", "done: 6", "closed: 7"),
				priorities("impact", "1", "2", "3"), statuses("urgency", "high: 1", "normal: 2", "low: 3, 4"),
			},
			want: map[string]string{
				"fields/status/map":                  `open: "1"; in_progress: ["2", "3", "4"]; done: ["6", "7"]`,
				"fields/status/with/done/close_code": `"Solved (Permanently)"`,
				"fields/priority/map/urgent":         `[["1", "1"]]`,
				"fields/priority/map/normal":         `[["2", "2"], ["3", "1"], ["1", "3"], ["1", "4"]]`,
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := builtin.Target{Spec: specs[c.connector], Scope: c.scope, Schema: connectors.Schema{Fields: c.fields}}
			b := loadBinding(t, target)
			_, source := b.Source()
			if findings := b.Checks().CheckSchema(target.Schema); len(findings) > 0 {
				t.Errorf("%v\n%s", findings, source)
			}
			checkReadsEveryValue(t, b, target.Schema)
			for path, want := range c.want {
				_, got, _ := strings.Cut(yamlfile.Extract(string(source), strings.Split(path, "/")...), ":")
				lines := slices.DeleteFunc(strings.Split(got, "\n"), func(line string) bool { return line == "" || strings.HasPrefix(line, " # ") })
				for i := range lines {
					lines[i] = strings.TrimSpace(lines[i])
				}
				if got = strings.Join(lines, "; "); got != want {
					t.Errorf("%s is %s, want %s\n%s", path, got, want, source)
				}
			}
		})
	}
}
