package cli

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// The directory of each release has lists of facts, one on each line, that docs/compatibility.md promises to keep.
// A later version may add facts. A removal, a new name or a new type makes a line untrue, which the changelog must then
// list. "make freeze" writes the lists.
const (
	releasesDir = "testdata/releases"
	promise     = "keep that, or give its name in backquotes and the upgrade step in CHANGELOG.md, under " + breaksHeading
)

var freeze = flag.String("freeze", "", "first write the lists of this new release")

// facts is a set of lines.
type facts map[string]bool

func (f facts) add(format string, args ...any) {
	f[strings.TrimSpace(fmt.Sprintf(format, args...))] = true
}

// freezeAs writes the facts into the directory of a new release, if the flag names one. It replaces no file.
func (f facts) freezeAs(t *testing.T, name string) {
	if *freeze == "" {
		return
	}
	dir := filepath.Join(releasesDir, *freeze)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatalf("the lists of a release are written only once: %v", err)
	}
	_, err = fmt.Fprintln(file, strings.Join(slices.Sorted(maps.Keys(f)), "\n"))
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
}

func readFacts(t *testing.T, path string) facts {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	f := facts{}
	for line := range strings.Lines(string(text)) {
		f[strings.TrimSpace(line)] = true
	}
	return f
}

// releasedFiles returns the lists of all releases whose names match a pattern.
func releasedFiles(t *testing.T, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(releasesDir, "*", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no release has %s: %v", pattern, err)
	}
	return paths
}

func TestReleasedInterface(t *testing.T) {
	now := facts{}
	now.addCommands(t)
	now.addCodes(t)
	now.addMetrics(t)
	now.addShape("notification .data", reflect.ValueOf(notify.Message{}))
	now.add("notification types %s %s %s", notify.TypeOpened, notify.TypeCleared, notify.TypeTest)
	now.addShape("result ", reflect.ValueOf(render.Result{Error: render.CheckError(0, "", "")}))
	for _, kind := range schemaKinds {
		var s schema
		if err := json.Unmarshal([]byte(outputOf(t, "config", "schema", kind, "--json")), &s); err != nil {
			t.Fatal(err)
		}
		now.addSchema("yaml "+kind+" ", &s, false)
	}
	now.freezeAs(t, "interface.txt")

	for _, path := range releasedFiles(t, "interface.txt") {
		for _, change := range now.breakingChanges(readFacts(t, path), breaksSince(t, path)) {
			t.Errorf("%s: %s; %s", path, change, promise)
		}
	}

	// The comparison must find each kind of break in the real lists, and accept it only with its own name.
	for fact, name := range map[string]string{
		"command entente up": "entente up", "flag entente up --paused bool": "entente up --paused", "code data.older": "data.older",
		"yaml agent /dir string": "dir", "metric entente_build_info gauge": "entente_build_info", "result .ok bool": "ok",
	} {
		later := maps.Clone(now)
		delete(later, fact)
		if changes := later.breakingChanges(now, breaks{"other", name + "_2"}); len(changes) != 1 {
			t.Errorf("the removal of %q is reported as %q", fact, changes)
		}
		if changes := later.breakingChanges(now, breaks{name}); len(changes) != 0 {
			t.Errorf("the changelog lists %s, but its removal is reported as %q", name, changes)
		}
	}
	later := maps.Clone(now)
	later.add("yaml agent  requires something_new")
	later.add("command entente something-new")
	if changes := later.breakingChanges(now, nil); len(changes) != 1 {
		t.Errorf("a new required key and a new command are reported as %q, want only the key", changes)
	}
}

// breakingChanges describes each difference from a release that would break a user's scripts or files, and is not listed.
func (f facts) breakingChanges(released facts, listed breaks) (changes []string) {
	for fact := range released {
		if !f[fact] && !strings.Contains(fact, " requires ") && !listed.cover(fact, f) {
			changes = append(changes, fmt.Sprintf("%q is no longer true", fact))
		}
	}
	for fact := range f {
		if object, key, ok := strings.Cut(fact, " requires "); ok && !released[fact] && released[object+" object"] && !listed.has(key) {
			changes = append(changes, fmt.Sprintf("the new rule %q makes valid files invalid", fact))
		}
	}
	return changes
}

func (f facts) addCommands(t *testing.T) {
	for _, c := range commands(t) {
		f.add("command %s", c.CommandPath())
		c.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			f.add("flag %s --%s %s", c.CommandPath(), flag.Name, flag.Value.Type())
			if flag.Shorthand != "" {
				f.add("flag %s -%s is --%s", c.CommandPath(), flag.Shorthand, flag.Name)
			}
		})
	}
	f.add("exit codes: done %d, failed %d, invalid %d, environment %d, found %d",
		render.ExitDone, render.ExitFailed, render.ExitInvalid, render.ExitEnvironment, render.ExitFound)
}

func (f facts) addCodes(t *testing.T) {
	var codes []struct{ Code string }
	if err := json.Unmarshal([]byte(outputOf(t, "explain", "--json")), &codes); err != nil {
		t.Fatal(err)
	}
	for _, c := range codes {
		f.add("code %s", c.Code)
	}
}

// addMetrics reads the reference page, which another test compares with the collectors.
func (f facts) addMetrics(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `(entente_\\w+)` \\| (\\w+) \\|([^|]*)\\|").FindAllStringSubmatch(string(page), -1) {
		f.add("metric %s %s", row[1], row[2])
		for _, label := range regexp.MustCompile(`\w+`).FindAllString(row[3], -1) {
			f.add("metric %s label %s", row[1], label)
		}
	}
}

// schema is the part of JSON Schema that "entente config schema" uses to describe keys and values.
type schema struct {
	Type                 string
	Const                any
	Enum                 []any
	Required             []string
	Properties           map[string]*schema
	AdditionalProperties *schema
	Items, If, Then      *schema
	AnyOf, AllOf         []*schema
}

// UnmarshalJSON reads the schemas true and false as empty.
func (s *schema) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return nil
	}
	type plain schema
	return json.Unmarshal(text, (*plain)(s))
}

// addSchema adds the keys, types and values below a path. A key that only one of several alternatives requires is not
// listed as required, because a version may add an alternative.
func (f facts) addSchema(path string, s *schema, isAlternative bool) {
	if s == nil {
		return
	}
	if s.Type != "" {
		f.add("%s %s", path, s.Type)
	}
	for _, v := range append(s.Enum, s.Const) {
		if v != nil {
			f.add("%s = %v", path, v)
		}
	}
	for _, key := range s.Required {
		if !isAlternative {
			f.add("%s requires %s", path, key)
		}
	}
	for key, property := range s.Properties {
		if reflect.ValueOf(*property).IsZero() {
			f.add("%s/%s any", path, key)
		}
		f.addSchema(path+"/"+key, property, false)
	}
	f.addSchema(path+"/*", s.AdditionalProperties, false)
	f.addSchema(path+"[]", s.Items, false)
	for _, alternative := range s.AnyOf {
		f.addSchema(path, alternative, true)
	}
	for _, part := range s.AllOf {
		f.addSchema(path, part, isAlternative)
	}
	if s.If != nil {
		condition := facts{}
		condition.addSchema("", s.If, true)
		f.addSchema(fmt.Sprintf("%s(%s)", path, strings.Join(slices.Sorted(maps.Keys(condition)), ", ")), s.Then, isAlternative)
	}
}
