package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	sandbox "github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// People are told of a link by the key that its record has in their system.
func TestLinksAreToldByKeys(t *testing.T) {
	h, desk := &hub{}, sandbox.New(sandbox.Config{Name: "desk"})
	c := configure(t, h, desk)
	p := *c.Pacts[0]
	p.Fields = append([]pact.Field{{Name: "parent", Type: pact.TypeRef}}, p.Fields...)
	b, findings := binding.Load("binding.yaml", []byte(strings.TrimSpace(bindingText)+"\n  parent: parent\n"), &p)
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	h.document, c.Pacts[0], c.Systems[0].Binding = p.Encode(), &p, b
	epic := desk.Create("ana", text("epic"), time.Time{})
	task := desk.Create("ana", map[string]value.Value{"title": value.Text("task"), "parent": value.Text(string(epic))}, time.Time{})
	a, stop := start(t, c)
	defer stop()
	want := "desk:" + string(epic)
	var why admin.Why
	eventually(t, "the link is said", func() (ok bool) {
		var err error
		why, err = a.Why(admin.WhyAsked{Record: string(task), Field: "parent"})
		return err == nil && why.Current != nil && !why.Pending
	})
	if got := why.Current.Version.Value; got == nil || *got != want || !strings.Contains(why.Text, `is "`+want+`"`) {
		t.Errorf("why says %s", why.Text)
	}
	trace, err := a.Trace(admin.TraceAsked{Record: string(task)})
	if err != nil {
		t.Fatal(err)
	}
	told := false
	for _, l := range trace.Lines {
		if l.Field == "parent" && l.Version != nil && l.Version.Value != nil {
			told = true
			if *l.Version.Value != want {
				t.Errorf("%s: %s, want %s", l.What, *l.Version.Value, want)
			}
		}
	}
	if !told {
		t.Errorf("the trace tells of no link: %+v", trace.Lines)
	}
}
