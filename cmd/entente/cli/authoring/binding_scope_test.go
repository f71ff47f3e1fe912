package authoring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/setup"
)

func TestBindingFromCSVFile(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	const pactText = "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: shop, version: 1}\nmembers: [acme, globex]\n" + shopPact
	for name, text := range map[string]string{
		"firms.csv": "code;vat;Stra\xdfe\nA;1;x\n",
		"shop.yaml": pactText,
		"agent.yaml": `apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
connections:
  files: {connector: csv, url: "file:///` + strings.TrimPrefix(filepath.ToSlash(dir), "/") + `"}
`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const format = "--scope key=code --scope delimiter=; --scope encoding=windows-1252"
	for args, want := range map[string]string{
		"--record company --save -":                    `scope: {complete: atomic, delimiter: ";", encoding: windows-1252, file: firms.csv, key: code`,
		"--scope key=id":                               `has no column "id", but ["code" "vat" "Straße"]`,
		"--scope key":                                  "write KEY=VALUE",
		"--scope key=a --scope key=b":                  "once for each key",
		"--scope delimeter=;":                          `did you mean "delimiter"?`,
		format + " --save a.yaml":                      "its record type is order, the pact's first",
		format + " --record firm":                      "choose from order, company",
		format + " --record company --save -":          "record: company",
		format + " --scope types/vat=decimal --save -": "file: firms.csv, key: code, types: {vat: decimal}}",
	} {
		var out strings.Builder
		c := newBindingInit()
		c.SetOut(&out)
		c.SetErr(&out)
		c.SilenceUsage = true
		c.SetArgs(strings.Fields("--pact shop.yaml --from files:firms.csv --scope complete=atomic " + args))
		if err := c.ExecuteContext(t.Context()); !strings.Contains(out.String(), want) {
			t.Errorf("%s: got %v and %s, want %q", args, err, &out, want)
		}
	}

	o := &BindingOptions{From: "files:firms.csv", DraftOptions: setup.DraftOptions{Record: "company"}, Scope: []string{"complete=atomic", "key=code", "delimiter=;", "encoding=windows-1252"}}
	if side, err := o.Side(); err != nil || side.Connection != "files" || side.Scope[""] != "firms.csv" || side.Scope["delimiter"] != ";" || side.Record != "company" {
		t.Errorf("Side = %v, %v", side, err)
	}
	if got := o.InitCommand("shop"); !strings.HasPrefix(got, "entente config init --from files:firms.csv --pact shop --scope ") || !strings.HasSuffix(got, " --record company") {
		t.Errorf("InitCommand = %s", got)
	}
}

func TestPactFromASpreadsheet(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for name, text := range map[string]string{
		"artikel.csv": "Artikelnummer;Gr\xf6\xdfe;PLZ;Preis;Lieferung\r\n007;XL;10115;1.234,50;03.07.2026\r\n008;S;80331;12,50;",
		"empty.csv":   "groesse,lieferung,preis,plz,artikelnummer\n",
		"open.csv":    "sku,day\nA,03/07/2026\n",
		"agent.yaml": `apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
connections:
  csv: {connector: csv, url: "file:///` + strings.TrimPrefix(filepath.ToSlash(dir), "/") + `"}
`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		args string
		want []string
	}{
		{"--from csv:artikel.csv --new-pact shop.yaml", []string{
			`delimiter: ";", encoding: windows-1252, file: artikel.csv, key: Artikelnummer, types: {Lieferung: date DD.MM.YYYY, Preis: "decimal 0,00"}`,
			"\n  artikelnummer: Artikelnummer\n", "\n  grosse: ", "\n  lieferung: Lieferung\n", "\n  plz: PLZ\n", "\n  preis: Preis\n", "is read as windows-1252",
		}},
		{"--from csv:empty.csv --pact shop.yaml", []string{"key: artikelnummer, types: {lieferung: date, preis: decimal 0.}", "\n  preis: preis\n"}},
		{"--from csv:open.csv --new-pact open.yaml", []string{`column "day" stays text, because the day or the month may come first`}},
	} {
		var out strings.Builder
		c := newBindingInit()
		c.SetOut(&out)
		c.SetErr(&out)
		c.SetArgs(strings.Fields("--save - " + step.args))
		err := c.ExecuteContext(t.Context())
		for _, want := range step.want {
			if err != nil || !strings.Contains(out.String(), want) {
				t.Errorf("%s: got %v and %s, want %q", step.args, err, &out, want)
			}
		}
	}
	text, err := os.ReadFile("shop.yaml")
	if err != nil || !strings.Contains(string(text), "key: [artikelnummer]") || !strings.Contains(string(text), "preis: {type: decimal}") {
		t.Errorf("the pact is %s, %v", text, err)
	}
}
