package tidy_test

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/entente-sync/entente/bench/repo/tidy"
	"github.com/entente-sync/entente/proto/wire"
)

var loadRepository = sync.OnceValues(func() (*tidy.Tree, error) { return tidy.Load(os.DirFS("../../..")) })

// rules returns all checks by name.
func rules() map[string]func(*tidy.Tree) ([]tidy.Finding, error) {
	noError := func(check func(*tidy.Tree) []tidy.Finding) func(*tidy.Tree) ([]tidy.Finding, error) {
		return func(t *tidy.Tree) ([]tidy.Finding, error) { return check(t), nil }
	}
	return map[string]func(*tidy.Tree) ([]tidy.Finding, error){
		"imports":      noError(tidy.CheckImports),
		"envelopes":    noError(tidy.CheckEnvelopes),
		"pure":         noError(tidy.CheckPure),
		"rules":        noError(tidy.CheckRules),
		"declarations": noError(tidy.CheckDeclarations),
		"methods":      noError(tidy.CheckMethods),
		"design":       noError(tidy.CheckDesign),
		"pins":         tidy.CheckPins,
		"reasons": noError(func(t *tidy.Tree) []tidy.Finding {
			return tidy.CheckReasons(t, func(code string) bool { return wire.Reason(code).Known() })
		}),
		"testdata": noError(tidy.CheckTestData),
	}
}

func TestRepository(t *testing.T) {
	tree, err := loadRepository()
	if err != nil {
		t.Fatal(err)
	}
	if len(tree.Files) < 50 {
		t.Fatalf("%d Go files: this is not the whole tree", len(tree.Files))
	}
	for name, check := range rules() {
		t.Run(name, func(t *testing.T) {
			findings, err := check(tree)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range findings {
				t.Error(f)
			}
		})
	}
}

// A rule that names a missing package would silently check nothing.
func TestRulesNameRealPackages(t *testing.T) {
	tree, err := loadRepository()
	if err != nil {
		t.Fatal(err)
	}
	has := func(dir string) bool {
		return slices.ContainsFunc(tree.Files, func(f *tidy.File) bool {
			return f.Dir == dir || strings.HasPrefix(f.Dir, dir+"/")
		})
	}
	names := append(tidy.PurePackages(), tidy.RulePackages()...)
	for root, folders := range tidy.Folders() {
		for _, folder := range folders {
			names = append(names, path.Join(root, folder))
		}
	}
	for _, r := range tidy.Restrictions() {
		names = append(names, r.Dirs...)
	}
	for _, dir := range names {
		if !has(dir) {
			t.Errorf("a rule names %s, which has no Go file", dir)
		}
	}
}

// Each rule reports exactly the expected findings for its examples.
func TestRulesFindBadExamples(t *testing.T) {
	for name, c := range examples() {
		t.Run(name, func(t *testing.T) {
			tree, err := tidy.Load(fstest.MapFS{c.file: {Data: []byte(c.src)}})
			if err != nil {
				t.Fatal(err)
			}
			got, err := rules()[c.rule](tree)
			if err != nil {
				t.Fatal(err)
			}
			slices.SortFunc(got, func(a, b tidy.Finding) int { return strings.Compare(a.Message, b.Message) })
			if len(got) != len(c.want) {
				t.Fatalf("found %v, want %d findings", got, len(c.want))
			}
			for i, f := range got {
				if !strings.Contains(f.String(), c.want[i]) {
					t.Errorf("found %q, want %q", f, c.want[i])
				}
			}
		})
	}
}

func TestMissingDesignIsReported(t *testing.T) {
	tree, err := tidy.Load(fstest.MapFS{"hub/DESIGN.md": {}, "crdt/DESIGN.md": {}, "agent/x.go": {Data: []byte("package p\n")}})
	if err != nil {
		t.Fatal(err)
	}
	if got := tidy.CheckDesign(tree); len(got) != 1 {
		t.Errorf("found %v, want agent", got)
	}
}

func TestTestDataInUse(t *testing.T) {
	const test = "package p\nfunc TestThat() { read(\"testdata/one.bin\"); read(\"vectors_\" + name + \".txt\"); glob(\"*.yaml\") }\n"
	tree, err := tidy.Load(fstest.MapFS{
		"hub/x_test.go":            {Data: []byte(test)},
		"hub/testdata/one.bin":     {},
		"hub/testdata/two.bin":     {},
		"hub/testdata/a.yaml":      {},
		"hub/testdata/vectors_a.x": {},
		"hub/testdata/TestThat.x":  {},
		"agent/testdata/one.bin":   {},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := tidy.CheckTestData(tree)
	if len(got) != 2 || got[0].Pos != "agent/testdata/one.bin" || got[1].Pos != "hub/testdata/two.bin" {
		t.Errorf("found %v, want agent's one.bin and hub's two.bin", got)
	}
}

func TestBrokenSourceIsAnError(t *testing.T) {
	if _, err := tidy.Load(fstest.MapFS{"hub/x.go": {Data: []byte("not go")}}); err == nil {
		t.Error("a file that does not parse was accepted")
	}
}

func module(dir string) string { return tidy.Module + "/" + dir }

func importing(name, p string) string { return "package p\nimport " + name + "\"" + p + "\"\n" }

func calling(pkg, call string) string {
	return importing("", pkg) + "var x = func() { " + call + " }\n"
}

func goodModule() string {
	var b strings.Builder
	b.WriteString("module m\nrequire (\n")
	for m, v := range tidy.Pins() {
		b.WriteString("\t" + m + " " + v + " // indirect\n")
	}
	return b.String() + ")\n"
}

// The map lists the folders of Folders in their order, and there are no others.
func TestMapIsTrue(t *testing.T) {
	tree, err := loadRepository()
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	for root, folders := range tidy.Folders() {
		var listed []string
		for line := range strings.Lines(regexp.MustCompile(`\n` + root + `/\n(  .*\n)*`).FindString(string(page))) {
			if strings.HasPrefix(line, "  ") {
				listed = append(listed, strings.TrimSuffix(strings.Fields(line)[0], "/"))
			}
		}
		if !slices.Equal(listed, folders) {
			t.Errorf("the map of %s has %v, want %v", root, listed, folders)
		}
		for _, f := range tree.Files {
			rest, ok := strings.CutPrefix(f.Dir, root+"/")
			if folder, _, _ := strings.Cut(rest, "/"); ok && !slices.Contains(folders, folder) {
				t.Errorf("%s is in no folder of the map", f.Path)
			}
		}
	}
}
