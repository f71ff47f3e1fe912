package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
)

func postgresSystems() []system {
	row := func(name string, size int, durability string) system {
		return system{
			name: "PostgreSQL, upsert where newer, 256 rows per transaction, " + name, nodes: size, durability: durability,
			missing: postgresMissing,
			measure: func(t *trial) result { return measurePostgres(t, size == 2) },
		}
	}
	return []system{row("one node", 1, "fsync on one disk"), row("synchronous standby", 2, "fsync on both")}
}

// postgresBin returns the program directory of the newest installed PostgreSQL.
func postgresBin() (string, error) {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	if err != nil || len(found) == 0 {
		return "", errors.Join(errors.New("no /usr/lib/postgresql: apt-get install postgresql"), err)
	}
	return slices.MaxFunc(found, func(a, b string) int { return len(a) - len(b) + strings.Compare(a, b) }), nil
}

func postgresMissing() error {
	_, err := postgresBin()
	return err
}

// postgres is one or two servers. PostgreSQL refuses to run as root, so root starts them as the
// user postgres.
type postgres struct {
	*trial
	bin    string
	asUser []string // goes before each command
}

func newPostgres(t *trial) *postgres {
	bin, err := postgresBin()
	t.Must(err)
	p := &postgres{trial: t, bin: bin}
	if os.Getuid() == 0 {
		p.asUser = []string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig=keep"}
		t.Must(os.Chmod(filepath.Dir(p.dir), 0o755))
		t.Must(exec.Command("chown", "postgres:", p.dir).Run())
	}
	return p
}

func (p *postgres) command(program string, args ...string) []string {
	return slices.Concat(p.asUser, []string{filepath.Join(p.bin, program)}, args)
}

func (p *postgres) run(program string, args ...string) {
	process := rig.Process{Dir: p.dir, Command: p.command(program, args...), Env: []string{"LC_ALL=C"}}
	_, err := process.Exec(p)
	p.Must(err)
}

func (p *postgres) serve(name string, port int) {
	args := []string{"-D", name, "-p", strconv.Itoa(port), "-k", p.dir}
	for _, s := range []string{
		"listen_addresses=127.0.0.1", "fsync=on", "synchronous_commit=on", "shared_buffers=256MB", "max_wal_size=4GB", "max_connections=50",
	} {
		args = append(args, "-c", s)
	}
	p.start(name, "LC_ALL=C", p.command("postgres", args...)...)
}

func measurePostgres(t *trial, standby bool) result {
	p := newPostgres(t)
	ports := t.freePorts(2)
	p.run("initdb", "-D", "one", "-U", "postgres", "-A", "trust", "-E", "UTF8")
	p.serve("one", ports[0])
	pool, err := pgxpool.New(t, fmt.Sprintf("postgres://postgres@127.0.0.1:%d/postgres?sslmode=disable&pool_max_conns=12", ports[0]))
	t.Must(err)
	defer pool.Close()
	p.await(pool.Ping)
	if standby {
		p.addStandby(pool, ports)
	}
	_, err = pool.Exec(t, `CREATE TABLE registers (key text PRIMARY KEY, stamp bigint NOT NULL, author smallint NOT NULL, value bytea NOT NULL)`)
	t.Must(err)
	return t.drive(&postgresStore{t.s.shape(), pool}, load{clients: 8, batch: workload.Batch})
}

func (p *postgres) addStandby(pool *pgxpool.Pool, ports []int) {
	p.run("pg_basebackup", "-D", "two", "-R", "-X", "stream", "-c", "fast",
		"-h", "127.0.0.1", "-p", strconv.Itoa(ports[0]), "-U", "postgres")
	p.serve("two", ports[1])
	for _, statement := range []string{`ALTER SYSTEM SET synchronous_standby_names = '*'`, `SELECT pg_reload_conf()`} {
		_, err := pool.Exec(p, statement)
		p.Must(err)
	}
	p.await(func(ctx context.Context) error {
		var pid int
		return pool.QueryRow(ctx, `SELECT pid FROM pg_stat_replication WHERE sync_state = 'sync'`).Scan(&pid)
	})
}

type postgresStore struct {
	shape workload.Shape
	pool  *pgxpool.Pool
}

const postgresUpsert = `INSERT INTO registers SELECT * FROM unnest($1::text[], $2::bigint[], $3::smallint[], $4::bytea[])
ON CONFLICT (key) DO UPDATE SET stamp = EXCLUDED.stamp, author = EXCLUDED.author, value = EXCLUDED.value
WHERE (registers.stamp, registers.author) < (EXCLUDED.stamp, EXCLUDED.author)`

// Apply writes each key once, as a single upsert requires, and in key order to avoid deadlocks.
func (s *postgresStore) Apply(ctx context.Context, ops []workload.Op) error {
	newest := map[string]*workload.Op{}
	for i := range ops {
		newest[s.shape.Key(ops[i].Register)] = &ops[i]
	}
	keys := slices.Sorted(maps.Keys(newest))
	stamps, authors, values := make([]int64, len(keys)), make([]int16, len(keys)), make([][]byte, len(keys))
	for i, key := range keys {
		op := newest[key]
		stamps[i], authors[i], values[i] = int64(op.Stamp), int16(op.Writer), op.Value
	}
	return pgx.BeginFunc(ctx, s.pool, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, postgresUpsert, keys, stamps, authors, values)
		return err
	})
}

func (s *postgresStore) Read(ctx context.Context, register uint32) (workload.Version, error) {
	var stamp int64
	var author int16
	err := s.pool.QueryRow(ctx, `SELECT stamp, author FROM registers WHERE key = $1`, s.shape.Key(register)).Scan(&stamp, &author)
	return workload.Version{Stamp: uint64(stamp), Writer: int(author)}, err
}
