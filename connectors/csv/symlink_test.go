package csv_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
)

func TestLinksStayInTheDirectory(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("creating a symbolic link needs a privilege")
	}
	parent := t.TempDir()
	dir := filepath.Join(parent, "files")
	check(t, os.Mkdir(dir, 0o700))
	for _, file := range []string{"secret", "files/inner"} {
		check(t, os.WriteFile(filepath.Join(parent, file), []byte("id,title\n1,a\n"), 0o600))
	}
	link := filepath.Join(dir, "data.csv")
	for target, allowed := range map[string]bool{"inner": true, "../secret": false, filepath.Join(parent, "secret"): false} {
		check(t, os.Symlink(target, link))
		f := fixtureAt(t, dir, localEnv(dir), csv.Scope{Complete: "atomic", Access: "read_only"}, "")
		if _, err := f.object.(connectors.Source).Scan(t.Context(), connectors.Query{}); (err == nil) != allowed {
			t.Errorf("reading a link to %s: got the error %v", target, err)
		}
		check(t, os.Remove(link))
	}
}
