// Package admin connects a hub node to its admin socket. The API is defined in
// proto/entente/admin/v1/hub*.proto. A node serves Handler on the listener from Listen,
// and the CLI calls it through a Client.
//
// Within hub, it may import backup/..., replica/... and state/...
package admin

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"

	"connectrpc.com/connect"

	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// process names a hub node in errors about its socket.
const process = "hub node"

// Listen creates the admin socket at path.
func Listen(path string) (net.Listener, error) { return adminrpc.Listen(path, process) }

// HandleState adds the service for digests and backups to a node's admin API.
func HandleState(mux *http.ServeMux, self identity.Node, r *replica.Replica, backups *backup.Runner) {
	mux.Handle(adminrpc.NoTimeout(adminv1.NewHubStateServiceHandler(&stateService{self, r, backups}, adminrpc.HandlerOptions())))
}

// stateService implements adminv1.HubStateServiceHandler.
type stateService struct {
	self    identity.Node
	replica *replica.Replica
	backups *backup.Runner
}

func (s *stateService) ListPactDigests(_ context.Context, req *adminv1.ListPactDigestsRequest) (*adminv1.ListPactDigestsResponse, error) {
	_, epoch := s.replica.State().Hub()
	index, digests := s.replica.State().Digests()
	page, next, err := adminrpc.Paginate(req, convertDigests(digests), (*adminv1.HubPactDigest).GetPact)
	if err != nil {
		return nil, err
	}
	return &adminv1.ListPactDigestsResponse{
		Pacts: page, NextPageToken: next, HubId: s.self.Hub, Node: s.self.Name, Epoch: epoch.String(), AppliedIndex: index,
	}, nil
}

func convertDigests(digests []command.PactDigest) []*adminv1.HubPactDigest {
	out := make([]*adminv1.HubPactDigest, len(digests))
	for i, d := range digests {
		sum := d.Registers.Bytes()
		out[i] = &adminv1.HubPactDigest{
			Pact: string(d.Pact), Version: d.Version, Head: uint64(d.Head), Registers: d.Registers.Count(), Digest: hex.EncodeToString(sum[:]),
		}
	}
	return out
}

// chunkBytes is the usual size of a message of StreamBackup.
const chunkBytes = 256 << 10

func (s *stateService) StreamBackup(ctx context.Context, _ *adminv1.StreamBackupRequest, stream *connect.ServerStream[adminv1.StreamBackupResponse]) error {
	s.backups.Log.Info("sending a backup", "caller", adminrpc.CallerFrom(ctx).String())
	w := bufio.NewWriterSize(chunkWriter{stream}, chunkBytes)
	err := s.backups.Stream(ctx, w)
	if e, ok := errors.AsType[*backup.Error](err); ok {
		return &adminrpc.Error{Status: adminrpc.Refused, Code: string(e.Code), Message: fmt.Sprint(e.Err), Hint: backup.NextStep(e.Code)}
	}
	if errors.Is(err, failstop.ErrStopped) {
		return adminrpc.Unavailablef("hub.stopped", "%v", err).WithHint("use another node")
	}
	if err != nil {
		return err
	}
	return w.Flush()
}

type chunkWriter struct {
	stream *connect.ServerStream[adminv1.StreamBackupResponse]
}

func (w chunkWriter) Write(p []byte) (int, error) {
	if err := w.stream.Send(&adminv1.StreamBackupResponse{Chunk: p}); err != nil {
		return 0, err
	}
	return len(p), nil
}
