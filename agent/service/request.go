package service

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	// MaxRate is the highest rate of a job or plan, in records per second.
	MaxRate = 1000
	// maxReasonBytes limits an operator's reason, which is logged and may be stored with every hold.
	maxReasonBytes = 1000
)

// Error codes for names that the agent does not have. A filter with such a name fails, because an
// empty list would suggest that all is well.
const (
	CodeUnknownName   = "name.unknown" // a system, pact or site
	CodeUnknownRecord = "record.unknown"
	CodeUnknownField  = "field.unknown"
)

// CheckLimits validates the reason, the rate and the times of a request, if it has them. Every
// method that changes something calls it first.
func CheckLimits(req proto.Message) (err error) {
	if r, ok := req.(interface{ GetReason() string }); ok && len(r.GetReason()) > maxReasonBytes {
		return adminrpc.Invalidf("the reason is %d bytes long and the limit is %d", len(r.GetReason()), maxReasonBytes)
	}
	if r, ok := req.(interface{ GetRate() uint32 }); ok && r.GetRate() > MaxRate {
		return adminrpc.Invalidf("the rate is %d and the limit is %d", r.GetRate(), MaxRate)
	}
	// A stored time that is out of range would make later responses fail to encode as JSON.
	req.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if m, ok := v.Interface().(protoreflect.Message); ok {
			if t, ok := m.Interface().(*timestamppb.Timestamp); ok && !t.IsValid() {
				err = adminrpc.Invalidf("%s is not a time between the years 1 and 9999", field.Name())
			}
		}
		return err == nil
	})
	return err
}

// UnknownName returns the error for an unknown name. kind is "system" or "pact".
func UnknownName(kind, name string) error {
	return adminrpc.NotFoundf(CodeUnknownName, "there is no %s %q", kind, name).WithHint("check the name").WithCommand("entente status --details")
}

// selectPacts returns the named pact, or all pacts if name is empty.
func (e *Env) selectPacts(name string) ([]*pact.Pact, error) {
	if name == "" {
		return e.Pacts, nil
	}
	if p := e.Pact(crdt.Pact(name)); p != nil {
		return []*pact.Pact{p}, nil
	}
	return nil, UnknownName("pact", name)
}

// CheckFieldFilter fails unless name is empty, or a field or register of one of the pacts.
func CheckFieldFilter(name string, pacts ...*pact.Pact) (err error) {
	var views []*pact.Pact
	for _, p := range pacts {
		views = append(views, p.Views()...)
	}
	hasRegister := func(p *pact.Pact) bool {
		_, ok := p.FieldForRegister(crdt.Field(name))
		return ok
	}
	if name == "" || crdt.Field(name) == pact.FieldEntry || slices.ContainsFunc(views, hasRegister) {
		return nil
	}
	for _, p := range views {
		if _, err = ParseField(p, name); err == nil {
			break
		}
	}
	return err
}

// changeState compares the hash that a request confirms with that of the present plan. If they are equal, it returns
// CHANGE_STATE_DONE, and the caller must make the change.
func changeState(confirmed, planned string) adminv1.ChangeState {
	switch confirmed {
	case "":
		return adminv1.ChangeState_CHANGE_STATE_PLANNED
	case planned:
		return adminv1.ChangeState_CHANGE_STATE_DONE
	}
	return adminv1.ChangeState_CHANGE_STATE_STALE
}
