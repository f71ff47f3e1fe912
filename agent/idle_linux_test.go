//go:build long

package agent

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// TestIdleCPU reports the CPU time of an idle agent with 200 bindings, while they all poll at the
// default interval. It includes the fake hub and the systems.
func TestIdleCPU(t *testing.T) {
	h := &hub{feedInterval: 5 * time.Second}
	c := newConfig(t, h, memory.New(memory.Config{Now: time.Now}))
	c.Systems = nil
	for i := range 200 {
		name := fmt.Sprint("desk", i)
		c.Systems = append(c.Systems, System{
			Name: name, Object: memory.New(memory.Config{Now: time.Now}).Connector(),
			Binding: loadBinding(t, strings.ReplaceAll(bindingText, "desk", name), c.Pacts[0]),
		})
	}
	start(t, c).waitFor("the hub", func(s *adminv1.AgentStatus) bool { return s.Ready })
	cpuTime := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			t.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	const period = 30 * time.Second
	time.Sleep(period / 3)
	before := cpuTime()
	time.Sleep(period)
	t.Logf("%.2f %% of a core; the limit is 2 %%", 100*float64(cpuTime()-before)/float64(period))
}
