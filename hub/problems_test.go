//go:build servers

package hub_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

// A follower lists its own problems and those that only the leader knows.
func TestAnyNodeListsTheProblemsOfAll(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, nil, func(cfg *hub.Config) {
		if filepath.Base(cfg.Dir) == "n2" {
			cfg.Now = func() time.Time { return time.Now().Add(time.Minute) }
		}
	})
	c.Leader()
	follower := c.Nodes()[1].Hub()
	c.Nodes()[2].Kill()
	client := admin.Bind(adminrpc.NewLocalClient(follower.AdminHandler()))
	hubtest.Eventually(t, "the problems of all nodes", func() bool {
		status, err := client.GetHubStatus(t.Context(), &adminv1.GetHubStatusRequest{})
		var got []string
		for _, p := range status.GetProblems() {
			got = append(got, problem.SeverityName(p.Severity)+" "+p.Code+" "+p.Subject)
		}
		slices.Sort(got)
		return err == nil && slices.Equal(got, []string{"info backup.unscheduled ", "warning hub.clock n2", "warning member.no_response n3"})
	})
	if code, body := readyz(follower); code != http.StatusOK || strings.TrimSpace(body) != "ok" {
		t.Errorf("/readyz: %d %s", code, body)
	}
}

func TestEverySurfaceNamesALowDisk(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 1, nil, func(cfg *hub.Config) {
		free, _, err := atomicfile.Space(filepath.Dir(cfg.Dir))
		if err != nil {
			t.Fatal(err)
		}
		cfg.Sizes.Reserve = free / 2 * 3
	})
	node := c.Nodes()[0]
	h := node.Hub()
	hubtest.Eventually(t, "a leader", func() bool { return h.Status().Leading })
	const want = string(wire.ReasonHubDiskLow)
	if code, body := readyz(h); code != http.StatusServiceUnavailable || !strings.Contains(body, want) || strings.Contains(body, "member.behind") {
		t.Errorf("/readyz: %d %s", code, body)
	}
	if _, err := c.Client(node, acme).Handshake(t.Context(), wire.HandshakeRequest{Protocol: wire.Protocol}); wire.ReasonOf(err) != wire.ReasonHubDiskLow {
		t.Errorf("an agent got %v", err)
	}
	_, err := admin.Bind(adminrpc.NewLocalClient(h.AdminHandler())).CreateAgentToken(t.Context(), &adminv1.CreateAgentTokenRequest{Site: "acme", Agent: "main"})
	if adminrpc.CodeOf(err) != string(wire.ReasonHubDiskLow) || !strings.Contains(err.Error(), "MiB are free") {
		t.Errorf("creating a token: %v", err)
	}
	w := httptest.NewRecorder()
	h.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if !strings.Contains(w.Body.String(), `entente_problem{code="hub.disk_low",role="hub",severity="critical",subject="n1"} 1`) {
		t.Errorf("the metrics lack the problem:\n%s", w.Body)
	}
}
