package systemio

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// The bounds of the time between two checks of the scope, which is otherwise three idle polls.
	minScopeInterval, maxScopeInterval = 10 * time.Second, 3 * time.Minute
	// maxScopeKeys limits one check to 40 calls. If more records are linked, it continues with the next ones.
	maxScopeKeys = 40 * connectors.ScopeBatch
	// maxRecentKeys is the number of recently listed records that every check includes.
	maxRecentKeys = 10 * connectors.ScopeBatch
)

// Links reads which of a system's records are linked.
type Links interface {
	// LinkedKeys returns up to limit keys that follow after, in the store's order. "" precedes all keys.
	LinkedKeys(system string, after connectors.Key, limit int) ([]connectors.Key, error)
	// Synced returns those of keys whose records are linked, sync, and are not held as a whole.
	Synced(system string, keys []connectors.Key) ([]connectors.Key, error)
}

// recentKeys has the keys that were listed last. It is safe for concurrent use.
type recentKeys struct {
	mu   sync.Mutex
	keys []connectors.Key // oldest first, with duplicates
}

func (r *recentKeys) add(items []connectors.Item) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, item := range items {
		r.keys = append(r.keys, item.Key)
	}
	if len(r.keys) > 2*maxRecentKeys {
		r.compact()
	}
}

func (r *recentKeys) list() []connectors.Key {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.compact()
	return slices.Clone(r.keys)
}

// compact keeps the last occurrence of each of the newest maxRecentKeys keys.
func (r *recentKeys) compact() {
	var kept []connectors.Key
	seen := map[connectors.Key]bool{}
	for _, key := range slices.Backward(r.keys) {
		if !seen[key] && len(kept) < maxRecentKeys {
			kept, seen[key] = append(kept, key), true
		}
	}
	slices.Reverse(kept)
	r.keys = kept
}

// WatchScope looks for linked records that have left the scope, which polls do not list, and makes the core read
// them. It runs until ctx ends, and returns at once unless the connector is a connectors.ScopeChecker. It returns
// an error only if the store fails.
func (l *Poller) WatchScope(ctx context.Context, links Links) error {
	checker, ok := l.config.Connector.(connectors.ScopeChecker)
	if !ok {
		return nil
	}
	interval := min(max(3*l.config.IdlePoll, minScopeInterval), maxScopeInterval)
	var after connectors.Key
	// The first check comes sooner, because records may have left while the agent was down.
	for wait := interval / 3; retry.Sleep(ctx, wait); {
		l.config.AwaitRun(ctx)
		if wait = interval / 3; l.ListFailure() != nil {
			continue
		}
		began := l.config.Now()
		next, complete, err := l.checkScope(ctx, checker, links, after)
		if err != nil {
			return err
		}
		if after = next; complete {
			wait = max(wait, interval-l.config.Now().Sub(began))
		}
	}
	return nil
}

// checkScope checks the linked records that follow after, and returns where the next check continues. complete
// is false if a call failed.
func (l *Poller) checkScope(ctx context.Context, checker connectors.ScopeChecker, links Links, after connectors.Key) (next connectors.Key, complete bool, err error) {
	keys, err := links.LinkedKeys(l.config.System, after, maxScopeKeys)
	if err != nil {
		return after, false, err
	}
	if len(keys) == maxScopeKeys {
		next = keys[len(keys)-1]
	}
	if after != "" || next != "" {
		keys = append(l.recent.list(), keys...)
	}
	if keys, err = links.Synced(l.config.System, keys); err != nil {
		return after, false, err
	}
	for chunk := range slices.Chunk(keys, connectors.ScopeBatch) {
		found, err := checker.InScope(connectors.WithPriority(ctx, connectors.PriorityBackfill), chunk)
		if err != nil {
			l.config.Log.Debug("checking the scope failed; trying again later", "error", err)
			return after, false, nil
		}
		left := lists.Without(chunk, func(key connectors.Key) bool { return slices.Contains(found, key) })
		if len(left) == 0 {
			continue
		}
		err = l.config.Engine.StepAll(func(now int64) event.Event {
			return event.Hinted{NowMillis: now, System: l.config.System, Keys: left}
		})
		if err != nil {
			return after, false, err
		}
	}
	return next, true, nil
}
