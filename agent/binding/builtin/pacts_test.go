package builtin_test

import (
	"bytes"
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestPactsSurviveEncodingAndFormatting(t *testing.T) {
	for _, name := range builtin.Names() {
		_, p, err := builtin.Pact(name, "acme-globex", "acme", "globex")
		check(t, err)
		decoded, err := pact.Decode(p.Encode())
		check(t, err)
		if loaded, findings := pactfile.Load("pact.yaml", pactfile.Format(decoded)); loaded == nil || !bytes.Equal(loaded.Encode(), p.Encode()) {
			t.Errorf("%s changed: %v", name, findings)
		}
	}
}
