//go:build long && linux

package replication

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// bucardoSchema is the file of the Debian package that creates Bucardo's own database.
const bucardoSchema = "/usr/share/bucardo/bucardo.schema"

// startBucardo runs a sync with both databases as sources, in which the latest change of a row wins.
func startBucardo(r *round) {
	server := r.source.Server
	host, port, err := net.SplitHostPort(server.Addr)
	must(r, err)
	// Bucardo converts the paths in its settings to lower case.
	dir := filepath.Join(os.TempDir(), "bucardo"+port)
	must(r, os.MkdirAll(dir, 0o700))
	rig.Run(r.T, dir, server.Program("psql"), "--quiet", "--file="+bucardoSchema, superuserURL(r.source))
	flags := []string{"--dbhost", host, "--dbport", port, "--dbuser", "postgres"}
	bucardo := func(args ...string) { rig.Run(r.T, dir, "bucardo", slices.Concat(flags, args)...) }
	r.Cleanup(func() {
		r.await("Bucardo's database to be renamed", func() bool { // see newDatabase for why it is not dropped
			return server.Exec(context.WithoutCancel(r.Context()), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'bucardo'",
				"ALTER DATABASE bucardo RENAME TO bucardo_"+r.source.Name) == nil
		})
		must(r, os.RemoveAll(dir))
	})
	bucardo("set", "piddir="+dir, "reason_file="+filepath.Join(dir, "reason"), "log_conflict_file="+filepath.Join(dir, "conflicts"),
		"warning_file="+filepath.Join(dir, "warnings"))
	for name, db := range map[string]*pgtest.Database{"one": r.source, "two": r.target} {
		_, port, _ := net.SplitHostPort(db.Server.Addr)
		bucardo("add", "db", name, "dbname="+db.Name, "host="+host, "port="+port, "user=postgres")
	}
	bucardo("add", "table", "public.items", "db=one", "relgroup=items")
	bucardo("add", "sync", "items", "relgroup=items", "dbs=one:source,two:source", "conflict_strategy=bucardo_latest")
	// The daemon keeps the command's output open, so that must not be a pipe.
	start := exec.Command("bucardo", slices.Concat(flags, []string{"start", "--log-destination", dir})...)
	start.Dir = dir
	must(r, start.Run())
	r.await("Bucardo to start", func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "bucardo.mcp.pid")) // missing at first
		first, _, _ := strings.Cut(string(text), "\n")
		r.processes["daemon"], err = strconv.Atoi(first)
		return err == nil
	})
	group, err := syscall.Getpgid(r.processes["daemon"])
	must(r, err)
	if group == syscall.Getpgrp() {
		r.Fatal("Bucardo has no process group of its own")
	}
	r.Cleanup(func() { must(r, syscall.Kill(-group, syscall.SIGKILL)) })
	r.awaitSync()
}

// startPglogical subscribes each database to the other. The latest change of a row wins.
func startPglogical(r *round) {
	both := []*pgtest.Database{r.source, r.target}
	for i, db := range both {
		must(r, db.Server.Exec(r.Context(), "ALTER SYSTEM SET pglogical.conflict_resolution = last_update_wins", "SELECT pg_reload_conf()"))
		r.exec(db, "CREATE EXTENSION pglogical")
		r.exec(db, "SELECT pglogical.create_node($1, $2)", fmt.Sprint("node", i), superuserURL(db))
		r.exec(db, "SELECT pglogical.replication_set_add_table('default', 'items')")
	}
	for i, db := range both {
		r.exec(db, "SELECT pglogical.create_subscription($1, $2, synchronize_data := false, forward_origins := '{}')", fmt.Sprint("sub", i), superuserURL(both[1-i]))
		r.await("the subscription", func() bool {
			return r.count(db, "SELECT count(*) FROM pglogical.show_subscription_status() WHERE status = 'replicating'") == 1
		})
	}
	r.Cleanup(func() {
		for i, db := range both {
			_, err := db.Admin.Exec(context.WithoutCancel(r.Context()), "SELECT pglogical.drop_subscription($1)", fmt.Sprint("sub", i))
			must(r, err)
		}
	})
	r.awaitSync()
}

// awaitSync waits until a row and its deletion arrive, so that a tool's start is not measured.
func (r *round) awaitSync() {
	for want, statement := range slices.Backward([]string{"DELETE FROM items", "INSERT INTO items (id) VALUES (0)"}) {
		r.exec(r.source, statement)
		r.await("the first change", func() bool { return r.count(r.target, "SELECT count(*) FROM items") == want })
	}
}
