package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// KindContexts is what the file of contexts states as its kind.
const KindContexts = "Contexts"

// ContextEnv names the context to use where no flag does.
const ContextEnv = "ENTENTE_CONTEXT"

// Context is a named place to talk to, by the paths of admin sockets.
type Context struct {
	Agents []string `json:"agents,omitempty" yaml:"agents"`
	Hub    string   `json:"hub,omitempty" yaml:"hub"`
}

// Contexts are the places that one person knows.
type Contexts struct {
	Selected string             `json:"selected,omitempty" yaml:"selected"`
	Previous string             `json:"previous,omitempty" yaml:"previous"`
	Contexts map[string]Context `json:"contexts" yaml:"contexts"`
}

// ContextsFile is where they are kept.
func ContextsFile() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "entente", "contexts.yaml"), err
}

// LoadContexts reads them; a file that is not there holds none.
func LoadContexts(path string) (*Contexts, error) {
	out := &Contexts{Contexts: map[string]Context{}}
	src, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return out, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	doc, findings := yamlfile.Load(path, src, KindContexts, out)
	if len(findings) > 0 {
		return nil, invalid(findings)
	}
	for at, name := range map[string]string{"/selected": out.Selected, "/previous": out.Previous} {
		if _, ok := out.Contexts[name]; name != "" && !ok {
			doc.Fail("config.context", at, yamlfile.DidYouMean(name, sortedKeys(out.Contexts)), "there is no context %q", name)
		}
	}
	if findings := doc.Findings(); len(findings) > 0 {
		return nil, invalid(findings)
	}
	return out, nil
}

// Save writes them in the place of what was there, whole or not at all. Comments stay.
func (c *Contexts) Save(path string) error {
	text, err := json.Marshal(struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
		*Contexts
	}{yamlfile.APIVersion, KindContexts, c})
	if err != nil {
		return err
	}
	was, err := os.ReadFile(path)
	missing := errors.Is(err, os.ErrNotExist)
	if err != nil && !missing {
		return err
	}
	if text, err = yamlfile.Revise(was, text); err != nil {
		return err
	}
	switch {
	case missing:
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		return atomicfile.WriteFile(path, text)
	case bytes.Equal(was, text):
		return nil
	}
	return atomicfile.Rewrite(path, text)
}

// Select makes a context the one that is used, and remembers the one before.
func (c *Contexts) Select(name string) error {
	if _, err := c.Get(name); err != nil {
		return err
	}
	if name != c.Selected {
		c.Selected, c.Previous = name, c.Selected
	}
	return nil
}

// Get returns a context by its name.
func (c *Contexts) Get(name string) (Context, error) {
	one, ok := c.Contexts[name]
	if !ok {
		return one, fmt.Errorf("%w: there is no context %q; %s", ErrInvalid, name, yamlfile.DidYouMean(name, sortedKeys(c.Contexts)))
	}
	return one, nil
}

// Remove forgets a context.
func (c *Contexts) Remove(name string) error {
	if _, err := c.Get(name); err != nil {
		return err
	}
	delete(c.Contexts, name)
	if c.Selected == name {
		c.Selected = ""
	}
	if c.Previous == name {
		c.Previous = ""
	}
	return nil
}
