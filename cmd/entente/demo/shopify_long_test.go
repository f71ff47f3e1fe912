//go:build long

package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// TestShopifyLostResponsesAndDuplicateSKU syncs two stores that lose the responses to some writes.
func TestShopifyLostResponsesAndDuplicateSKU(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	p, err := openRecordPair(ctx, Config{Sockets: socketDir(t)}, [2]string{"shopify", "shopify"})
	must(err)
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() { must(<-done, p.Close()) })
	must(p.converge(ctx))

	for _, step := range []func(*recordPair, context.Context) (string, error){
		(*recordPair).createRecords, (*recordPair).changeStock, (*recordPair).placeOrders,
	} {
		for _, s := range p.sides {
			s.server.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 4})
		}
		_, err := step(p, ctx)
		must(err)
	}
	for _, s := range p.sides {
		s.server.SetFaults()
	}

	p.sides[0].server.Edit(func(e simkit.Editor) {
		_, err = e.CreateRow("catalog", "variant", map[string]value.Value{"sku": value.Text("MUG")})
	})
	must(err, p.createProduct(0, "Hat", "3 USD", 9))
	must(await(ctx, func() error {
		holds, err := admin.NewClient(p.sides[0].Socket).Holds(ctx, nil)
		if err != nil || len(holds) == 0 || slices.ContainsFunc(holds, func(h *adminv1.Hold) bool { return h.Code != "key.duplicate" }) {
			return errors.Join(err, fmt.Errorf("got the holds %+v, want only key.duplicate", holds))
		}
		p.sides[1].server.Edit(func(e simkit.Editor) {
			if mugs, hats := len(p.find(e, typeVariant, "MUG")), len(p.find(e, typeStock, "HAT")); mugs != 1 || hats != 1 {
				err = fmt.Errorf("the other store has %d mugs and %d stock records of hats, want one of each", mugs, hats)
			}
		})
		return errors.Join(err, p.checkIdle(ctx))
	}))
}
