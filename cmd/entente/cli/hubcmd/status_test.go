package hubcmd

import (
	"context"
	"io/fs"
	"net"
	"strings"
	"testing"

	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestNagiosCheckWithoutPermissionIsUnknown(t *testing.T) {
	denied := adminrpc.NewClientWithDialer(func(context.Context) (net.Conn, error) { return nil, fs.ErrPermission })
	status, failure := admin.Bind(denied).GetHubStatus(t.Context(), &adminv1.GetHubStatusRequest{})
	var out strings.Builder
	err := writeNagios(&out, status, failure)
	if got := out.String(); err == nil || !strings.HasPrefix(got, "ENTENTE UNKNOWN - ") || !strings.Contains(got, "sudo -u") {
		t.Errorf("got %q, %v", got, err)
	}
}
