package yamlfile_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

type overlaid struct {
	Metrics string `yaml:"metrics"`
	Hub     struct {
		Addresses []string `yaml:"addresses,required"`
		Count     int      `yaml:"count"`
	} `yaml:"hub,required"`
}

// An override takes precedence over the file, is validated like it, and is named in findings.
func TestOverride(t *testing.T) {
	doc, findings := yamlfile.Parse("a.yaml", []byte("apiVersion: entente/v1\nkind: Thing\nmetrics: here\n"))
	if doc == nil {
		t.Fatal(findings)
	}
	doc.Override("/hub/addresses", "environment A", reflect.TypeFor[[]string](), "one,2")
	doc.Override("/hub/count", "environment C", reflect.TypeFor[int](), "7")
	doc.Override("/metrics", "environment M", reflect.TypeFor[string](), "9")
	var out overlaid
	if findings := doc.Decode("Thing", &out); len(findings) > 0 || strings.Join(out.Hub.Addresses, " ") != "one 2" || out.Hub.Count != 7 || out.Metrics != "9" {
		t.Errorf("%+v, %v", out, findings)
	}
	for path, want := range map[string]string{
		"/metrics": "environment M", "/kind": "a.yaml:2", "/hub/addresses": "environment A", "/hub/addresses/1": "environment A", "/hub/count": "environment C", "/other": "",
	} {
		if got, ok := doc.Origin(path); got != want || ok != (want != "") {
			t.Errorf("%s comes from %q, %v", path, got, ok)
		}
	}
	doc.Override("/hub/count", "environment C", reflect.TypeFor[int](), "many")
	findings = doc.Decode("Thing", &out)
	if len(findings) != 1 || findings[0].Error() != "environment C: yaml.value: /hub/count: is text, want a whole number (write digits only)" {
		t.Errorf("found %v", findings)
	}
}
