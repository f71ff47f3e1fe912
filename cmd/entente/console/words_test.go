package console

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/connectors/all"
)

func wantPlainWords(t *testing.T, source string, texts ...string) {
	t.Helper()
	if found := webtest.Jargon(strings.Join(texts, "\n")); len(found) > 0 {
		t.Errorf("%s has jargon: %q", source, found)
	}
}

func TestJargonIsFound(t *testing.T) {
	for _, page := range []string{"The Pact", "1 hold", "set options.correlation_field", "see docs/security.md", "run entente doctor", `<a aria-label="Binding">`} {
		if len(webtest.Jargon(page)) == 0 {
			t.Errorf("%q passes", page)
		}
	}
	wantPlainWords(t, "a plain page", `<a href="/mappings">Impact</a> On hold, OAuth scopes <pre>pact: a</pre>`)
}

// The tests of the pages do not reach every branch of a template.
func TestWordsOfTemplates(t *testing.T) {
	files, _ := filepath.Glob("*/*.html")
	action := regexp.MustCompile(`(?s)\{\{.*?\}\}`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Dir(file) != "hubpage" {
			wantPlainWords(t, file, action.ReplaceAllString(string(text), " "))
		}
	}
}

func TestWordsOfTheInbox(t *testing.T) {
	words, err := os.ReadFile("../../../agent/admin/inboxtext/words.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range regexp.MustCompile(`(?m)^([^#\s]+) \|(.*)`).FindAllStringSubmatch(string(words), -1) {
		wantPlainWords(t, line[1], line[2])
	}
}

func TestEachSystemHasItsPreparation(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range specs {
		if len(spec.Preparation) == 0 && spec.Name != "rest" && !spec.OutOfProcess { // the console cannot connect those
			t.Errorf("%s has no Preparation", spec.Name)
		}
		wantPlainWords(t, spec.Name, spec.Preparation...)
	}
}
