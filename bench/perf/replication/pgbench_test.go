//go:build long && linux

package replication

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// pgbenchRate is the number of transactions per second on each side.
const pgbenchRate = 500

// pgbenchScript changes a column of the side's own, and one that both sides write.
const pgbenchScript = `\set id random(1, %d)
\set value random(1, 1000000000)
UPDATE items SET %s = :value, d = :value WHERE id = :id;
`

var processed = regexp.MustCompile(`actually processed: (\d+)`)

// pgbench writes to both sides at once, and then compares the tables row by row.
func (r *round) pgbench() {
	var group errgroup.Group
	var transactions [2]int
	for i, db := range []*pgtest.Database{r.source, r.target} {
		script := filepath.Join(r.TempDir(), "script.sql")
		rig.WriteFile(r.T, script, fmt.Sprintf(pgbenchScript, r.items.rows, []string{"a", "b"}[i]))
		group.Go(func() error {
			out, err := exec.CommandContext(r.Context(), db.Server.Program("pgbench"), "--no-vacuum", "--client=2", "--max-tries=10", "--file="+script,
				fmt.Sprint("--rate=", pgbenchRate), fmt.Sprint("--time=", int(*load/time.Second)), superuserURL(db)).CombinedOutput()
			if m := processed.FindSubmatch(out); err == nil && m != nil {
				transactions[i], err = strconv.Atoi(string(m[1]))
				return err
			}
			return fmt.Errorf("pgbench: %w: %s", err, out)
		})
	}
	must(r, group.Wait())
	r.settle()
	source, differing := r.dump(r.source), 0
	target := r.dump(r.target)
	for id := range max(len(source), len(target)) {
		if id >= len(source) || id >= len(target) || source[id] != target[id] {
			differing++
		}
	}
	r.add("pgbench on both sides, transactions", "in total", float64(transactions[0]+transactions[1]))
	r.add("pgbench on both sides, differences afterward", "rows", float64(differing))
	if r.binary != "" && differing > 0 {
		r.Errorf("%d rows differ after pgbench", differing)
	}
}

func (r *round) dump(db *pgtest.Database) []string {
	result, err := db.Admin.Query(r.Context(), "SELECT items::text FROM items ORDER BY id")
	must(r, err)
	all, err := pgx.CollectRows(result, pgx.RowTo[string])
	must(r, err)
	return all
}

func superuserURL(db *pgtest.Database) string {
	return "postgres://postgres@" + db.Server.Addr + "/" + db.Name + "?sslmode=disable"
}
