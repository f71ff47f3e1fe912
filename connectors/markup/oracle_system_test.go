//go:build servers && long

package markup

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/realtest"
)

// The test oracles are third-party parsers. .ci/setup-markup and .ci/setup-real install them.

// oracleResult is an oracle's result for one text.
type oracleResult struct {
	HTML  string     `json:"html"`  // from Redmine and cmark-gfm
	Doc   *oracleADF `json:"doc"`   // from Atlassian's oracles
	Live  []string   `json:"live"`  // macros, mentions and links that Redmine found
	Error string     `json:"error"` // the text is invalid
}

// toolPath returns the path of a file that the setup script of a tool has installed.
func toolPath(t *testing.T, tool string, elem ...string) string {
	t.Helper()
	dir := os.Getenv("ENTENTE_TOOLS")
	if dir == "" {
		dir = filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools")
	}
	path := filepath.Join(append([]string{dir, tool}, elem...)...)
	if _, err := os.Stat(path); err != nil {
		t.Skipf("run .ci/setup-%s: %v", tool, err)
	}
	return path
}

func runOracle(t *testing.T, cmd *exec.Cmd, input []byte) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, &stderr)
	}
	return out
}

func marshal(t *testing.T, v any) []byte {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func decodeResults(t *testing.T, out []byte, want int) (results []oracleResult) {
	t.Helper()
	if err := json.Unmarshal(out, &results); err != nil || len(results) != want {
		t.Fatalf("the oracle returned %d of %d results: %v", len(results), want, err)
	}
	return results
}

// runAtlassian parses wiki markup or validates ADF.
func runAtlassian(t *testing.T, f Format, texts []string) []oracleResult {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "node", "testdata/oracles/atlassian.js", string(f))
	cmd.Env = append(os.Environ(), "NODE_PATH="+toolPath(t, "markup", "node_modules"))
	return decodeResults(t, runOracle(t, cmd, marshal(t, texts)), len(texts))
}

// renderInRedmine renders the texts of each value of Redmine's setting "Text formatting".
func renderInRedmine(t *testing.T, texts map[string][]string) map[string][]oracleResult {
	t.Helper()
	script, err := os.ReadFile("testdata/oracles/redmine.rb")
	if err != nil {
		t.Fatal(err)
	}
	var inputs []map[string]string
	for _, formatting := range slices.Sorted(maps.Keys(texts)) {
		for _, text := range texts[formatting] {
			inputs = append(inputs, map[string]string{"formatting": formatting, "text": text})
		}
	}
	out, err := realtest.Redmine(t).RunScript(string(script), marshal(t, inputs))
	if err != nil {
		t.Fatal(err)
	}
	results := map[string][]oracleResult{}
	for i, v := range decodeResults(t, out, len(inputs)) {
		results[inputs[i]["formatting"]] = append(results[inputs[i]["formatting"]], v)
	}
	return results
}

// renderInGitHub renders Markdown with GitHub's parser and the options of an issue's body.
// autolink enables the links that GFM adds to bare URLs and e-mail addresses.
func renderInGitHub(t *testing.T, text string, autolink bool, options ...string) string {
	t.Helper()
	args := append(strings.Fields("--hardbreaks -e table -e strikethrough -e tasklist"), options...)
	if autolink {
		args = append(args, "-e", "autolink")
	}
	return string(runOracle(t, exec.CommandContext(t.Context(), "cmark-gfm", args...), []byte(text)))
}

// convertAll converts texts to a format. A refused text becomes "", and so loses its words.
func convertAll(t *testing.T, from, to Format, texts []string) []string {
	t.Helper()
	out := make([]string, len(texts))
	for i, text := range texts {
		markdown, err := Read(from, text)
		if err == nil {
			out[i], err = Write(to, markdown, "")
		}
		if err != nil {
			t.Logf("%.80q is rejected: %v", text, err)
		}
	}
	return out
}
