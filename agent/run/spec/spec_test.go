package spec

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/wire"
)

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}
fields:
  title: {type: text, max: 255, required: true}
`

func TestHubPactMustEqualAcceptedPact(t *testing.T) {
	own, findings := pactfile.Load("pact.yaml", []byte(pactText))
	if own == nil {
		t.Fatal(findings)
	}
	later, other := *own, *own
	later.Version = 2
	other.Members = []crdt.Site{"acme", "initech"}
	config := Config{Pacts: []*pact.Pact{own}}
	for name, c := range map[string]struct {
		pact     crdt.Pact
		document []byte
		want     string
	}{
		"equal":          {"tickets", own.Encode(), ""},
		"different text": {"tickets", other.Encode(), "pact tickets version 1: the hub's text differs from the one this site accepted"},
		"newer version":  {"tickets", later.Encode(), "pact tickets: the hub has version 2, this site accepted version 1"},
		"garbage":        {"tickets", []byte("garbage"), "pact tickets of the hub: "},
		"empty":          {"tickets", nil, "pact tickets of the hub: "},
		"unknown":        {"bugs", own.Encode(), "pact bugs was not accepted by this site"},
	} {
		err := config.CheckDocument(wire.PactState{Pact: c.pact, Document: c.document})
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
