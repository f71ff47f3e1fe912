//go:build contract

package woocommerce

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
)

func TestRecordedOrders(t *testing.T) {
	raw, err := os.ReadFile(contract.SharedPath(t, "fixtures", "woocommerce-11", "orders-cod-anysize-refund-deletedproduct-lostcoupon.json"))
	var recording struct {
		Response struct{ Body []json.RawMessage }
	}
	if err := errors.Join(err, json.Unmarshal(raw, &recording)); err != nil {
		t.Fatal(err)
	}
	want := map[int64]string{
		61: "ida@example.com pending true: PEN",
		66: "ida@example.com paid false: V-Neck T-Shirt - Red Color: Red; Size: Small, V-Neck T-Shirt - Red Color: Red; Size: Large",
		69: "ida@example.com paid false: GONE, PEN",
	}
	o := newStore(t).open(typeOrder)
	for _, body := range recording.Response.Body {
		r, fields := parseResource(body, time.Time{}), values{}
		if want[r.ID] == "" {
			continue
		}
		if err := errors.Join(r.err, deriveOrder(t.Context(), o, r, fields)); err != nil {
			t.Fatal(err)
		}
		var lines []string
		items, _ := connectors.ItemsOf(fields[fieldLines])
		for _, item := range items {
			lines = append(lines, strings.TrimSpace(item["name"].AsText()+" "+item["options"].AsText()))
		}
		got := fmt.Sprintf("%s %s %v: %s", fields["email"].AsText(), fields["payment"].AsText(), fields["cash_on_delivery"].AsBool(), strings.Join(lines, ", "))
		if got != want[r.ID] {
			t.Errorf("order %d is read as %q, want %q", r.ID, got, want[r.ID])
		}
		delete(want, r.ID)
	}
	if len(want) > 0 {
		t.Errorf("the recording lacks the orders %v", want)
	}
}
