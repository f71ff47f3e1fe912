package service

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxAmbiguousWrites limits SystemStatus.AmbiguousWrites.
const maxAmbiguousWrites = 20

// StatusService implements adminv1.AgentServiceHandler and adminv1.ActivityServiceHandler. Fields are
// required unless noted.
type StatusService struct {
	*Env
	Software   string
	ConfigFile string // may be empty
	Webhooks   *webhook.Service
	Summaries  *Summaries
	Activity   *health.Activity
	// CertificateExpiry is spec.Config.FirstExpiry.
	CertificateExpiry func() (agent, root time.Time, lifetime time.Duration)
	Connections       []ConnectionState
	ResumedAll        func() // see spec.Hooks
	// Reports returns health.Facts.Reports.
	Reports    func() []*adminv1.Problem
	Health     *health.Tracker
	Dismissals *health.Dismissals
	// EarlierSteps counts the steps of the engines that this process ran before Engine.
	EarlierSteps uint64

	holds holdSummary
	loads loadWatch
}

// ConnectionState is the runtime state of an account that at least one system uses.
type ConnectionState struct {
	Name  string
	Gate  *systemio.AuthGate
	Quota connectors.QuotaReporter // may be nil
	// KeptLog points to nil unless the connection's database keeps its log for it.
	KeptLog *atomic.Pointer[adminv1.KeptLog]
}

// GetAgentStatus returns the state of the agent.
func (s *StatusService) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	status, err := s.Status()
	return &adminv1.GetAgentStatusResponse{Status: status}, err
}

// Status returns the state of the agent.
func (s *StatusService) Status() (*adminv1.AgentStatus, error) {
	reports := s.Reports()
	status := &adminv1.AgentStatus{
		Site: string(s.Site), Agent: string(s.Agent), Software: s.Software, ConfigFile: s.ConfigFile,
		Hub: s.Hubs[0].status(),
	}
	status.FurtherHubs = lists.Map(s.Hubs[1:], (*Hub).status)
	agent, root, _ := s.CertificateExpiry()
	status.CertificateExpires, status.RootExpires = optionalTime(agent), optionalTime(root)
	steps, _ := s.Engine.Progress()
	status.Steps = s.EarlierSteps + steps
	status.Connections = lists.Map(s.Connections, s.connectionStatus)
	return status, s.Store.View(func(tx store.Tx) (err error) {
		if status.Incarnation, err = txn.Incarnation(tx); err != nil {
			return err
		}
		for _, p := range s.Pacts {
			hub := s.Hubs.Of(p.Name)
			one, err := s.pactStatus(tx, p, hub.Uplink.Status().Pacts[p.Name])
			if err != nil {
				return err
			}
			one.Hub = hub.Name
			status.Pacts = append(status.Pacts, one)
		}
		for _, system := range s.Systems {
			one, err := s.systemStatus(tx, system)
			if err != nil {
				return err
			}
			alerting, err := waits.CountAlerting(tx, one.System)
			if err != nil {
				return err
			}
			one.Holds = uint32(alerting)
			status.Systems = append(status.Systems, one)
		}
		if status.StoppedSystems, err = countStopped(tx, s.Stopped); err != nil {
			return err
		}
		if err := s.addFirstLoads(tx, status); err != nil {
			return err
		}
		if status.HoldsByCode, err = waits.CountAlertingByCode(tx); err != nil {
			return err
		}
		for _, n := range status.HoldsByCode {
			status.Holds += n
		}
		facts, err := s.facts(tx, status)
		if err != nil {
			return err
		}
		for _, h := range facts.Holds {
			if system := lists.FindBy(status.Systems, (*adminv1.SystemStatus).GetSystem, h.System); system != nil {
				system.Delayed += uint32(h.Pending)
			}
		}
		facts.Reports = append(reports, facts.Reports...)
		s.Health.Decide(facts)
		return nil
	})
}

func (h *Hub) status() *adminv1.UplinkStatus {
	up := h.Uplink.Status()
	status := &adminv1.UplinkStatus{
		Name: h.Name, Connected: up.Connected, Address: up.Address, Path: up.Path, Id: up.Hub, Error: up.Problem,
		LastContact: Time(1000 * h.Uplink.LastContactUnix()), Revoked: up.Revoked, Connecting: up.Connecting,
	}
	if up.Epoch != 0 {
		status.Epoch = up.Epoch.String()
	}
	return status
}

func (s *StatusService) connectionStatus(c ConnectionState) *adminv1.ConnectionStatus {
	status := &adminv1.ConnectionStatus{Connection: c.Name, Webhooks: s.Webhooks.Status(c.Name), KeptLog: c.KeptLog.Load()}
	if f := c.Gate.Failure(); f != nil {
		status.AuthFailure = &adminv1.CallFailure{At: timestamppb.New(f.Since), Code: admin.CodeAuthFailed, Message: describeAuthFailure(f)}
		if f.OtherTenant {
			status.AuthFailure.Code, status.AuthFailure.Message = admin.CodeOtherTenant, f.Message
		}
	}
	if c.Quota != nil {
		if q, known := c.Quota.Quota(); known {
			status.Quota = &adminv1.ConnectionQuota{Limit: q.Limit, Remaining: q.Remaining, ResetAt: Time(1000 * q.ResetUnix)}
		}
	}
	return status
}

func (s *StatusService) pactStatus(tx store.Tx, p *pact.Pact, up uplink.PactStatus) (*adminv1.PactStatus, error) {
	state, err := outbox.GetState(tx, p.Name)
	if err != nil {
		return nil, err
	}
	open, err := localfeed.CountConflicts(tx, p.Name)
	if err != nil {
		return nil, err
	}
	reseed, err := feed.ReseedStatusOf(tx, p.Name)
	if err != nil {
		return nil, err
	}
	pendingAttestations, err := reports.CountPending(tx, s.Engine.Core(), p)
	if err != nil {
		return nil, err
	}
	oldest, err := outbox.Unacked(tx, p.Name, 0, pendingAttestations+1)
	if err != nil {
		return nil, err
	}
	oldest = slices.DeleteFunc(oldest, func(e outbox.Entry) bool { return e.Op.Key.IsAttestation() })
	var waited time.Duration
	if len(oldest) > 0 { // the time of the edit would mislead: a backfill sends edits that are years old
		waited = max(s.Now().Sub(time.UnixMilli(oldest[0].SinceMillis)), 0)
	}
	announced, err := s.partnerPauses(tx, p)
	if err != nil {
		return nil, err
	}
	status := &adminv1.PactStatus{
		Pact: string(p.Name), Version: p.Version, Refused: up.Refused, Cursor: uint64(up.Cursor), Head: uint64(up.Head),
		Outbox: uint32(state.Len) - uint32(pendingAttestations), Lag: durationpb.New(waited), Conflicts: uint32(open), PartnerPauses: announced, Partners: s.partners(p.Name),
		Reseeding: reseed.Open, ReseedAccepted: uint32(reseed.Accepted), ReseedRefused: uint32(reseed.Refused), ReseedRemaining: uint32(reseed.Remaining),
		SiteLimitBytes: up.SiteLimit,
	}
	if status.Storage, err = s.memberStorage(tx, p, &up); err != nil {
		return nil, err
	}
	return status, s.addAttestations(tx, p, status)
}

func (s *StatusService) systemStatus(tx store.Tx, system *System) (*adminv1.SystemStatus, error) {
	counts, err := core.StatusOf(tx, system.Name)
	if err != nil {
		return nil, err
	}
	if counts.CheckingRestore || counts.CheckingMigration { // the check also waits for a listing and for the search for absent rows
		counts.Reads++
	}
	status := &adminv1.SystemStatus{
		Table: system.Capabilities().Table, CheckingRestore: counts.CheckingRestore, CheckingMigration: counts.CheckingMigration,
		System: system.Name, Connection: system.Connection, Pact: string(system.Pact.Name), LastPoll: Time(1000 * system.Poller.ListedUnix()),
		Sent: system.Sent.Load(), Written: system.Written.Load(), Linked: uint32(counts.Linked), Detached: uint32(counts.Detached),
		PendingReads: uint32(counts.Reads - counts.Missing), PendingWrites: uint32(counts.Intents), InDoubt: uint32(counts.InDoubt),
		PendingAttachments: uint32(counts.Files), PendingNotes: uint32(system.Notes.Pending()), RecordType: string(system.Pact.Record),
		Up: system.Reach.Up(), LastWrite: Time(system.LastWriteMillis.Load()),
	}
	if f := system.Failures.Last(); f != nil {
		status.LastFailure = &adminv1.CallFailure{At: timestamppb.New(f.At), Code: "system." + string(f.Fault.Class), Message: f.Fault.Message}
	}
	status.WritesFailing = system.Streak.Failure() != nil
	b := system.Binding
	sent, received := binding.Directions(b)
	status.SentFields, status.ReceivedFields = uint32(len(sent)), uint32(len(received))
	if warnings := system.Warnings.Load(); warnings != nil {
		status.Warnings = *warnings
	}
	if o, ok := system.Object.(interface{ ListingWarning() string }); ok && o.ListingWarning() != "" {
		status.Warnings = append(slices.Clip(status.Warnings), o.ListingWarning())
	}
	for _, name := range system.Poller.MissingFields() {
		// The poller also selects fields that the binding only sets on a create or delete.
		if slices.ContainsFunc(b.Fields(), func(f crdt.Field) bool { return slices.Contains(b.Locals(f), name) }) {
			status.MissingFields = append(status.MissingFields, name)
		}
	}
	writes, err := intents.WaitingWrites(tx, s.Engine.Core(), system.Name)
	if err != nil {
		return nil, err
	}
	for _, w := range writes[:min(len(writes), maxAmbiguousWrites)] {
		status.AmbiguousWrites = append(status.AmbiguousWrites, &adminv1.AmbiguousWrite{
			Record: w.Record.String(), Key: string(w.Key), Collection: string(w.Collection), RetryAt: Time(w.RetryMillis),
		})
	}
	for _, kind := range model.BrakeKinds() {
		braking, err := waits.IsBraking(tx, system.Name, kind)
		if err != nil {
			return nil, err
		}
		if !braking {
			continue
		}
		status.ActiveBrakes = append(status.ActiveBrakes, string(kind))
		if guard, err := waits.GuardStateOf(tx, system.Name, kind); err != nil {
			return nil, err
		} else if guard != waits.NoGuard {
			status.Guards = append(status.Guards, string(kind))
		}
	}
	if status.Pause, err = s.pauseOf(tx, system); err != nil {
		return nil, err
	}
	if status.Pause == nil {
		status.PendingAge = durationpb.New(system.Lag.Age())
	}
	status.Job, err = jobProgress(tx, system.Name, status.Pause != nil)
	return status, err
}

// jobProgress summarizes the newest job of a system. It returns nil if there was none.
func jobProgress(tx store.Tx, system string, paused bool) (*adminv1.JobProgress, error) {
	job, ok, err := scan.Get(tx, system, model.JobSlot)
	if err != nil || !ok {
		return nil, err
	}
	progress := &adminv1.JobProgress{Running: job.State == model.ScanRunning && !paused, Listed: max(job.Total, job.Count().Done()), Done: job.Count().Done()}
	if job.Open() {
		progress.Waiting = progress.Listed - progress.Done
	}
	return progress, nil
}

// PollSystems retries rejected credentials and polls every system now.
func (s *StatusService) PollSystems(ctx context.Context, _ *adminv1.PollSystemsRequest) (*adminv1.PollSystemsResponse, error) {
	s.Audit(ctx, "poll requested", "")
	for _, c := range s.Connections {
		c.Gate.ProbeNow()
	}
	for _, system := range s.Systems {
		system.Poller.PollNow()
	}
	return &adminv1.PollSystemsResponse{}, nil
}
