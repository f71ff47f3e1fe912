//go:build long

package calendar_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

var events = flag.Int("events", 50, "number of events; make bench NAME=caldav uses 1000")

const (
	limit = 20 * time.Minute
	// defaultRate is the connector's own limit in requests per second, which the rig would lift.
	defaultRate = 50
)

// tool syncs two calendars.
type tool interface {
	// sync looks for changes on both sides once, and returns when the proxies have seen the given
	// number of writes and nothing is left to do.
	sync(writes int) error
}

// entente is a hub and two agents in this process. The first sync includes their start.
type entente struct {
	t        *testing.T
	from, to side
	rig      *rig.Rig
}

func (e *entente) sync(writes int) error {
	if e.rig == nil {
		e.rig = startAgents(e.t, time.Hour, defaultRate, e.from, e.to)
	} else if err := errors.Join(e.rig.Agents[0].PollNow(), e.rig.Agents[1].PollNow()); err != nil {
		return err
	}
	await(e.t, limit, func() error {
		if n := e.from.proxy.Writes() + e.to.proxy.Writes(); n < writes {
			return fmt.Errorf("%d of %d writes; %w", n, writes, e.rig.CheckIdle())
		}
		return e.rig.CheckIdle()
	})
	return nil
}

// vdirsyncer runs the program with its default settings. The first sync includes its discovery.
type vdirsyncer struct {
	t          *testing.T
	config     string
	discovered bool
}

func newVdirsyncer(t *testing.T, from, to side) *vdirsyncer {
	dir := t.TempDir()
	text := fmt.Sprintf("[general]\nstatus_path = %q\n[pair team]\na = \"a\"\nb = \"b\"\ncollections = null\n", filepath.Join(dir, "status"))
	for name, s := range map[string]side{"a": from, "b": to} {
		text += fmt.Sprintf("[storage %s]\ntype = \"caldav\"\nurl = %q\nusername = %q\npassword = %q\n", name, s.proxy.URL+s.Path, s.Username, s.Password)
	}
	v := &vdirsyncer{t: t, config: filepath.Join(dir, "config")}
	must(t, os.WriteFile(v.config, []byte(text), 0o600))
	return v
}

func (v *vdirsyncer) run(command string) error {
	output, err := exec.CommandContext(v.t.Context(), "vdirsyncer", "--verbosity", "WARNING", "--config", v.config, command).CombinedOutput()
	if err != nil {
		first, _, _ := strings.Cut(string(output), "\n")
		return fmt.Errorf("%w: %s", err, first)
	}
	return nil
}

func (v *vdirsyncer) sync(int) error {
	if !v.discovered {
		v.discovered = true
		must(v.t, v.run("discover"))
	}
	return v.run("sync")
}

// TestBesideVdirsyncer gives each tool its own pair of calendars on the same two servers.
func TestBesideVdirsyncer(t *testing.T) {
	caldavtest.Require(t, "vdirsyncer")
	radicale, xandikos := caldavtest.Radicale(t), caldavtest.Xandikos(t)
	version, err := exec.Command("vdirsyncer", "--version").Output()
	must(t, err)

	from, to := newSide(radicale, "theirs"), newSide(xandikos, "theirs")
	theirs, _ := compare(t, newVdirsyncer(t, from, to), from, to)
	from, to = newSide(radicale, "ours"), newSide(xandikos, "ours")
	ours, keptBoth := compare(t, &entente{t: t, from: from, to: to}, from, to)
	if !keptBoth {
		t.Error("Entente did not keep both edits on both sides")
	}
	fmt.Printf("\n| %d events, Radicale to Xandikos | Entente | %s |\n|---|---|---|\n", *events, strings.TrimSpace(string(version)))
	for i, row := range []string{"first sync", "one edit", "title edited on Radicale, location on Xandikos"} {
		fmt.Printf("| %s | %s | %s |\n", row, ours[i], theirs[i])
	}
}

// compare runs the three scenarios with one tool, and returns a table cell for each.
func compare(t *testing.T, tool tool, from, to side) (cells []string, keptBoth bool) {
	for i := range *events { // Radicale reads its directory, which is much faster than uploading
		text := caldavtest.Event(fmt.Sprint("event-", i), "DTEND:20270104T100000Z", fmt.Sprint("SUMMARY:Meeting ", i), "LOCATION:Room 1")
		must(t, os.WriteFile(filepath.Join(from.Dir(), fmt.Sprintf("event-%d.ics", i)), []byte(text), 0o600))
	}
	from.Entries() // fills Radicale's cache
	measure := func(writes int) {
		began, a, b := time.Now(), from.proxy.Requests(), to.proxy.Requests()
		must(t, tool.sync(writes))
		took := time.Since(began)
		a, b = from.proxy.Requests()-a, to.proxy.Requests()-b
		cells = append(cells, fmt.Sprintf("%.2f s, %d requests (%d + %d)", took.Seconds(), a+b, a, b))
	}

	measure(*events)
	if n := len(to.Entries()); n != *events {
		t.Fatalf("Xandikos has %d events, want %d", n, *events)
	}
	name, _ := to.Find("event-0")

	from.Edit("event-0.ics", "Meeting 0", "Review")
	measure(*events + 1)
	must(t, contains(to.Get(name), "SUMMARY:Review"))

	from.Edit("event-0.ics", "Review", "Retrospective")
	to.Edit(name, "Room 1", "Room 2")
	outcome := "no error"
	if err := tool.sync(*events + 3); err != nil {
		outcome = err.Error()
	}
	keptBoth = true
	for _, text := range []struct{ server, event string }{{"Radicale", from.Get("event-0.ics")}, {"Xandikos", to.Get(name)}} {
		get := func(prop string) string { return regexp.MustCompile(prop + ":(.*)").FindStringSubmatch(text.event)[1] }
		outcome += fmt.Sprintf("; %s has %q in %q", text.server, get("SUMMARY"), get("LOCATION"))
		keptBoth = keptBoth && contains(text.event, "Retrospective", "Room 2") == nil
	}
	return append(cells, outcome), keptBoth
}
