package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	brakePrefix = "brake."
	allowAdvice = " For a regular job, you can also allow them from now on."
)

// addHolds lists one problem for each brake and each cause of holds, however many records it affects.
func (l *list) addHolds() {
	var restored, checked []*adminv1.SystemStatus
	for _, s := range l.Status.Systems {
		if s.CheckingRestore {
			checked = append(checked, s)
		}
		for _, kind := range s.ActiveBrakes {
			if kind == string(model.BrakeRestored) {
				restored = append(restored, s)
			} else {
				l.add(aboutSystem(s, l.brake(s, kind)))
			}
		}
	}
	if len(checked) > 0 { // the question follows when all its changes are known
		l.addRestoreCheck(checked)
	} else {
		l.addRestored(restored)
	}
	for _, h := range l.Holds {
		p := &adminv1.Problem{
			Code: h.Code, Severity: problem.Warning, Since: timestamppb.New(h.Since), Subject: h.System, Instance: h.Cause, Detail: h.Message,
			Command: admin.ShowItem(h.Cause),
		}
		system := lists.FindBy(l.Status.Systems, (*adminv1.SystemStatus).GetSystem, h.System) // nil if it does not run
		if system != nil {
			p.Pacts = []string{system.Pact}
		}
		switch {
		case strings.HasPrefix(h.Code, brakePrefix):
			continue
		case h.Alerting > 0 && h.Code == model.CodeErased:
			p.Count, p.Message = uint32(h.Alerting), admin.Count(h.Alerting, "erased record")+" still in the system"
			p.Remedy = "Delete each copy there, or skip it in the inbox if it must be kept."
		case h.Alerting > 0:
			p.Count, p.Message = uint32(h.Alerting), admin.Count(h.Alerting, "stopped change")
			p.Remedy = "These changes wait until you fix their cause. Everything else keeps syncing."
		case h.Pending > 0 && system != nil && l.isOverdue(l.waitOf(&h, system)):
			p.Count, p.Since, p.Detail = uint32(h.Pending), timestamppb.New(h.PendingSince), ""
			p.Message = fmt.Sprintf("system %s: %s waiting, the oldest for %s: %s",
				h.System, admin.Count(h.Pending, "change"), l.Now.Sub(h.PendingSince).Round(time.Minute), h.PendingMessage)
			p.Remedy = "Fix the cause, or acknowledge it in the inbox to go without these changes. Everything else keeps syncing."
			l.add(p)
			continue
		case h.Pending > 0 && h.Code == model.CodeRefWaiting:
			p.Severity, p.Count, p.Message = problem.Info, uint32(h.Pending), admin.Count(h.Pending, "record")+" waiting for a related record"
			p.Remedy, p.Command = "Each syncs after the record that it refers to.", nil
		default:
			continue
		}
		if p.Message = "system " + h.System + ": " + p.Message; h.Field != "" && !crdt.Field(h.Field).Reserved() {
			p.Message += " of field " + h.Field
		}
		if h.Code == model.CodeDenied || h.Code == "system."+string(connectors.ClassDenied) { // a missing permission is not about a value
			p.Message, p.Detail = p.Message+": "+p.Detail, ""
		}
		l.add(p)
	}
}

// waitOf returns the wait of the pending holds in h. Only those that wait for other records can be behind a load.
func (l *list) waitOf(h *Holds, s *adminv1.SystemStatus) wait {
	w := wait{since: h.PendingSince, system: s}
	switch h.Code {
	case model.CodeExisting: // the load is another site's
		w.behind = l.Systems[s.System].Linked
	case model.CodeRefWaiting, model.CodeReferenced, model.CodeMaybeMoved, model.CodeDeferred, model.CodeConflictMerge, model.CodeInvalid, model.CodeCreateRefused:
		w.behind = l.loadOf(s.Pact)
	}
	return w
}

func (l *list) brake(s *adminv1.SystemStatus, kind string) *adminv1.Problem {
	p := &adminv1.Problem{
		Code: brakePrefix + kind, Severity: problem.Warning, Command: admin.ShowItem(admin.BrakeItemID(model.BrakeKind(kind), s.System, s.Connection)),
		Remedy: "There were more than usual. They wait until you approve or reject them.",
	}
	for _, h := range l.Holds {
		if h.System == s.System && h.Code == p.Code && h.Alerting > 0 {
			p.Count, p.Since = p.Count+uint32(h.Alerting), timestamppb.New(h.Since)
		}
	}
	p.Message = fmt.Sprintf("%s are stopped (%d so far)", cmp.Or(admin.DescribeBrake(kind).Changes, "changes"), p.Count)
	if slices.Contains(s.Guards, kind) {
		p.Remedy = admin.DescribeBrake(kind).Statement + " These changes wait until you approve, reject or undo them." + allowAdvice
	}
	return p
}

// addRestoreCheck lists the tables that are being compared after their database went back in time, as one problem.
func (l *list) addRestoreCheck(systems []*adminv1.SystemStatus) {
	p := aboutSystem(systems[0], &adminv1.Problem{
		Code: brakePrefix + string(model.BrakeRestored), Severity: problem.Info, Instance: "comparing",
		Message: systems[0].Connection + " may have gone back in time, as after a failover, a restore or a reload; comparing " + admin.Count(len(systems), "table") + " with what was synced",
		Remedy:  "New writes keep syncing. Missed changes are written again, or you are asked about them, when the comparison has ended.",
	})
	for _, s := range systems {
		p.Pacts = lists.Add(p.Pacts, s.Pact)
	}
	l.add(p)
}

// addRestored lists the systems whose brake "restored" is engaged as one problem, because a restore affects all tables of a database.
func (l *list) addRestored(systems []*adminv1.SystemStatus) {
	if len(systems) == 0 {
		return
	}
	p := aboutSystem(systems[0], l.brake(systems[0], string(model.BrakeRestored)))
	var names []string
	for _, s := range systems {
		names, p.Pacts = append(names, s.System), lists.Add(p.Pacts, s.Pact)
	}
	p.Message = "records went back to an older state, as after a restore from a backup, in: " + strings.Join(names, ", ") + "; they wait for your decision"
	p.Remedy = "To bring them up to date from the partners, reject these changes. " +
		"To share their present state, so that the partners lose the newer changes too, approve them."
	if systems[0].Table {
		missed := 0
		for _, s := range systems {
			missed += int(l.brake(s, string(model.BrakeRestored)).Count)
		}
		p.Count = uint32(missed)
		p.Message = systems[0].Connection + " went back in time, and lacks " + admin.Count(missed, "synced change") + ", in: " + strings.Join(names, ", ")
		p.Remedy = "To write the missed changes again, reject the old state. To undo them on the other side too, approve it. " +
			"Either way, what was written afterward keeps syncing."
		if slices.Contains(systems[0].Guards, string(model.BrakeRestored)) {
			p.Message = systems[0].Connection + " has " + admin.Count(missed, "change") + " from a truncated or replaced table, in: " + strings.Join(names, ", ")
			p.Remedy = "To put the rows back as they were, reject these changes. To send them, approve them." + allowAdvice
		}
	}
	l.add(p)
}
