package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/wire"
)

// Hub has the drivers that connect to one hub. They share nothing with those of another hub but
// the engine and the spool, so an outage affects only the pacts of this one.
type Hub struct {
	Name      string // "" for the first
	Pacts     []crdt.Pact
	Uplink    *uplink.Loop
	Presence  *uplink.Presence
	Transfers *transfer.Service // connected only if a pact needs it
}

// Hubs has all hubs of an agent, starting with the first.
type Hubs []*Hub

// Of returns the hub of a pact, or the first hub if the agent does not run the pact.
func (s Hubs) Of(name crdt.Pact) *Hub {
	return s[max(0, slices.IndexFunc(s, func(h *Hub) bool { return slices.Contains(h.Pacts, name) }))]
}

// IsConnected reports whether the agent has a session with the hub of a pact.
func (s Hubs) IsConnected(name crdt.Pact) bool { return s.Of(name).Uplink.Status().Connected }

// Versions returns all versions that match a query, oldest first. Errors are those of
// [HistoryError].
func (s Hubs) Versions(ctx context.Context, query wire.HistoryQuery) ([]wire.Version, error) {
	var all []wire.Version
	for {
		page, err := s.Of(query.Key.Pact).Uplink.History(ctx, query)
		if err != nil {
			return nil, HistoryError(err, query.Key.Pact)
		}
		all = append(all, page.Versions...)
		if query.After = page.Next; query.After == 0 {
			return all, nil
		}
	}
}

// HistoryError converts the error of a query of the hub's history to an *adminrpc.Error.
func HistoryError(err error, pactName crdt.Pact) error {
	reason := wire.ReasonOf(err)
	e := &adminrpc.Error{Status: adminrpc.Unavailable, Code: string(reason), Hint: "check that Entente reaches its sync server"}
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
