//go:build long && linux

package replication

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/problem"
)

// upProcess is the name of "entente up" in the figures.
const upProcess = "Entente"

// installEntente runs "entente up" with the defaults, and connects both databases.
func installEntente(r *round) {
	r.up = rig.Up(r.T, r.binary)
	secret := filepath.Join(r.TempDir(), "secret")
	rig.WriteFile(r.T, secret, pgtest.Password)
	for name, db := range map[string]*pgtest.Database{"source": r.source, "target": r.target} {
		r.exec(db, "GRANT SET ON PARAMETER session_replication_role TO "+db.Name)
		r.up.Entente("sync", "connect", name, "--connector", "postgres", "--url", db.URL(db.Server.Addr), "--username", db.Name, "--secret-file", secret)
	}
	r.processes[upProcess] = r.up.PID()
	r.idle = func() bool { return r.isIdle(r.up) }
	if *profiles != "" {
		r.profile = func(phase string) func() { return r.startProfiles(map[string]*rig.Server{"up": r.up}, phase) }
	}
}

// createSync runs "entente sync create".
func (r *round) createSync(flags ...string) {
	out, err := r.up.Try(append([]string{"sync", "create", "source", "target", "--yes"}, flags...)...)
	r.Log(out)
	must(r, err)
}

// startEntente starts a sync of the empty table.
func startEntente(r *round) {
	installEntente(r)
	r.createSync()
	r.awaitSync()
	r.awaitIdle()
}

// firstLoad fills the source's table, and measures the time from the end of the setup until the target has all rows. It
// also reports the memory and the disk space that this takes. flags are for "entente sync create".
func (r *round) firstLoad(flags ...string) {
	r.exec(r.source, r.items.insert(), r.items.rows)
	r.exec(r.source, "VACUUM ANALYZE items") // as in a table that has existed for a while
	installEntente(r)
	empty, peakMB := r.diskUsage(), r.watchMemory(r.up)
	r.measure("first load", r.items.rows, func() { r.createSync(flags...) }, func() { r.awaitAllRows("true") })
	r.add("first load, peak memory", "MB", peakMB())
	r.add("first load, disk space", "B/row", float64(r.diskUsage()-empty)/float64(r.items.rows))
	status, err := r.up.API().Status(r.Context())
	must(r, err)
	r.add("first load, storage quota", "B/row", float64(status.Pacts[0].Storage[0].Bytes)/float64(r.items.rows))
}

// checkHealth ends the round if "entente up" needs a person, because the wait for it would not end.
func (r *round) checkHealth() {
	status, err := r.up.API().Status(r.Context())
	must(r, err)
	for _, p := range status.Problems {
		if p.Severity == problem.Critical || p.Severity == problem.Warning && (p.Blocking || status.Holds > 0) {
			out, _ := r.up.Try("status", "--details")
			r.Fatalf("Entente needs attention:\n%s", out)
		}
	}
}

// awaitCompactions waits until "entente up" has almost stopped writing, so that a phase pays for its own compactions.
func (r *round) awaitCompactions() {
	const quietBytes = 256 << 10
	written := func() float64 { return usageOf(r.T, r.processes)[upProcess].written }
	r.await("the end of the compactions", func() bool {
		before := written()
		time.Sleep(time.Second)
		return written()-before < quietBytes
	})
}

// watchMemory samples the memory of a server, without mapped files. The result stops that, and returns the peak in MB.
func (r *round) watchMemory(s *rig.Server) func() float64 {
	ctx, stop := context.WithCancel(r.Context())
	var sampling sync.WaitGroup
	var peak int64
	pid := s.PID()
	sampling.Go(func() {
		for retry.Sleep(ctx, 50*time.Millisecond) {
			now, _ := rig.AnonymousRSS(pid) // if the process has ended, the round fails elsewhere
			peak = max(peak, now)
		}
	})
	return func() float64 {
		stop()
		sampling.Wait()
		return float64(peak) / 1e6
	}
}

// diskUsage returns the size of the agent's and the hub's data. It leaves out the backups, which depend on the time of day.
func (r *round) diskUsage() (total int64) {
	for _, dir := range []string{"data", "hub"} {
		size, err := rig.DiskBytes(filepath.Join(r.up.Dir, dir))
		must(r, err)
		total += size
	}
	return total
}

// backupSizes returns the size of each backup that "entente up" has, by its path. Other tools have none.
func (r *round) backupSizes() map[string]int64 {
	if r.up == nil {
		return nil
	}
	paths, err := filepath.Glob(filepath.Join(r.up.Dir, "backups", "*.backup"))
	must(r, err)
	sizes := map[string]int64{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil { // a newer backup may have replaced it
			sizes[path] = info.Size()
		}
	}
	return sizes
}

func socket(s *rig.Server) string { return filepath.Join(s.Dir, "data", "admin.sock") }

// startProfiles records the CPU profile of each server until the returned function is called, and then its heap profile.
func (r *round) startProfiles(servers map[string]*rig.Server, phase string) func() {
	dir := filepath.Join(*profiles, fmt.Sprintf("%s-%d-columns", r.tool, r.items.columns))
	must(r, os.MkdirAll(dir, 0o755))
	var running errgroup.Group
	var bodies []io.Closer
	for name, s := range servers {
		client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return adminrpc.Dial(ctx, socket(s)) }}}
		body, end := io.Pipe()
		bodies = append(bodies, end)
		path := filepath.Join(dir, phase+"-"+strings.ReplaceAll(name, " ", "-"))
		running.Go(func() error {
			if err := saveResponse(client, http.MethodPost, adminrpc.PathCPU, body, path+".pprof"); err != nil {
				return err
			}
			return saveResponse(client, http.MethodGet, adminrpc.PathHeap, nil, path+"-heap.pprof")
		})
	}
	return func() {
		for _, body := range bodies {
			must(r, body.Close())
		}
		must(r, running.Wait())
	}
}

func saveResponse(client *http.Client, method, path string, body io.Reader, file string) error {
	req, err := http.NewRequest(method, "http://entente"+path, body)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	return os.WriteFile(file, content, 0o600)
}
