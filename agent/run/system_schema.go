package run

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// schemaInterval is how often the agent reloads the fields of a system.
const schemaInterval = time.Hour

// watchSchema keeps the text formats and length limits of a system current until ctx
// ends. The core does not read or write the system before the first success, because it
// would misread texts. first is the context of the first attempt.
func (set *Systems) watchSchema(ctx, first context.Context, s *System) {
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: 30 * time.Second}
	for attempt := first; ; attempt = ctx {
		s.Gate.Wait(ctx)
		err := set.loadSchema(attempt, s)
		if ctx.Err() != nil {
			return
		}
		s.Gate.Report(err)
		wait := schemaInterval
		if fault := model.FaultOf(err); fault != nil {
			s.Failures.Record(err)
			set.config.Log.Warn("cannot load the system's fields; retrying", "system", s.Name, "error", err)
			wait = max(backoff.Next(), fault.RetryAfter)
		} else {
			backoff.Reset()
		}
		if !retry.Sleep(ctx, wait) {
			return
		}
		set.awaitRun(ctx, s)
	}
}

// loadSchema discovers the fields of a system and applies them to its binding. It does
// nothing for an object that is not a Discoverer.
func (set *Systems) loadSchema(ctx context.Context, s *System) error {
	d, ok := s.Object.(connectors.Discoverer)
	if !ok {
		return nil
	}
	schema, err := recording.Discover(ctx, d)
	if err != nil {
		return err
	}
	s.columns.Store(new(schema.Columns.GetDigest()))
	if old := s.Schema.Load(); old != nil {
		binding.KeepFormerNames(&schema, *old)
	}
	if err := followNames(set, s, &schema); err != nil {
		set.config.Log.Warn("cannot keep the ids of the names in the condition; a rename may need a correction", "system", s.Name, "error", err)
	}
	set.config.Hooks.Schemas.Store(s.Name, &schema)
	if old := s.Schema.Swap(&schema); !reflect.DeepEqual(old, &schema) {
		if err := reconfigureSystem(set, s); err != nil {
			return err
		}
	}
	if !s.Capabilities().Table { // a database has checks of its own
		s.Warnings.Store(new(schemaWarnings(s.Binding, schema)))
	}
	return nil
}

// followNames adds the former names of the groups and the like in a system's match to its schema, and stores their ids.
func followNames(set *Systems, s *System, schema *connectors.Schema) error {
	stored, err := set.config.StoredNames(s.config)
	stored.AddTo(schema)
	return errors.Join(err, set.config.StoreNames(s.config, binding.IDsOfMatch(s.Binding, *schema)))
}

// schemaWarnings lists what setup could not show: that the project has become public, that a group in the condition is
// gone, or which fields the project of a route does not take.
func schemaWarnings(b *binding.Binding, schema connectors.Schema) (warnings []string) {
	for _, f := range append(b.Checks().CheckAudience(schema), b.Checks().MissingNames(schema)...) {
		warnings = append(warnings, f.Code+": "+f.Message+"; "+f.Suggestion+" in "+b.File())
	}
	if !strings.Contains(b.System(), model.RouteSeparator) {
		return warnings
	}
	for _, f := range b.Checks().CheckSchema(schema) {
		if f.Code == binding.CodeNotOnScreen {
			warnings = append(warnings, f.Code+": "+f.Message+"; ask an administrator to add it in this project")
		}
	}
	return warnings
}

// learnValues reloads the schema if a record has a status or a priority that an administrator has added or renamed
// since, so that the core maps it by its id or category, or a group that may be an excluded one with a new name.
func (set *Systems) learnValues(ctx context.Context, s *System, rec *connectors.Record) {
	if schema := s.Schema.Load(); schema != nil {
		set.lookUp(ctx, s, append(s.Binding.UnknownValues(*schema, rec.Fields), binding.UnknownStatuses(*schema, rec.Workflows)...))
	}
}

// learnFromRejection reloads the schema if the system has rejected a write with a value that may have a new name, or may be
// gone. The core repeats such a write soon, and the inbox asks for another value if the schema no longer lists this one.
func (set *Systems) learnFromRejection(ctx context.Context, s *System, w *connectors.Write) {
	schema := s.Schema.Load()
	if schema == nil {
		return
	}
	var suspects []string
	for _, f := range schema.Fields {
		if name := w.Fields[f.Name].AsText(); f.ValueIDs[name] != "" || name != "" && slices.Contains(f.Values, name) {
			suspects = append(suspects, "rejected "+f.Name+"="+name)
		}
	}
	set.lookUp(ctx, s, suspects)
}

// lookUp reloads the schema for values that it may not describe correctly. It does so at most once a schemaInterval for
// each value, because old records may have one that no longer exists.
func (set *Systems) lookUp(ctx context.Context, s *System, values []string) {
	load := sync.OnceValue(func() error { return set.loadSchema(ctx, s) })
	for _, v := range values {
		if _, err := s.lookedUp.Get(ctx, v, func(context.Context) (struct{}, error) { return struct{}{}, load() }); err != nil {
			set.config.Log.Warn("cannot load the system's fields for a new status, priority or name", "system", s.Name, "error", err)
		}
	}
}

// LoadSchema loads the fields of a running system now.
func (set *Systems) LoadSchema(ctx context.Context, system string) error {
	return set.loadSchema(ctx, set.Running[system])
}
