//go:build servers && long

package breakage

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/connectors/realtest"
)

const (
	// limit is how soon every surface must show a breakage, and how soon it must be over after the repair.
	limit = 5 * time.Minute
	// editInterval is the time between two edits at each site.
	editInterval = 10 * time.Second
	// lookInterval is the time between two looks at the surfaces.
	lookInterval = 5 * time.Second
	// maxSetups limits the cases that start their processes at the same time.
	maxSetups = 4
)

// TestMain runs all cases at once, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "100"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// breakage is one way to break a sync between the sites near and far. Near's agent must report it.
type breakage struct {
	name string
	// systems starts the systems of near and far.
	systems func(*scene) (near, far system)
	// ownHub gives the case a hub that it may break. smallHub and smallAgent put the data of that hub, or of
	// near's agent, on a volume that can be filled.
	ownHub, smallHub, smallAgent bool
	// inflict breaks the sync, and returns the repair.
	inflict func(*scene) (repair func())
	want    symptom
	// atHub is what the hub's own surfaces must show, if anything.
	atHub symptom
	// also has the codes of further warnings that are true of this breakage. Any other fails the test.
	also []string
}

// symptom is what a surface must show.
type symptom struct {
	code, cause string
	// detail may quote a value, so a notification must show the cause without it.
	detail string
}

// world has the servers that the cases share. Each starts when it is first needed.
type world struct {
	binary   string
	hub      *rig.Server
	postgres func() (*pgtest.Server, error)
	redmine  func() (*realtest.RedmineServer, error)
	setups   chan struct{}

	mu   sync.Mutex
	rows []string
}

func TestBreakages(t *testing.T) {
	w := &world{binary: rig.Binary(t), setups: make(chan struct{}, maxSetups)}
	w.hub = rig.StartHub(t, w.binary)
	w.postgres = sync.OnceValues(func() (*pgtest.Server, error) {
		server, err := pgtest.Start(15, "max_connections=300", "max_wal_senders=50")
		if err == nil {
			t.Cleanup(server.Close)
		}
		return server, err
	})
	w.redmine = sync.OnceValues(func() (*realtest.RedmineServer, error) {
		server, err := realtest.StartRedmine(t.Context())
		if err == nil {
			t.Cleanup(func() { must(t, server.Close()) })
		}
		return server, err
	})
	t.Cleanup(func() {
		t.Log("seconds until each surface showed the breakage, and until it was over after the repair:\n" + w.table())
	})
	for i, b := range slices.Concat(ticketBreakages(), redmineBreakages(), databaseBreakages(), processBreakages()) {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			newScene(t, w, i, &b).run(&b)
		})
	}
}

func (w *world) table() string {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(columns, "BREAKAGE\tCODE\t"+strings.ToUpper(strings.Join(surfaceNames, "\t"))+"\tOVER")
	slices.Sort(w.rows)
	fmt.Fprintln(columns, strings.Join(w.rows, "\n"))
	_ = columns.Flush() // a strings.Builder does not fail
	return text.String()
}

func (w *world) addRow(name string, o *observer, over string) {
	row := name + "\t" + o.want.code
	for _, surface := range surfaceNames {
		switch after, shown := o.shown[surface]; {
		case shown:
			row += "\t" + seconds(after)
		case o.surfaces[surface] == nil:
			row += "\t-"
		default:
			row += "\tNEVER"
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rows = append(w.rows, row+"\t"+over)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.0f", d.Seconds()) }

// run checks that the sync is healthy, breaks it, and repairs it.
func (s *scene) run(b *breakage) {
	near, far := s.near.observer, s.far.observer
	near.want, near.also = b.want, b.also
	observers := []*observer{near}
	if b.atHub.code != "" {
		observers = append(observers, newHubObserver(s, b.atHub))
	}
	healthy := func() error {
		for _, surface := range slices.Backward(surfaceNames) { // the commands cost most, and a notification comes last
			for _, o := range append([]*observer{far}, observers...) {
				if err := o.checkHealthy(surface); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if !s.await("a healthy sync", false, s.checkDelivered, healthy) {
		return
	}

	repair := b.inflict(s)
	s.began, near.logged = time.Now(), nil
	s.logf("broken")
	s.await("the breakage to show", true, func() (missing error) {
		far.logProblems()
		for _, o := range observers {
			if err := o.checkShown(); err != nil {
				missing = err
			}
		}
		return missing
	})

	s.logf("repairing")
	repaired, over := time.Now(), "NEVER"
	repair()
	s.edit()
	if s.await("the end of the breakage", false, s.checkDelivered, healthy) {
		over = seconds(time.Since(repaired))
		s.logf("over")
	}
	for i, o := range observers {
		s.world.addRow(b.name+[]string{"", ", at the hub"}[i], o, over)
	}
}

// await waits until all checks pass, and reports whether they did within the limit. If editing is set, people work meanwhile.
func (s *scene) await(what string, editing bool, checks ...func() error) bool {
	var edited time.Time
	logged := time.Now()
	for deadline := time.Now().Add(limit); ; time.Sleep(lookInterval) {
		if editing && time.Since(edited) >= editInterval {
			edited = time.Now()
			s.edit()
		}
		s.near.observer.logProblems()
		var err error
		for _, check := range checks {
			if err = check(); err != nil {
				break
			}
		}
		if err == nil {
			return true
		}
		if time.Now().After(deadline) {
			s.Errorf("waiting for %s: %v", what, err)
			return false
		}
		if time.Since(logged) > time.Minute {
			logged = time.Now()
			s.logf("still waiting for %s: %v", what, err)
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
