package azuredevops

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
)

func TestScopeWithOneType(t *testing.T) {
	for _, scope := range []Scope{
		{Type: "task"}, {Type: "Test Case"}, {Type: "Task", WIQL: "[System.Title] = 'a' OR [System.Title] = 'b'"},
	} {
		scope.Project = azuredevopssim.Project
		f := newFixture(t, scope)
		f.use(func(o *azuredevopssim.Organization) {
			for _, name := range []string{"Issue", "Task", "Test Case", "Test Plan"} {
				_, err := o.Create(map[string]string{"title": "b", "type": name})
				f.must(err)
			}
		})
		f.read(f.write(f.sync, create(titled("a")))) // which fails outside the scope
		page, err := f.sync.Scan(t.Context(), connectors.Query{})
		f.must(err)
		if len(page.Items) != 2 {
			t.Errorf("%+v: the scan has %v, want the type's own work item and the new one", scope, page.Items)
		}
		_, err = connectors.ReadOne(t.Context(), f.sync, "1", connectors.Selection{})
		f.wantError(err, connectors.ClassNotFound, "")
	}
}
