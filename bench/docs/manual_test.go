package docs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli"
)

// readAll returns the files that match the patterns, except tests, as one line.
func readAll(t *testing.T, patterns ...string) string {
	t.Helper()
	var words []string
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			words = append(words, strings.Fields(string(text))...)
		}
	}
	return strings.Join(words, " ")
}

// In the manual, bold text that is no sentence names something on a screen.
func TestManualLabelsExist(t *testing.T) {
	console := readAll(t, "cmd/entente/console/*/*.html", "cmd/entente/console/*/*.go", "agent/admin/inboxtext/actions.go")
	for _, m := range regexp.MustCompile(`\*\*([^*]+)\*\*`).FindAllStringSubmatch(readAll(t, "docs/manual/*.md"), -1) {
		if label := m[1]; label == strings.TrimRight(label, ".,") && !strings.Contains(console, label) {
			t.Errorf("the console has no text %q", label)
		}
	}
}

func TestManualCommandsExist(t *testing.T) {
	for _, m := range regexp.MustCompile("`entente ([^`]+)`").FindAllStringSubmatch(readAll(t, "docs/manual/*.md"), -1) {
		var out bytes.Buffer
		args := strings.Fields(m[1])
		code := cli.Run(t.Context(), append(args, "--help"), cli.Streams{Out: &out, Err: &out})
		name := regexp.MustCompile(`^[a-z]+( [a-z]+)?`).FindString(m[1]) // a third word may be an argument
		if code != 0 || !strings.Contains(out.String(), "Usage:\n  entente "+name) {
			t.Errorf("%s --help exited with %d:\n%s", m[0], code, &out)
		}
	}
}
