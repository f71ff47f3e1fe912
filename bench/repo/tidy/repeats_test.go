package tidy_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/entente-sync/entente/bench/repo/tidy"
	"github.com/entente-sync/entente/proto/platform/goldentest"
)

func listRepeats(t *testing.T, tree *tidy.Tree) string {
	t.Helper()
	repeats, err := tidy.FindRepeats(tree)
	if err != nil {
		t.Fatal(err)
	}
	var list strings.Builder
	for _, r := range repeats {
		fmt.Fprintln(&list, r)
	}
	return list.String()
}

// A slow test that spells out the product's words fails long after those words have changed. This test fails at once.
func TestSlowTestsRepeatOnlyKnownSentences(t *testing.T) {
	tree, err := loadRepository()
	if err != nil {
		t.Fatal(err)
	}
	if !goldentest.Check(t, "testdata/repeats.txt", listRepeats(t, tree)) {
		t.Log("+ is a new repeat: check a code or a JSON member, or call the product's wording function.\n" +
			"- is a repeat that has ended: if the product's sentence has changed, correct that test before you use -update.")
	}
}

func TestFindRepeats(t *testing.T) {
	const check = "package p\nvar want = `^Lamp 7 burns much too brightly\\n`\n"
	const script = "stdout 'burns much too brightly'\n"
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"hub/lamp.go":                              "package p\nconst text = \"lamp %d burns much too brightly; dim it by a few steps today\"\n",
		"hub/slow_test.go":                         "//go:build servers && linux\n\n" + check,
		"hub/quick_test.go":                        check,
		"hub/unix_test.go":                         "//go:build unix\n\n" + check,
		"hub/part_test.go":                         "//go:build long\n\npackage p\nvar want = []string{\"please dim it by a few\", \"dim it by\", \"dim it by a hair\"}\n",
		"hub/message_test.go":                      "//go:build long\n\npackage p\nfunc f() { t.Errorf(\"burns much too brightly\") }\n",
		"bench/rig/lamp.go":                        check,
		"cmd/entente/cli/testdata/script/fast.txt": script,
		"cmd/entente/cli/testdata/script/slow.txt": "exec entente dev &dev&\n" + script,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	tree, err := tidy.Load(files)
	if err != nil {
		t.Fatal(err)
	}
	const want = `bench/rig/lamp.go: burns much too brightly
cmd/entente/cli/testdata/script/slow.txt: burns much too brightly
hub/part_test.go: please dim it by a few
hub/slow_test.go: burns much too brightly
`
	if got := listRepeats(t, tree); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
