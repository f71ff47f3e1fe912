package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/hub/backup"
)

// TestBackupCodes: the page's table is that of the code.
func TestBackupCodes(t *testing.T) {
	page := backupPage(t)
	codes := backup.Codes()
	for _, a := range codes {
		if row := fmt.Sprintf("| `%s` | %s |\n", a.Code, a.Next); !strings.Contains(page, row) {
			t.Errorf("the page lacks %q", row)
		}
	}
	if n := strings.Count(page, "\n| `backup.") + strings.Count(page, "\n| `recover."); n != len(codes) {
		t.Errorf("%d rows, %d codes", n, len(codes))
	}
}

func backupPage(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "backup.md"))
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
