//go:build servers

// Package tutorials runs the quick start and the tutorials against the simulators.
package tutorials_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
)

// TestMain runs more pages at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// checkTickets checks that a system has n tickets, and none of the private texts.
func checkTickets(t *testing.T, system page.System, n int, private ...string) {
	t.Helper()
	all := system.JSON()
	if got := len(system.Tickets()); got != n {
		t.Errorf("got %d tickets, want %d: %s", got, n, all)
	}
	for _, text := range private {
		if strings.Contains(all, text) {
			t.Errorf("%q was shared: %s", text, all)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
