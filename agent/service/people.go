package service

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// PeopleService implements adminv1.PersonServiceHandler.
type PeopleService struct{ *Env }

// personSearch collects the results of one request.
type personSearch struct {
	*PeopleService
	address address
	matches map[crdt.Key][]*adminv1.PersonMatch // by record
	gaps    []*adminv1.SearchGap
}

func (s *personSearch) add(record crdt.Key, m *adminv1.PersonMatch) {
	if m.Kind != noMatch {
		s.matches[record] = appendNew(s.matches[record], m)
	}
}

func (s *personSearch) addGap(kind adminv1.SearchGap_Kind, subject, code string) {
	s.gaps = appendNew(s.gaps, &adminv1.SearchGap{Kind: kind, Subject: subject, Code: code})
}

func appendNew[M proto.Message](list []M, m M) []M {
	if slices.ContainsFunc(list, func(old M) bool { return proto.Equal(old, m) }) {
		return list
	}
	return append(list, m)
}

// FindPerson implements adminv1.PersonServiceHandler.
func (s *PeopleService) FindPerson(ctx context.Context, req *adminv1.FindPersonRequest) (*adminv1.FindPersonResponse, error) {
	email, err := parseAddress(req.Email)
	if err != nil {
		return nil, err
	}
	pacts, err := s.selectPacts(req.Pact)
	if err != nil {
		return nil, err
	}
	found := &personSearch{PeopleService: s, address: email, matches: map[crdt.Key][]*adminv1.PersonMatch{}}
	for _, p := range pacts {
		if err := found.searchPact(ctx, p); err != nil {
			return nil, err
		}
		if err := found.searchSystems(ctx, p.Name, !req.SkipSystems); err != nil {
			return nil, err
		}
	}
	stored, err := Read(s.Env, localfeed.Pacts)
	if err != nil {
		return nil, err
	}
	for _, name := range stored {
		if req.Pact == "" && s.Pact(name) == nil {
			found.addGap(adminv1.SearchGap_KIND_INACTIVE_PACT, string(name), "")
		}
	}
	traces, err := s.eraseAddress(email, crdt.Pact(req.Pact), true)
	if err != nil {
		return nil, err
	}
	s.Audit(ctx, "records searched for a person", "", "records", len(found.matches))
	resp, err := Read(s.Env, found.response)
	if err != nil {
		return nil, err
	}
	resp.Traces = traces
	return resp, nil
}

func (s *personSearch) response(tx store.Tx) (*adminv1.FindPersonResponse, error) {
	resp := &adminv1.FindPersonResponse{}
	for key, matches := range s.matches {
		stored, err := isStored(tx, key)
		if err != nil {
			return nil, err
		}
		if !stored { // an entry has arrived without its record, which therefore cannot be erased yet
			s.addGap(adminv1.SearchGap_KIND_FEED, string(key.Pact), "")
			continue
		}
		locals, err := s.LocalRecords(tx, key)
		if err != nil {
			return nil, err
		}
		slices.SortStableFunc(matches, func(a, b *adminv1.PersonMatch) int {
			return cmp.Or(cmp.Compare(a.System, b.System), cmp.Compare(a.Field, b.Field))
		})
		resp.Records = append(resp.Records, &adminv1.PersonRecord{
			Pact: string(key.Pact), Type: string(key.Type), Record: key.Record.String(), LocalRecords: locals, Matches: matches,
		})
	}
	slices.SortFunc(resp.Records, func(a, b *adminv1.PersonRecord) int {
		return cmp.Or(cmp.Compare(a.Pact, b.Pact), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Record, b.Record))
	})
	resp.Gaps = s.gaps
	return resp, nil
}

func isStored(tx store.Tx, record crdt.Key) (bool, error) {
	received, err := localfeed.OfRecord(tx, record)
	if err != nil {
		return false, err
	}
	unsent, err := outbox.PendingOf(tx, record)
	return len(received)+len(unsent) > 0, err
}
