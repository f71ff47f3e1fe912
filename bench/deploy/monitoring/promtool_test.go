//go:build system || deploy

package monitoring

import (
	"testing"

	"github.com/entente-sync/entente/bench/internal/deploytest"
)

func TestPromtool(t *testing.T) {
	promtool, dir := deploytest.Tool(t, "promtool"), deploytest.Root(t, "deploy", "prometheus")
	deploytest.Run(t, dir, promtool, "check", "config", "prometheus.yaml")
	for _, role := range roles {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			deploytest.Run(t, dir, promtool, "check", "rules", "--lint-fatal", "entente-"+role+".rules.yaml")
			deploytest.Run(t, dir, promtool, "test", "rules", "entente-"+role+".test.yaml")
		})
	}
}
