package spec

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
)

func TestSavedFileNeedsNoReloadUntilItChangesAgain(t *testing.T) {
	saved, path := NewSaved(), filepath.Join(t.TempDir(), "desk.yaml")
	saved.hashes[path] = bindingfile.Hash([]byte("saved"))
	for content, want := range map[string]int{"saved": 1, "edited": 2} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := saved.Omit(map[string]string{path: "stamp", "other.yaml": "stamp"}); len(got) != want {
			t.Errorf("%s: got the changes %v, want %d", content, got, want)
		}
	}
}
