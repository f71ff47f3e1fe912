package builtin_test

import (
	"errors"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ticketPact(t *testing.T) *pact.Pact {
	t.Helper()
	_, p, err := builtin.Pact(builtin.Ticket, "acme-globex", "acme", "globex")
	check(t, err)
	return p
}

// loadBinding loads a ready binding and fails on any finding, including warnings.
func loadBinding(t *testing.T, target builtin.Target) *binding.Binding {
	t.Helper()
	p := ticketPact(t)
	target.Name, target.Connection = "acme-main", "main"
	text, err := builtin.Binding(p, target)
	check(t, err)
	b, findings := binding.Load("binding.yaml", text, p)
	if b != nil {
		findings = append(findings, b.Checks().TestFindings()...)
	}
	if len(findings) > 0 {
		t.Fatalf("%v\n%s", findings, text)
	}
	return b
}

func parse(t *testing.T, prototype any, settings map[string]string) any {
	t.Helper()
	if settings == nil { // the defaults, also if a connection requires a setting
		return prototype
	}
	v, problems := options.Parse(prototype, settings)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return v
}

// Two ready bindings work together if each accepts every value that the pact
// allows for the fields that it binds.
func TestReadyBindings(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	if len(builtin.Supported(specs["jira"])) == 0 {
		t.Fatal("jira has no ready binding")
	}
	for name, spec := range specs {
		if !slices.Contains(builtin.Supported(spec), builtin.Ticket) {
			continue
		}
		variants := []map[string]string{nil}
		for _, o := range options.Describe(spec.Options) {
			for _, v := range o.Values {
				variants = append(variants, map[string]string{o.Name: v})
			}
		}
		for _, settings := range variants {
			t.Run(name+yamlfile.FormatMapping(settings), func(t *testing.T) {
				checkCoverage(t, loadBinding(t, builtin.Target{Spec: spec, Options: parse(t, spec.Options, settings)}))
			})
		}
	}
}

func checkCoverage(t *testing.T, b *binding.Binding) {
	t.Helper()
	for _, name := range []crdt.Field{"title", "description", "status", "comments"} {
		if slices.Contains(b.UnmappedFields(), name) {
			t.Errorf("%s is not bound", name)
		}
	}
	for _, f := range ticketPact(t).Fields {
		if slices.Contains(b.UnmappedFields(), f.Name) {
			continue
		}
		for _, v := range f.Values {
			if _, problem := b.Put(f.Name, value.Text(v), nil); problem != nil {
				t.Errorf("%s %s cannot be written: %v", f.Name, v, problem)
			}
		}
	}
}

func TestReadyBindingsFitSimulators(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			spec := specs[d.Connector]
			sim := simkit.New(d, simkit.Config{})
			defer sim.Close()
			server := httptest.NewServer(sim)
			defer server.Close()
			env := connectors.Env{Name: "main", URL: server.URL, Auth: d.SyncAuth, Options: parse(t, spec.Options, d.Options), RatePerSecond: 1e6}
			conn, err := spec.Open(env)
			check(t, err)
			defer conn.Close()

			b := loadBinding(t, builtin.Target{Spec: spec, Options: env.Options, Scope: d.Scope})
			object, err := conn.Object(connectors.ObjectConfig{Name: b.System(), Type: b.Object(), Scope: parse(t, spec.Scope, b.Scope())})
			check(t, err)
			schema, err := object.(connectors.Discoverer).Discover(t.Context())
			check(t, err)
			b = loadBinding(t, builtin.Target{Spec: spec, Options: env.Options, Scope: d.Scope, Schema: schema})
			checkCoverage(t, b)
			checkReadsEveryValue(t, b, schema)
			caps := object.Capabilities()
			for _, f := range slices.Concat(b.Checks().CheckSchema(schema), b.Checks().CheckWrites(caps)) {
				t.Error(f)
			}
			for _, rule := range b.CollectionRules() {
				// A system that takes no files still sends those that its users paste.
				if c, ok := caps.Collections[rule.Collection()]; !ok || !c.Add && rule.Collection() != connectors.Attachments {
					t.Errorf("%s are bound, but cannot be added", rule.Collection())
				}
			}
		})
	}
}

func TestSharedConnection(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	const jql = `labels = "a: b" # c`
	b := loadBinding(t, builtin.Target{System: "ops", Spec: specs["jira"], Scope: map[string]string{"project": "NO", "jql": jql}})
	if b.System() != "ops" || b.Connection() != "main" || b.Scope()["project"] != "NO" || b.Scope()["jql"] != jql {
		t.Errorf("system %q, connection %q, scope %q", b.System(), b.Connection(), b.Scope())
	}
}

func TestIdentify(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	original, _, err := builtin.Pact(builtin.Ticket, "ticket", "acme", "globex")
	check(t, err)
	for _, c := range []struct{ name, old, replacement, want string }{
		{"other members", "globex", "initech", builtin.Ticket},
		{"additional field", "fields:\n", "fields:\n  due: {type: date}\n", builtin.Ticket},
		{"missing field", "  labels: {type: set<text>}\n", "", builtin.Ticket},
		{"missing required field", "  title: {type: text, required: true}\n", "", ""},
		{"renamed field", "labels:", "tags:", builtin.Ticket},
		{"additional value", "in_progress", "in_progress, on_hold", builtin.Ticket},
		{"other values", "in_progress", "started", ""},
		{"one writer", "set<text>", "set<text>, writer: acme", builtin.Ticket},
	} {
		p, findings := pactfile.Load("pact.yaml", []byte(strings.Replace(string(original), c.old, c.replacement, 1)))
		if p == nil {
			t.Fatalf("%s: %v", c.name, findings)
		}
		if got := builtin.Identify(p); got != c.want {
			t.Errorf("%s: Identify = %q, want %q", c.name, got, c.want)
		}
		if _, err := builtin.Binding(p, builtin.Target{Spec: specs["jira"]}); errors.Is(err, builtin.ErrNoBinding) != (c.want == "") {
			t.Errorf("%s: Binding: %v", c.name, err)
		}
	}
}

func TestReadyBindingOmitsFieldsThatThePactLacks(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for _, removed := range []crdt.Field{"description", "status", "priority", "assignee", "comments", "attachments"} {
		whole, smaller := ticketPact(t), ticketPact(t)
		smaller.Fields = slices.DeleteFunc(smaller.Fields, func(f pact.Field) bool { return f.Name == removed })
		for name, spec := range specs {
			if !slices.Contains(builtin.Supported(spec), builtin.Ticket) {
				continue
			}
			unmapped := func(p *pact.Pact) []crdt.Field {
				text, err := builtin.Binding(p, builtin.Target{Site: "acme", Name: "main", Connection: "main", Spec: spec, Options: parse(t, spec.Options, nil)})
				check(t, err)
				b, findings := binding.Load("binding.yaml", text, p)
				if b != nil {
					findings = slices.Concat(findings, b.Checks().TestFindings())
				}
				if len(findings) > 0 {
					t.Fatalf("%s, without %s: %v\n%s", name, removed, findings, text)
				}
				return slices.DeleteFunc(slices.Clone(b.UnmappedFields()), func(f crdt.Field) bool { return f == removed })
			}
			if got, want := unmapped(smaller), unmapped(whole); !slices.Equal(got, want) {
				t.Errorf("%s, without %s: the unmapped fields are %v, want %v", name, removed, got, want)
			}
		}
	}
}

func TestDefaultTitleIsNoNaturalKey(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for _, key := range [][]crdt.Field{nil, {"title"}} {
		p := ticketPact(t)
		p.Key = key
		text, err := builtin.Binding(p, builtin.Target{Site: "acme", Name: "main", Connection: "main", Spec: specs["zendesk"]})
		check(t, err)
		if strings.Contains(string(text), "(no subject)") != (key == nil) {
			t.Errorf("with the key %v:\n%s", key, text)
		}
	}
}

func TestEveryPactIsDescribed(t *testing.T) {
	for _, name := range builtin.Names() {
		if title, summary := builtin.Describe(name); title == "" || summary == "" {
			t.Errorf("%s has no description", name)
		}
	}
}

// Ready bindings also load for a pact that is one-way, or has only some of the fields.
func TestNarrowedPacts(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	narrowings := map[string]func([]pact.Field) []pact.Field{
		"few fields": func(fields []pact.Field) []pact.Field {
			first := fields[0].Name
			return slices.DeleteFunc(fields, func(f pact.Field) bool { return !f.Required && f.Name != first && f.Name != "title" })
		},
	}
	for _, writer := range []crdt.Site{"acme", "globex"} {
		narrowings["written by "+string(writer)] = func(fields []pact.Field) []pact.Field {
			for i := range fields {
				fields[i].Writers = []crdt.Site{writer}
			}
			return fields
		}
	}
	for _, spec := range specs {
		for _, name := range builtin.Supported(spec) {
			for narrowing, narrow := range narrowings {
				_, p, err := builtin.Pact(name, "ours", "acme", "globex")
				check(t, err)
				p.Fields = narrow(p.Fields)
				for i := range p.Related {
					p.Related[i].Fields = narrow(p.Related[i].Fields)
				}
				text, err := builtin.Binding(p, builtin.Target{Site: "acme", Name: "acme-main", Connection: "main", Spec: spec, Options: spec.Options})
				check(t, err)
				if _, findings := binding.LoadAll("main.yaml", text, p); len(yamlfile.Errors(findings)) > 0 {
					t.Errorf("%s, %s, %s: %v", spec.Name, name, narrowing, yamlfile.Errors(findings))
				}
			}
		}
	}
}

func TestReadySizeLimitIsNotTheUsers(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for name, want := range map[string]int64{"redmine": 5 << 20, "freshdesk": 20 << 20} {
		b := loadBinding(t, builtin.Target{Site: "acme", Spec: specs[name], Options: specs[name].Options})
		rules := b.CollectionRules()
		files := rules[slices.IndexFunc(rules, func(r mapping.CollectionRule) bool { return r.Local == connectors.Attachments })]
		if files.BytesMax() != want || files.ChoosesBytesMax() {
			t.Errorf("%s: the limit is %d, and chosen by the user: %t", name, files.BytesMax(), files.ChoosesBytesMax())
		}
	}
}
