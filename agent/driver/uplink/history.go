package uplink

import (
	"context"

	"github.com/entente-sync/entente/proto/wire"
)

// History fetches the versions of a register from the hub. Without a session it fails with
// wire.ReasonHubUnreachable. It does not retry.
func (l *Loop) History(ctx context.Context, span wire.HistoryQuery) (wire.HistoryPage, error) {
	client := l.client.Load()
	if client == nil {
		return wire.HistoryPage{}, wire.Errorf(wire.ReasonHubUnreachable, "no session: %s", l.Status().Problem)
	}
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	return client.History(ctx, span)
}

// AsOf fetches a past state of a record from the hub. It fails like History.
func (l *Loop) AsOf(ctx context.Context, at wire.AsOfQuery) (wire.AsOfPage, error) {
	client := l.client.Load()
	if client == nil {
		return wire.AsOfPage{}, wire.Errorf(wire.ReasonHubUnreachable, "no session: %s", l.Status().Problem)
	}
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	return client.AsOf(ctx, at)
}
