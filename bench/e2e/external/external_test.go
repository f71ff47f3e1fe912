//go:build servers && long && unix

// Package external_test syncs the example of an external connector with a simulated Jira.
package external_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/external/externaltest"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// killable runs the unchanged example. If there is a file such as after-create.kill, it removes that
// and kills itself at that point.
const killable = `
import os, signal, connector

def kill_at(point):
    try:
        os.remove(os.path.join(os.path.dirname(__file__), point + ".kill"))
    except FileNotFoundError:
        return
    os.kill(os.getpid(), signal.SIGKILL)

def write(url, scope, w, original=connector.write):
    kind = "update" if w.key else "create"
    kill_at("before-" + kind)
    result = original(url, scope, w)
    kill_at("after-" + kind)
    return result

def read(*args, original=connector.read):
    kill_at("read")
    return original(*args)

connector.write, connector.read = write, read
connector.main()
`

func TestKilledConnectorLosesAndDuplicatesNothing(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	example := externaltest.NewExample(t, "../../..")
	script := filepath.Join(example.Dir, "killable.py")
	must(os.WriteFile(script, []byte(killable), 0o600))
	d := jirasim.DataCenter()
	tracker := simkit.New(d, simkit.Config{})
	defer tracker.Close()
	server := httptest.NewServer(tracker)
	defer server.Close()
	const poll = 100 * time.Millisecond
	r, err := rig.Start(ctx, t.TempDir(), slog.New(slog.NewTextHandler(t.Output(), nil)), [2]rig.System{
		{
			Connector: "external", URL: example.URL, Options: map[string]string{"command": example.Python, "args": script},
			Scope: map[string]string{"name": "support"}, Binding: "fields:\n  title: title\n", Poll: poll,
		},
		{Connector: d.Connector, URL: server.URL, Auth: d.SyncAuth, Options: d.Options, Scope: d.Scope, Poll: poll},
	})
	must(err)
	defer func() { must(r.Close()) }()

	killAt := func(points ...string) {
		for _, point := range points {
			must(os.WriteFile(filepath.Join(example.Dir, point+".kill"), nil, 0o600))
		}
	}
	// converge waits until all kills have happened, both systems have exactly the titles, and no work is left.
	converge := func(want []string) {
		t.Helper()
		slices.Sort(want)
		must(rig.Await(ctx, func() error {
			if err := r.CheckIdle(); err != nil {
				return err
			}
			var inDatabase string
			err := example.DB.QueryRowContext(ctx, "SELECT '[' || coalesce(group_concat(title, ' ' ORDER BY title), '') || ']' FROM tickets").Scan(&inDatabase)
			must(err)
			var inJira []string
			tracker.Use(func(jira simkit.Tracker) {
				for _, issue := range jira.Tickets() {
					inJira = append(inJira, issue.Fields["title"])
				}
			})
			slices.Sort(inJira)
			if left, _ := filepath.Glob(filepath.Join(example.Dir, "*.kill")); len(left) > 0 || inDatabase != fmt.Sprint(want) || !slices.Equal(inJira, want) {
				return fmt.Errorf("the database has %s and Jira %v, want %v; kills to come: %v", inDatabase, inJira, want, left)
			}
			return nil
		}))
	}
	title := func(text string) map[string]string { return map[string]string{"title": text} }

	killAt("before-create", "after-create", "read")
	var keys []connectors.Key
	var want []string
	for i := range 10 {
		ours, theirs := fmt.Sprint("acme-", i), fmt.Sprint("globex-", i)
		_, err := example.DB.ExecContext(ctx, "INSERT INTO tickets (queue, title) VALUES ('support', ?)", ours)
		must(err)
		tracker.Use(func(jira simkit.Tracker) {
			key, err := jira.Create(title(theirs))
			must(err)
			keys, want = append(keys, key), append(want, ours, theirs)
		})
	}
	converge(want)

	killAt("before-update", "after-update")
	_, err = example.DB.ExecContext(ctx, "UPDATE tickets SET title = title || '-edited' WHERE title LIKE 'acme-%'")
	must(err)
	for i, key := range keys {
		tracker.Use(func(jira simkit.Tracker) { must(jira.Edit(key, title(fmt.Sprint("globex-", i, "-edited")))) })
	}
	for i := range want {
		want[i] += "-edited"
	}
	converge(want)
}
