//go:build servers && long

package csvfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/csv"
)

func TestWriteOnlyFile(t *testing.T) {
	t.Parallel()
	const rows = 200
	w := start(t, csv.WriteOnly, "")
	w.exec(fmt.Sprintf("INSERT INTO items SELECT n, 'part', 1 FROM generate_series(1, %d) n", rows))
	lines := func() string {
		return fmt.Sprint(len(slices.Compact(slices.Sorted(strings.Lines(w.file())))))
	}
	w.await(lines, equal, fmt.Sprint(rows+1))
	w.files.WaitIdle()
	check(t, os.Remove(filepath.Join(w.sftp.Dir, "items.csv")))
	w.exec("UPDATE items SET price = 2 WHERE sku = '7'")
	w.await(w.file, equal, header+"7;part;2,00\r\n")
}
