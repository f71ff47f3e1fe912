package authoring

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

const (
	walkedBinding = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: a}\npact: tickets@1\nsystem: {name: a}\nfields:\n  owner: {field: owner, match_by: email, people: people.yaml}\n"
	walkedPact    = "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: tickets, version: 1}\nrecord: ticket\nmembers: [acme, globex]\nfields:\n  owner: {type: person, share: [email]}\n"
	walkedPeople  = "apiVersion: entente/v1\nkind: People\npeople:\n  jose@example.org: José\n"
)

func openFiles(t *testing.T, files map[string]string) *Workspace {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w, err := OpenWorkspace([]string{dir}, true)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestFilesAreFoundHoweverTheyAreSaved(t *testing.T) {
	utf16 := func(order unicode.Endianness) func(string) string {
		return func(text string) string {
			encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
			return encoded
		}
	}
	for name, save := range map[string]func(string) string{
		"clean":       func(text string) string { return text },
		"mark":        func(text string) string { return "\ufeff" + text },
		"UTF-16":      utf16(unicode.LittleEndian),
		"UTF-16BE":    utf16(unicode.BigEndian),
		"CR LF":       strings.NewReplacer("\n", "\r\n").Replace,
		"quoted keys": strings.NewReplacer("apiVersion:", `"apiVersion" :`, "kind:", "'kind':").Replace,
		"indented":    func(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") },
		"marker":      func(text string) string { return "\ufeff---\n" + text },
		"flow": func(text string) string {
			return "{" + strings.NewReplacer(":\n ", ": {", "\n", ", ").Replace(text) + "}}"
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"a.yaml": save(walkedBinding), "tickets.yaml": save(walkedPact), "people.yaml": save(walkedPeople)}
			if w := openFiles(t, files); w.Documents != 3 || len(w.Bindings) != 1 || len(w.Findings())+len(w.Skipped) > 0 {
				t.Errorf("%d documents, findings %v, skipped %v", w.Documents, w.Findings(), w.Skipped)
			}
			for code, text := range map[string]string{"yaml.unknown_key": "pakt:", "yaml.syntax": "pact: [:"} {
				files["a.yaml"] = save(strings.Replace(walkedBinding, "pact:", text, 1))
				if w := openFiles(t, files); !strings.Contains(fmt.Sprintf("%#v", w.Findings()), code) {
					t.Errorf("want %s, got %v, skipped %v", code, w.Findings(), w.Skipped)
				}
			}
		})
	}
}

func TestSkippedFilesAreListed(t *testing.T) {
	w := openFiles(t, map[string]string{
		"agent.yaml": "apiVersion: entente/v1\nkind: Agent\n",
		"chart.yaml": "apiVersion: v1\nkind: ConfigMap\ndata: {{ .x }} y\n  apiVersion: entente/v1\n",
		"ci.yml":     "a: &x 1\nb: *x\n",
		"notes.md":   "```yaml\na: 1\n```\n",
		"typo.yaml":  strings.Replace(walkedBinding, "apiVersion", "apiversion", 1),
	})
	var got strings.Builder
	for _, s := range w.Skipped {
		fmt.Fprintf(&got, "%s: %s\n", filepath.Base(s.File), s.Reason)
	}
	const want = `agent.yaml: a file of kind Agent is checked by entente doctor -f FILE
chart.yaml: its apiVersion is "v1", and not entente/v1
ci.yml: it has no apiVersion
typo.yaml: it has no apiVersion
`
	if got.String() != want || len(w.Findings()) > 0 {
		t.Errorf("skipped:\n%sfindings: %v", &got, w.Findings())
	}
}
