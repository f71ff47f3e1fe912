package web_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The console shows each hint, so a command belongs into adminrpc.Error.Command.
func TestHintsNameNoCommand(t *testing.T) {
	commandInHint := regexp.MustCompile(`(WithHint\(|Hint: +|RefusalError\(\w+, )"[^"]*(\bentente [a-z]|--[a-z])[^"]*"`)
	root := os.DirFS("../../../..")
	for _, dir := range []string{"agent", "cmd/entente/console", "cmd/entente/daemon", "cmd/entente/display"} {
		err := fs.WalkDir(root, dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(root, path)
			for _, hint := range commandInHint.FindAll(source, -1) {
				t.Errorf("%s: %s", path, hint)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
