package service

import (
	"errors"
	"fmt"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// Expected errors get a reason code. Other errors get none, so their text is not sent to agents.
func TestHistoryErrors(t *testing.T) {
	for err, want := range map[error]wire.Reason{
		state.ErrPactUnknown:                        wire.ReasonPactUnknown,
		state.ErrNoHistory:                          wire.ReasonHistoryDisabled,
		fmt.Errorf("%w: 7", state.ErrBeforeHistory): wire.ReasonHistoryOutOfRange,
	} {
		if got := historyError("tickets", err); wire.ReasonOf(got) != want {
			t.Errorf("%v: %v", err, got)
		}
	}
	var coded *wire.Error
	if err := historyError("tickets", state.ErrDamaged); errors.As(err, &coded) || !errors.Is(err, state.ErrDamaged) {
		t.Errorf("damage: %v", err)
	}
}
