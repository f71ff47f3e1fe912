package service

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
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

// startVerifications starts a verification in every selected system, or in none.
func (s *ScanService) startVerifications(ctx context.Context, req *adminv1.StartScanRequest) ([]*adminv1.Scan, error) {
	if req.Sample > 0 && req.Since != nil {
		return nil, adminrpc.Invalidf("sample and since exclude each other")
	}
	for _, system := range s.Stopped {
		if req.Name == "" || req.Name == system.System || req.Name == system.Pact {
			return nil, adminrpc.Unavailablef("verify.system_stopped", "cannot verify %s, because the system is not running", system.System).
				WithHint("name another system, or see why").WithCommand("entente status")
		}
	}
	systems, err := s.systemsNamed(req.Name)
	if err != nil {
		return nil, err
	}
	accept, err := s.resolveAcknowledged(req.Acknowledge, systems)
	if err != nil {
		return nil, err
	}
	unaccept, err := s.resolveAcknowledged(req.Unacknowledge, systems)
	if err != nil {
		return nil, err
	}
	if err := s.checkCanStart(ctx, req, systems); err != nil {
		return nil, err
	}
	for _, system := range systems {
		command := event.StartScanCommand{System: system.Name, Sample: uint64(req.Sample), Accept: accept[system], Unaccept: unaccept[system]}
		if err := s.start(ctx, req, command); err != nil {
			return nil, err
		}
		if len(unaccept[system]) > 0 {
			s.Audit(ctx, "acknowledgment undone", "", "system", system.Name, "names", strings.Join(req.Unacknowledge, ", "))
		}
		if len(accept[system]) > 0 {
			s.Audit(ctx, "limitation acknowledged", "", "system", system.Name, "names", strings.Join(req.Acknowledge, ", "))
		}
		if !s.isWriteOnly(system) {
			s.Audit(ctx, "verification started", "", "system", system.Name)
		}
	}
	all, err := s.verificationsOf(systems)
	return append(all, s.Uncompared(ctx, req.Name)...), err
}

func (s *ScanService) isWriteOnly(system *System) bool {
	return s.Engine.Core().Systems[system.Name].WriteOnly
}

// resolveAcknowledged returns event.StartScanCommand.Accept or Unaccept for each system.
func (s *ScanService) resolveAcknowledged(names []string, systems []*System) (map[*System][]crdt.Field, error) {
	accept := map[*System][]crdt.Field{}
	for _, name := range names {
		found := false
		for _, system := range systems {
			if _, isField := system.Pact.Field(crdt.Field(name)); isField {
				accept[system], found = append(accept[system], crdt.Field(name)), true
			}
		}
		if !found {
			return nil, adminrpc.NotFoundf(CodeUnknownName, "%q is not a field of the selected systems", name).
				WithHint("check the name").WithCommand("entente verify --last")
		}
	}
	return accept, nil
}

func (s *ScanService) checkCanStart(ctx context.Context, req *adminv1.StartScanRequest, systems []*System) error {
	ctx, cancel := context.WithTimeout(ctx, reconnectWait)
	defer cancel()
	for _, system := range systems {
		for !s.Hubs.IsConnected(system.Pact.Name) {
			if retry.Sleep(ctx, 50*time.Millisecond) {
				continue
			}
			return adminrpc.Unavailablef("agent.hub_unreachable",
				"cannot verify %s: Entente is not connected to the hub, so it may lack the latest changes of sync %s", system.Name, system.Pact.Name).
				WithHint("try again when it is connected").WithCommand("entente status")
		}
	}
	all, err := s.verificationsOf(systems)
	if err != nil {
		return err
	}
	for _, v := range all { // a relative time differs at each call, so any earlier one will do
		covers := v.Sample == req.Sample && (v.Since == nil) == (req.Since == nil) && Millis(v.Since) <= Millis(req.Since)
		if admin.IsOpenScan(v) && !covers {
			return adminrpc.Refusedf("verify.running", "a verification of other records of %s is running", v.System).
				WithHint("wait for it, or cancel it").WithCommand("entente verify %[1]s --last, or entente verify %[1]s --cancel", v.System)
		}
	}
	return nil
}

// listVerifications returns the latest verification of each system that name has selected, or nothing if none has had one.
func (s *ScanService) listVerifications(ctx context.Context, name string, systems []*System) ([]*adminv1.Scan, error) {
	all, err := s.verificationsOf(systems)
	if err != nil {
		return nil, err
	}
	for _, system := range s.Stopped {
		if name == "" || name == system.Pact {
			all = append(all, s.describeSkipped(system.System, system.Pact, "system "+system.System+", which does not run"))
		}
	}
	if !slices.ContainsFunc(all, func(v *adminv1.Scan) bool { return v.State != adminv1.Scan_STATE_SKIPPED }) {
		all = nil // there has been none
	} else if s.System(name) == nil && !slices.ContainsFunc(all, admin.IsOpenScan) { // clients poll while one runs
		all = append(all, s.Uncompared(ctx, name)...)
	}
	return all, nil
}

func (s *ScanService) verificationsOf(systems []*System) ([]*adminv1.Scan, error) {
	return Read(s.Env, func(tx store.Tx) (all []*adminv1.Scan, err error) {
		for _, system := range systems {
			v, err := s.describeScan(tx, system, model.VerifySlot)
			if err != nil {
				return nil, err
			}
			switch pact := string(system.Pact.Name); {
			case s.isWriteOnly(system):
				skipped := s.describeSkipped(system.Name, pact)
				skipped.LeftOut = []string{s.Engine.Core().Systems[system.Name].Title + " (it cannot be read back)"}
				all = append(all, skipped)
			case v == nil:
				all = append(all, s.describeSkipped(system.Name, pact, "system "+system.Name+", which has had no check yet"))
			default:
				all = append(all, v)
			}
		}
		return all, nil
	})
}

func (s *ScanService) describeSkipped(system, pact string, uncompared ...string) *adminv1.Scan {
	return &adminv1.Scan{Site: string(s.Site), System: system, Pact: pact, Kind: adminv1.Scan_KIND_VERIFY, State: adminv1.Scan_STATE_SKIPPED, Uncompared: uncompared}
}

// describeVerification adds the progress of a verification to v.
func (e *Env) describeVerification(tx store.Tx, system *System, from scan.Scan, v *adminv1.Scan) error {
	c := from.Checked()
	v.Equal, v.Intended, v.UnderWay, v.Unreadable, v.Differing = uint32(c.Equal), uint32(c.Intended), uint32(c.UnderWay), uint32(c.Unreadable), uint32(c.Differing)
	v.Unshared, v.Unsettled, v.Repaired, v.Confirming = uint32(from.Unshared), uint32(from.Unsettled), from.Repaired, from.CurrentPhase() >= scan.Reopening
	v.Done = uint32(c.Checked() + from.Unsettled)
	v.RecordType, v.Noun = string(system.Pact.Record), NounOf(system.Pact)
	v.Side = slices.Min(append([]string{system.Name}, e.Engine.Core().Systems[system.Name].Peers...))
	if v.Total = v.Done; !from.Open() || v.Confirming {
		return nil
	}
	linked, inactive, err := shadow.Count(tx, system.Name)
	expected := uint32(linked - inactive)
	v.Total = max(v.Done, min(expected, cmp.Or(v.Sample, expected)))
	return err
}

// ListDifferingRecords returns a page of the findings of a finished verification.
func (s *ScanService) ListDifferingRecords(_ context.Context, req *adminv1.ListDifferingRecordsRequest) (*adminv1.ListDifferingRecordsResponse, error) {
	size, after, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	findings := verified.Findings{System: req.System, Slot: string(model.VerifySlot)}
	return Read(s.Env, func(tx store.Tx) (*adminv1.ListDifferingRecordsResponse, error) {
		status, ok, err := scan.Get(tx, req.System, model.VerifySlot)
		if err != nil {
			return nil, err
		}
		if !ok || status.Open() || status.StartedMillis != Millis(req.Started) {
			return nil, adminrpc.Refusedf("verify.replaced", "another verification of %s has started since", req.System).
				WithCommand("entente verify %s --last", req.System)
		}
		resp, differences := &adminv1.ListDifferingRecordsResponse{}, 0
		if status.State != model.ScanDone { // it may not have removed the findings of the one before
			return resp, nil
		}
		err = findings.Each(tx, []byte(after), func(subject verified.Subject, found verified.Finding) error {
			if found.Outcome == verified.Unsettled || found.Outcome <= verified.Intended && !req.Intended {
				return nil
			}
			resp.Records = append(resp.Records, describeFinding(s.System(req.System), subject, &found, req.Intended))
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
func (s *ScanService) RepairVerification(ctx context.Context, req *adminv1.RepairVerificationRequest) (*adminv1.RepairVerificationResponse, error) {
	system := s.System(req.System)
	if system == nil {
		return nil, UnknownName("system", req.System)
	}
	err := s.scanCommand(system.Name, func(now int64) event.Event {
		return event.RepairCommand{NowMillis: now, System: system.Name, StartedMillis: Millis(req.Started)}
	})
	if err != nil {
		return nil, err
	}
	s.Audit(ctx, "repair started", "", "system", system.Name)
	all, err := s.verificationsOf([]*System{system})
	if err != nil {
		return nil, err
	}
	return &adminv1.RepairVerificationResponse{Scan: all[0]}, nil // the core refuses the command if there is none
}
