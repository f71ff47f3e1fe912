//go:build servers

package postgres_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestListScopes(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		scopes, err := f.conn.(connectors.ScopeLister).ListScopes(t.Context())
		if _, ok := scopes["items"]; err != nil || !ok || len(scopes) != 1 {
			f.Errorf("got %v, %v; want only the table items", scopes, err)
		}
	})
}
