package agent

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/bindingfile"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/revision"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/adminrpc"
)

// savedBindings records the binding files that agents have written since the configuration was loaded.
// They are in effect already, so they need no reload, which would interrupt all systems.
type savedBindings struct {
	mu      sync.Mutex                 // also held during a save
	headers map[string]*binding.Header // by system
	hashes  map[string]string          // by path
}

func newSavedBindings() *savedBindings {
	return &savedBindings{headers: map[string]*binding.Header{}, hashes: map[string]string{}}
}

// apply returns a copy of systems with the saved bindings.
func (s *savedBindings) apply(systems []System) []System {
	s.mu.Lock()
	defer s.mu.Unlock()
	systems = slices.Clone(systems)
	for i := range systems {
		if h := s.headers[systems[i].Name]; h != nil {
			systems[i].Header, systems[i].Binding = h, nil
		}
	}
	return systems
}

// omit deletes from a result of Loader.Changes the files that are as they were saved, and returns it.
func (s *savedBindings) omit(changes map[string]string) map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(changes, func(path, _ string) bool {
		if s.hashes[path] == "" {
			return false
		}
		content, err := os.ReadFile(path)
		return err == nil && bindingfile.Hash(content) == s.hashes[path]
	})
	return changes
}

// ConfiguredSystems implements editor.Agent.
func (h serviceHooks) ConfiguredSystems() (all []editor.System) {
	for _, c := range h.config.saved.apply(h.configured) {
		s := editor.System{Header: c.header(), Object: c.Object, Capabilities: c.capabilities, Pact: h.config.pact(c.header().Pact()), BackfillBefore: c.BackfillBefore}
		if running := h.systems[c.Name]; running != nil {
			s.Header = &running.Binding().Header
		} else if !s.Header.HasPact(h.config.Pacts) && h.config.terms != nil {
			s.Pact, _ = h.config.terms(s.Header.Pact())
		}
		all = append(all, s)
	}
	return all
}

// OpenFile implements editor.Agent and bindings.Agent.
func (h serviceHooks) OpenFile(system string) (*bindingfile.File, error) {
	i := slices.IndexFunc(h.configured, func(c System) bool { return c.Name == system })
	if h.config.File == "" || i < 0 {
		return nil, adminrpc.Errorf(adminrpc.Refused, "config.no_file", "system %s has no binding file", system).
			WithHint("change its binding with entente binding apply")
	}
	return bindingfile.Open(h.configured[i].header().File(), system)
}

// HasStandby implements editor.Agent.
func (h serviceHooks) HasStandby() bool { return h.config.hasStandby != nil && h.config.hasStandby() }

// Apply implements bindings.Agent.
func (h serviceHooks) Apply(ctx context.Context, b *binding.Binding, reason, planHash string) (uint64, error) {
	s := h.systems[b.System()]
	if h.config.File == "" {
		return h.activate(ctx, b, s.config.header().Revision(), reason, planHash)
	}
	file, err := h.OpenFile(s.Name)
	if err != nil {
		return 0, err
	}
	if stored, _ := file.Header(); stored == nil || stored.Revision() != s.Binding().Revision() && stored.Revision() != b.Revision() {
		return 0, adminrpc.Errorf(adminrpc.Refused, bindingfile.CodeChanged, "%s has changes that the agent has not loaded, so nothing was applied", file.Path).
			WithHint("undo them, or load them with entente agent reload")
	}
	_, source := b.Source()
	if err := file.SetSource(string(binding.Unbundle(source, []byte(file.Source()), file.Read))); err != nil {
		return 0, err
	}
	return h.Save(ctx, file, reason, planHash)
}

// Save implements editor.Agent and bindings.Agent. The file is written before the store, so after a
// crash in between, the agent loads it like any changed file.
func (h serviceHooks) Save(ctx context.Context, file *bindingfile.File, reason, planHash string) (version uint64, err error) {
	c := &h.config
	if h.HasStandby() {
		return 0, errApplyWithStandby()
	}
	header, findings := file.Header()
	if header == nil {
		return 0, service.InvalidBinding(file.Path, findings)
	}
	var b *binding.Binding
	s := h.systems[header.System()]
	if s != nil {
		_, source := header.Source()
		if b, findings = s.config.compile(c.Site, file.Path, source, c.Pacts); b == nil {
			return 0, service.InvalidBinding(file.Path, yamlfile.Errors(findings))
		}
	}
	var loaded []uint32
	for _, other := range h.ConfiguredSystems() {
		if other.Header.System() == header.System() {
			loaded = append(loaded, header.Revision())
		} else if other.Header.File() == file.Path {
			loaded = append(loaded, other.Header.Revision())
		}
	}
	c.saved.mu.Lock()
	defer c.saved.mu.Unlock()
	if err := file.Write(); err != nil {
		return 0, err
	}
	c.saved.headers[header.System()] = header
	if slices.Equal(slices.Sorted(slices.Values(loaded)), slices.Sorted(slices.Values(file.Revisions()))) {
		c.saved.hashes[file.Path] = file.Hash()
	}
	if s != nil {
		return h.activate(ctx, b, header.Revision(), reason, planHash)
	}
	if c.rebuild != nil && header.HasPact(c.Pacts) {
		c.rebuild()
	}
	return 0, nil
}

// activate stores b as the next version of its system's binding, makes it the active one and starts a
// rebind. fileRevision is the revision of the configured binding.
func (h serviceHooks) activate(ctx context.Context, b *binding.Binding, fileRevision uint32, reason, planHash string) (number uint64, err error) {
	s, version := h.systems[b.System()], h.newVersion(b)
	version.By, version.Reason, version.Plan = service.Operator(ctx), reason, planHash
	var inSetup bool
	err = h.store.Update(func(tx store.Tx) (err error) {
		pause, paused, err := pauses.Get(tx, s.Name)
		if err != nil {
			return err
		}
		inSetup = paused && pause.Reason == admin.ReasonAwaitStart
		number, err = revision.Put(tx, s.Name, version, fileRevision)
		return err
	})
	if err != nil {
		return 0, err
	}
	s.binding.Store(b)
	s.Notes.Rescan()
	h.reconfigure()
	if inSetup { // it has read no records yet
		return number, nil
	}
	return number, h.startRebind(s.Name, version.By)
}
