//go:build servers

package day

import "testing"

func TestOrdinaryDayOnRealSystems(t *testing.T) {
	t.Parallel()
	actions := 200
	if testing.Short() {
		actions = 40
	}
	acme, globex := RealRedmine(t), RealRT(t)
	t.Run("redmine-rt", func(t *testing.T) { runDay(t, acme, globex, "", actions, 20) })
}
