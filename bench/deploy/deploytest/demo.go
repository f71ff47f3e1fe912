package deploytest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// CheckDemo runs "entente dev" with flags, and waits until each company has the copy of a ticket of the other.
// command runs the entente program.
func CheckDemo(t *testing.T, command []string, flags ...string) {
	t.Helper()
	port := rig.FreePort(t)
	demo := rig.StartProcess(t, rig.Dir(t), "dev", slices.Concat(command, []string{"dev", "--port", port}, flags)...)
	defer func() { _ = demo.Stop(rig.Timeout) }() // the exit code is that of Wine or of a container engine
	for site, title := range map[string]string{"acme": "Login page is slow", "globex": "Add a dark theme"} {
		rig.Eventually(t, "the copy at "+site, func() error {
			tickets, err := rig.Get("http://127.0.0.1:" + port + "/systems/" + site + "/tickets.json")
			if err != nil {
				return err
			}
			if !strings.Contains(tickets, title) {
				return fmt.Errorf("no %q in %s", title, tickets)
			}
			return nil
		})
	}
}
