package service

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// maxPageDifferences ends a page of records early, so that it fits into a response.
const maxPageDifferences = 2000

// reconnectWait is how long a verification waits for the hub. Every change of a sync starts a new session.
const reconnectWait = 5 * time.Second

// VerifyService implements adminv1.VerifyServiceHandler.
type VerifyService struct {
	env        *Env
	connected  func(crdt.Pact) bool
	stopped    []*adminv1.SystemStatus
	uncompared Uncompared
}

// Uncompared returns skipped verifications for the tables and columns of databases that are not synced.
type Uncompared func(ctx context.Context, name string) []*adminv1.Verification

// NewVerifyService returns the service. connected reports whether the hub of a pact is connected. stopped lists the systems that
// are configured but do not run.
func NewVerifyService(env *Env, connected func(crdt.Pact) bool, stopped []*adminv1.SystemStatus, uncompared Uncompared) *VerifyService {
	return &VerifyService{env, connected, stopped, uncompared}
}

func (s *VerifyService) selectSystems(name string) ([]*System, error) {
	systems := s.env.SystemsNamed(name)
	if len(systems) == 0 && name != "" {
		return nil, adminrpc.Errorf(adminrpc.NotFound, CodeUnknownName, "the agent has no system or pact %q", name).WithHint("use a name from: entente status")
	}
	return systems, nil
}

// StartVerification starts a verification in every selected system, or in none.
func (s *VerifyService) StartVerification(ctx context.Context, req *adminv1.StartVerificationRequest) (*adminv1.StartVerificationResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	if req.Sample > 0 && req.Since != nil {
		return nil, adminrpc.Invalidf("sample and since exclude each other")
	}
	for _, system := range s.stopped {
		if req.Name == "" || req.Name == system.System || req.Name == system.Pact {
			return nil, adminrpc.Errorf(adminrpc.Unavailable, "verify.system_stopped", "cannot verify %s, because the system is not running", system.System).
				WithHint("see why with entente status, or name another system")
		}
	}
	systems, err := s.selectSystems(req.Name)
	if err != nil {
		return nil, err
	}
	accept, err := s.resolveAcknowledged(req.Acknowledge, systems)
	if err != nil {
		return nil, err
	}
	if err := s.checkCanStart(ctx, req, systems); err != nil {
		return nil, err
	}
	resp := &adminv1.StartVerificationResponse{}
	for _, system := range systems {
		err := s.command(func(now int64) event.Event {
			return event.StartScanCommand{
				NowMillis: now, System: system.Name, Kind: model.Verification, Sample: uint64(req.Sample), SinceMillis: Millis(req.Since), Accept: accept[system], By: Operator(ctx),
			}
		})
		if err != nil {
			return nil, err
		}
		if len(accept[system]) > 0 {
			s.env.Audit(ctx, "limitation acknowledged", "", "system", system.Name, "names", strings.Join(req.Acknowledge, ", "))
		}
		if s.isWriteOnly(system) {
			resp.WriteOnly = append(resp.WriteOnly, system.Name)
		} else {
			s.env.Audit(ctx, "verification started", "", "system", system.Name)
		}
	}
	resp.Verifications, err = s.describeAll(systems)
	resp.Verifications = append(resp.Verifications, s.uncompared(ctx, req.Name)...)
	return resp, err
}

func (s *VerifyService) isWriteOnly(system *System) bool {
	return s.env.Engine.Core().Systems[system.Name].WriteOnly
}

// resolveAcknowledged returns event.StartScanCommand.Accept for each system.
func (s *VerifyService) resolveAcknowledged(names []string, systems []*System) (map[*System][]crdt.Field, error) {
	accept := map[*System][]crdt.Field{}
	for _, name := range names {
		found := false
		for _, system := range systems {
			if _, isField := system.Pact.Field(crdt.Field(name)); isField {
				accept[system], found = append(accept[system], crdt.Field(name)), true
			}
			if name == system.Name && s.isWriteOnly(system) {
				accept[system], found = append(accept[system], ""), true
			}
		}
		if !found {
			return nil, adminrpc.Errorf(adminrpc.NotFound, CodeUnknownName, "%q is neither a field of the selected systems nor one that can only be written", name).
				WithHint("use a name from: entente verify --last")
		}
	}
	return accept, nil
}

func (s *VerifyService) checkCanStart(ctx context.Context, req *adminv1.StartVerificationRequest, systems []*System) error {
	ctx, cancel := context.WithTimeout(ctx, reconnectWait)
	defer cancel()
	for _, system := range systems {
		for !s.connected(system.Pact.Name) {
			if retry.Sleep(ctx, 50*time.Millisecond) {
				continue
			}
			return adminrpc.Errorf(adminrpc.Unavailable, "agent.hub_unreachable",
				"cannot verify %s: the agent is not connected to the hub, so it may lack the latest changes of pact %s", system.Name, system.Pact.Name).
				WithHint("entente status")
		}
	}
	all, err := s.describeAll(systems)
	if err != nil {
		return err
	}
	for _, v := range all { // a relative time differs at each call, so any earlier one will do
		covers := v.Sample == req.Sample && (v.Since == nil) == (req.Since == nil) && Millis(v.Since) <= Millis(req.Since)
		if isRunning(v) && !covers {
			return adminrpc.Errorf(adminrpc.Refused, "verify.running", "a verification of other records of %s is running", v.System).
				WithHint("wait for it with entente verify %[1]s --last, or run: entente verify %[1]s --cancel", v.System)
		}
	}
	return nil
}

func isRunning(v *adminv1.Verification) bool {
	return v.State == adminv1.Verification_STATE_READING || v.State == adminv1.Verification_STATE_CONFIRMING
}

// command sends a command, and returns a refusal as an error.
func (s *VerifyService) command(build func(nowMillis int64) event.Event) error {
	result, err := s.env.Command(build)
	if err == nil && result.Refusal.Code != "" {
		return RefusalError(result.Refusal, "run entente verify again")
	}
	return err
}

// ListVerifications returns the latest verification of each selected system, or nothing if none has had one.
func (s *VerifyService) ListVerifications(ctx context.Context, req *adminv1.ListVerificationsRequest) (*adminv1.ListVerificationsResponse, error) {
	systems, err := s.selectSystems(req.Name)
	if err != nil {
		return nil, err
	}
	all, err := s.describeAll(systems)
	if err != nil {
		return nil, err
	}
	for _, system := range s.stopped {
		if req.Name == "" || req.Name == system.Pact {
			all = append(all, s.describeSkipped(system.System, system.Pact, "system "+system.System+", which does not run"))
		}
	}
	if !slices.ContainsFunc(all, func(v *adminv1.Verification) bool { return v.State != adminv1.Verification_STATE_SKIPPED }) {
		all = nil // there has been none
	} else if s.env.System(req.Name) == nil && !slices.ContainsFunc(all, isRunning) { // clients poll while one runs
		all = append(all, s.uncompared(ctx, req.Name)...)
	}
	page, next, err := adminrpc.Paginate(req, all, (*adminv1.Verification).GetSystem)
	return &adminv1.ListVerificationsResponse{Verifications: page, NextPageToken: next}, err
}

func (s *VerifyService) describeAll(systems []*System) ([]*adminv1.Verification, error) {
	return Read(s.env, func(tx store.Tx) (all []*adminv1.Verification, err error) {
		for _, system := range systems {
			status, ok, err := scan.Get(tx, system.Name, model.VerifySlot)
			if err != nil {
				return nil, err
			}
			linked, inactive, err := shadow.Count(tx, system.Name)
			if err != nil {
				return nil, err
			}
			accepted, err := waits.IsLimitationAccepted(tx, system.Name, "")
			if err != nil {
				return nil, err
			}
			switch pact := string(system.Pact.Name); {
			case s.isWriteOnly(system) && accepted:
				all = append(all, s.describeSkipped(system.Name, pact))
			case s.isWriteOnly(system):
				all = append(all, s.describeSkipped(system.Name, pact, fmt.Sprintf("system %s, which can only be written (to acknowledge that, add --ack %[1]s)", system.Name)))
			case !ok:
				all = append(all, s.describeSkipped(system.Name, pact, "system "+system.Name+", which has had no check yet"))
			default:
				all = append(all, s.describe(system, status, uint32(linked-inactive)))
			}
		}
		return all, nil
	})
}

func (s *VerifyService) describeSkipped(system, pact string, uncompared ...string) *adminv1.Verification {
	return &adminv1.Verification{Site: string(s.env.Site), System: system, Pact: pact, State: adminv1.Verification_STATE_SKIPPED, Uncompared: uncompared}
}

func (s *VerifyService) describe(system *System, status scan.Scan, linked uint32) *adminv1.Verification {
	c := status.Checked()
	v := &adminv1.Verification{
		Site: string(s.env.Site), System: system.Name, Pact: string(system.Pact.Name), Started: Time(status.StartedMillis),
		Sample: uint32(status.Sample), Since: Time(status.SinceMillis), Done: uint32(c.Checked() + status.Unsettled),
		Equal: uint32(c.Equal), Intended: uint32(c.Intended), UnderWay: uint32(c.UnderWay), Unreadable: uint32(c.Unreadable), Differing: uint32(c.Differing),
		Unshared: uint32(status.Unshared), Unsettled: uint32(status.Unsettled), Repaired: status.Repaired,
		WaitCode: status.WaitCode, ErrorCode: status.ErrorCode, ErrorMessage: status.ErrorMessage,
	}
	if record := system.RecordKey(crdt.RecordID{}).Type; tables.IsCopy(system.Pact.ViewFor(record)) {
		v.CopyOf = string(record)
	}
	if v.Total = v.Done; v.WaitCode != "" {
		v.WaitUntil = Time(status.DueMillis)
	}
	switch {
	case status.State == model.ScanCanceled:
		v.State = adminv1.Verification_STATE_CANCELED
	case status.State == model.ScanFailed:
		v.State = adminv1.Verification_STATE_FAILED
	case status.State == model.ScanDone:
		v.State = adminv1.Verification_STATE_DONE
	case status.CurrentPhase() >= scan.Reopening:
		v.State = adminv1.Verification_STATE_CONFIRMING
	default:
		if v.Sample > 0 {
			linked = min(linked, v.Sample)
		}
		v.State, v.Total = adminv1.Verification_STATE_READING, max(v.Done, linked)
	}
	if !isRunning(v) {
		v.Finished = Time(status.FinishedMillis)
	}
	return v
}

// ListDifferingRecords returns a page of the findings of a finished verification.
func (s *VerifyService) ListDifferingRecords(_ context.Context, req *adminv1.ListDifferingRecordsRequest) (*adminv1.ListDifferingRecordsResponse, error) {
	size, after, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	findings := verified.Findings{System: req.System, Slot: string(model.VerifySlot)}
	return Read(s.env, func(tx store.Tx) (*adminv1.ListDifferingRecordsResponse, error) {
		status, ok, err := scan.Get(tx, req.System, model.VerifySlot)
		if err != nil {
			return nil, err
		}
		if !ok || status.Open() || status.StartedMillis != Millis(req.Started) {
			return nil, adminrpc.Errorf(adminrpc.Refused, "verify.replaced", "another verification of %s has started since", req.System).
				WithHint("entente verify %s --last", req.System)
		}
		resp, differences := &adminv1.ListDifferingRecordsResponse{}, 0
		if status.State != model.ScanDone { // it may not have removed the findings of the one before
			return resp, nil
		}
		err = findings.Each(tx, []byte(after), func(subject verified.Subject, found verified.Finding) error {
			if found.Outcome == verified.Unsettled || found.Outcome <= verified.Intended && !req.Intended {
				return nil
			}
			resp.Records = append(resp.Records, describeFinding(s.env.System(req.System), subject, &found, req.Intended))
			if differences += len(found.Differences); len(resp.Records) < size && differences < maxPageDifferences {
				return nil
			}
			resp.NextPageToken = adminrpc.PageToken(req, string(findings.Position(subject)))
			return store.ErrStop
		})
		return resp, err
	})
}

var outcomes = map[verified.Outcome]adminv1.RecordDifference_Outcome{
	verified.Equal:    adminv1.RecordDifference_OUTCOME_EQUAL,
	verified.Intended: adminv1.RecordDifference_OUTCOME_INTENDED, verified.UnderWay: adminv1.RecordDifference_OUTCOME_UNDER_WAY,
	verified.Unreadable: adminv1.RecordDifference_OUTCOME_UNREADABLE, verified.Differing: adminv1.RecordDifference_OUTCOME_DIFFERING,
}

// describeFinding converts a finding. system is nil if it no longer runs.
func describeFinding(system *System, subject verified.Subject, found *verified.Finding, intended bool) *adminv1.DifferingRecord {
	out := &adminv1.DifferingRecord{Key: string(subject.Key), Number: found.Number, Omitted: uint32(found.Omitted)}
	if !found.Record.IsZero() {
		out.Record = found.Record.String()
	}
	for _, d := range found.Differences {
		if d.Reason.Outcome() <= verified.Intended && !intended {
			continue
		}
		if system != nil && d.Field != "" { // the register of a set's element means nothing to users
			d.Field = system.Pact.FieldOf(system.RecordKey(found.Record).Sibling(d.Field))
		}
		out.Differences = append(out.Differences, &adminv1.RecordDifference{
			Outcome: outcomes[d.Reason.Outcome()], Kind: string(d.Kind), Field: string(d.Field), Entry: d.Entry,
			Reason: string(d.Reason), Code: d.Code, Message: d.Message, Outgoing: d.Outgoing,
		})
	}
	return out
}

// RepairVerification starts the repair of what a verification has found.
func (s *VerifyService) RepairVerification(ctx context.Context, req *adminv1.RepairVerificationRequest) (*adminv1.RepairVerificationResponse, error) {
	system := s.env.System(req.System)
	if system == nil {
		return nil, adminrpc.Errorf(adminrpc.NotFound, CodeUnknownName, "the agent has no system %q", req.System).WithHint("use a name from: entente status")
	}
	err := s.command(func(now int64) event.Event {
		return event.RepairCommand{NowMillis: now, System: system.Name, StartedMillis: Millis(req.Started)}
	})
	if err != nil {
		return nil, err
	}
	s.env.Audit(ctx, "repair started", "", "system", system.Name)
	all, err := s.describeAll([]*System{system})
	if err != nil {
		return nil, err
	}
	return &adminv1.RepairVerificationResponse{Verification: all[0]}, nil // the core refuses the command if there is none
}

// CancelVerification cancels the running verifications of the selected systems.
func (s *VerifyService) CancelVerification(ctx context.Context, req *adminv1.CancelVerificationRequest) (*adminv1.CancelVerificationResponse, error) {
	systems, err := s.selectSystems(req.Name)
	if err != nil {
		return nil, err
	}
	var canceled []*System
	for _, system := range systems {
		result, err := s.env.Command(func(now int64) event.Event {
			return event.SetScanStateCommand{NowMillis: now, System: system.Name, Slot: model.VerifySlot, State: model.ScanCanceled}
		})
		if err != nil {
			return nil, err
		}
		if result == (effect.CommandResult{}) { // otherwise none was running
			canceled = append(canceled, system)
			s.env.Audit(ctx, "verification canceled", "", "system", system.Name)
		}
	}
	all, err := s.describeAll(canceled)
	return &adminv1.CancelVerificationResponse{Verifications: all}, err
}
