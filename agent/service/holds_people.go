package service

import (
	"cmp"
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxSearchedRecords limits the records that SearchPeople reads.
const maxSearchedRecords = 300

// SearchPeople returns the matching users in the person fields of a system's first records.
func (s *HoldService) SearchPeople(ctx context.Context, req *adminv1.SearchPeopleRequest) (*adminv1.SearchPeopleResponse, error) {
	if err := RefuseViewer(ctx, "search the users of a system"); err != nil {
		return nil, err
	}
	system := s.System(req.System)
	if system == nil {
		return nil, UnknownName("system", req.System)
	}
	var locals []string
	for _, name := range system.Binding.Fields() {
		if field, ok := system.Pact.Field(name); ok && field.Type == pact.TypePerson {
			locals = append(locals, system.Binding.Locals(name)...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	s.AuditRead(ctx, "search for people", system.Name, "all")
	people, err := readPeople(ctx, system.Source, locals)
	if err != nil {
		return nil, adminrpc.Unavailablef("system.unavailable", "cannot read the users of system %s: %s", system.Name, model.FaultOf(err).Message).
			WithHint("try again, or enter the user's ID or email address")
	}
	resp, query := &adminv1.SearchPeopleResponse{}, strings.ToLower(strings.TrimSpace(req.Query))
	for _, ref := range lists.SortedKeys(people) {
		if p := people[ref]; strings.Contains(strings.ToLower(ref+"\n"+p.ID+"\n"+p.Name), query) {
			resp.Users = append(resp.Users, &adminv1.SystemUser{Ref: ref, Name: p.Name})
		}
	}
	return resp, nil
}

// readPeople returns the people in the given local fields, by Person.Ref.
func readPeople(ctx context.Context, source connectors.Source, locals []string) (map[string]connectors.Person, error) {
	people := map[string]connectors.Person{}
	add := func(rec *connectors.Record) {
		for _, name := range locals {
			if ref := rec.Fields[name].AsText(); ref != "" {
				people[ref] = cmp.Or(rec.People[ref], people[ref])
			}
		}
	}
	query := connectors.Query{Limit: 100, Select: connectors.Selection{Fields: locals, Collections: []connectors.Collection{}}}
	for read, more := 0, len(locals) > 0; more && read < maxSearchedRecords; {
		page, err := source.Scan(ctx, query)
		if err != nil {
			return nil, err
		}
		var unread []connectors.Key
		for _, item := range page.Items {
			if item.Record != nil {
				add(item.Record)
			} else {
				unread = append(unread, item.Key)
			}
		}
		for _, result := range systemio.ReadAll(ctx, source, unread, query.Select) {
			if result.Err != nil && connectors.ClassOf(result.Err) != connectors.ClassNotFound {
				return nil, result.Err
			}
			add(&result.Record)
		}
		read, more, query.Cursor = read+max(len(page.Items), 1), page.More, page.Next
	}
	return people, nil
}
