package systemio_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

var rejected = &connectors.Error{Class: connectors.ClassUnauthenticated, Status: 401, Message: "bad token"}

func TestClosedGateProbesRarelyAndOpensOnANewSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var token atomic.Value
		token.Store("old")
		g := systemio.NewAuthGate(connectors.SecretFunc(func() string { return token.Load().(string) }))
		g.Report(rejected)
		var calls atomic.Int64
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() {
				for g.Wait(t.Context()); token.Load() == "old"; g.Wait(t.Context()) {
					calls.Add(1)
					g.Report(rejected)
				}
				g.Report(nil)
			})
		}
		time.Sleep(10 * time.Minute)
		if n, f := calls.Load(), g.Failure(); n < 10 || n > 16 || f == nil || f.Status != 401 || time.Since(f.Since) != 10*time.Minute {
			t.Errorf("%d calls in 10 minutes, failure %+v; want about one a minute", n, f)
		}
		token.Store("new")
		changed := time.Now()
		callers.Wait()
		if took := time.Since(changed); took > time.Second || g.Failure() != nil {
			t.Errorf("the callers resumed after %s, failure %+v", took, g.Failure())
		}
	})
}

func TestOutageDoesNotOpenTheGate(t *testing.T) {
	g := systemio.NewAuthGate(connectors.Secret{})
	g.Report(rejected)
	g.Report(&connectors.Error{Class: connectors.ClassUnavailable})
	if g.Failure() == nil {
		t.Error("the gate opened although no call was authenticated")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	g.Wait(ctx) // must return
}
