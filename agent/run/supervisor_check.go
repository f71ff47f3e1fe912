package run

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/proto/adminrpc"
)

// checkPatience is how long requests wait for the check of the store, before they are answered with the reason.
const checkPatience = 2 * time.Second

// awaitCheck returns the result of check, which verifies the store. The gate g must be closed. If the check takes longer than
// patience, g refuses admin calls with the reason until the check ends. /healthz passes, because a restart would only repeat the check.
func awaitCheck(ctx context.Context, g *gate, log *slog.Logger, patience time.Duration, check func(context.Context) error) error {
	result := make(chan error, 1)
	go func() { result <- check(ctx) }()
	select {
	case err := <-result:
		return err
	case <-time.After(patience):
	}
	log.Info("checking the store; syncing starts when the check has passed")
	const message = "Entente is checking its store"
	refuse := func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a client that is still sending would get a broken pipe in place of the error
		adminrpc.WriteError(w, r, adminrpc.Unavailablef(admin.CodeStoreChecking, message).WithHint("syncing starts by itself when the check has passed"))
	}
	probe := func(w http.ResponseWriter, r *http.Request) {
		line := message + " (" + admin.CodeStoreChecking + ")"
		if r.URL.Path == "/healthz" {
			metrics.WriteHealth(w, nil, line)
		} else {
			metrics.WriteHealth(w, []string{line})
		}
	}
	g.open(http.HandlerFunc(refuse), http.HandlerFunc(probe))
	defer g.close()
	return <-result
}
