package draft_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/draft"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func TestEscalationLeavesEachSideItsStatus(t *testing.T) {
	t.Parallel()
	_, p, err := builtin.Pact(builtin.Ticket, "support", "acme", "globex")
	must(t, err)
	for name, hasNotes := range map[string]bool{"zendesk": true, "servicenow": true, "github": false} {
		d, _ := simulators.Lookup(name)
		text := generateFrom(t, d, draft.Options{Part: config.Part{Scope: d.Scope}, Template: "escalate-from"}).Text
		all, findings := binding.LoadAll("", text, p)
		must(t, yamlfile.Err(findings))
		b := all[0]
		if b.Sends("status") || b.Receives("status") == hasNotes || (len(binding.OnChange(b)) > 0) != hasNotes || b.Receives("priority") {
			t.Errorf("%s: want no status sent, no priority received, and the status either in notes or received:\n%s", name, text)
		}
		if strings.Contains(string(text), "\ntests:") {
			t.Errorf("%s has test cases for rules that the template has changed:\n%s", name, text)
		}
	}
}

func TestEveryTemplateFitsEveryTicketSystem(t *testing.T) {
	for name, selection := range map[string]string{
		"jira": "in it.labels", "jsm": "in it.labels", "zendesk": "in it.tags", "azuredevops": "System.Tags", "github": "in it.labels",
		"servicenow": "manual: true", "salesforce": "manual: true",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := simulators.Lookup(name)
			for _, template := range draft.Templates() {
				result := generateFrom(t, d, draft.Options{Part: config.Part{Scope: d.Scope}, Template: template.Name})
				if err := yamlfile.Err(result.Findings); err != nil {
					t.Errorf("%s: %v", template.Name, err)
				}
				if header, _, _ := strings.Cut(string(result.Text), "\nfields:"); template.Name == "escalate-from" && !strings.Contains(header, selection) {
					t.Errorf("%s does not select by %s:\n%s", template.Name, selection, header)
				}
			}
		})
	}
}
