//go:build long

package verify

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
)

func TestPlantedDifferences(t *testing.T) {
	binary, results := rig.Binary(t), &results{cells: map[string]map[string]string{}}
	t.Cleanup(func() { t.Log("\n" + results.String()) })
	for name, start := range map[string]func(*testing.T, *rig.Server) *scene{
		"postgres-postgres": startDatabases,
		"redmine-servicenow": func(t *testing.T, hub *rig.Server) *scene {
			return startTrackers(t, hub, newRedmine(t), newSimulator(t, "servicenow", "parent_incident"))
		},
		"jira-zendesk": func(t *testing.T, hub *rig.Server) *scene {
			return startTrackers(t, hub, newSimulator(t, "jira", "parent", "search_lag=10s"), newSimulator(t, "zendesk", "problem"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start(t, rig.StartHub(t, binary, "storage: {ballast_bytes: 0}")).run(t, results)
		})
	}
}

// scene is two sites that are in sync, and the differences to plant there.
type scene struct {
	sites  [2]site
	plants []*plant
	// read returns the content of both systems, for the functions of the plants.
	read func() any
}

type site struct {
	system string // its column in the table of results
	agent  *rig.Server
	// rarePolls means that the agent does not poll during the test.
	rarePolls bool
}

// plant is one difference, in a record of its own.
type plant struct {
	kind string
	site int
	// do makes the difference, and returns the key of its record at each site.
	do func() [2]string
	// found is what verify must report for the record, each as kind, field and cause.
	found []string
	// holds has the code of the hold that the repair must leave for a person at each site, or "".
	holds [2]string
	// check returns an error until the result of scene.read is as it must be after the repair.
	check func() error

	keys   [2]string
	failed bool
}

func (s *scene) run(t *testing.T, results *results) {
	s.awaitIdle(t)
	for _, site := range s.sites {
		site.agent.CheckInSync()
	}
	// Missing records come last, because a read that fails makes an agent poll.
	for _, missing := range []bool{false, true} {
		part := *s
		part.plants = slices.DeleteFunc(slices.Clone(s.plants), func(p *plant) bool { return strings.HasPrefix(p.found[0], "missing_record") != missing })
		part.plantAndRepair(t)
	}
	s.checkSystems(t)
	for _, p := range s.plants {
		results.add(s.sites[p.site].system, p)
	}
}

func (s *scene) plantAndRepair(t *testing.T) {
	for _, p := range s.plants {
		p.keys = p.do()
	}
	planted := s.read()
	s.awaitIdle(t)

	s.expect(t, "before the repair", s.verify(), func(p *plant, site int, got []string) bool {
		if site != p.site {
			return len(got) == 0
		}
		if slices.Equal(got, p.found) {
			return true
		}
		// Every few minutes, an agent looks for records that have left its scope. It holds a row that is gone, and ends the
		// sync of a ticket.
		if p.holds[site] != "" {
			return slices.Equal(got, []string{"missing_record: held (" + p.holds[site] + ")"})
		}
		return len(got) == 0 && strings.HasPrefix(p.found[0], "missing_record")
	})
	if !reflect.DeepEqual(s.read(), planted) {
		t.Error("a system has changed before the repair")
	}

	s.verify("--last", "--repair", "--yes")
	s.awaitIdle(t)
	s.checkSystems(t)
	s.expect(t, "after the repair", s.verify(), func(p *plant, site int, got []string) bool {
		hold := p.holds[site]
		return hold == "" && len(got) == 0 || len(got) == 1 && strings.HasSuffix(got[0], ": held ("+hold+")")
	})

	// Each of those remedies offers to accept the difference.
	var accepted [2][]string
	for _, p := range s.plants {
		for i, hold := range p.holds {
			if hold != "" && !p.failed && !slices.Contains(accepted[i], hold) {
				s.sites[i].agent.Entente("inbox", "resolve", hold, "acknowledge", "--all")
				accepted[i] = append(accepted[i], hold)
			}
		}
	}
	for _, site := range s.sites {
		site.agent.CheckInSync()
	}
}

// verify runs the command at one site after the other. It repeats a check that finds a change under way, as when an
// agent has just noticed a missing record by itself.
func (s *scene) verify(args ...string) (results [2]rig.Verification) {
	for i, site := range s.sites {
		for range 3 {
			results[i] = site.agent.Verify(args...)
			if len(args) > 0 || !slices.ContainsFunc(results[i].Differences, func(d rig.Difference) bool { return d.Outcome == "under_way" }) {
				break
			}
		}
	}
	return results
}

// expect checks that each site has reported the right differences for each plant, with a remedy, and nothing else.
func (s *scene) expect(t *testing.T, stage string, results [2]rig.Verification, isRight func(p *plant, site int, got []string) bool) {
	t.Helper()
	for i, result := range results {
		name, reported := s.sites[i].system, map[string][]string{}
		for _, d := range result.Differences {
			if d.Outcome == "intended" || d.Outcome == "equal" {
				continue
			}
			key := cmp.Or(d.Key, d.Record)
			reported[key] = append(reported[key], strings.TrimSpace(d.Kind+" "+d.Field)+": "+d.Cause())
			if d.Remedy == "" || d.Detail == "" {
				t.Errorf("%s: no detail or no remedy for %s", stage, d)
			}
		}
		exitCode := min(len(reported), 1)
		for _, p := range s.plants {
			if got := reported[p.keys[i]]; !isRight(p, i, got) {
				p.failed = true
				t.Errorf("%s: %s in %s %q: %s reports %q", stage, p.kind, s.sites[p.site].system, p.keys, name, got)
			}
			delete(reported, p.keys[i])
		}
		if len(reported) > 0 {
			t.Errorf("%s: false alarms at %s: %q", stage, name, reported)
		}
		if t.Logf("%s: %s: %s", stage, name, result.Summary); result.ExitCode != exitCode {
			t.Errorf("%s: %s: exit code %d, want %d", stage, name, result.ExitCode, exitCode)
		}
	}
}

// checkSystems waits until the systems are as the repair must leave them.
func (s *scene) checkSystems(t *testing.T) {
	t.Helper()
	isWrong := func(p *plant) bool { return !p.failed && p.check() != nil }
	if rig.Reaches(time.Minute, func() bool { s.read(); return !slices.ContainsFunc(s.plants, isWrong) }) {
		return
	}
	for _, p := range s.plants {
		if isWrong(p) {
			p.failed = true
			t.Errorf("after the repair: %s in %s %q: %v", p.kind, s.sites[p.site].system, p.keys, p.check())
		}
	}
}

// awaitIdle waits until both agents have had no work for a while, and have polled meanwhile if they do.
func (s *scene) awaitIdle(t *testing.T) {
	t.Helper()
	const quiet = 8 * time.Second // longer than a connector lists a record again
	since := time.Now()
	rig.Eventually(t, "idle agents", func() error {
		time.Sleep(400 * time.Millisecond)
		polled := true
		for _, site := range s.sites {
			status, err := admin.NewClient(site.agent.Dir + "/data/admin.sock").Status(t.Context())
			must(t, err)
			busy := len(status.Systems) == 0
			for _, p := range status.Pacts {
				busy = busy || p.Cursor < p.Head || p.Outbox > 0
			}
			for _, system := range status.Systems {
				reading := site.rarePolls && system.PendingReads > system.Holds // the read of a missing record stays queued
				busy = busy || reading || system.PendingWrites > 0 || system.PendingNotes > 0
				polled = polled && (site.rarePolls && system.LastPoll != nil || system.LastPoll.AsTime().After(since))
			}
			if busy {
				since = time.Now()
				return fmt.Errorf("%s has work: %v", site.system, status)
			}
		}
		if !polled || time.Since(since) < quiet {
			return errors.New("no poll yet")
		}
		return nil
	})
}

// results is the table of kinds and systems. It is safe for concurrent use.
type results struct {
	mu    sync.Mutex
	kinds []string
	cells map[string]map[string]string // by system and kind
}

func (r *results) add(system string, p *plant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.kinds, p.kind) {
		r.kinds = append(r.kinds, p.kind)
	}
	if r.cells[system] == nil {
		r.cells[system] = map[string]string{}
	}
	switch {
	case p.failed:
		r.cells[system][p.kind] = "FAILED"
	case p.holds[p.site] != "":
		r.cells[system][p.kind] = "found, " + p.holds[p.site]
	case p.holds[1-p.site] != "":
		r.cells[system][p.kind] = "found, partner: " + p.holds[1-p.site]
	default:
		r.cells[system][p.kind] = "found, repaired"
	}
}

func (r *results) String() string {
	var b strings.Builder
	w, systems := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0), slices.Sorted(maps.Keys(r.cells))
	fmt.Fprintln(w, "KIND\t"+strings.Join(systems, "\t"))
	for _, kind := range slices.Sorted(slices.Values(r.kinds)) {
		fmt.Fprint(w, kind)
		for _, system := range systems {
			fmt.Fprint(w, "\t"+cmp.Or(r.cells[system][kind], "-"))
		}
		fmt.Fprintln(w)
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String() + "A code names the hold that is left for a person. A dash means that the kind was not planted in that system."
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
