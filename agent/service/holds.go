package service

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// HoldService implements adminv1.HoldServiceHandler.
type HoldService struct{ *Env }

// describeHold returns the API message for a hold.
func (e *Env) describeHold(tx store.Tx, h *model.Hold) (*adminv1.Hold, error) {
	number, err := waits.LocalNumber(tx, h)
	if err != nil {
		return nil, err
	}
	out := &adminv1.Hold{
		Site: string(e.Site), System: h.System, Record: h.Record.String(), Key: string(h.Key), Number: number, Field: string(h.Field),
		Code: h.Code, Message: h.Message, Since: Time(h.SinceMillis), Quiet: h.Quiet && !e.isOverdue(h) && !e.lacksValue(tx, h), Outgoing: h.Outgoing,
		Value: h.Value, Item: cmp.Or(e.brakeItem(h), h.Cause()),
	}
	if h.Subject != "" {
		out.Field, out.Element, out.Value = string(h.Subject), h.Value, ""
	}
	if system := e.System(h.System); system != nil { // nil if it was removed from the configuration
		out.Pact = string(system.Pact.Name)
		if err := e.addValue(tx, system, h, out); err != nil {
			return nil, err
		}
	}
	r, err := waits.DecisionOn(tx, h)
	resolved := r.Resolves(h)
	if err != nil {
		return nil, err
	}
	if resolved {
		out.Resolution = &adminv1.HoldResolution{Action: adminv1.HoldAction_HOLD_ACTION_ACK, At: Time(r.AtMillis), By: r.By, Reason: r.Reason}
		if r.Kind == model.Skipped {
			out.Resolution.Action = adminv1.HoldAction_HOLD_ACTION_SKIP
		}
	}
	return out, nil
}

// isOverdue reports whether the quiet hold h has become a problem.
func (e *Env) isOverdue(h *model.Hold) bool {
	return !h.IsIntended() && health.ListsAsOverdue(e.Problems(), h.Cause(), e.Now().Sub(time.UnixMilli(h.SinceMillis)))
}

// lacksValue reports whether the quiet hold h is about a value that its system no longer lists, so that no retry can help.
func (e *Env) lacksValue(tx store.Tx, h *model.Hold) bool {
	system := e.System(h.System)
	if system == nil || h.Refusal.AlertMillis == 0 {
		return false
	}
	if field, ok := system.Pact.Field(h.Field); !ok || len(field.Choices()) == 0 {
		return false
	}
	r, _, err := txn.Desired(tx, system.RecordKey(h.Record).Sibling(h.Field))
	shared, unreadable := e.Keyring().Open(&r.Op)
	return err == nil && unreadable == nil && r.Op.ID() == h.Version && missingOption(system, h, shared) != ""
}

// GuardUnshared removes the local values of records that are not shared if the caller is read-only, and
// otherwise audits the read.
func GuardUnshared(ctx context.Context, env *Env, tx store.Tx, holds ...*adminv1.Hold) error {
	read := map[string][]string{} // by system
	for _, h := range holds {
		if !h.Outgoing || h.Value == "" {
			continue
		}
		switch shared, err := IsShared(tx, h.System, connectors.Key(h.Key)); {
		case err != nil:
			return err
		case shared:
		case adminrpc.CallerFrom(ctx).ReadOnly:
			h.Value = ""
		default:
			read[h.System] = append(read[h.System], h.Key)
		}
	}
	for system, keys := range read {
		env.AuditRead(ctx, "holds", system, strings.Join(keys, ", "))
	}
	return nil
}

// maxValueBytes limits Hold.Value.
const maxValueBytes = 200

// addValue sets the element or the received value of a field's hold.
func (e *Env) addValue(tx store.Tx, system *System, h *model.Hold, out *adminv1.Hold) error {
	_, isElement := h.Field.ElementOf()
	field, isField := system.Pact.Field(h.Field)
	if !isElement && (!isField || h.Outgoing || len(field.Refs()) > 0) {
		return nil
	}
	r, _, err := txn.Desired(tx, system.RecordKey(h.Record).Sibling(h.Field))
	if err != nil {
		return err
	}
	switch v, unreadable := e.Keyring().Open(&r.Op); {
	case r.IsZero() || unreadable != nil || v.IsNull():
	case isElement:
		out.Element = v.AsText()
	case r.Op.ID() != h.Version || len(Value(v).Text) > maxValueBytes:
	case h.Code == mapping.CodeUnmapped: // the value for which an operator can add a row
		out.Value = Value(field.General(v)).Text
	default:
		out.Value = field.ValueName(Value(v).Text)
	}
	return nil
}

// mayDuplicate reports whether a retry of h may create a second copy of its record.
func mayDuplicate(h model.Hold) bool { return h.Code == model.CodeLinkUnreadable && h.Outgoing }

func (s *HoldService) describeAll(tx store.Tx, holds []model.Hold) (out []*adminv1.Hold, err error) {
	out = make([]*adminv1.Hold, len(holds))
	for i := range holds {
		if out[i], err = s.describeHold(tx, &holds[i]); err != nil {
			return nil, err
		}
		if err := s.nameMissingRow(tx, &holds[i], out[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// nameMissingRow begins the message about a row that is not in its table, and so has no local key, with its primary key.
func (s *HoldService) nameMissingRow(tx store.Tx, h *model.Hold, out *adminv1.Hold) error {
	system := s.System(h.System)
	if h.Key != "" || system == nil || !system.Pact.PrimaryKey {
		return nil
	}
	var columns []string
	for _, f := range system.Pact.Key {
		r, _, err := txn.Desired(tx, system.RecordKey(h.Record).Sibling(f))
		if err != nil {
			return err
		}
		if v, err := s.Keyring().Open(&r.Op); !r.IsZero() && err == nil {
			columns = append(columns, string(f)+" "+Value(v).Text)
		}
	}
	if len(columns) > 0 {
		out.Message = "the row with " + strings.Join(columns, " and ") + ": " + out.Message
	}
	return nil
}

// ListHolds returns the holds that match a filter. It fails if the filter names an
// unknown system, field or record, because an empty list would suggest that all is well.
func (s *HoldService) ListHolds(ctx context.Context, req *adminv1.ListHoldsRequest) (*adminv1.ListHoldsResponse, error) {
	return Read(s.Env, func(tx store.Tx) (*adminv1.ListHoldsResponse, error) {
		holds, next, err := s.page(tx, req, req.Filter)
		if err != nil {
			return nil, err
		}
		if len(holds) == 0 && req.PageToken == "" {
			return &adminv1.ListHoldsResponse{}, s.checkNames(tx, req.Filter)
		}
		page, err := s.describeAll(tx, holds)
		if err != nil {
			return nil, err
		}
		return &adminv1.ListHoldsResponse{Holds: page, NextPageToken: next}, GuardUnshared(ctx, s.Env, tx, page...)
	})
}

// checkNames validates a filter that matches no hold. Other filters need not be valid, because holds
// remain after their system or field has been removed from the configuration.
func (s *HoldService) checkNames(tx store.Tx, f *adminv1.HoldFilter) error {
	if name := f.GetSystem(); name != "" && s.System(name) == nil {
		return UnknownName("system", name)
	}
	if f.GetRecord() != "" {
		if err := s.checkRecordExists(tx, f.GetRecord()); err != nil {
			return err
		}
	}
	return CheckFieldFilter(f.GetField(), s.Pacts...)
}

// checkRecordExists fails unless the named record is held or linked.
func (s *HoldService) checkRecordExists(tx store.Tx, name string) error {
	holds, _, err := s.page(tx, &adminv1.ListHoldsRequest{PageSize: 1}, &adminv1.HoldFilter{Record: name})
	if err != nil {
		return err
	}
	if len(holds) > 0 {
		return nil
	}
	found, err := s.FindRecords(tx, name, "")
	if err != nil {
		return err
	}
	for _, key := range found {
		locals, err := s.LocalRecords(tx, key)
		if err != nil {
			return err
		}
		if len(locals) > 0 {
			return nil
		}
	}
	return UnknownRecord(name)
}

// page returns one page of the holds that match a filter, and the next page's token.
func (s *HoldService) page(tx store.Tx, req adminrpc.PageRequest, filter *adminv1.HoldFilter) (holds []model.Hold, next string, err error) {
	size, position, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, "", err
	}
	var after []byte
	if position != "" {
		after = []byte(position)
	}
	err = waits.EachHold(tx, filter.GetSystem(), after, func(h model.Hold) error {
		match, err := s.matches(tx, filter, &h)
		if err == nil && match && !includesSkipped(filter) {
			var skipped bool
			skipped, err = waits.IsSkipped(tx, &h)
			match = !skipped
		}
		switch {
		case err != nil:
			return err
		case match && len(holds) == size:
			next = adminrpc.PageToken(req, string(waits.Cursor(&holds[size-1])))
			return store.ErrStop
		case match:
			holds = append(holds, h)
		}
		return nil
	})
	return holds, next, err
}

// includesSkipped reports whether a filter also selects skipped holds.
func includesSkipped(f *adminv1.HoldFilter) bool {
	return f.GetIncludeSkipped() || f.GetRecord() != "" || strings.HasPrefix(f.GetCode(), model.BrakePrefix)
}

func (s *HoldService) matches(tx store.Tx, f *adminv1.HoldFilter, h *model.Hold) (bool, error) {
	field := crdt.Field(f.GetField())
	switch {
	case f.GetCode() != "" && f.GetCode() != h.Code, field != "" && field != h.Field && field != h.PactField():
		return false, nil
	case f.GetRecord() == "":
		return true, nil
	}
	return s.holdIsNamed(tx, h, f.Record)
}

// holdIsNamed compares a record's name with the hold itself, because a held record may not be linked yet.
func (e *Env) holdIsNamed(tx store.Tx, h *model.Hold, record string) (bool, error) {
	system, name := e.SplitName(record)
	switch {
	case system != "" && system != h.System:
		return false, nil
	case name == h.Record.String(), name == string(h.Key) && name != "":
		return true, nil
	case len(name) == 2*len(h.Record) && isRecordID(name): // saves two reads for each hold
		return false, nil
	}
	number, err := waits.LocalNumber(tx, h)
	number = NormalizeNumber(cmp.Or(number, string(h.Key)))
	return number != "" && number == NormalizeNumber(name), err
}

func isRecordID(name string) bool {
	_, err := crdt.ParseRecordID(name)
	return err == nil
}
