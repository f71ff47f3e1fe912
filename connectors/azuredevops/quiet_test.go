package azuredevops

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/crdt/value"
)

// A contributor may not suppress notifications. A first load must still arrive, alone or in a batch.
func TestQuietWritesOfAContributor(t *testing.T) {
	for _, n := range []int{1, 3} {
		f := newFixture(t, defaultScope)
		var writes []connectors.Write
		for range n {
			writes = append(writes, connectors.Write{Kind: connectors.WriteCreate, Quiet: true, Fields: values{fieldTitle: value.Text("Old")}})
		}
		for _, result := range f.sync.Write(t.Context(), writes) {
			f.must(result.Err)
		}
		f.calls()
		f.write(f.sync, writes[0])
		if got := f.calls(); got != 1 {
			t.Errorf("the next write took %d calls, want 1", got)
		}
		f.use(func(o *azuredevopssim.Organization) {
			if got := len(o.Tickets()); got != n+1 {
				t.Errorf("got %d work items, want %d", got, n+1)
			}
		})
	}
}
