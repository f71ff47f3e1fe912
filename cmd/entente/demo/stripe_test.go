package demo

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
)

// TestStripePrices runs the check of a recordPair, and then changes prices under faults.
func TestStripePrices(t *testing.T) {
	t.Parallel()
	const shopify, stripe = 0, 1
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	p, err := openRecordPair(ctx, Config{Sockets: socketDir(t)}, [2]string{"shopify", "stripe"})
	must(err)
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() { must(<-done, p.Close()) })
	p.check(t)
	account := func(f func(*stripesim.Account) error) (err error) {
		p.sides[stripe].server.Edit(func(e simkit.Editor) { err = f(e.(*stripesim.Account)) })
		return err
	}
	onePriceEach := func(a *stripesim.Account) error {
		active := 0
		for _, price := range a.All("prices") {
			if price["active"] == true {
				active++
			}
		}
		if products := len(a.All("products")); active != products {
			return fmt.Errorf("%d products have %d active prices", products, active)
		}
		return nil
	}

	// The old price is archived although the agent finds the new amount and does not write again.
	mug := p.lookup(typeVariant, "MUG")
	p.sides[stripe].server.SetFaults(simkit.Fault{Type: simkit.FaultGateway, Pattern: "POST /v1/prices/{id}", Times: 3})
	for _, price := range []string{"15.00 USD", "13.37 USD"} {
		must(p.convergeAfter(ctx, p.editBoth(mug, [2]fieldMap{shopify: {"price": price}})))
		must(await(ctx, func() error { return account(onePriceEach) }))
	}

	// A tiered price holds only itself, and a name in Stripe stays there.
	must(account(func(a *stripesim.Account) error {
		id := string(p.find(a, typeVariant, "MUG")[0].Key)
		price, err := a.Post("prices", "", url.Values{"product": {id}, "currency": {"usd"}, "billing_scheme": {"tiered"}})
		if err != nil {
			return err
		}
		_, err = a.Post("products", id, url.Values{"default_price": {fmt.Sprint(price["id"])}, "name": {"Bulk mug"}})
		return err
	}))
	must(await(ctx, func() (err error) {
		variant, _ := p.recordType(shopify, typeVariant)
		p.sides[shopify].server.Edit(func(e simkit.Editor) { err = compareRecord(mug, variant, p.find(e, typeVariant, "MUG")) })
		holds, listErr := admin.NewClient(p.sides[stripe].Socket).Holds(ctx, nil)
		if len(holds) != 1 || !strings.Contains(holds[0].Message, "tiered") {
			return errors.Join(listErr, fmt.Errorf("got the holds %v, want one for a tiered price", holds))
		}
		return err
	}))
}
