//go:build long

package azuredevops

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
)

// TestServerConformance has no contract: the official description is that of Services.
func TestServerConformance(t *testing.T) {
	runConformance(t, azuredevopssim.Server(), `CORP\bob`, nil)
}
