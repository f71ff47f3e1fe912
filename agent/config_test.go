package agent

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt/pact"
)

func TestValidateReportsEachProblem(t *testing.T) {
	good := newConfig(t, &hub{}, newDesk())
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(*Config){
		"site":                          func(c *Config) { c.Site = "" },
		"agent":                         func(c *Config) { c.Name = "no name" },
		"no directory for the store":    func(c *Config) { c.Dir = "" },
		"no hub to dial":                func(c *Config) { c.Hub = nil },
		"address 1 of the hub is empty": func(c *Config) { c.Hub = []string{"a", ""} },
		"pact 0 is nil":                 func(c *Config) { c.Pacts = []*pact.Pact{nil} },
		"pact tickets is given twice":   func(c *Config) { c.Pacts = append(c.Pacts, c.Pacts[0]) },
		"site initech is not a member of pact tickets":             func(c *Config) { c.Site = "initech" },
		`system name "" is empty or given twice`:                   func(c *Config) { c.Systems[0].Name = "" },
		`system name "desk" is empty or given twice`:               func(c *Config) { c.Systems = append(c.Systems, c.Systems[0]) },
		"system desk has no connector or no binding":               func(c *Config) { c.Systems[0].Object = nil },
		"system desk is bound to pact tickets, which is not given": func(c *Config) { c.Pacts = nil },
	} {
		t.Run(want, func(t *testing.T) {
			c := good
			c.Systems, c.Pacts = slices.Clone(good.Systems), slices.Clone(good.Pacts)
			change(&c)
			if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
			if _, err := Open(c); err == nil || !strings.HasPrefix(err.Error(), "agent configuration: ") {
				t.Errorf("Open: %v", err)
			}
		})
	}
}
