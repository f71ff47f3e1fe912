package uplink

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// History fetches the versions of a register from the hub. Without a session it fails with
// wire.ReasonHubUnreachable. It does not retry. It fails with keyring.ErrUnverified or another
// error of Engine.Verify unless every version is authentic.
func (l *Loop) History(ctx context.Context, span wire.HistoryQuery) (wire.HistoryPage, error) {
	client := l.client.Load()
	if client == nil {
		return wire.HistoryPage{}, wire.Errorf(wire.ReasonHubUnreachable, "no session: %s", l.Status().Problem)
	}
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	page, err := client.History(ctx, span)
	if err == nil {
		err = l.verifyVersions(span.Key.Pact, page.Versions)
	}
	if err != nil {
		return wire.HistoryPage{}, err
	}
	return page, nil
}

// AsOf fetches a past state of a record from the hub. It fails like History.
func (l *Loop) AsOf(ctx context.Context, at wire.AsOfQuery) (wire.AsOfPage, error) {
	client := l.client.Load()
	if client == nil {
		return wire.AsOfPage{}, wire.Errorf(wire.ReasonHubUnreachable, "no session: %s", l.Status().Problem)
	}
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	page, err := client.AsOf(ctx, at)
	if err == nil {
		err = l.verifyVersions(at.Key.Pact, page.Versions)
	}
	if err != nil {
		return wire.AsOfPage{}, err
	}
	return page, nil
}

// verifyVersions checks the authorship of versions. Package wire has checked that they match the query.
func (l *Loop) verifyVersions(pact crdt.Pact, versions []wire.Version) error {
	for i := range versions {
		op := &versions[i].Register.Op
		if err := l.config.Engine.Verify(pact, &versions[i].Register); err != nil {
			return fmt.Errorf("the hub's history has a version of field %q in the name of %q that cannot be used: %w", op.Key.Field, op.Author, err)
		}
	}
	return nil
}
