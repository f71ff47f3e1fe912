package yamlfile_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The YAML has the same values as the JSON, even for strings that look like other types.
func TestFromJSON(t *testing.T) {
	in := map[string]any{
		"texts": []any{"true", "12", "null", "~", "", "a: b", "# c", "two\nlines\n", " x ", "é\U0001F600<>&\u2028", "2026-01-02", "0x1f", "-", "yes", "1e3", "\t"},
		"other": map[string]any{"n": 1.5, "yes": true, "none": nil, "empty": []any{}, "m": map[string]any{}},
	}
	text, err := json.Marshal(in)
	if err != nil {
		t.Fatal(err)
	}
	out, err := yamlfile.FromJSON(text)
	if err != nil {
		t.Fatal(err)
	}
	var back map[string]any
	if err := yaml.Unmarshal(out, &back); err != nil || !reflect.DeepEqual(back, in) {
		t.Errorf("%v\n%s\nreads as %#v", err, out, back)
	}
	if out, err := yamlfile.FromJSON([]byte(`{"b": 1, "a": [{"c": "d"}]}`)); err != nil || string(out) != "b: 1\na:\n    - c: d\n" {
		t.Errorf("%v\n%s", err, out)
	}
}
