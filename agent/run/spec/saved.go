package spec

import (
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
)

// Saved records the binding files that agents have written since the configuration was loaded.
// They are in effect already, so they need no reload, which would interrupt all systems.
type Saved struct {
	mu      sync.Mutex                 // also held during a save
	headers map[string]*binding.Header // by system
	hashes  map[string]string          // by path
}

// NewSaved returns a Saved without files.
func NewSaved() *Saved {
	return &Saved{headers: map[string]*binding.Header{}, hashes: map[string]string{}}
}

// Apply returns a copy of systems with the saved bindings.
func (s *Saved) Apply(systems []System) []System {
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

// Omit deletes from a result of run.Loader.Changes the files that are as they were saved, and returns it.
func (s *Saved) Omit(changes map[string]string) map[string]string {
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

// Write writes a file with the new binding header, and then calls activate while no other file is written.
// loaded lists the revisions that the agent then has from that file. If the file has others, it still needs a reload.
func (s *Saved) Write(file *bindingfile.File, header *binding.Header, loaded []uint32, activate func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := file.Write(); err != nil {
		return err
	}
	s.headers[header.System()] = header
	if slices.Equal(slices.Sorted(slices.Values(loaded)), slices.Sorted(slices.Values(file.Revisions()))) {
		s.hashes[file.Path] = file.Hash()
	}
	return activate()
}
