package doctor

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/hubdial"
)

func TestRedactKeepsDatesAndKindsOfPath(t *testing.T) {
	for want, arg := range map[string]any{
		"***":                             "a ticket's title",
		"2027-03-01":                      formatDate(time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)),
		"direct TLS":                      hubdial.Path{},
		"WebSocket *** through proxy ***": hubdial.Path{WebSocket: "wss://hub/secret", Proxy: "proxy:3128"},
	} {
		if got := redact("%s", []any{arg}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
