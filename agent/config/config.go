// Package config loads the configuration file of an agent, and the pacts, bindings and credentials that
// it refers to. Start with LoadAgent. Errors in a file wrap configfile.ErrInvalid and include the line
// and column.
//
// Within agent, it may import agent, admin/..., binding/..., driver/..., health/..., keys/..., run/..., store/... and
// pacts.
package config

import (
	"fmt"
	"os"
	"reflect"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// reader loads an agent's file and the files that it refers to.
type reader struct {
	*configfile.File

	stamps fileStamps // the files whose change causes a reload; nil if none does

	// The result of the method key.
	keyLoaded bool
	loadedKey *credentials.FileKey
	keyErr    error
}

// newReader takes the results of a function of package configfile. The reader is unusable after an error.
func newReader(f *configfile.File, err error) (*reader, error) { return &reader{File: f}, err }

// parseText parses src as the agent's file at path, with overrides from the environment.
func parseText(path string, src []byte) (*reader, error) {
	return newReader(configfile.Parse(path, src, reflect.TypeFor[agentFile]()))
}

// readFile reads a file whose absence is an error in the configuration.
func readFile(path string) ([]byte, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", configfile.ErrInvalid, err)
	}
	return src, nil
}

// decodeAt decodes the values at some paths, so that errors in the other keys do not matter.
func (r *reader) decodeAt(targets map[string]any) {
	for at, target := range targets {
		if n, ok := r.Doc.Get(at); ok {
			n.Decode(target)
		}
	}
}

// open decodes the agent's file at path, with overrides from the environment.
func open(path string, out *agentFile) (*reader, error) {
	return newReader(configfile.Open(path, configfile.KindAgent, out))
}

// applyOptionsEnv overrides the options of the connection at a path, whose keys depend on its
// connector. It returns the options, which may be absent.
func (r *reader) applyOptionsEnv(at string, spec connectors.Spec) yamlfile.Node {
	if spec.Options != nil {
		r.ApplyEnv(at+"/options", reflect.TypeOf(spec.Options))
	}
	return r.Doc.Node(at + "/options")
}
