package codes_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/codes"
)

const root = "../../.."

var (
	// Every string literal of this shape counts as a code, unless notCode matches it.
	codeLiteral = regexp.MustCompile(`"([a-z_]+\.[a-z_]+)"`)
	// notCode matches file names, build settings, configuration keys, form names and types of notifications.
	notCode = regexp.MustCompile(`\.(yaml|html|csv|jsonl?|txt|pprof|dll|crt|sock|lock|meta|data|example)$|^(vcs|limits|options|scope|auth|problem|fields|add|then)\.|^((agent|node|identity|former|invitation)\.key|issuer\.pem|backups\.pub|default\.target|credentials\.(new|old)|hub\.id)$`)
	// composed matches the prefix of a code that is built at run time.
	composed = regexp.MustCompile(`"([a-z_]+\.)" ?\+|Prefix += "([a-z_]+\.)"`)
)

// suffixes gives, for each prefix, the directory and pattern of the suffix declarations.
var suffixes = map[string]struct{ dir, pattern string }{
	"system.":  {"connectors", `Class[A-Z]\w* +Class = "(\w+)"`},
	"brake.":   {"agent/core", `Brake[A-Z]\w* +BrakeKind = "(\w+)"`},
	"webhook.": {"agent/driver/webhook", `rejection\{(?:cause: )?"(\w+)"`},
}

func TestEveryCodeIsExplained(t *testing.T) {
	all := codes.All()
	known := map[string]bool{}
	for _, e := range all {
		if known[e.Code] {
			t.Errorf("%s is explained twice", e.Code)
		}
		known[e.Code] = true
		if e.Meaning == "" || e.Who == "" || e.Retried == "" || e.Data == "" || e.Next == "" {
			t.Errorf("%s is incomplete: %+v", e.Code, e)
		}
	}
	used := usedCodes(t)
	for _, code := range slices.Sorted(maps.Keys(used)) {
		if !known[code] {
			t.Errorf("%s is used in %s: add it to codes.txt", code, used[code])
		}
	}
	for code := range known {
		if _, ok := used[code]; !ok {
			t.Errorf("%s is explained but never used", code)
		}
	}
}

// usedCodes returns the codes in the program's source, each with a file that uses it.
// Connectors are left out, because they report only error classes.
func usedCodes(t *testing.T) map[string]string {
	t.Helper()
	dirs := []string{"agent", "hub", "proto", "cmd", "crdt/pact", "crdt/quota"}
	used := search(t, codeLiteral, dirs...)
	maps.DeleteFunc(used, func(code, _ string) bool { return notCode.MatchString(code) })
	for prefix, file := range search(t, composed, dirs...) {
		if slices.Contains([]string{"it.", "agents.", "auth.", "options.", "direction.", "received.", "match.", "accept.", "scope.", "set."}, prefix) { // parts of expressions, keys and form names
			continue
		}
		source, ok := suffixes[prefix]
		if !ok {
			t.Errorf("%s builds codes that start with %q: add that prefix to this test", file, prefix)
			continue
		}
		found := search(t, regexp.MustCompile(source.pattern), source.dir)
		if len(found) == 0 {
			t.Errorf("no code that starts with %q is declared in %s", prefix, source.dir)
		}
		for suffix := range found {
			used[prefix+suffix] = file
		}
	}
	return used
}

// search returns the submatches of a pattern in the non-test sources below dirs, each
// with a file that contains it.
func search(t *testing.T, pattern *regexp.Regexp, dirs ...string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, dir := range dirs {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && strings.HasSuffix(path, "test") {
				return fs.SkipDir
			}
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, m := range pattern.FindAllStringSubmatch(string(source), -1) {
				found[strings.Join(m[1:], "")] = path
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}
