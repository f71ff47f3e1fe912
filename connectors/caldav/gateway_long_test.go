//go:build servers && long

package caldav

import (
	"net/http"
	"testing"

	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

func TestConformanceBehindAGateway(t *testing.T) {
	runConformance(t, caldavtest.Radicale(t), caldavtest.Quirks{SyncStatus: http.StatusMultiStatus, Rename: true, Location: true})
}
