//go:build servers

package promises

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var (
	patience   = flag.Duration("patience", 3*time.Minute, "deadline for each change")
	transcript = flag.Bool("transcript", false, "log the output of every command")
)

// quietTime is how long the agents must have had no work. Its half exceeds the lag of the simulators' searches.
const quietTime = 5 * time.Second

// sighting is how a marker shows in a system.
type sighting string

const (
	absent   sighting = "absent"
	present  sighting = "present" // expected only: either of the next two
	internal sighting = "internal"
	visible  sighting = "visible to every reader"
)

// change is something that a person has done.
type change struct {
	name   string
	from   *system
	marker string
	// needs is what a system must have in order to show the change.
	needs traits
}

// cell is what one system must show of a change.
type cell struct {
	change
	to   *system
	want sighting
	// record, unless it is "", limits the search to the record with that marker, and field to one of its fields.
	record, field string
	// unsent means that the agent of that system must not have received the change either.
	unsent bool
	// done means that the cell is no longer checked, because it has failed or its record was deleted.
	done, failed bool
}

// run is one case.
type run struct {
	*testing.T
	binary     string
	sites      []*site
	links      []*link
	cells      []*cell
	serial     int
	hasDeleted bool
	// shown has the records of each system, as last read.
	shown map[*system][]day.Ticket
}

// newMarker returns a word that no system changes, and that is no part of another marker.
func (r *run) newMarker() string {
	r.serial++
	return fmt.Sprintf("mark%dx", r.serial)
}

func (r *run) systems() (all []*system) {
	for _, s := range r.sites {
		all = append(all, s.systems...)
	}
	return all
}

// sightingOf returns what an outcome means for a change and a system, or "" if it promises nothing there.
func sightingOf(o outcome, c change, to *system) sighting {
	canHide := to.has(agentNotes)
	if c.needs.has(files) {
		canHide = to.has(internalFiles)
	}
	switch {
	case o == stays || to.isClosed() || o == ownCompany && c.from.site != to.site:
		return absent
	case o == noPromise || !to.has(c.needs):
		return ""
	case o == arrives || to.has(staffOnly):
		return present
	case o == inPublic:
		return visible
	// A file is shown in a comment, and is never more visible than that.
	case o == asNote && c.needs.has(files) && to.has(helpDesk) && to.has(agentNotes) && !canHide:
		return absent
	case o == asNote && (!to.has(helpDesk) || !canHide):
		return present
	case canHide:
		return internal
	}
	return absent
}

// expect adds the cell for an outcome, and returns it. If the outcome promises nothing, the cell is never checked.
func (r *run) expect(c change, to *system, o outcome) *cell {
	added := &cell{change: c, to: to, want: sightingOf(o, c, to), unsent: o == stays && c.from.site != to.site}
	if added.want != "" {
		r.cells = append(r.cells, added)
	}
	return added
}

// look returns how a system shows the marker of a cell.
func (r *run) look(c *cell) sighting {
	seen := absent
	see := func(text string, isInternal bool) {
		if !strings.Contains(text, c.marker) {
			return
		}
		if !isInternal {
			seen = visible
		} else if seen == absent {
			seen = internal
		}
	}
	for _, t := range r.shown[c.to] {
		if !strings.Contains(t.Fields["title"], c.record) {
			continue
		}
		if c.field != "" {
			see(t.Fields[c.field], false)
			continue
		}
		see(fmt.Sprint(t.Fields, t.Links), false)
		for _, said := range t.Comments {
			see(said.Text, said.Internal)
		}
		for _, f := range t.Files {
			see(string(f.Content), f.Internal)
		}
	}
	return seen
}

func (r *run) holds(c *cell) bool {
	seen := r.look(c)
	return seen == c.want || c.want == present && seen != absent
}

func (r *run) fail(c *cell, format string, args ...any) {
	c.done, c.failed = true, true
	r.Errorf("%s (%s) from %s to %s: %s", c.name, c.marker, c.from, c.to, fmt.Sprintf(format, args...))
}

func (r *run) readSystems() {
	for _, s := range r.systems() {
		tickets, err := s.Tickets(r.Context())
		must(r, err)
		r.shown[s] = tickets
	}
}

// find returns the record whose title has a marker.
func (r *run) find(s *system, marker string) (day.Ticket, bool) {
	i := slices.IndexFunc(r.shown[s], func(t day.Ticket) bool { return strings.Contains(t.Fields["title"], marker) })
	if i < 0 {
		return day.Ticket{}, false
	}
	return r.shown[s][i], true
}

// settle waits until all that must arrive has arrived, and the agents have polled again and found nothing to do. What
// must stay has then had its chance. It reports the cells that do not hold.
func (r *run) settle() {
	r.Helper()
	var watch rig.IdleWatch
	var busy error
	for began := time.Now(); time.Since(began) < *patience+time.Minute; time.Sleep(time.Second) {
		if busy = watch.Check(time.Now(), quietTime, r.statuses()...); busy != nil {
			continue
		}
		r.readSystems()
		isAwaited := func(c *cell) bool {
			return !c.done && !r.holds(c) && (r.look(c) == absent || c.name == deletion.change)
		}
		if !slices.ContainsFunc(r.cells, isAwaited) || time.Since(began) > *patience {
			break
		}
	}
	if busy != nil {
		r.Errorf("the agents do not become idle: %v", busy)
	}
	r.readSystems()
	for _, c := range r.cells {
		if !c.done && !r.holds(c) {
			r.fail(c, "%s, want %s", r.look(c), c.want)
		}
	}
	for _, s := range r.systems() {
		r.checkUntouched(s)
	}
}

// statuses returns the agents' statuses. A system that is only written to counts as just polled.
func (r *run) statuses() (all []*adminv1.AgentStatus) {
	for _, s := range r.sites {
		status, err := s.api.Status(r.Context())
		must(r, err)
		for _, synced := range status.Systems {
			if slices.ContainsFunc(s.systems, func(own *system) bool { return own.has(sink) && strings.HasPrefix(synced.System, own.name) }) {
				synced.LastPoll = timestamppb.Now()
			}
			if r.hasDeleted { // a record that is merely not found is read again for minutes
				synced.PendingReads = 0
			}
		}
		all = append(all, status)
	}
	return all
}

// checkUntouched fails the case if the agent has written to a guarded system.
func (r *run) checkUntouched(s *system) {
	r.Helper()
	if !s.guarded {
		return
	}
	if now := s.state(); now != s.known {
		r.Errorf("the agent has written to %s:\nbefore: %.2000s\n after: %.2000s", s, s.known, now)
		s.known = now
	}
}

// act lets a person change a system.
func (r *run) act(s *system, do func() error) {
	r.Helper()
	r.checkUntouched(s)
	if err := do(); err != nil {
		r.Fatalf("%s: %v", s, err)
	}
	if s.guarded {
		s.known = s.state()
	}
}

// checkUnsent looks for what must stay in all that the other companies' agents show of their records.
func (r *run) checkUnsent() {
	if len(r.sites) == 1 {
		return
	}
	for _, s := range r.sites {
		status, err := s.api.Status(r.Context())
		must(r, err)
		traces := ""
		for _, l := range r.links {
			if l.from.site != s || l.to.site == s || l.from.has(sink) {
				continue
			}
			for _, marker := range l.back.records {
				if t, ok := r.find(l.from, marker); ok {
					traces += s.trace(status, l.from, t)
				}
			}
		}
		for _, c := range r.cells {
			isOwnChange := slices.ContainsFunc(r.cells, func(other *cell) bool { return other.marker == c.marker && other.to.site == s && !other.unsent })
			if c.unsent && !c.failed && c.to.site == s && !isOwnChange && strings.Contains(traces, c.marker) {
				r.fail(c, "entente record trace shows it at %s", s.name)
			}
		}
	}
}

// trace returns what the agent shows of a record, in each sync of its system.
func (s *site) trace(status *adminv1.AgentStatus, sys *system, t day.Ticket) (text string) {
	var errs []error
	for _, synced := range status.Systems {
		if strings.HasPrefix(synced.System, sys.name) {
			out, err := s.try("record", "trace", synced.System+":"+string(t.Key))
			if errs = append(errs, err); err == nil {
				text += out
			}
		}
	}
	if text == "" {
		s.t.Errorf("%s has no trace of %s: %v", sys, t.Number, errs)
	}
	return text
}

// logHolds logs what the agents know of a failure.
func (r *run) logHolds() {
	for _, s := range r.sites {
		if s.api != nil {
			out, _ := s.try("inbox", "--all", "-o=wide") // the output has the error
			r.Logf("%s$ entente inbox\n%s", s.name, out)
		}
	}
}

// checkGreen fails the case if the systems are as promised, but an agent does not say so.
func (r *run) checkGreen() {
	r.Helper()
	if r.Failed() {
		return
	}
	for _, s := range r.sites {
		for _, command := range [][]string{{"verify"}, {"status", "--exit-code"}} {
			if _, err := s.try(command...); err != nil {
				r.Errorf("all is as promised, but %v", err)
			}
		}
	}
}
