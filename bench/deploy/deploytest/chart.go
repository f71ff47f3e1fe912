// Package deploytest drives the tools that check the files in deploy/: Helm, a Kubernetes API server,
// a virtual machine, a jail and the release builder.
package deploytest

import (
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/bench/rig"
)

// Object is a Kubernetes object.
type Object map[string]any

// Get returns the value at a path of map keys and list indexes, or nil if there is none.
func (o Object) Get(path ...any) any {
	var value any = map[string]any(o)
	for _, step := range path {
		switch step := step.(type) {
		case string:
			parent, _ := value.(map[string]any)
			value = parent[step]
		case int:
			parent, _ := value.([]any)
			if step >= len(parent) {
				return nil
			}
			value = parent[step]
		}
	}
	return value
}

// Decode stores the value at path in out, whose fields need yaml tags unless their keys are in lower case.
func (o Object) Decode(tb testing.TB, out any, path ...any) {
	tb.Helper()
	text, err := yaml.Marshal(o.Get(path...))
	must(tb, err)
	must(tb, yaml.Unmarshal(text, out))
}

// Objects is the output of a chart.
type Objects []Object

// Find returns the object with a kind and name, or the first of that kind if name is "". It fails
// the test if there is none.
func (objects Objects) Find(tb testing.TB, kind, name string) Object {
	tb.Helper()
	for _, o := range objects {
		if o["kind"] == kind && (name == "" || o.Get("metadata", "name") == name) {
			return o
		}
	}
	tb.Fatalf("the chart has no %s %s", kind, name)
	return nil
}

// Chart returns the directory of a chart in deploy/helm. An absolute path is returned as it is.
func Chart(tb testing.TB, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return rig.Root(tb, "deploy", "helm", name)
}

// RenderChart runs "helm template" with further arguments, and fails the test if that fails.
func RenderChart(tb testing.TB, chart, release string, args ...string) Objects {
	tb.Helper()
	objects, err := TryRenderChart(tb, chart, release, args...)
	must(tb, err)
	return objects
}

// TryRenderChart is like RenderChart, but returns an error with Helm's message.
func TryRenderChart(tb testing.TB, chart, release string, args ...string) (Objects, error) {
	tb.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(tb.Context(), rig.Tool(tb, "helm"), append([]string{"template", release, Chart(tb, chart)}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("helm template: %w: %s", err, &stderr)
	}
	var objects Objects
	for decoder := yaml.NewDecoder(strings.NewReader(string(out))); ; {
		var o map[string]any // with Object, nested maps would get that type too
		if err := decoder.Decode(&o); errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		if o != nil {
			objects = append(objects, o)
		}
	}
}

var must = rig.Must
