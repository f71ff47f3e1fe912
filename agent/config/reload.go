package config

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// AgentLoader loads the configuration of a running agent again and again. It is not safe for
// concurrent use.
type AgentLoader struct {
	path    string
	runtime Runtime
	fixed   []fixedKey // as of the first successful Load
	stamps  fileStamps
}

// NewAgentLoader returns a loader for the agent's file at path. It does no I/O.
func NewAgentLoader(path string, rt Runtime) *AgentLoader {
	return &AgentLoader{path: path, runtime: rt}
}

// Load is like [LoadAgent], but leaves it to the agent to compile the bindings for its active
// pacts. It rejects a change of a key that needs a restart.
func (l *AgentLoader) Load() (*Agent, error) {
	l.stamps = fileStamps{}
	l.stamps.add(l.path)
	var in agentFile
	r, err := open(l.path, &in)
	if err != nil {
		return nil, err
	}
	r.stamps = l.stamps
	maps.Copy(l.stamps, l.runtime.Profiles.stamps())
	if l.runtime, err = l.runtime.Current(); err != nil {
		return nil, err
	}
	fixed := in.fixedKeys(r)
	for i, was := range l.fixed {
		if fixed[i] != was {
			r.failNeedsRestart(was.at)
		}
	}
	if err := r.Err(); err != nil {
		return nil, err
	}
	loaded, err := r.agent(l.path, &in, nil, l.runtime)
	if err != nil {
		return nil, err
	}
	l.fixed, l.runtime.credentials, l.runtime.furtherHubs = fixed, loaded.Credentials, loaded.FurtherHubs
	return loaded, nil
}

// Changes implements run.Loader. It covers the agent's file, the bindings, their directories,
// the people tables and the profiles.
func (l *AgentLoader) Changes() map[string]string {
	changes := map[string]string{}
	for path, loaded := range l.stamps {
		if now := stampOf(path); now != loaded {
			changes[path] = now
		}
	}
	return changes
}

// Profiles is the directory of the connectors that users add. It is safe for concurrent use.
type Profiles struct {
	Dir string
	// Read returns all connectors, including those in Dir.
	Read func() (map[string]connectors.Spec, error)

	mu    sync.Mutex
	read  fileStamps // of the last successful Read
	specs map[string]connectors.Spec
}

func (p *Profiles) stamps() fileStamps {
	stamps := fileStamps{}
	if p != nil {
		files, _ := yamlFiles(p.Dir) // Read reports the error
		for _, path := range append(files, p.Dir) {
			stamps.add(path)
		}
	}
	return stamps
}

// Current returns rt with the present connectors in Specs. If a profile is invalid, it returns the last valid ones
// along with the error.
func (rt Runtime) Current() (Runtime, error) {
	p := rt.Profiles
	if p == nil {
		return rt, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rt.Specs = p.specs
	if now := p.stamps(); !maps.Equal(now, p.read) {
		specs, err := p.Read()
		if err != nil {
			return rt, err
		}
		rt.Specs, p.specs, p.read = specs, specs, now
	}
	return rt, nil
}

// failNeedsRestart reports that a key has changed which only a start reads.
func (r *reader) failNeedsRestart(at string) {
	r.Doc.Fail("config.restart", at, "undo the change, or restart the agent", "cannot change while the agent runs")
}

// fixedKey is a key that cannot change while the agent runs, with its value.
type fixedKey struct{ at, value string }

func (in *agentFile) fixedKeys(r *reader) []fixedKey {
	socket := "" // the default follows dir, whose change is reported already
	if path := filepath.Clean(in.socket(r)); path != filepath.Clean(configfile.AdminSocket(r.Path(in.Dir))) {
		socket = path
	}
	return []fixedKey{
		{"/metadata/site", string(in.Metadata.Site)},
		{"/metadata/name", string(in.Metadata.Name)},
		{"/dir", filepath.Clean(r.Path(in.Dir))},
		{"/credentials", in.Credentials},
		{atKeySource, in.EncryptionKeyFrom},
		{"/admin", socket},
		{"/metrics", in.Metrics},
		{"/console", in.Console.Fingerprint()},
	}
}

// fileStamps holds the result of stampOf for each path.
type fileStamps map[string]string

// add must be called before the path is read, so that no change is missed. s may be nil.
func (s fileStamps) add(path string) {
	if _, known := s[path]; s != nil && !known {
		s[path] = stampOf(path)
	}
}

// stampOf returns a text that changes with the content of a file, or with the YAML files that a
// directory lists.
func stampOf(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return err.Error()
	}
	if info.IsDir() {
		return fmt.Sprintln(yamlFiles(path))
	}
	return fmt.Sprintln(info.ModTime().UnixNano(), info.Size(), info.Mode())
}

// yamlFiles returns the paths of the *.yaml files in a directory, sorted. It omits hidden files,
// which editors create.
func yamlFiles(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range slices.DeleteFunc(entries, os.DirEntry.IsDir) {
		if filepath.Ext(e.Name()) == ".yaml" && !strings.HasPrefix(e.Name(), ".") {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}
