//go:build servers

package company_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/hub/hubtest"
)

// The attestations of two agents match after edits, and after one of them was down.
func TestHonestHubRaisesNoAlarm(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	options := rig.DefaultCompany()
	options.Configure = func(c *agent.Config) { c.AttestationInterval, c.Log = 20*time.Millisecond, log }
	c := hubtest.Start(t, 1, nil, nil)
	acme, globex := options.Start(t, c, "acme", c.Addresses()...), options.Start(t, c, "globex", c.Addresses()...)
	waitForMatch := func() {
		t.Helper()
		rig.Until(t, "the attestations match", func() bool {
			a, g := acme.Status().Pacts[0], globex.Status().Pacts[0]
			return a.Digest == g.Digest && a.PartnerAttestations[0].Digest == a.Digest && g.PartnerAttestations[0].Digest == g.Digest
		})
	}
	acme.CreateTicket("first")
	waitInSync(t, acme, globex)
	globex.Retitle("first", "changed")
	waitInSync(t, acme, globex)
	waitForMatch()
	globex.Stop()
	acme.CreateTicket("while globex is down")
	globex.Run()
	waitInSync(t, acme, globex)
	waitForMatch()
	acme.Stop()
	globex.Stop()
	if strings.Contains(out.String(), "kind=alarm") {
		t.Errorf("an agent raised an alarm:\n%s", &out)
	}
}
