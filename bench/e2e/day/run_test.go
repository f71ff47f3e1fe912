//go:build servers

package day

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var (
	seed     = flag.Uint64("seed", 1, "seed of the actions")
	length   = flag.Int("actions", 0, "number of actions for each pair of systems, instead of the default")
	patience = flag.Duration("patience", 2*time.Minute, "the time that a missing change may take, after the systems have stopped changing")
	keep     = flag.String("keep", "", "directory in which to keep each agent's log, binding and traces of failed tickets and conflicts")
)

// quietTime is how long both systems must stay unchanged before a round ends. It exceeds the default poll.
const quietTime = 8 * time.Second

// binary is the path of the entente program.
var binary string

// TestMain runs more tests at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	dir, err := os.MkdirTemp("", "day")
	if err == nil {
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "entente")
		err = rig.InstallBinary(context.Background(), "../../..", binary)
	}
	if err == nil {
		err = flag.Set("test.parallel", "7")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// run is a day between two companies.
type run struct {
	*testing.T
	day        *Day
	companies  [2]*Company
	violations map[Kind]int
	// inbox has every hold that has alerted and every conflict and brake that was open, even briefly. quiet has
	// the code of every other hold. Both are keyed by site and ID.
	inbox, quiet map[string]string
}

// runDay performs the given number of actions, in rounds of the given size, and checks the result. The first
// round takes place before the sync is set up: on one agent with ownTemplate, or on two if that is "".
func runDay(t *testing.T, acme, globex *Company, ownTemplate string, actions, perRound int) {
	if *length > 0 {
		actions = *length
	}
	acme.SameCompany, globex.SameCompany = ownTemplate != "", ownTemplate != ""
	r := &run{
		T: t, day: NewDay([2]Site{acme.Site, globex.Site}, *seed), companies: [2]*Company{acme, globex},
		violations: map[Kind]int{}, inbox: map[string]string{}, quiet: map[string]string{},
	}
	began := time.Now()
	for done := 0; done < actions; done += perRound {
		if err := r.day.Follow(t.Context()); err != nil {
			t.Fatal(err)
		}
		for range min(perRound, actions-done) {
			if err := r.day.Act(t.Context()); err != nil {
				t.Fatal(err)
			}
			if r.day.Paired {
				time.Sleep(100 * time.Millisecond) // so that people and agents work at the same time
			}
		}
		switch {
		case r.day.Paired:
		case ownTemplate == "":
			SyncPartners(t, binary, acme, globex)
		default:
			SyncOwn(t, binary, ownTemplate, acme, globex)
		}
		r.day.Paired = true
		r.endRound(quietTime)
		t.Logf("%d of %d actions", min(done+perRound, actions), actions)
	}
	if !testing.Short() {
		r.endRound(70 * time.Second) // longer than the longest default poll
	}
	acme.Agent.CheckInSync()
	if ownTemplate == "" {
		globex.Agent.CheckInSync()
	}
	r.report(actions, time.Since(began))
}

// endRound waits until the systems are right and have not changed for the given time, and reports what is not.
func (r *run) endRound(quiet time.Duration) {
	var last Snapshot
	changed := time.Now()
	for {
		began := time.Now()
		now, err := r.day.Read(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		if !reflect.DeepEqual(now, last) {
			last, changed = now, time.Now()
		}
		busy := r.observeAgents()
		if unchanged := time.Since(changed); unchanged > max(*patience, quiet) || unchanged > quiet && !busy && len(r.day.Check(now)) == 0 {
			break
		}
		time.Sleep(max(time.Second, time.Since(began))) // leave a slow system time for its agent
	}
	for _, v := range r.day.EndRound(last) {
		r.violations[v.Kind]++
		r.Errorf("%s: %s: %s", v.Kind, v.Subject, v.Message)
		r.keepTraces(last, strings.Fields(v.Subject)[0])
	}
}

// withAgents returns one company for each agent.
func (r *run) withAgents() []*Company {
	if r.companies[0].Agent == r.companies[1].Agent {
		return r.companies[:1]
	}
	return r.companies[:]
}

// observeAgents records what the agents ask of a person, and reports whether they have work left.
func (r *run) observeAgents() (busy bool) {
	must := func(err error) {
		if err != nil {
			r.Fatal(err)
		}
	}
	for _, c := range r.withAgents() {
		holds, err := c.API.Holds(r.Context(), nil)
		must(err)
		for _, h := range holds {
			if id := c.Name + h.GetSystem() + h.GetRecord() + h.GetField(); h.GetQuiet() {
				r.quiet[id] = h.GetCode()
			} else {
				r.inbox[id] = fmt.Sprintf("%s at %s, field %q: %s", h.GetCode(), c.Name, h.GetField(), h.GetMessage())
			}
		}
		conflicts, err := c.API.Conflicts(r.Context(), &adminv1.ListConflictsRequest{})
		must(err)
		for _, conflict := range conflicts { // both agents list each
			r.inbox[conflict.GetRecord()+conflict.GetField()] = fmt.Sprintf("conflict of the field %q %s", conflict.GetField(), conflict.GetOverwritten())
			if *keep != "" {
				trace, _ := rig.Try(r, c.Agent.Dir, binary, "record", "trace", conflict.GetRecord()) // the output has the error
				r.keepFile(c.Name+"-conflict-"+conflict.GetRecord()+".txt", trace)
			}
		}
		status, err := c.API.Status(r.Context())
		must(err)
		for _, p := range status.GetPacts() {
			busy = busy || p.GetCursor() < p.GetHead() || p.GetOutbox() > 0
		}
		for _, s := range status.GetSystems() {
			busy = busy || s.GetPendingWrites() > 0 || s.GetLastPoll() == nil
		}
		for _, s := range status.GetSystems() {
			for _, kind := range s.ActiveBrakes {
				r.inbox[c.Name+kind] = "brake " + kind + " at " + c.Name
			}
		}
	}
	return busy
}

// keepTraces saves what the agents know about a ticket, for the flag -keep.
func (r *run) keepTraces(s Snapshot, marker string) {
	for i, c := range r.companies {
		for _, t := range byMarker(s[i])[marker] {
			trace, _ := rig.Try(r, c.Agent.Dir, binary, "record", "trace", string(t.Key)) // the output has the error
			r.keepFile(c.Name+"-"+marker+".txt", fmt.Sprintf("%+v\n%s", t.Ticket, trace))
		}
	}
}

func (r *run) keepFile(name, text string) {
	if *keep != "" {
		rig.WriteFile(r, filepath.Join(*keep, filepath.Base(r.Name()), name), text)
	}
}

// report prints the figures, and fails the test if more than one action in 1,000 needed a person.
func (r *run) report(actions int, took time.Duration) {
	for _, c := range r.withAgents() {
		r.keepFile(c.Name+".log", c.Agent.Log())
		for _, path := range c.bindingFiles() {
			r.keepFile(filepath.Base(path), rig.ReadFile(r.T, path))
		}
	}
	r.Logf("%s with %s: %d actions in %s: %d undone, %d lost, %d doubled, %d leaked; %d for a person\nactions: %v\nquiet holds: %v",
		r.companies[0].Name, r.companies[1].Name, actions, took.Round(time.Second),
		r.violations[Undone], r.violations[Lost], r.violations[Doubled], r.violations[Leaked], len(r.inbox), r.day.Actions, countValues(r.quiet))
	counts := countValues(r.inbox)
	for _, item := range slices.Sorted(maps.Keys(counts)) {
		r.Logf("%d times: %s", counts[item], item)
	}
	if len(r.inbox) > actions/1000 {
		r.Errorf("%d holds, conflicts and brakes needed a person, want at most 1 in 1,000 actions", len(r.inbox))
	}
}

func countValues(m map[string]string) map[string]int {
	counts := map[string]int{}
	for _, v := range m {
		counts[v]++
	}
	return counts
}
