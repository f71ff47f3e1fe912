package core_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// keySpaceClient reports a key space for every record.
type keySpaceClient struct {
	memory.Client
	space string
}

func (c *keySpaceClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Client.ReadOne(ctx, key)
	rec.KeySpace = c.space
	return rec, err
}

// The natural key shows that the record is the same, but not that its items were removed on purpose.
func TestTruncatedChildTableIsHeld(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"reloaded", "released"} {
		t.Run(end, func(t *testing.T) {
			w := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
			acme, globex := w.sites[0], w.sites[1]
			client := &keySpaceClient{acme.conn, "first"}
			acme.conn = client
			acme.createAnn("guests", guests("name=a", "name=b"))
			w.runUntilIdle()

			client.space = "second"
			for _, loaded := range [][]string{nil, {"name=a"}} {
				acme.setAnn("guests", guests(loaded...))
				w.runUntilIdle()
				globex.wantGuests("name=a", "name=b")
				acme.wantHoldCodes(model.CodeKeyReused)
			}

			want := []string{"name=a"}
			if end == "reloaded" {
				want = append(want, "name=b role=chair")
				acme.setAnn("guests", guests(want...))
			} else {
				acme.retryHolds()
			}
			w.runUntilIdle()
			globex.wantGuests(want...)
			acme.wantHoldCodes()
		})
	}
}
