package service

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// drainPoll is the time between two looks at the systems that are about to pause for a migration.
const drainPoll = 50 * time.Millisecond

// drain waits for up to CallTimeout until the systems have synced the changes that were made before the call. It looks twice,
// because the work of one system makes work for another.
func (s *StatusService) drain(ctx context.Context, systems []*System) error {
	if !slices.ContainsFunc(systems, func(system *System) bool { return system.Capabilities().Table }) {
		return adminrpc.Invalidf("only a sync of a database can pause for a migration").WithHint("pause it in the ordinary way").WithCommand("entente sync pause")
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	since := s.Now().UnixMilli()
	for _, system := range systems {
		system.Poller.PollNow()
	}
	for drained := 0; drained < 2; {
		busy, err := Read(s.Env, func(tx store.Tx) (*System, error) { return s.findBusy(tx, systems, since) })
		if err != nil {
			return err
		}
		if drained++; busy != nil {
			drained = 0
		}
		if !retry.Sleep(ctx, drainPoll) && busy != nil {
			return adminrpc.Refusedf("sync.busy", "nothing was paused, because the changes of %s have not all synced yet", busy.Name).
				WithHint("try again when they have synced").WithCommand("entente status")
		}
	}
	return nil
}

// findBusy returns a system that is not paused, and has work to do or has not been listed since sinceMillis. It returns nil if
// there is none.
func (s *StatusService) findBusy(tx store.Tx, systems []*System, sinceMillis int64) (*System, error) {
	t := txn.New(tx, s.Engine.Core(), s.Now().UnixMilli())
	for _, system := range systems {
		if _, paused, err := scan.GetPause(tx, system.Name); err != nil {
			return nil, err
		} else if paused {
			continue
		}
		st, err := waits.LoadSystemState(tx, system.Name)
		if err != nil {
			return nil, err
		}
		if idle, err := waits.IsIdle(t, system.Name); err != nil || !idle || st.ListedMillis < sinceMillis {
			return system, err
		}
	}
	return nil, nil //nolint:nilnil // no system is busy
}
