package stripe

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/crdt/value"
)

const monthlyPrice = "currency=usd&unit_amount=1000&nickname=Team&lookup_key=team&tax_behavior=exclusive&metadata[plan]=b" +
	"&recurring[interval]=month&recurring[interval_count]=3&recurring[usage_type]=metered&recurring[meter]=mtr_1" +
	"&transform_quantity[divide_by]=10&transform_quantity[round]=up&currency_options[eur][unit_amount]=900&currency_options[eur][tax_behavior]=inclusive"

// productWith adds a product whose default price has the given parameters.
func (a *account) productWith(price string) connectors.Key {
	key := a.userPost("products", "", "name=Plan")
	return a.userPost("products", key, "default_price="+string(a.userPost("prices", "", price+"&product="+string(key))))
}

func (a *account) activePrices() (active []stripesim.Object) {
	for _, price := range a.all("prices") {
		if price["active"] == true {
			active = append(active, price)
		}
	}
	return active
}

// wantSettled checks that the only product has no other active price than its default, which is
// like original except for its amount.
func (a *account) wantSettled(original stripesim.Object) {
	a.t.Helper()
	active, defaultID := a.activePrices(), a.all("products")[0]["default_price"]
	if defaultID == nil && len(active) == 0 {
		return
	}
	if len(active) != 1 || active[0]["id"] != defaultID {
		a.t.Fatalf("the active prices are %v, want only %v", active, defaultID)
	}
	for _, name := range []string{"nickname", "lookup_key", "tax_behavior", "metadata", "recurring", "transform_quantity", "type"} {
		if !reflect.DeepEqual(active[0][name], original[name]) {
			a.t.Errorf("%s is %v, want %v", name, active[0][name], original[name])
		}
	}
	euros := func(price node) node { return price.child("currency_options").child("eur") }
	if !reflect.DeepEqual(euros(active[0]), euros(original)) {
		a.t.Errorf("the amount in euros is %v, want %v", euros(active[0]), euros(original))
	}
}

func testPriceChanges(t *testing.T, wrap wrapSimulator) {
	a := newAccount(t, wrap)
	key := a.productWith(monthlyPrice)
	original := a.all("prices")[0]
	for _, price := range []string{"12.5 USD", "10 USD", "12.5 USD", "12.5 USD", "0.00125 USD", ""} {
		must(t, a.update(typeProduct, key, values{fieldPrice: money(price), "name": value.Text("Plan " + price)}))
		a.wantFields(typeProduct, key, values{fieldPrice: money(price), "name": value.Text("Plan " + price)})
		a.wantSettled(original)
	}
	if n := len(a.all("prices")); n != 5 {
		t.Errorf("got %d prices, want 5", n)
	}
	must(t, a.update(typeProduct, key, values{fieldPrice: money("7 EUR")}))
	a.wantFields(typeProduct, key, values{fieldPrice: money("7 EUR")})
}

func TestPriceChanges(t *testing.T) { testPriceChanges(t, validated) }

func unwrapped(_ *testing.T, h http.Handler) http.Handler { return h }

// TestInterruptedPriceChange stops the agent before and after each request of a write.
func TestInterruptedPriceChange(t *testing.T) {
	for _, target := range []string{"12.5 USD", ""} {
		for _, recovery := range []string{"poll", "rescan", "write again", "write the old price"} {
			for stop, done := 0, false; !done; stop++ {
				t.Run(fmt.Sprint(target, "/", recovery, "/", stop), func(t *testing.T) {
					a := newAccount(t, unwrapped)
					key, q := a.productWith(monthlyPrice), connectors.Query{Limit: 2}
					original := a.all("prices")[0]
					a.poll(typeProduct, &q)

					ctx, crash := context.WithCancel(t.Context())
					defer crash()
					sent := 0
					a.intercept = func(r *http.Request) (*http.Response, error) {
						if sent++; sent <= stop/2 {
							return serve(a.handler, r), nil
						}
						if stop%2 == 1 && ctx.Err() == nil {
							serve(a.handler, r).Body.Close()
						}
						crash()
						return nil, errors.New("crashed")
					}
					err := connectors.WriteOne(ctx, a.objects[typeProduct].(connectors.Sink), connectors.Write{
						Kind: connectors.WriteUpdate, Key: key, Fields: values{fieldPrice: money(target)},
					}).Err
					done, a.intercept = ctx.Err() == nil, nil
					a.restart()

					want := a.read(typeProduct, key).Fields[fieldPrice]
					if err == nil && !want.Equal(money(target)) || err != nil && connectors.ClassOf(err) != connectors.ClassAmbiguous && !want.Equal(money("10 USD")) {
						t.Errorf("the write returned %v, and the price is %s", err, want)
					}
					switch recovery {
					case "poll":
						a.now = a.now.Add(time.Hour)
						a.poll(typeProduct, &q)
					case "rescan":
						a.now = a.now.AddDate(0, 2, 0)
						a.poll(typeProduct, &connectors.Query{})
					case "write again":
						want = money(target)
						must(t, a.update(typeProduct, key, values{fieldPrice: want}))
					default:
						if want.IsNull() { // a removed price leaves nothing to copy
							return
						}
						want = money("10 USD")
						must(t, a.update(typeProduct, key, values{fieldPrice: want}))
					}
					a.wantFields(typeProduct, key, values{fieldPrice: want})
					a.wantSettled(original)
				})
			}
		}
	}
}

func TestLostResponsesCreateOnePrice(t *testing.T) {
	t.Parallel()
	a := newAccount(t, unwrapped)
	key, lost := a.productWith(monthlyPrice), map[string]bool{}
	original := a.all("prices")[0]
	a.intercept = func(r *http.Request) (*http.Response, error) {
		resp := serve(a.handler, r)
		if key := r.Header.Get("Idempotency-Key"); key != "" && !lost[key] {
			lost[key] = true
			resp.Body.Close()
			return nil, errors.New("connection reset")
		}
		return resp, nil
	}
	must(t, a.update(typeProduct, key, values{fieldPrice: money("11 USD")}))
	if a.wantSettled(original); len(a.all("prices")) != 2 {
		t.Errorf("got %d prices, want 2", len(a.all("prices")))
	}
}

func TestOtherPricesStayActive(t *testing.T) {
	a := newAccount(t, validated)
	key, q := a.productWith(monthlyPrice), connectors.Query{}
	a.poll(typeProduct, &q)
	a.userPost("prices", "", "currency=usd&unit_amount=9900&recurring[interval]=year&product="+string(key))
	must(t, a.update(typeProduct, key, values{fieldPrice: money("11 USD")}))
	a.userPost("products", key, "default_price="+node(a.activePrices()[0]).id())
	if a.poll(typeProduct, &q); len(a.activePrices()) != 2 {
		t.Errorf("the active prices are %v, want the yearly and the new monthly one", a.activePrices())
	}
}

func TestPriceInAnotherCurrencyIsRefused(t *testing.T) {
	a := newAccount(t, validated)
	key := a.productWith("currency=eur&unit_amount=2500")
	wantError(t, a.update(typeProduct, key, values{fieldPrice: money("32 USD")}), connectors.ClassInvalid, fieldPrice, "never converted")
	a.wantFields(typeProduct, key, values{fieldPrice: money("25 EUR")})
}

func TestPricesWithoutOneAmount(t *testing.T) {
	for reason, price := range map[string]string{
		"tiered":           "currency=usd&billing_scheme=tiered&recurring[interval]=month",
		"customer chooses": "currency=usd&custom_unit_amount[enabled]=true",
		"UGX":              "currency=ugx&unit_amount=500",
	} {
		a := newAccount(t, validated)
		key := a.productWith(price)
		if got, _ := a.read(typeProduct, key).Fields[fieldPrice].Get("unsupported"); !strings.Contains(got.AsText(), reason) {
			t.Errorf("the reason is %s, want a text with %q", got, reason)
		}
		wantError(t, a.update(typeProduct, key, values{fieldPrice: money("5 USD")}), connectors.ClassInvalid, fieldPrice, reason)
		if must(t, a.update(typeProduct, key, values{"name": value.Text("Other")})); len(a.all("prices")) != 1 {
			t.Error("a price was created")
		}
	}
}

func testMinorUnits(t *testing.T, wrap wrapSimulator) {
	a := newAccount(t, wrap)
	for price, want := range map[string]string{
		"19.99 USD": "1999", "0 USD": "0", "500 JPY": "500", "5.124 KWD": "5124", "5 ISK": "500", "1000 HUF": "100000",
		"0.5 JPY": "0.5", "999999.99999999999999 EUR": "99999999.999999999999",
	} {
		key := a.create(typeProduct, values{"sku": value.Text("A"), fieldPrice: money(price)})
		a.wantFields(typeProduct, key, values{fieldPrice: money(price)})
		if all := a.all("prices"); all[len(all)-1]["unit_amount_decimal"] != want {
			t.Errorf("%s is stored as %v, want %s", price, all[len(all)-1]["unit_amount_decimal"], want)
		}
	}
	key := a.productWith(monthlyPrice)
	for _, bad := range []value.Value{money("-1 USD"), money("0.000000000000001 USD"), money("5 UGX"), money("1000000000000 USD"), value.Int(5)} {
		wantError(t, a.update(typeProduct, key, values{fieldPrice: bad}), connectors.ClassInvalid, fieldPrice, "")
	}
}

func TestMinorUnits(t *testing.T) { testMinorUnits(t, validated) }
