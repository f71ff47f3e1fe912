//go:build servers && long

package calendar_test

import (
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

func TestTutorial(t *testing.T) {
	for _, program := range []string{"curl", "radicale", "xandikos"} {
		caldavtest.Require(t, program)
	}
	p := page.New(t, "bench/e2e/calendar/testdata/calendars.md")
	p.Run(page.Hooks{
		"the servers are running": func() {
			for _, port := range []string{"5232", "5233"} {
				p.Terminal("calendars").Await("curl -sS -i http://"+p.Address(port), "HTTP/1")
			}
		},
	})
	p.Terminal("acme").Await("entente inbox --all --kind change,approval --json", rig.NoItems)
}
