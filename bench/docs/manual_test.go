package docs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

// excerpt matches a part of a job's page that quotes a story, with the story's name and the quoted text.
var excerpt = regexp.MustCompile(`(?s)<!-- story: (\S+) -->(.*?)<!-- /story -->`)

// readManual returns the manual's own words as one line.
func readManual(t *testing.T) string {
	t.Helper()
	return excerpt.ReplaceAllString(readAll(t, "docs/jobs/*.md", "docs/manual/*.md", "docs/reference/behavior.md"), "")
}

// An excerpt may leave out lines of its story, but must have the others unchanged and in their order.
func TestJobsQuoteTheirStories(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs/jobs/*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("no page of a job: %v", err)
	}
	lines := func(text string) (all []string) {
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "```") {
				all = append(all, line)
			}
		}
		return all
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		m := excerpt.FindStringSubmatch(string(text))
		if m == nil {
			t.Errorf("%s quotes no story", page)
			continue
		}
		story, err := os.ReadFile(filepath.Join(root, m[1]))
		if err != nil {
			t.Fatal(err)
		}
		rest := lines(string(story))
		for _, line := range lines(m[2]) {
			i := slices.Index(rest, line)
			if i < 0 {
				t.Errorf("%s: %s lacks this line, or has it earlier: %s", page, m[1], line)
				break
			}
			rest = rest[i+1:]
		}
	}
}

// In the manual, bold text that is no sentence names something on a screen.
func TestManualLabelsExist(t *testing.T) {
	console := readAll(t, "cmd/entente/console/*/*.html", "cmd/entente/console/*/*.go", "agent/admin/inboxtext/actions.go")
	for _, m := range regexp.MustCompile(`\*\*([^*]+)\*\*`).FindAllStringSubmatch(readManual(t), -1) {
		if label := m[1]; label == strings.TrimRight(label, ".,") && !strings.Contains(console, label) {
			t.Errorf("the console has no text %q", label)
		}
	}
}

func TestManualCommandsExist(t *testing.T) {
	for _, m := range regexp.MustCompile("`entente ([^`]+)`").FindAllStringSubmatch(readManual(t), -1) {
		var out bytes.Buffer
		args := strings.Fields(m[1])
		code := cli.Run(t.Context(), append(args, "--help"), cli.Streams{Out: &out, Err: &out})
		name := regexp.MustCompile(`^[a-z]+( [a-z]+)?`).FindString(m[1]) // a third word may be an argument
		if code != 0 || !strings.Contains(out.String(), "Usage:\n  entente "+name) {
			t.Errorf("%s --help exited with %d:\n%s", m[0], code, &out)
		}
	}
}
