package admin

import (
	"cmp"
	"context"
	"io"

	"connectrpc.com/connect"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Client calls the admin API of one node.
type Client struct {
	adminv1.MemberServiceClient
	adminv1.EnrollmentServiceClient
	adminv1.HubStateServiceClient
	adminv1.HubPactServiceClient
	adminv1.NodeStatusServiceClient
	adminv1.ConsoleServiceClient
}

// NewClient returns a client for the socket at path. It connects on each call.
func NewClient(path string) *Client { return Bind(adminrpc.NewClient(path, process)) }

// Bind returns a client for the node that c calls.
func Bind(c *adminrpc.Client) *Client {
	return &Client{
		adminrpc.Bind(c, adminv1.NewMemberServiceClient), adminrpc.Bind(c, adminv1.NewEnrollmentServiceClient), adminrpc.Bind(c, adminv1.NewHubStateServiceClient),
		adminrpc.Bind(c, adminv1.NewHubPactServiceClient), adminrpc.Bind(c, adminv1.NewNodeStatusServiceClient), adminrpc.Bind(c, adminv1.NewConsoleServiceClient),
	}
}

// Members returns all pages of ListMembers as one response.
func (c *Client) Members(ctx context.Context) (*adminv1.ListMembersResponse, error) {
	return c.ListMembers(ctx, &adminv1.ListMembersRequest{PageSize: adminrpc.MaxPageSize}) // more than state.MaxNodes
}

// Enrollments returns all pages of ListEnrollments as one response.
func (c *Client) Enrollments(ctx context.Context) (*adminv1.ListEnrollmentsResponse, error) {
	all, err := adminrpc.ListAll(ctx, c.ListEnrollments, &adminv1.ListEnrollmentsRequest{}, (*adminv1.ListEnrollmentsResponse).GetEnrollments)
	return &adminv1.ListEnrollmentsResponse{Enrollments: all}, err
}

// Pacts returns all pages of ListHubPacts as one response.
func (c *Client) Pacts(ctx context.Context) (*adminv1.ListHubPactsResponse, error) {
	all, err := adminrpc.ListAll(ctx, c.ListHubPacts, &adminv1.ListHubPactsRequest{}, (*adminv1.ListHubPactsResponse).GetPacts)
	return &adminv1.ListHubPactsResponse{Pacts: all}, err
}

// Digests returns all pages of ListPactDigests as one response.
func (c *Client) Digests(ctx context.Context) (resp *adminv1.ListPactDigestsResponse, err error) {
	all, err := adminrpc.ListAll(ctx, c.ListPactDigests, &adminv1.ListPactDigestsRequest{}, func(page *adminv1.ListPactDigestsResponse) []*adminv1.HubPactDigest {
		resp = page
		return page.Pacts
	})
	if err != nil {
		return nil, err
	}
	resp.Pacts = all
	return resp, nil
}

// OpenBackup returns a reader for the file that StreamBackup sends. The caller must close it.
func (c *Client) OpenBackup(ctx context.Context) (io.ReadCloser, error) {
	stream, err := c.StreamBackup(ctx, &adminv1.StreamBackupRequest{})
	if err != nil {
		return nil, err
	}
	// Receive the first chunk here, so that a refusal is not mistaken for a damaged file.
	r := &chunkReader{stream: stream}
	if err := r.receive(); err != nil {
		_ = r.Close()
		return nil, err
	}
	return r, nil
}

type chunkReader struct {
	stream *connect.ServerStreamForClient[adminv1.StreamBackupResponse]
	unread []byte
}

func (r *chunkReader) receive() error {
	if !r.stream.Receive() {
		return cmp.Or(r.stream.Err(), io.EOF)
	}
	r.unread = r.stream.Msg().Chunk
	return nil
}

func (r *chunkReader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if err := r.receive(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *chunkReader) Close() error { return r.stream.Close() }
