package service

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds and describes the records that are not shared. The store has nothing about them, so it calls their systems.

// A search by title reads up to searchedRecords records, preferably from those that have changed within searchedAge, and returns
// up to maxMatches.
const (
	searchedRecords = 200
	searchedAge     = 7 * 24 * time.Hour
	maxMatches      = 20
)

// searchUnshared returns the record of a system that has query as its address, or else those with its words in their title.
func (s *RecordService) searchUnshared(ctx context.Context, system *System, query string) ([]connectors.Record, error) {
	if u, err := url.Parse(query); err == nil && u.Host != "" {
		return s.readByAddress(ctx, system, u)
	}
	if adminrpc.CallerFrom(ctx).ReadOnly || TitleField(system.Pact) == "" {
		return nil, nil
	}
	for _, since := range []time.Time{s.Now().Add(-searchedAge), {}} {
		q := connectors.Query{Since: since, Limit: searchedRecords, Select: system.Binding.Selection()}
		sample, err := ReadSample(ctx, system.Source, system.Capabilities(), q)
		found := lists.Filter(sample.Records, func(rec connectors.Record) bool { return !rec.Restricted && HasWords(localTitle(system, &rec), query) })
		if found = found[:min(len(found), maxMatches)]; len(found) > 0 {
			s.AuditRead(ctx, "record lookup", system.Name, strings.Join(lists.Map(found, func(rec connectors.Record) string { return numberOf(&rec) }), ", "))
			return found, nil
		}
		if err != nil {
			return nil, readError(system.Name, err)
		}
		if !sample.More {
			break
		}
	}
	return nil, nil
}

// readByAddress returns the record with an address, or none. Another system may have a record with the same number, so the host
// must be that of the record's own address.
func (s *RecordService) readByAddress(ctx context.Context, system *System, address *url.URL) ([]connectors.Record, error) {
	const maxTried = 5
	names := lists.Without(namesIn(address.String())[1:], func(name string) bool { return strings.Trim(name, "./") == "" })
	for _, name := range names[:min(len(names), maxTried)] {
		rec, err := s.readLocal(ctx, system, name, system.Binding.Selection(), CodeUnknownRecord)
		if adminrpc.CodeOf(err) == CodeUnknownRecord {
			continue
		}
		if err != nil {
			return nil, err
		}
		if own, err := url.Parse(rec.URL); err == nil && strings.EqualFold(own.Host, address.Host) {
			return []connectors.Record{*rec}, nil
		}
	}
	return nil, nil
}

// localTitle returns the title of a local record, or "".
func localTitle(system *System, rec *connectors.Record) string {
	if f := TitleField(system.Pact); slices.Contains(system.Binding.Fields(), f) {
		return clipText(localText(system, f, model.Pick(rec.Fields, system.Binding.Locals(f))))
	}
	return ""
}

func describeMatches(system *System, records []connectors.Record) []*adminv1.CheckRecordResponse_Match {
	return lists.Map(records, func(rec connectors.Record) *adminv1.CheckRecordResponse_Match {
		return &adminv1.CheckRecordResponse_Match{Key: string(rec.Key), Number: numberOf(&rec), Title: localTitle(system, &rec)}
	})
}

// describeUnshared adds the values of a record that explain resp.Result.
func describeUnshared(system *System, rec *connectors.Record, resp *adminv1.CheckRecordResponse) {
	if resp.Title = localTitle(system, rec); resp.Result.Cause != adminv1.SyncRecordResponse_CAUSE_NO_MATCH {
		return
	}
	b := system.adaptedBinding()
	if _, resp.MissingLabel = binding.MissingLabel(b, rec); resp.MissingLabel != "" {
		return
	}
	for _, name := range binding.MatchFields(b) {
		tested := &adminv1.CheckRecordResponse_Tested{Label: cmp.Or(localSchema(system, name).Label, spaced(name))}
		if v := readableValue(system, name, rec.Fields); !v.Empty {
			tested.Value = clipText(v.Text)
		}
		resp.Tested = append(resp.Tested, tested)
	}
}

// effectOfSharing returns what the other side does with a new record of a system.
func (s *RecordService) effectOfSharing(system *System) adminv1.CheckRecordResponse_Effect {
	createsCopy := func(other *System) bool { return other.Name != system.Name && binding.CreatesRecords(other.Binding) }
	systems := s.SystemsFor(system.RecordKey(crdt.RecordID{}))
	switch hasPartner := len(system.Pact.Members) > 1; {
	case len(system.Pact.Key) > 0, slices.ContainsFunc(systems, createsCopy):
	case hasPartner && system.Binding.Role() == model.RoleTeam:
		return adminv1.CheckRecordResponse_EFFECT_OFFER
	case !hasPartner && len(systems) > 1:
		return adminv1.CheckRecordResponse_EFFECT_NONE
	}
	return adminv1.CheckRecordResponse_EFFECT_UNSPECIFIED
}
