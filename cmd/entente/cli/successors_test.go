package cli

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// successors returns the successor of each removed command.
func successors() map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(successorLines) {
		old, next, _ := strings.Cut(strings.TrimSpace(line), " | ")
		all[old] = next
	}
	return all
}

func TestRemovedCommandsNameTheirSuccessors(t *testing.T) {
	for old, next := range successors() {
		for rest, wantExit := range map[string]int{"": 2, " x": 2, " x --json": 2, " --no-such-flag": 2, " --help": 0} {
			if strings.Contains(old, "--") {
				wantExit = 2
			}
			var out strings.Builder
			if exit := Run(t.Context(), strings.Fields(old+rest), Streams{Out: &out, Err: &out}); exit != wantExit || !strings.Contains(out.String(), "entente "+next) {
				t.Errorf("entente %s: exit code %d: %s", old+rest, exit, &out)
			}
		}
		c, rest, err := Tree().Find(strings.Fields(next))
		if err == nil {
			err = c.ParseFlags(append(rest, "x")) // the value of a last flag, or else an argument
		}
		if name, _, _ := strings.Cut(next, " -"); err != nil || c.CommandPath() != "entente "+name {
			t.Errorf("the successor of %s does not exist: %v", old, err)
		}
	}
}

// Most tests that type a command are in suites that run rarely, so this one reads them: scripts, pages and Go code.
func TestRemovedCommandsAreNotTyped(t *testing.T) {
	var forms []string
	for old := range successors() {
		if words := strings.Fields(old); len(words) > 1 {
			forms = append(forms, "entente "+old, `"`+old+`"`, `"`+strings.Join(words, `", "`)+`"`, "'"+strings.Join(words, "', '")+"'")
		}
	}
	forms = append(forms, `"--restore"`, "'--restore'")
	repo, checked := os.DirFS("../../.."), 0
	kinds := regexp.MustCompile(`^\.(go|md|txt|txtar|mjs|html|ya?ml|tpl|service|sh|proto|json)$`)
	err := fs.WalkDir(repo, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "node_modules", "releases"}, d.Name()):
			return fs.SkipDir
		case d.IsDir(), !kinds.MatchString(path.Ext(name)), strings.HasPrefix(d.Name(), "successors"):
			return nil
		}
		content, err := fs.ReadFile(repo, name)
		text := string(content)
		checked++
		for _, form := range forms {
			if strings.Contains(text, form) {
				t.Errorf("%s has the removed command %s", name, form)
			}
		}
		return err
	})
	if err != nil || checked < 1000 {
		t.Errorf("only %d files were read: %v", checked, err)
	}
}
