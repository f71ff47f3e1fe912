// Package admin combines the services of an agent's admin API (entente.admin.v1) in one
// type, [API], and connects it to the admin socket. A client calls
//
//	status, err := admin.NewClient(socket).Status(ctx)
//
// The agent builds an API from the packages under agent/service and passes it to [Serve].
//
// Within agent, it may import core/....
package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	process = "agent"
	// callTimeout limits the calls of all services except those that may read all records of a system, wait
	// for a sync, or start work in hundreds of tables.
	callTimeout = 30 * time.Second
	// maxLargeRequestBytes limits the requests that carry a binding or a list of pairs.
	maxLargeRequestBytes = 64 << 20
)

// MaxPairColumns limits the cells of a line in a list of pairs.
const MaxPairColumns = 256

// PairColumn names a column of a list of pairs by its number, from 1, and its header, which may be empty.
func PairColumn(number uint32, header string) string {
	if header == "" {
		return fmt.Sprint("column ", number)
	}
	return fmt.Sprintf("column %d (%.40s)", number, header)
}

// CodeDiskFull is the error code of an agent that is paused because its disk is full.
const CodeDiskFull = "agent.disk_full"

// CodeStoreChecking is the error code of an agent that does not sync yet, because it is checking its store.
const CodeStoreChecking = "agent.store_checking"

// ReasonAwaitStart is the Pause.Reason of a system whose setup is not finished. Only
// SyncChange.start ends such a pause.
const ReasonAwaitStart = "its setup is not finished"

// ReasonRestored is the Pause.Reason of a system that has not been resumed since its agent was restored.
const ReasonRestored = "this installation was restored from a backup"

// NoticeScheduled is the Pause.Notice of a system between two runs of its schedule.
const NoticeScheduled = "it syncs on a schedule"

// The section and the key of SettingsService with the address at which partners reach the agent's own hub.
const (
	SectionAddress   = "address"
	KeyPublicAddress = "cluster/public_addresses"
)

// API is the admin API of one agent, either in this process or behind a socket. It is
// safe for concurrent use.
type API struct {
	adminv1.ActivityServiceClient
	adminv1.AgentServiceClient
	adminv1.AuditServiceClient
	adminv1.BindingServiceClient
	adminv1.ConfigServiceClient
	adminv1.ConflictServiceClient
	adminv1.ConsoleServiceClient
	adminv1.ErasureServiceClient
	adminv1.HistoryServiceClient
	adminv1.HoldServiceClient
	adminv1.InboxServiceClient
	adminv1.MappingServiceClient
	adminv1.SettingsServiceClient
	adminv1.PactServiceClient
	adminv1.PersonServiceClient
	adminv1.RecordServiceClient
	adminv1.SetupServiceClient
	adminv1.UndoServiceClient
	adminv1.ScanServiceClient
}

// NewClient returns the API of the agent that listens on the socket at path.
func NewClient(path string) *API { return Bind(adminrpc.NewClient(path, process)) }

// Bind returns the API of the agent that c calls.
func Bind(c *adminrpc.Client) *API {
	// These two calls take a step for every few records, and continue when their caller gives up.
	timeout := adminrpc.WithTimeout(callTimeout, adminv1.InboxServiceResolveInboxItemProcedure, adminv1.UndoServiceUndoEditsProcedure)
	return &API{
		ActivityServiceClient: adminrpc.Bind(c, adminv1.NewActivityServiceClient, timeout),
		AgentServiceClient:    adminrpc.Bind(c, adminv1.NewAgentServiceClient, timeout),
		AuditServiceClient:    adminrpc.Bind(c, adminv1.NewAuditServiceClient, timeout),
		BindingServiceClient:  adminrpc.Bind(c, adminv1.NewBindingServiceClient, timeout),
		ConfigServiceClient:   adminrpc.Bind(c, adminv1.NewConfigServiceClient, timeout),
		ConflictServiceClient: adminrpc.Bind(c, adminv1.NewConflictServiceClient, timeout),
		ConsoleServiceClient:  adminrpc.Bind(c, adminv1.NewConsoleServiceClient, timeout),
		ErasureServiceClient:  adminrpc.Bind(c, adminv1.NewErasureServiceClient, timeout),
		HistoryServiceClient:  adminrpc.Bind(c, adminv1.NewHistoryServiceClient, timeout),
		HoldServiceClient:     adminrpc.Bind(c, adminv1.NewHoldServiceClient, timeout),
		InboxServiceClient:    adminrpc.Bind(c, adminv1.NewInboxServiceClient, timeout),
		MappingServiceClient:  adminrpc.Bind(c, adminv1.NewMappingServiceClient, timeout),
		SettingsServiceClient: adminrpc.Bind(c, adminv1.NewSettingsServiceClient),
		PactServiceClient:     adminrpc.Bind(c, adminv1.NewPactServiceClient, timeout),
		PersonServiceClient:   adminrpc.Bind(c, adminv1.NewPersonServiceClient),
		RecordServiceClient:   adminrpc.Bind(c, adminv1.NewRecordServiceClient),
		SetupServiceClient:    adminrpc.Bind(c, adminv1.NewSetupServiceClient),
		UndoServiceClient:     adminrpc.Bind(c, adminv1.NewUndoServiceClient, timeout),
		ScanServiceClient:     adminrpc.Bind(c, adminv1.NewScanServiceClient),
	}
}

// Handler serves api with the Connect protocol, except for PactService, which package
// agent/pacts serves for as long as the process runs.
func Handler(api *API) http.Handler {
	mux, options, large := adminrpc.NewMux(), adminrpc.HandlerOptions(), connect.WithReadMaxBytes(maxLargeRequestBytes)
	mux.Handle(adminv1.NewActivityServiceHandler(api, options))
	mux.Handle(adminv1.NewAgentServiceHandler(api, options))
	mux.Handle(adminv1.NewAuditServiceHandler(api, options))
	mux.Handle(adminv1.NewBindingServiceHandler(api, options, large))
	mux.Handle(adminv1.NewConfigServiceHandler(api, options))
	mux.Handle(adminv1.NewConflictServiceHandler(api, options))
	mux.Handle(adminv1.NewErasureServiceHandler(api, options))
	mux.Handle(adminv1.NewHistoryServiceHandler(api, options))
	mux.Handle(adminv1.NewHoldServiceHandler(api, options))
	mux.Handle(adminrpc.NoTimeout(adminv1.NewInboxServiceHandler(api, options)))
	mux.Handle(adminv1.NewMappingServiceHandler(api, options, large))
	mux.Handle(adminrpc.NoTimeout(adminv1.NewRecordServiceHandler(api, options, large)))
	mux.Handle(adminrpc.NoTimeout(adminv1.NewPersonServiceHandler(api, options)))
	mux.Handle(adminrpc.NoTimeout(adminv1.NewUndoServiceHandler(api, options)))
	mux.Handle(adminrpc.NoTimeout(adminv1.NewScanServiceHandler(api, options)))
	return mux
}

// DiskFullHandler serves the API of an agent whose disk is full. It answers
// GetAgentStatus, and fails all other calls with the status's first problem.
func DiskFullHandler(status func() *adminv1.AgentStatus) http.Handler {
	const procedure = adminv1.AgentServiceGetAgentStatusProcedure
	mux := http.NewServeMux()
	mux.Handle(procedure, connect.NewUnaryHandlerSimple(procedure, func(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
		return &adminv1.GetAgentStatusResponse{Status: status()}, nil
	}, adminrpc.HandlerOptions()))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		// A client that is still sending would get a broken pipe in place of the error.
		_, _ = io.Copy(io.Discard, r.Body)
		adminrpc.WriteError(w, r, DiskFullError(status()))
	})
	return mux
}

// DiskFullError returns the error for a call to an agent that has the given status because its disk is full.
func DiskFullError(status *adminv1.AgentStatus) error {
	p := status.Problems[0]
	return adminrpc.Unavailablef(CodeDiskFull, "%s", p.Message).WithHint("%s", p.Remedy)
}

// Listen creates an agent's admin socket at path, for adminrpc.Serve.
func Listen(path string) (net.Listener, error) { return adminrpc.Listen(path, process) }

// Serve serves handler on the socket at path until ctx ends.
func Serve(ctx context.Context, path string, handler http.Handler) error {
	listener, err := Listen(path)
	if err != nil {
		return err
	}
	return adminrpc.Serve(ctx, listener, handler)
}

// Status returns the agent's status.
func (a *API) Status(ctx context.Context) (*adminv1.AgentStatus, error) {
	resp, err := a.GetAgentStatus(ctx, &adminv1.GetAgentStatusRequest{})
	return resp.GetStatus(), err
}

// ProposeChange calls Propose. A proposal with problems comes together with an error that describes the first.
func (a *API) ProposeChange(ctx context.Context, change *adminv1.SyncChange) (*adminv1.Proposal, error) {
	resp, err := a.Propose(ctx, &adminv1.ProposeRequest{Change: change})
	return resp.GetProposal(), cmp.Or(err, refusal(resp.GetProposal()))
}

// ApplyChange is like ProposeChange for Apply.
func (a *API) ApplyChange(ctx context.Context, change *adminv1.SyncChange) (*adminv1.Proposal, error) {
	resp, err := a.Apply(ctx, &adminv1.ApplyRequest{Change: change})
	return resp.GetProposal(), cmp.Or(err, refusal(resp.GetProposal()))
}

func refusal(proposal *adminv1.Proposal) error {
	if len(proposal.GetProblems()) == 0 {
		return nil
	}
	p := proposal.Problems[0]
	return adminrpc.Errorf(adminrpc.Invalid, cmp.Or(p.Code, adminrpc.CodeInvalid), "%s", strings.TrimPrefix(p.Subject+": "+p.Message, ": ")).WithHint("%s", p.Remedy)
}

// AddValue returns the change that maps a value without a mapping, which is a local one if outgoing is set.
func AddValue(system, field string, outgoing bool, value, target string) *adminv1.SyncChange {
	e := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ADD_RECEIVED, Field: field, Key: value, Value: target}
	if outgoing {
		e.Kind = adminv1.DraftEdit_KIND_ADD_SENT
	}
	return &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{System: system, Edits: []*adminv1.DraftEdit{e}}}}
}

// CancelScans cancels those of scans that still run, also after ctx has ended.
func (a *API) CancelScans(ctx context.Context, scans ...*adminv1.Scan) {
	for _, s := range scans {
		_, _ = a.SetScanState(context.WithoutCancel(ctx), &adminv1.SetScanStateRequest{Id: s.Id, State: adminv1.Scan_STATE_CANCELED}) // it may have ended
	}
}

// Poll makes the agent poll every system now.
func (a *API) Poll(ctx context.Context) error {
	_, err := a.PollSystems(ctx, &adminv1.PollSystemsRequest{})
	return err
}

// Holds returns all holds that match filter, which may be nil.
func (a *API) Holds(ctx context.Context, filter *adminv1.HoldFilter) ([]*adminv1.Hold, error) {
	return adminrpc.ListAll(ctx, a.ListHolds, &adminv1.ListHoldsRequest{Filter: filter}, (*adminv1.ListHoldsResponse).GetHolds)
}

// AuditEvents returns all audit events that match req.
func (a *API) AuditEvents(ctx context.Context, req *adminv1.ListAuditEventsRequest) ([]*adminv1.AuditEvent, error) {
	return adminrpc.ListAll(ctx, a.ListAuditEvents, req, (*adminv1.ListAuditEventsResponse).GetEvents)
}

// Conflicts returns all conflicts that match req.
func (a *API) Conflicts(ctx context.Context, req *adminv1.ListConflictsRequest) ([]*adminv1.Conflict, error) {
	return adminrpc.ListAll(ctx, a.ListConflicts, req, (*adminv1.ListConflictsResponse).GetConflicts)
}

// Scans returns the scans that req selects.
func (a *API) Scans(ctx context.Context, req *adminv1.ListScansRequest) ([]*adminv1.Scan, error) {
	return adminrpc.ListAll(ctx, a.ListScans, req, (*adminv1.ListScansResponse).GetScans)
}

// Scan returns the scan with an ID.
func (a *API) Scan(ctx context.Context, id string) (*adminv1.Scan, error) {
	all, err := a.Scans(ctx, &adminv1.ListScansRequest{Id: id})
	if err == nil && (id == "" || len(all) == 0) {
		err = adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no scan %q", id)
	}
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// Jobs returns the latest job of every system.
func (a *API) Jobs(ctx context.Context) ([]*adminv1.Scan, error) {
	return a.Scans(ctx, &adminv1.ListScansRequest{Kind: adminv1.Scan_KIND_BACKFILL})
}

// Verifications returns the latest verification of each system that name selects; see adminv1.ListScansRequest.
func (a *API) Verifications(ctx context.Context, name string) ([]*adminv1.Scan, error) {
	return a.Scans(ctx, &adminv1.ListScansRequest{Kind: adminv1.Scan_KIND_VERIFY, Name: name})
}

// Bindings returns all stored versions of all bindings.
func (a *API) Bindings(ctx context.Context) ([]*adminv1.BindingVersion, error) {
	return adminrpc.ListAll(ctx, a.ListBindings, &adminv1.ListBindingsRequest{}, (*adminv1.ListBindingsResponse).GetVersions)
}

// Pacts returns all pacts, without their histories.
func (a *API) Pacts(ctx context.Context) ([]*adminv1.PactInfo, error) {
	return adminrpc.ListAll(ctx, a.ListPacts, &adminv1.ListPactsRequest{}, (*adminv1.ListPactsResponse).GetPacts)
}

// Self returns the name and the fingerprint of the agent.
func (a *API) Self(ctx context.Context) (*adminv1.PactAgent, error) {
	resp, err := a.ListPacts(ctx, &adminv1.ListPactsRequest{PageSize: 1})
	return resp.GetSelf(), err
}

// PactsWithHistories is like Pacts, but includes the histories. It makes one call for each pact.
func (a *API) PactsWithHistories(ctx context.Context) ([]*adminv1.PactInfo, error) {
	pacts, err := a.Pacts(ctx)
	if err != nil {
		return nil, err
	}
	for i, p := range pacts {
		resp, err := a.GetPact(ctx, &adminv1.GetPactRequest{Pact: p.Name})
		if err != nil {
			return nil, err
		}
		pacts[i] = resp.Pact
	}
	return pacts, nil
}

// Undos returns all completed undos.
func (a *API) Undos(ctx context.Context) ([]*adminv1.Undo, error) {
	return adminrpc.ListAll(ctx, a.ListUndos, &adminv1.ListUndosRequest{}, (*adminv1.ListUndosResponse).GetUndos)
}

// IsOpenScan reports whether a scan, such as a load or a verification, is running or paused.
func IsOpenScan(s *adminv1.Scan) bool {
	return s.State == adminv1.Scan_STATE_RUNNING || s.State == adminv1.Scan_STATE_PAUSED
}
