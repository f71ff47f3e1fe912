package readable

import (
	"testing"

	"github.com/entente-sync/entente/crdt/value/literal"
)

func TestLiteralIsShownAsItsText(t *testing.T) {
	number, _ := literal.ParseNumber("NaN")
	if got := Text(number); got != "NaN" {
		t.Errorf("got %q, want NaN", got)
	}
}
