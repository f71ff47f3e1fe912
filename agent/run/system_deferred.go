package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// unloadedSystem is a system that is stopped because its object is still [connectors.Deferred]. The
// core cannot run it, because it plans with the capabilities.
type unloadedSystem struct {
	name   string
	object connectors.Object
	why    atomic.Pointer[string]
}

// loadObjects replaces the deferred objects in set.config.Systems, and lists the systems for which
// that fails in set.unloaded. Without a supervisor there is no second attempt, so it then waits as long
// as the connectors do.
func (set *Systems) loadObjects() {
	c, ctx := set.config, context.Background()
	if c.Hooks.Rebuild != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.LoadWait)
		defer cancel()
	}
	c.Systems, set.unloaded = slices.Clone(c.Systems), map[string]*unloadedSystem{}
	errs := make([]error, len(c.Systems))
	var all sync.WaitGroup
	for i := range c.Systems {
		all.Go(func() {
			var loaded connectors.Object
			if loaded, errs[i] = connectors.Load(ctx, c.Systems[i].Object); errs[i] == nil {
				c.Systems[i].Object = loaded
			}
		})
	}
	all.Wait()
	for i, err := range errs {
		if err != nil {
			s := &unloadedSystem{name: c.Systems[i].Name, object: c.Systems[i].Object}
			set.reportUnloaded(s, err)
			set.unloaded[s.name] = s
		}
	}
}

// reportUnloaded sets the reason that the status shows, and logs it if it is new.
func (set *Systems) reportUnloaded(s *unloadedSystem, err error) {
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("it is still starting")
	}
	next := "Entente keeps trying"
	if set.config.Hooks.Rebuild == nil {
		next = "restart Entente to try again"
	}
	why := fmt.Sprintf(CodeUnloaded+": %v; %s", err, next)
	if old := s.why.Swap(&why); old == nil || *old != why {
		set.config.Log.Warn("a system is stopped", "system", s.name, "reason", why)
	}
}

// awaitObject retries loading an object until that succeeds or ctx ends. It then has the supervisor
// build an agent that includes the system.
func (set *Systems) awaitObject(ctx context.Context, s *unloadedSystem) {
	if set.config.Hooks.Rebuild == nil {
		return
	}
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: 30 * time.Second}
	for retry.Sleep(ctx, backoff.Next()) {
		_, err := connectors.Load(ctx, s.object)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			set.config.Hooks.Rebuild()
			return
		}
		set.reportUnloaded(s, err)
	}
}
