package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

const (
	// purgeDelay lets the erasures of one request share a purge.
	purgeDelay = 2 * time.Second
	// purgePause is how many times the duration of a purge the next one waits, so that a member cannot
	// keep the agent from syncing by erasing one record after another.
	purgePause = 20
	// purgeRetry is the least time after a purge that has failed.
	purgeRetry = time.Minute
)

// purgeTimer is the state of purgeIfDue.
type purgeTimer struct {
	dueSince, notBefore time.Time
}

// purgeIfDue stops the agent, removes erased records from its files, and starts it again.
func (s *Supervisor) purgeIfDue(ctx context.Context) {
	due, err := store.Read(s.db, erasure.IsPurgeDue)
	if err != nil || !due { // the engine reports a store that fails
		return
	}
	if s.purge.dueSince.IsZero() {
		s.purge.dueSince = time.Now()
	}
	if time.Since(s.purge.dueSince) < purgeDelay || time.Now().Before(s.purge.notBefore) || s.stopAgent() != nil {
		return
	}
	began := time.Now()
	err = erasure.Purge(s.db, s.agent.Engine.Core(), s.agent.Config.Now().UnixMilli(), s.rewriteFiles)
	pause := purgePause * time.Since(began)
	if err != nil {
		pause = max(pause, purgeRetry)
		s.first.Log.Error("erased records are still on the disk; the rewrite needs space for a copy of the store, and is retried", "error", err)
	} else {
		s.first.Log.Info("removed erased records from the disk", "took", time.Since(began).Round(time.Millisecond))
	}
	s.purge = purgeTimer{notBefore: time.Now().Add(pause)}
	_ = s.start(ctx) // its error is also the result of s.stopAgent
}

// rewriteFiles deletes the spooled files of records, any damaged stores and the data from before an upgrade, and rewrites the store, so that
// no file keeps the bytes of a deleted row. The agent must have stopped.
func (s *Supervisor) rewriteFiles(erased []crdt.Key) error {
	for _, key := range erased {
		if err := s.agent.Spool.DropRecord(key.Pact, key.Record); err != nil {
			return err
		}
	}
	if err := s.agent.Spool.DropIdle(); err != nil {
		return err
	}
	if err := store.RemoveDamaged(datadir.Store(s.setup.Config.Dir)); err != nil {
		return err
	}
	if err := migrate.RemoveSaved(s.setup.Config.Dir); err != nil {
		return err
	}
	return s.db.Rewrite()
}

// ErasePact deletes the local data of a pact that has ended: its local feed, outbox, journal and spooled
// attachments, and the links, holds and other state of its systems. It changes no business system.
// It then rewrites the store, so that no file keeps the data; other pacts wait meanwhile. It fails
// with the code ledger.not_ended if the pact is active, and waits for Run to start.
func (s *Supervisor) ErasePact(ctx context.Context, name crdt.Pact) error {
	return s.do(ctx, func(ctx context.Context) error {
		s.applyPacts(ctx)
		if s.agent.Config.Pact(name) != nil {
			return adminrpc.Refusedf("ledger.not_ended", "pact %s is active, so its data cannot be erased", name).WithHint("leave the pact first")
		}
		if err := s.stopAgent(); err != nil {
			return err
		}
		err := s.eraseData(name)
		if err != nil {
			err = fmt.Errorf("the data of pact %s may still be on disk; check the disk, and run the command again: %w", name, err)
		}
		return errors.Join(err, s.start(ctx))
	})
}

func (s *Supervisor) eraseData(name crdt.Pact) error {
	if err := pactrows.Erase(s.db, name); err != nil {
		return err
	}
	return s.rewriteFiles(nil) // its spooled files were dropped when it ended
}
