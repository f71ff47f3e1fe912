package service

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/wire"
)

// HubHistory queries the history that the hub keeps. It is implemented by uplink.Loop.
type HubHistory interface {
	History(context.Context, wire.HistoryQuery) (wire.HistoryPage, error)
	AsOf(context.Context, wire.AsOfQuery) (wire.AsOfPage, error)
}

// Versions returns all versions that match a query, oldest first. Errors are those of
// [HistoryError].
func Versions(ctx context.Context, hub HubHistory, query wire.HistoryQuery) ([]wire.Version, error) {
	var all []wire.Version
	for {
		page, err := hub.History(ctx, query)
		if err != nil {
			return nil, HistoryError(err, query.Key.Pact)
		}
		all = append(all, page.Versions...)
		if query.After = page.Next; query.After == 0 {
			return all, nil
		}
	}
}

// HistoryError converts the error of a [HubHistory] call to an *adminrpc.Error.
func HistoryError(err error, pactName crdt.Pact) error {
	reason := wire.ReasonOf(err)
	e := &adminrpc.Error{Status: adminrpc.Unavailable, Code: string(reason), Hint: "check the hub connection with: entente status"}
	e.Message = strings.TrimPrefix(err.Error(), e.Code+": ")
	switch {
	case reason == wire.ReasonHistoryDisabled:
		e.Status = adminrpc.Refused
		e.Hint = fmt.Sprintf("let the terms of sync %s keep a history; it starts with that version", pactName)
	case reason == wire.ReasonHistoryOutOfRange:
		e.Status, e.Hint = adminrpc.Refused, "use a later time"
	case errors.Is(err, keyring.ErrUnverified), errors.Is(err, keyring.ErrForeignEntry):
		e.Status, e.Code, e.Hint = adminrpc.Refused, "op.forged", "report this to the hub's operator and to that side"
	case errors.Is(err, keyring.ErrNewerVersion):
		e.Code, e.Hint = "hub.catching_up", "try again in a moment"
	case reason == "" && errors.Is(err, context.DeadlineExceeded):
		e.Code = "hub.timeout"
	case reason == "":
		e.Code = "hub.unreachable"
	}
	return e
}
