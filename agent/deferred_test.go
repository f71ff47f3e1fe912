package agent

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// deferredObject hangs in its first Load, and then fails until it is repaired.
type deferredObject struct {
	object           connectors.Object
	called, repaired atomic.Bool
}

func (*deferredObject) Capabilities() connectors.Capabilities { return connectors.Capabilities{} }

func (d *deferredObject) Load(ctx context.Context) (connectors.Object, error) {
	if !d.called.Swap(true) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if !d.repaired.Load() {
		return nil, &connectors.Error{Class: connectors.ClassUnavailable, Message: "the program is broken"}
	}
	return d.object, nil
}

func TestBrokenDeferredObjectStopsOnlyItsSystem(t *testing.T) {
	t.Parallel()
	s := startSite(t, func(c *Config) { c.LoadWait = 10 * time.Millisecond })
	wiki := &deferredObject{object: s.systems["wiki"].Connector()}
	s.mu.Lock()
	s.deferred = map[string]connectors.Object{"wiki": wiki}
	s.mu.Unlock()
	s.activate(1, "")
	s.save("desk", bindingOf("desk"))
	s.save("crm", bindingOf("crm"))
	s.reload("wiki", bindingOf("wiki"))
	s.waitFor("the reason", func(status *adminv1.AgentStatus) bool {
		return slices.ContainsFunc(status.Problems, func(p *adminv1.Problem) bool {
			return p.Subject == "wiki" && p.Instance == run.CodeUnloaded && strings.Contains(p.Message, "the program is broken")
		})
	})
	s.systems["desk"].Create("ana", map[string]value.Value{"title": value.Text("meanwhile")}, time.Time{})
	s.waitForValues("crm", "title", "meanwhile")

	wiki.repaired.Store(true)
	s.waitForValues("wiki", "title", "meanwhile")
}
