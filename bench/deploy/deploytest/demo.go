package deploytest

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// CheckDemo runs "entente dev" with flags, and waits until each company has the copy of a ticket of the other.
// command runs the entente program.
func CheckDemo(t *testing.T, command []string, flags ...string) {
	t.Helper()
	address := rig.FreeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	demo, err := rig.StartProcess(rig.Dir(t), "dev", command[0], slices.Concat(command[1:], []string{"dev", "--port", port}, flags)...)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = demo.Stop(rig.Timeout) }() // the exit code is that of Wine or of a container engine
	for site, title := range map[string]string{"acme": "Login page is slow", "globex": "Add a dark theme"} {
		rig.Eventually(t, "the copy at "+site, func() error {
			resp, err := http.Get("http://" + address + "/systems/" + site + "/tickets.json")
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			tickets, err := io.ReadAll(resp.Body)
			if err != nil {
				return err
			}
			if !strings.Contains(string(tickets), title) {
				return fmt.Errorf("no %q in %s", title, tickets)
			}
			return nil
		})
	}
}
