package run

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/run/failover"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ConfiguredSystems implements editor.Agent.
func (set *Systems) ConfiguredSystems() (all []editor.System) {
	for _, c := range set.config.Hooks.Saved.Apply(set.Configured) {
		s := editor.System{Header: c.BindingHeader(), Object: c.Object, Capabilities: c.Capabilities, Pact: set.config.Pact(c.BindingHeader().Pact()), BackfillBefore: c.BackfillBefore}
		s.Connector, s.Options = c.Connector, c.Options
		if running := set.Running[c.Name]; running != nil {
			s.Header = &running.Binding().Header
		} else if !s.Header.HasPact(set.config.Pacts) && set.config.Hooks.Terms != nil {
			s.Pact, _ = set.config.Hooks.Terms(s.Header.Pact())
		}
		all = append(all, s)
	}
	return all
}

// OpenFile implements editor.Agent and service.BindingAgent.
func (set *Systems) OpenFile(system string) (*bindingfile.File, error) {
	i := slices.IndexFunc(set.Configured, func(c spec.System) bool { return c.Name == system })
	if set.config.File == "" || i < 0 {
		return nil, adminrpc.Errorf(adminrpc.Refused, "config.no_file", "system %s has no binding file", system).
			WithHint("change its binding with entente binding apply")
	}
	return bindingfile.Open(set.Configured[i].BindingHeader().File(), system)
}

// HasStandby implements editor.Agent.
func (set *Systems) HasStandby() bool {
	return set.config.Hooks.HasStandby != nil && set.config.Hooks.HasStandby()
}

// Apply implements service.BindingAgent.
func (set *Systems) Apply(ctx context.Context, b *binding.Binding, reason, planHash string) (uint64, error) {
	s := set.Running[b.System()]
	if set.config.File == "" {
		return set.activate(ctx, b, s.config.BindingHeader().Revision(), reason, planHash)
	}
	file, err := set.OpenFile(s.Name)
	if err != nil {
		return 0, err
	}
	if stored, _ := file.Header(); stored == nil || stored.Revision() != s.Binding().Revision() && stored.Revision() != b.Revision() {
		return 0, adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeStale, "%s has changes that the agent has not loaded, so nothing was applied", file.Path).
			WithHint("undo them, or load them with entente agent reload")
	}
	_, source := b.Source()
	if err := file.SetSource(string(binding.Unbundle(source, []byte(file.Source()), file.Read))); err != nil {
		return 0, err
	}
	return set.Save(ctx, file, reason, planHash)
}

// Save implements editor.Agent and service.BindingAgent. The file is written before the store, so after a
// crash in between, the agent loads it like any changed file.
func (set *Systems) Save(ctx context.Context, file *bindingfile.File, reason, planHash string) (version uint64, err error) {
	c := set.config
	if set.HasStandby() {
		return 0, failover.ErrApplyWithStandby()
	}
	header, findings := file.Header()
	if header == nil {
		return 0, service.InvalidBinding(file.Path, findings)
	}
	var b *binding.Binding
	s := set.Running[header.System()]
	if s != nil {
		_, source := header.Source()
		if b, findings = s.config.Compile(c.Site, file.Path, source, c.Pacts); b == nil {
			return 0, service.InvalidBinding(file.Path, yamlfile.Errors(findings))
		}
	}
	var loaded []uint32
	for _, other := range set.ConfiguredSystems() {
		if other.Header.System() == header.System() {
			loaded = append(loaded, header.Revision())
		} else if other.Header.File() == file.Path {
			loaded = append(loaded, other.Header.Revision())
		}
	}
	err = c.Hooks.Saved.Write(file, header, loaded, func() (err error) {
		if s != nil {
			version, err = set.activate(ctx, b, header.Revision(), reason, planHash)
		} else if c.Hooks.Rebuild != nil && header.HasPact(c.Pacts) {
			c.Hooks.Rebuild()
		}
		return err
	})
	return version, err
}

// activate stores b as the next version of its system's binding, makes it the active one and starts a
// rebind. fileRevision is the revision of the configured binding.
func (set *Systems) activate(ctx context.Context, b *binding.Binding, fileRevision uint32, reason, planHash string) (number uint64, err error) {
	s, version := set.Running[b.System()], set.newVersion(b)
	version.By, version.Reason, version.Plan = service.Operator(ctx), reason, planHash
	var inSetup bool
	err = set.store.Update(func(tx store.Tx) (err error) {
		pause, paused, err := scan.GetPause(tx, s.Name)
		if err != nil {
			return err
		}
		inSetup = paused && pause.Reason == admin.ReasonAwaitStart
		number, err = journal.PutBinding(tx, s.Name, version, fileRevision)
		return err
	})
	if err != nil {
		return 0, err
	}
	s.binding.Store(b)
	s.Notes.Rescan()
	set.Reconfigure()
	if inSetup { // it has read no records yet
		return number, nil
	}
	return number, set.startRebind(s.Name, version.By)
}
