package run

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// probesPerRetry is the number of probe intervals within which a failed write is retried.
const probesPerRetry = 6

// watchLag keeps the lag trackers current until ctx ends.
func (set *Systems) watchLag(ctx context.Context) error {
	for retry.Sleep(ctx, health.LagInterval) {
		for _, s := range set.Running {
			if err := s.Lag.Check(set.drivers.Engine.View); err != nil {
				set.config.Log.Debug("cannot measure the lag", "system", s.Name, "error", err)
			}
		}
	}
	return nil
}

// probe finds out whether a write-only system is up while nothing is written to it. Polls do that
// for the other systems.
func (set *Systems) probe(ctx context.Context, s *System) {
	var call func(context.Context) error
	switch object := s.Object.(type) {
	case connectors.Source:
		return
	case connectors.Pinger:
		call = object.Ping
	case connectors.Checker:
		call = func(ctx context.Context) error {
			err := object.Check(ctx)
			s.Gate.Report(err)
			return err
		}
	default:
		return
	}
	interval := set.config.ProbeInterval
	var probed time.Time
	for wait := interval / 6; retry.Sleep(ctx, wait); wait = interval {
		// A system that answers probes but fails writes is down.
		if last := s.Reach.LastResult(); !s.Reach.Up() && last.After(probed) && set.config.Now().Sub(last) < probesPerRetry*interval {
			continue
		}
		s.Gate.Wait(ctx)
		s.Reach.Begin()
		s.Reach.End(call(connectors.WithPriority(ctx, connectors.PrioritySweep)))
		probed = s.Reach.LastResult()
	}
}

// awaitCredentials is Gate.Wait for a call whose result is not reported to the gate. Such a call must not become the
// gate's probe, which would delay the end of the pause by up to a minute each time.
func awaitCredentials(ctx context.Context, s *System) {
	for s.Gate.Failure() != nil {
		if !retry.Sleep(ctx, time.Second) {
			return
		}
	}
	s.Gate.Wait(ctx)
}

// noteIncomplete remembers that a record may lack entries of a collection that the binding syncs.
func (set *Systems) noteIncomplete(s *System, rec *connectors.Record) {
	if len(rec.Partial) > 0 && !s.incomplete.Load() && slices.ContainsFunc(rec.Partial, set.readSelection(s).HasCollection) {
		s.incomplete.Store(true)
	}
}

// watchHidden finds out whether the records of a system are incomplete because the account lacks a permission. They may
// also be so by design, such as without internal notes, and only the connector's check can tell.
func (set *Systems) watchHidden(ctx context.Context, s *System) {
	checker, ok := s.Object.(connectors.Checker)
	if !ok || s.Capabilities().Table { // a row has no entries
		return
	}
	interval := set.config.ProbeInterval
	for wait := interval / 6; retry.Sleep(ctx, wait); {
		if wait = interval / 6; !s.incomplete.Swap(false) && s.Hidden.Load() == nil {
			continue
		}
		awaitCredentials(ctx, s)
		switch err := checker.Check(connectors.WithPriority(ctx, connectors.PrioritySweep)); connectors.ClassOf(err) {
		case "":
			s.Hidden.Store(nil)
			wait = 3 * interval
		case connectors.ClassDenied, connectors.ClassInvalid:
			s.Hidden.Store(&err)
			wait = interval
		default:
			s.incomplete.Store(true)
			wait = interval
		}
	}
}

const (
	// tablesInterval is the time between two inspections of a database that has no warnings.
	tablesInterval = time.Minute
	// columnsInterval is how often the agent looks whether a connector has noticed other columns.
	columnsInterval = time.Second
)

// watchTables keeps the warnings about the tables of a connection's systems current until ctx ends. It looks more often while
// there are any, so that they soon disappear once an administrator has acted.
func (set *Systems) watchTables(ctx context.Context, conn spec.Connection) {
	if _, ok := conn.Connection.(sqlschema.Database); !ok {
		return
	}
	backoff := retry.Backoff{Min: 2 * time.Second, Max: time.Minute}
	for {
		var systems []*System
		var bindings []*binding.Binding
		for _, c := range set.Configured {
			if s := set.Running[c.Name]; s != nil && c.Connection == conn.Name && !c.AwaitStart {
				awaitCredentials(ctx, s)
				systems, bindings = append(systems, s), append(bindings, s.Binding)
			}
		}
		warnings, err := check.TableWarnings(ctx, set.boundConfig(), conn, bindings)
		if err != nil {
			set.config.Log.Debug("cannot inspect the tables", "connection", conn.Name, "error", err)
		} else {
			for i, s := range systems {
				s.Warnings.Store(new(warnings[bindings[i].System()]))
			}
		}
		if err == nil {
			findHiddenRows(ctx, systems, set.config.Log)
		}
		wait := tablesInterval
		if err != nil || len(warnings) > 0 {
			wait = backoff.Next()
		}
		for ; wait > 0 && !followColumns(ctx, set, systems); wait -= columnsInterval {
			if !retry.Sleep(ctx, columnsInterval) {
				return
			}
		}
		if wait > 0 {
			backoff.Reset()
		}
	}
}

// A rowHider is a table whose database can hide rows from the account without an error.
type rowHider interface {
	// HiddenRows returns one line, with its remedy, for each table of the record that may have hidden rows.
	HiddenRows(ctx context.Context) ([]string, error)
}

// findHiddenRows updates the HiddenRows of the systems. After an error, a system keeps its last result.
func findHiddenRows(ctx context.Context, systems []*System, log *slog.Logger) {
	for _, s := range systems {
		table, ok := s.Object.(rowHider)
		if !ok {
			continue
		}
		if hidden, err := table.HiddenRows(ctx); err != nil {
			log.Debug("cannot check for hidden rows", "system", s.Name, "error", err)
		} else {
			s.HiddenRows.Store(&hidden)
		}
	}
}

// boundConfig returns a copy of the configuration in which each running system has its compiled binding.
func (set *Systems) boundConfig() *spec.Config {
	c := *set.config
	c.Systems = slices.Clone(c.Systems)
	for i := range c.Systems {
		if s := set.Running[c.Systems[i].Name]; s != nil {
			c.Systems[i].Binding = s.Binding
		}
	}
	return &c
}

// keptLogInterval is the time between two measurements of the log that a database keeps.
const keptLogInterval = 15 * time.Second

// watchKeptLog keeps the entry of a connection in set.KeptLogs current until ctx ends. The last size stays while the database cannot be
// reached, because its log can then only have grown.
func (set *Systems) watchKeptLog(ctx context.Context, conn spec.Connection) {
	keeper, ok := conn.Connection.(sqlschema.LogKeeper)
	if !ok || set.KeptLogs[conn.Name] == nil {
		return
	}
	for wait := time.Second; retry.Sleep(ctx, wait); wait = keptLogInterval {
		if set.Gates[conn.Name].Failure() != nil { // further attempts could lock the account
			continue
		}
		switch kept, err := keeper.KeptLog(ctx); {
		case err != nil:
			set.config.Log.Debug("cannot measure the kept log", "connection", conn.Name, "error", err)
		case kept == nil:
			return
		default:
			set.KeptLogs[conn.Name].Store(&adminv1.KeptLog{Bytes: kept.Bytes, LimitBytes: kept.LimitBytes})
		}
	}
}

// Uncompared inspects the databases, and returns a skipped verification for each that has tables or columns which are
// not synced. name is a pact, a system, or "" for all.
func (set *Systems) Uncompared(ctx context.Context, name string) (all []*adminv1.Scan) {
	for _, conn := range set.config.Connections {
		var bindings []*binding.Binding
		for _, configured := range set.Configured {
			if s := set.Running[configured.Name]; s != nil && configured.Connection == conn.Name && (name == "" || name == s.Name || name == string(s.Pact.Name)) {
				bindings = append(bindings, s.Binding)
			}
		}
		v := &adminv1.Scan{Site: string(set.config.Site), System: conn.Name + " (other tables and columns)", Kind: adminv1.Scan_KIND_VERIFY, State: adminv1.Scan_STATE_SKIPPED}
		drifts, err := check.TableDrift(ctx, set.config, conn, bindings)
		if err != nil {
			v.Uncompared = []string{"the list of tables and columns: " + err.Error()}
		}
		for _, drift := range drifts {
			if name != "" && name != string(drift.Pact.Name) { // only one table was asked for
				drift = &tables.Drift{Pact: drift.Pact, Bound: drift.Bound}
			}
			problem, leftOut := drift.Warning(), drift.Unshared()
			if v.Pact, v.LeftOut = string(drift.Pact.Name), append(v.LeftOut, leftOut...); problem != "" {
				v.Uncompared = append(v.Uncompared, problem)
			}
		}
		if len(v.Uncompared)+len(v.LeftOut) > 0 {
			all = append(all, v)
		}
	}
	return all
}

// followColumns loads the schema of each table whose connector has noticed other columns, and reports whether there was one.
func followColumns(ctx context.Context, set *Systems, systems []*System) (changed bool) {
	for _, s := range systems {
		loaded, now := s.columns.Load(), columnsOf(s)
		if loaded == nil || now == "" || now == *loaded {
			continue
		}
		if err := set.loadSchema(ctx, s); err != nil {
			set.config.Log.Debug("cannot load the changed columns", "system", s.Name, "error", err)
		} else {
			changed = true
		}
	}
	return changed
}

// columnsOf returns a text that changes when a table has noticed other columns, or "" if it has not loaded them.
func columnsOf(s *System) string {
	if table, ok := s.Object.(interface{ ColumnsDigest() string }); ok {
		return table.ColumnsDigest()
	}
	return ""
}
