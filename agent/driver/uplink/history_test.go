package uplink_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// History queries go to the session's node, and its errors are returned unchanged.
func TestHistoryUsesTheSession(t *testing.T) {
	key := crdt.Key{Pact: helpdesk, Type: "ticket", Record: crdt.RecordID{15: 1}, Field: "title"}
	withLoop(t, &hub{}, nil, func(t *testing.T, w *fixture) {
		got, err := w.loop.History(t.Context(), wire.HistoryQuery{Key: key, After: 4})
		if err != nil || got.Next != 5 {
			t.Errorf("%+v, %v", got, err)
		}
		if _, err := w.loop.AsOf(t.Context(), wire.AsOfQuery{Key: key, Millis: 1}); wire.ReasonOf(err) != wire.ReasonHistoryOutOfRange {
			t.Errorf("refused: %v", err)
		}
	})
}

func TestHistoryWithoutSession(t *testing.T) {
	l := uplink.New(uplink.Config{})
	if _, err := l.History(t.Context(), wire.HistoryQuery{}); wire.ReasonOf(err) != wire.ReasonHubUnreachable {
		t.Errorf("versions: %v", err)
	}
	if _, err := l.AsOf(t.Context(), wire.AsOfQuery{}); wire.ReasonOf(err) != wire.ReasonHubUnreachable {
		t.Errorf("a record: %v", err)
	}
}
