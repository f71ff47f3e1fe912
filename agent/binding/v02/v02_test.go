package v02_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/v02"
)

const head = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: p\n"

// convert converts a text, and checks that a second conversion changes nothing.
func convert(t *testing.T, src string) (string, []string) {
	t.Helper()
	connectorOf := map[string]string{"boards": "azuredevops"}
	out, notices, err := v02.Convert([]byte(src), connectorOf)
	if err != nil {
		t.Fatal(err)
	}
	if again, more, err := v02.Convert(out, connectorOf); string(again) != string(out) || len(more) > 0 || err != nil {
		t.Errorf("the second conversion gives %q, %q, %v", again, more, err)
	}
	return string(out), notices
}

func TestConvert(t *testing.T) {
	// Each text in «» is added by one change.
	for name, text := range map[string]string{
		"default type":      "system: {connector: azuredevops, scope: {project: P«, type: Issue»}}\nroutes: [{scope: {project: Q}}]\n",
		"own type":          "system: {connector: azuredevops, scope: {project: P, type: Bug}}\nroutes: [{scope: {type: Task}}]\n",
		"only a connection": "system: {name: boards, scope: {project: P«, type: Issue»}}\n",
		"types in the conditions": "system: {name: boards, scope: {project: P, wiql: \"[System.WorkItemType] = 'Issue'\"}}\n" +
			"routes: [{scope: {project: Q, type: Bug, wiql: \"[System.WorkItemType] = 'Bug'\"}}]\n",
		"number":          "system: {connector: rt}\nshare_number: true # why\n«share_requester: false\n»fields: {}\n",
		"no number":       "system: {connector: rt}\nshare_number: false\n",
		"link by number":  "system: {connector: rt}\non_existing: link\n«share_requester: false\n»",
		"incident":        "system:\n  connector: servicenow\n  scope:\n    table: incident # why\n«    resolutions: none\n»",
		"problem":         "system: {connector: servicenow, scope: {table: problem}}\n",
		"request":         "system: {connector: servicedeskplus«, scope: {resolutions: none}»}\n",
		"change":          "system: {connector: servicedeskplus, object: change}\nfields: {attachments: attachments}\n",
		"files":           "system: {connector: jira}\nfields:\n  files: {field: attachments, max: 1 MiB«, all_files: true»}\n",
		"received files":  "system: {connector: jira}\ndirection: receive\nfields: {attachments: attachments}\n",
		"other files":     "system: {connector: zendesk}\nfields: {attachments: attachments}\n",
		"table":           "system: {connector: sqlite}\n«brakes:\n  change_out: most_rows\n»share_number: true\n",
		"other brake":     "system: {connector: mysql}\nbrakes: {create_out: none«, change_out: most_rows»}\n",
		"own brake":       "system: {connector: postgres}\nbrakes: {change_out: 50}\n",
		"leads":           "system: {connector: mailchimp, scope: {audience: a«, leads: true»}}\n",
		"campaigns":       "system: {connector: mailchimp, object: campaign, scope: {audience: a}}\n",
		"malformed":       "system: {connector: sqlite\n",
		"source of route": "system: {connector: rt}\non_existing: link\n«share_requester: false\n»# This copy of the binding is that of system rt--b\n",
		"two documents": "system: {connector: rt}\nshare_number: true\n«share_requester: false\n»--- # next\n" + head +
			"system: {connector: rt}\nshare_number: true«\nshare_requester: false»",
	} {
		var src strings.Builder
		for part := range strings.SplitSeq(head+text, "»") {
			kept, _, _ := strings.Cut(part, "«")
			src.WriteString(kept)
		}
		want := strings.NewReplacer("«", "", "»", "").Replace(head + text)
		for _, lineEnd := range []string{"\n", "\r\n"} {
			got, notices := convert(t, strings.ReplaceAll(src.String(), "\n", lineEnd))
			if got != strings.ReplaceAll(want, "\n", lineEnd) || len(notices) != strings.Count(text, "«") {
				t.Errorf("%s: got %q with the notices %q, want %q", name, got, notices, want)
			}
		}
	}
}

func TestRouteIsNotRenamed(t *testing.T) {
	src := head + "system: {connector: azuredevops, scope: {project: P}}\nroutes: [{scope: {project: Q, type: Bug}}]\n"
	if _, _, err := v02.Convert([]byte(src), nil); err == nil || !strings.Contains(err.Error(), "scope.type") {
		t.Errorf("got the error %v", err)
	}
}

// Version 0.2 has generated the files in testdata. Each directory has the bindings of the pact with the same name.
func TestGeneratedBindingsLoad(t *testing.T) {
	read := func(path string) []byte {
		src, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return src
	}
	paths, err := filepath.Glob("testdata/*/*.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		p, findings := pactfile.Load("pact.yaml", read(filepath.Dir(path)+".yaml"))
		if p == nil {
			t.Fatal(findings)
		}
		out, notices := convert(t, string(read(path)))
		if len(notices) == 0 {
			t.Errorf("%s is unchanged", path)
		}
		for _, source := range binding.Split([]byte(out)) {
			b, findings := binding.Load(path, source, p)
			if b == nil {
				t.Fatal(findings)
			}
			if p.Name == "ticket" && !binding.HidesRequester(b) {
				t.Errorf("%s shares the requester", path)
			}
		}
	}
}
