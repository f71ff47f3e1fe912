package binding_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
)

const relatedPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: crm, version: 1}
members: [acme, globex]
record: contact
fields: {company: {type: ref, to: company}}
related:
  company:
    fields: {name: {type: text}}
`

func relatedBinding(system, connection, rest string) string {
	return fmt.Sprintf("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: %s}\npact: crm\nsystem: {name: %[1]s, connection: %s}\n%s\n", system, connection, rest)
}

func TestTargets(t *testing.T) {
	p, _ := pactfile.Load("crm.yaml", []byte(relatedPact))
	const contact, company = "fields: {company: account}", "record: company\nfields: {name: name}"
	for _, c := range []struct {
		name, contact string
		companies     []string // connections
		want          string   // the system, or a part of the finding
	}{
		{"same connection", contact, []string{"other", "crm"}, "company1"},
		{"none", contact, []string{"other"}, "crm.yaml:6:19: binding.reference: /fields/company: company refers to records of type company, but connection crm has no valid binding"},
		{"several", contact, []string{"crm", "crm"}, "which several systems sync: company0, company1"},
		{"chosen", contact + "\nreferences: {company: company1}", []string{"crm", "other"}, "company1"},
		{"chosen but missing", contact + "\nreferences: {company: gone}", []string{"crm"}, `no system "gone" syncs records of type company`},
	} {
		t.Run(c.name, func(t *testing.T) {
			documents := []string{relatedBinding("contacts", "crm", c.contact)}
			for i, connection := range c.companies {
				documents = append(documents, relatedBinding(fmt.Sprint("company", i), connection, company))
			}
			all, findings := binding.LoadAll("crm.yaml", []byte(strings.Join(documents, "---\n")), p)
			if len(findings) > 0 {
				t.Fatal(findings)
			}
			systems, findings := all[0].Targets(all)
			if got := systems["company"]; got != c.want && (len(findings) != 1 || !strings.Contains(findings[0].Error(), c.want)) {
				t.Errorf("Targets = %q, %v; want %q", got, findings, c.want)
			}
		})
	}
}

func TestDocumentsKeepTheirLinesAndRevisions(t *testing.T) {
	p, _ := pactfile.Load("crm.yaml", []byte(relatedPact))
	first, second := relatedBinding("contacts", "crm", "fields: {company: account}"), relatedBinding("companies", "crm", "record: company\nread_only: true\nfields: {name: name}")
	before, _ := binding.LoadAll("crm.yaml", []byte(first+"---\n"+second), p)
	after, findings := binding.LoadAll("crm.yaml", []byte("---\n# longer\n"+first+"---\n"+second+"---\n"+relatedBinding("x", "crm", "record: compan\nfields: {}")), p)
	if len(before) != 2 || len(after) != 2 || before[1].Revision() != after[1].Revision() {
		t.Fatalf("loaded %d and %d bindings, or the edit of one changed the revision of another", len(before), len(after))
	}
	if len(findings) != 1 || findings[0].Code != "binding.pact" || !strings.Contains(findings[0].Message, "has no record type") || findings[0].Line != 24 {
		t.Errorf("findings = %v, want binding.pact on line 24", findings)
	}
	if b := after[1]; !b.LinkOnly() || b.Receives("name") || !b.Sends("name") {
		t.Error("a read_only binding may write")
	}
	if _, err := binding.Select("crm.yaml", []byte(first+"---\n"+second), ""); err == nil || !strings.Contains(err.Error(), "contacts, companies") {
		t.Errorf("Select without a system: %v", err)
	}
	if got, err := binding.Select("crm.yaml", []byte(first+"---\n"+second), "companies"); err != nil || strings.TrimLeft(string(got), "\n") != second {
		t.Errorf("Select = %q, %v", got, err)
	}
}
