package service

import (
	"context"

	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// EraseAddress implements adminv1.PersonServiceHandler. It continues if ctx ends, as it does when the purge of the person's records
// stops the agent.
func (s *PeopleService) EraseAddress(ctx context.Context, req *adminv1.EraseAddressRequest) (*adminv1.EraseAddressResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	email, err := parseAddress(req.Email)
	if err != nil {
		return nil, err
	}
	if email.isIn(req.Reason) {
		return nil, adminrpc.Invalidf("the reason stays in the audit log, so it must not contain the address").WithHint("use a case number")
	}
	if _, err := s.selectPacts(req.Pact); err != nil {
		return nil, err
	}
	traces, err := s.eraseAddress(email, crdt.Pact(req.Pact), !req.Confirm)
	if err != nil {
		return nil, err
	}
	if req.Confirm {
		s.Audit(ctx, "address erased", req.Reason, "pact", req.Pact)
	}
	return &adminv1.EraseAddressResponse{Traces: traces}, nil
}

// eraseAddress returns the traces of an address, and removes them unless dryRun is set.
func (s *PeopleService) eraseAddress(a address, pact crdt.Pact, dryRun bool) ([]*adminv1.AddressTrace, error) {
	var last, redacted string // an editor's lines follow each other
	redact := func(text string) string {
		if text == "" {
			return ""
		}
		if text != last {
			last, redacted = text, a.redact(text)
		}
		return redacted
	}
	found, err := erasure.EraseAddress(s.Store, pact, erasure.Address{Redact: redact, IsIn: func(v value.Value) bool { return a.match(v) != noMatch }}, dryRun)
	if err != nil {
		return nil, err
	}
	var events, actions int
	if pact == "" {
		if events, actions, err = s.AuditLog.Redact(redact, dryRun); err != nil {
			return nil, err
		}
	}
	return lists.Filter([]*adminv1.AddressTrace{
		{Kind: adminv1.AddressTrace_KIND_HISTORY, Count: uint32(found.History)},
		{Kind: adminv1.AddressTrace_KIND_UNDO, Count: uint32(found.Undos)},
		{Kind: adminv1.AddressTrace_KIND_NOTE, Count: uint32(found.Notes)},
		{Kind: adminv1.AddressTrace_KIND_EDITOR, Count: uint32(found.Editors)},
		{Kind: adminv1.AddressTrace_KIND_OLD_VALUE, Count: uint32(found.OldValues)},
		{Kind: adminv1.AddressTrace_KIND_OLD_RULES, Count: uint32(found.OldRules)},
		{Kind: adminv1.AddressTrace_KIND_AUDIT, Count: uint32(events)},
		{Kind: adminv1.AddressTrace_KIND_AUDIT_ACTOR, Count: uint32(actions), Kept: true},
		{Kind: adminv1.AddressTrace_KIND_RULES, Count: uint32(found.Rules), Kept: true},
	}, func(t *adminv1.AddressTrace) bool { return t.Count > 0 }), nil
}
