package sale

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt/value"
)

func TestBill(t *testing.T) {
	for _, tc := range []struct {
		name  string
		terms Terms
		want  string // discount, shipping, fees, tax, other and total, for goods of 40
	}{
		{"no terms", Terms{}, "0 0 0 0 0 40"},
		{"no total", Terms{Discount: "20", Shipping: "5"}, "20 5 0 0 0 25"},
		{"tax on top", Terms{Total: "29", Discount: "20", Shipping: "5", Fees: "1", Tax: "3"}, "20 5 1 3 0 29"},
		{"tax included", Terms{Total: "45", Shipping: "5", Tax: "7", TaxIncluded: new(true)}, "0 5 0 0 0 45"},
		{"only a higher total", Terms{Total: "47"}, "0 0 0 0 7 47"},
		{"only a lower total", Terms{Total: "30"}, "10 0 0 0 0 30"},
		{"a discount above the goods", Terms{Total: "2", Discount: "43", Shipping: "5"}, "40 2 0 0 0 2"},
		{"nothing to pay", Terms{Total: "0", Shipping: "5", Tax: "3"}, "40 0 0 0 0 0"},
	} {
		b := tc.terms.Bill(big.NewRat(40, 1))
		got := fmt.Sprintf("%s %s %s %s %s %s", b.Discount.RatString(), b.Shipping.RatString(), b.Fees.RatString(), b.Tax.RatString(), b.Other.RatString(), b.Total.RatString())
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestSpreadLosesNoCent(t *testing.T) {
	var got []string
	for _, share := range Spread(Parse("10"), []*big.Rat{Parse("5"), Parse("5"), Parse("0"), Parse("5")}, "USD") {
		got = append(got, Format(share, "USD"))
	}
	if want := []string{"3.33", "3.34", "0.00", "3.33"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestApplyKeepsUnknownApartFromZero(t *testing.T) {
	original, copied := Terms{Currency: "EUR", Total: "9.5", Tax: "0", TaxIncluded: new(false), ShippingMethod: "Pickup"}, Terms{Currency: "EUR", Fees: "1"}
	if changed, want := copied.Apply(original.Values()), []string{"total", "fees", "tax", "tax_included", "shipping_method"}; !slices.Equal(changed, want) {
		t.Errorf("changed %v, want %v", changed, want)
	}
	if got, want := value.Map(copied.Values()), value.Map(original.Values()); !got.Equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSplitOptions(t *testing.T) {
	got := SplitOptions("Red / L; Size: Small; _line_total: 0; size: Tall; Text: a: b")
	if want := []Option{{Unnamed, "Red / L"}, {"Size", "Small; Tall"}, {"line_total", "0"}, {"Text", "a: b"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := SplitOptions(""); got != nil {
		t.Errorf("got %v, want none", got)
	}
}
