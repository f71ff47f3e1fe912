package service

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestNounIsNotGuessedFromAName(t *testing.T) {
	for record, want := range map[crdt.Type]string{"people": "record", "f": "record", "staff": "record", "export": "record", "order": "order", "stock": "stock level"} {
		if got := NounOf(&pact.Pact{Record: record}); got != want {
			t.Errorf("%s: got %q, want %q", record, got, want)
		}
	}
}
