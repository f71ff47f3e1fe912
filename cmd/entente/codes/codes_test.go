package codes_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/codes"
)

// families are what codes begin with.
var families = regexp.MustCompile(`"((?:agent|key|lint|people|link|merge|yaml|set|counter|blob|config|binding|pact|cli|value|meet|comment|entry|record|system|conflict|brake|pause|hold|job|plan|undo|admin|hub|member|` +
	`node|token|quota|leader|epoch|cursor|credit|history|version|author|op|batch|message|stamp|seq|backup|recover|attachment)\.[a-z_]+)"`)

// Words of that shape that are no code: names of files, and notes of the journal.
var others = []string{
	"config.ru", "plan.json", "agent.yaml", "hub.yaml", "hub.id", "hub.example", "node.crt", "node.key", "pact.yaml", "binding.yaml", "admin.sock",
}

// Whatever code the program may print has an entry, and no entry is left over.
func TestComplete(t *testing.T) {
	all, err := codes.All()
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for _, e := range all {
		if known[e.Code] {
			t.Errorf("%s is there twice", e.Code)
		}
		known[e.Code] = true
		if e.Meaning == "" || e.Who == "" || e.Retried == "" || e.Data == "" || e.Next == "" {
			t.Errorf("%s lacks a part: %+v", e.Code, e)
		}
	}
	used := sources(t)
	for code, file := range used {
		if !known[code] && !slices.Contains(others, code) {
			t.Errorf("%s is in %s and in no table: add it to codes.txt", code, file)
		}
	}
	for code := range known {
		if _, ok := used[code]; !ok && !strings.HasPrefix(code, "brake.") && !strings.HasPrefix(code, "system.") {
			t.Errorf("%s is explained and never said", code)
		}
	}
}

// sources returns the codes in the program's source, with a file that has each.
func sources(t *testing.T) map[string]string {
	t.Helper()
	used := map[string]string{}
	for _, dir := range []string{"agent", "hub", "proto", "connectors", "cmd"} {
		err := filepath.WalkDir(filepath.Join("../../..", dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, m := range families.FindAllStringSubmatch(string(source), -1) {
				used[m[1]] = path
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return used
}
