package setup_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func TestEscalationLeavesEachSideItsStatus(t *testing.T) {
	t.Parallel()
	_, p, err := builtin.PactWith(builtin.Ticket, []string{model.StatusName}, "support", "acme", "globex")
	must(t, err)
	for name, hasNotes := range map[string]bool{"zendesk": true, "servicenow": true, "github": false} {
		d, _ := simulators.Lookup(name)
		text := generateFrom(t, d, setup.DraftOptions{Part: config.Part{Scope: d.Scope}, Template: "escalate-from"}).Text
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

func TestTeamSendsItsOwnWordsForTheStatus(t *testing.T) {
	t.Parallel()
	_, p, err := builtin.PactWith(builtin.Ticket, []string{model.StatusName}, "support", "acme", "globex")
	must(t, err)
	for name, cases := range map[string]map[string][2]string{
		"jira":        {"Done (Won't Do)": {"Done", "Won't Do"}, "Done": {"Done", "Done"}, "On Hold": {"On Hold"}},
		"servicenow":  {"On Hold": {"3"}, "42": {"42"}, "Resolved (Duplicate)": {"6", "Duplicate"}},
		"github":      {"closed (not_planned)": {"closed", "not_planned"}},
		"azuredevops": {"Doing": {"Doing"}},
	} {
		d, _ := simulators.Lookup(name)
		b, findings := binding.Load("", generateFrom(t, d, setup.DraftOptions{Part: config.Part{Scope: d.Scope}, Template: "escalate-to"}).Text, p)
		must(t, yamlfile.Err(findings))
		for want, texts := range cases {
			var local model.Tuple
			for i, field := range b.Locals(model.StatusName) {
				local.Set(field, value.Text(texts[i]))
			}
			if got, problem := b.Get(model.StatusName, local); problem != nil || got.AsText() != want {
				t.Errorf("%s: got %v, %v, want %q", name, got, problem, want)
			}
		}
	}
}

// ticketTemplates returns all templates but the one for calendars.
func ticketTemplates() []setup.Template {
	return slices.DeleteFunc(setup.Templates(), func(t setup.Template) bool { return strings.HasPrefix(t.Name, "busy-") })
}

func TestEveryTemplateFitsEveryTicketSystem(t *testing.T) {
	for name, selection := range map[string]string{
		"jira": "in it.labels", "jsm": "in it.labels", "zendesk": "in it.tags", "azuredevops": "System.Tags", "github": "in it.labels",
		"servicenow": "manual: true", "salesforce": "manual: true",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := simulators.Lookup(name)
			for _, template := range ticketTemplates() {
				result := generateFrom(t, d, setup.DraftOptions{Part: config.Part{Scope: d.Scope}, Template: template.Name})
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

func TestWritingToPublicRepositoryNeedsConsent(t *testing.T) {
	t.Parallel()
	_, p, err := builtin.PactWith(builtin.Ticket, []string{model.StatusName}, "support", "acme", "globex")
	must(t, err)
	private, _ := simulators.Lookup("github")
	public := private
	public.New = func(s *simkit.Server) simkit.Tracker {
		g := private.New(s).(*githubsim.GitHub)
		g.MakePublic()
		return g
	}
	for _, c := range []struct {
		template           string
		consent            bool
		refused, sendsOnly bool
		note               string
	}{
		{template: "mirror", sendsOnly: true, note: "allow writing to a public project"},
		{template: "escalate-to", refused: true},
		{template: "mirror", consent: true, note: "everybody can read"},
		{template: "escalate-to", consent: true, note: "everybody can read"},
	} {
		result, err := tryGenerate(t, public, setup.DraftOptions{Part: config.Part{Scope: public.Scope}, Template: c.template, Public: c.consent})
		if c.refused {
			if err == nil || !strings.Contains(err.Error(), "these records are public") {
				t.Errorf("%+v: got %v, want a refusal", c, err)
			}
			continue
		}
		must(t, err)
		must(t, yamlfile.Err(result.Findings))
		all, findings := binding.LoadAll("", result.Text, p)
		must(t, yamlfile.Err(findings))
		if all[0].SendsOnly() != c.sendsOnly || strings.Contains(string(result.Text), "\npublic: true") != c.consent {
			t.Errorf("%+v: got the binding\n%s", c, result.Text)
		}
		if !slices.ContainsFunc(result.Notes, func(note string) bool { return strings.Contains(note, c.note) }) {
			t.Errorf("%+v: got the notes %q", c, result.Notes)
		}
	}
}

func TestBindingNamesItsTemplate(t *testing.T) {
	t.Parallel()
	d, _ := simulators.Lookup("jira")
	for _, template := range ticketTemplates() {
		text := generateFrom(t, d, setup.DraftOptions{Part: config.Part{Scope: d.Scope}, Template: template.Name}).Text
		h, findings := binding.LoadHeader("", text, binding.Sources{})
		must(t, yamlfile.Err(findings))
		if got := h.Template(); got != template.Name {
			t.Errorf("got the template %s, want %s", got, template.Name)
		}
	}
}
