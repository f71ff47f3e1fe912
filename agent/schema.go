package agent

import (
	"context"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/retry"
	"github.com/entente-sync/entente/connectors"
)

// schemaInterval is how often the agent reloads the fields of a system.
const schemaInterval = time.Hour

// initSchemas marks the schema of each system that can describe its fields as not loaded.
func (a *Agent) initSchemas() {
	a.schemas = map[string]*atomic.Pointer[connectors.Schema]{}
	for _, s := range a.config.Systems {
		a.schemas[s.Name] = &atomic.Pointer[connectors.Schema]{}
		if _, ok := s.Object.(connectors.Discoverer); !ok {
			a.schemas[s.Name].Store(&connectors.Schema{})
		}
	}
}

// watchSchema keeps the text formats and length limits of a system current until ctx
// ends. The core does not read or write the system before the first success, because it
// would misread texts.
func (a *Agent) watchSchema(ctx context.Context, s *System) {
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: 30 * time.Second}
	for {
		a.gates[s.Connection].Wait(ctx)
		err := a.loadSchema(ctx, s)
		if ctx.Err() != nil {
			return
		}
		a.gates[s.Connection].Report(err)
		wait := schemaInterval
		if fault := model.FaultOf(err); fault != nil {
			a.systems[s.Name].failures.Record(fault)
			a.config.Log.Warn("cannot load the system's fields; retrying", "system", s.Name, "error", err)
			wait = max(backoff.Next(), fault.RetryAfter)
		} else {
			backoff.Reset()
		}
		if !retry.Sleep(ctx, wait) {
			return
		}
	}
}

// loadSchema discovers the fields of a system and applies them to its binding. It does
// nothing for an object that is not a Discoverer.
func (a *Agent) loadSchema(ctx context.Context, s *System) error {
	d, ok := s.Object.(connectors.Discoverer)
	if !ok {
		return nil
	}
	schema, err := d.Discover(ctx)
	if err != nil {
		return err
	}
	if old := a.schemas[s.Name].Swap(&schema); !reflect.DeepEqual(old, &schema) {
		a.reconfigure()
		a.waker.ask(a.config.Now().UnixMilli())
	}
	return nil
}

// reconfigure passes the current bindings and schemas to the core.
func (a *Agent) reconfigure() {
	a.configuring.Lock()
	defer a.configuring.Unlock()
	a.engine.Configure(a.coreWith("", nil))
}

// forSystem applies the schema of a system to a binding. pending means that the schema
// is not loaded yet.
func (a *Agent) forSystem(name string, b *binding.Binding) (applied *binding.Binding, pending bool) {
	schema := a.schemas[name].Load()
	if schema == nil {
		return b, true
	}
	return b.ForSystem(*schema, a.capabilities(name)), false
}
