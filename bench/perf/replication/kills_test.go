//go:build long && linux

package replication

import (
	"testing"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// TestBulkChangeSurvivesKills kills the target's agent just after its database has committed a group of writes. The agent starts
// those before it commits their steps, so it then has one or two groups in doubt.
func TestBulkChangeSurvivesKills(t *testing.T) {
	const rows = 3000
	r := &round{
		T: t, tool: "Entente", items: table{columns: narrowColumns, rows: rows}, results: &report.Run{}, binary: rig.Binary(t), processes: map[string]int{},
	}
	r.source, r.target = r.newDatabase(startServer(t)), r.newDatabase(startServer(t))
	servers := connectEntente(r)
	source, target := servers["source agent"], servers["target agent"]
	r.approve = func() { r.releaseBrakes(source) } // the target cannot answer while it is paused
	pactOf := func(s *rig.Server) *adminv1.PactStatus {
		status, err := s.API().Status(t.Context())
		must(t, err)
		return status.Pacts[0]
	}
	for _, phase := range []struct {
		condition, statement string
		groups               int
	}{
		{"true", r.items.insert(), 2},
		{"c = 'closed'", "UPDATE items SET c = 'closed' WHERE id <= $1", 1},
		{"c = 'reopened'", "UPDATE items SET c = 'reopened' WHERE id <= $1", 2},
	} {
		arrived := func() int { return r.count(r.target, "SELECT count(*) FROM items WHERE "+phase.condition) }
		r.awaitIdle()
		must(t, target.Pause()) // with a backlog, its transactions are full
		before := pactOf(source).Head
		r.exec(r.source, phase.statement, rows)
		r.await("the source to send all rows", func() bool { return pactOf(source).Head >= before+rows && r.isIdle(source) })
		must(t, target.Resume())
		for range phase.groups {
			before := arrived()
			r.await("a group of writes", func() bool { return arrived() > before })
		}
		must(t, target.Kill())
		n := arrived()
		if t.Logf("killed with %d of %d rows where %s", n, rows, phase.condition); n == rows {
			t.Error("the kill came too late")
		}
		target.Start()
		r.await("all rows", func() bool { return arrived() == rows })
		r.settle()
		if n := r.count(r.source, "SELECT count(DISTINCT xmin::text) FROM items"); n != 1 {
			t.Errorf("the source's rows are from %d transactions, so the target has sent back its own writes", n)
		}
	}
	for _, s := range []*rig.Server{source, target} {
		s.CheckInSync()
		if n := pactOf(s).Conflicts; n != 0 {
			t.Errorf("%d conflicts", n)
		}
	}
}
