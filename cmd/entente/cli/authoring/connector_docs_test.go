package authoring

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors/kit/options"
)

const repositoryRoot = "../../../../"

var update = flag.Bool("update", false, "rewrite the generated sections of the docs")

// TestConnectorDocs compares the generated parts of the docs with the connectors'
// specs. With -update it rewrites them.
func TestConnectorDocs(t *testing.T) {
	list, err := listConnectors(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, info := range list {
		tables := optionTable("Keys under `options` of the connection:", info.Options) +
			optionTable("Keys under `system.scope` of a binding:", info.Scope)
		checkSection(t, "docs/connectors/"+info.Name+".md", "options", tables)
	}
	checkSection(t, "README.md", "systems", systemTable(list, "docs/connectors/"))
	checkSection(t, "docs/connectors/README.md", "systems", systemTable(list, ""))
}

func optionTable(heading string, all []options.Option) string {
	if len(all) == 0 {
		return ""
	}
	table := "\n" + heading + "\n\n| Key | Value | Meaning |\n|---|---|---|\n"
	for _, o := range all {
		table += tableRow("`"+o.Name+"`", settingType(o, "`"), o.Doc)
	}
	return table
}

func systemTable(list []connectorInfo, dir string) string {
	table := "\n| System | Syncs | Ready binding | Tested against |\n|---|---|---|---|\n"
	for _, info := range list {
		link := fmt.Sprintf("[%s](%s%s.md)", info.Title, dir, info.Name)
		table += tableRow(link, strings.TrimSuffix(info.Summary, "."), render.OrDash(strings.Join(info.ReadyBindings, ", ")), info.TestedAgainst)
	}
	return table
}

func tableRow(cells ...string) string {
	escape := strings.NewReplacer("|", `\|`, "<", "&lt;")
	for i := range cells {
		cells[i] = escape.Replace(cells[i])
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

// checkSection checks the text between <!-- name --> and <!-- /name --> in a page.
func checkSection(t *testing.T, page, name, want string) {
	t.Helper()
	text, err := os.ReadFile(repositoryRoot + page)
	if err != nil {
		t.Error(err)
		return
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- /"+name+" -->"
	before, rest, _ := strings.Cut(string(text), begin)
	got, after, found := strings.Cut(rest, end)
	want += "\n"
	switch {
	case !found:
		t.Errorf("%s needs the lines <!-- %s --> and %s", page, name, end)
	case got != want && *update:
		if err := os.WriteFile(repositoryRoot+page, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Error(err)
		}
	case got != want:
		t.Errorf("the %s section of %s is stale; run make generate", name, page)
	}
}
