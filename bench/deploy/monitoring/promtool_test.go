//go:build servers || deploy

package monitoring

import (
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func TestPromtool(t *testing.T) {
	promtool, dir := rig.Tool(t, "promtool"), rig.Root(t, "deploy", "prometheus")
	rig.Run(t, dir, promtool, "check", "config", "prometheus.yaml")
	rig.Run(t, dir, promtool, "test", "rules", "entente-up.test.yaml")
	for _, role := range roles {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			rig.Run(t, dir, promtool, "check", "rules", "--lint-fatal", "entente-"+role+".rules.yaml")
			rig.Run(t, dir, promtool, "test", "rules", "entente-"+role+".test.yaml")
		})
	}
}
