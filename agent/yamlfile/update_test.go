package yamlfile_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/yamlfile"
)

func TestUpdateKeepsCommentsAndOrder(t *testing.T) {
	const src = `# A header comment.
kind: Contexts # a trailing comment
selected: acme
contexts:
  # The office.
  office:
    agents: [a, "b"] # two
  # Gone soon.
  acme: {hub: x}
`
	for _, c := range []struct{ name, text, want string }{
		{"unchanged", `{"contexts": {"acme": {"hub": "x"}, "office": {"agents": ["a", "b"]}}, "kind": "Contexts", "selected": "acme"}`, src},
		{"changed", `{"kind": "Contexts", "selected": "9", "previous": "acme", "contexts": {"office": {"agents": ["b", "c"]}}}`, `# A header comment.
kind: Contexts # a trailing comment
selected: "9"
contexts:
  # The office.
  office:
    agents: ["b", c] # two
previous: acme
`},
	} {
		if got, err := yamlfile.Update([]byte(src), []byte(c.text)); err != nil || string(got) != c.want {
			t.Errorf("%s: %v\n%s", c.name, err, got)
		}
	}
	if got, err := yamlfile.Update(nil, []byte(`{"a": "b"}`)); err != nil || string(got) != "a: b\n" {
		t.Errorf("empty source: %v\n%s", err, got)
	}
}
