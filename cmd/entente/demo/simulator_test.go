package demo

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
)

// A connection that lacks these keys would send the credentials to the real vendor.
func TestSimulatorPrintsItsOwnTokenEndpoint(t *testing.T) {
	s, err := OpenSimulator("servicedeskplus", SimulatorOptions{Address: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := s.Describe(&out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"client_id: sync-client", "token_url: ", s.URL() + "/oauth/v2/token"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in:\n%s", want, out.String())
		}
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := s.Run(stopped); err != nil {
		t.Error(err)
	}
}

func TestSimulatorSuggestsShortLagOnlyWithoutLimits(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, noLimits := range []bool{false, true} {
		s, err := OpenSimulator("zendesk", SimulatorOptions{Address: "127.0.0.1:0", NoLimits: noLimits})
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := s.Describe(&out); err != nil || strings.Contains(out.String(), "export_lag") != noLimits {
			t.Errorf("noLimits=%t: %v\n%s", noLimits, err, &out)
		}
		if err := s.Run(ended); err != nil {
			t.Error(err)
		}
	}
}

func TestSimulatorSuggestsEachPactWithItsScope(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, hints := range map[string][]string{
		"salesforce": {"--pact ticket --from salesforce:Case\n", "--pact contact --from salesforce\n", "/_sim/records"},
		"mailchimp":  {"--pact contact --from mailchimp:" + mailchimpsim.DefaultAudience},
	} {
		s, err := OpenSimulator(name, SimulatorOptions{Address: "127.0.0.1:0"})
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := errors.Join(s.Describe(&out), s.Run(ended)); err != nil {
			t.Fatal(err)
		}
		for _, want := range hints {
			if !strings.Contains(out.String(), want) {
				t.Errorf("no %q in:\n%s", want, &out)
			}
		}
	}
}
