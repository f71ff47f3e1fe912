package service

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// maxPastFields limits the fields of a record as of an earlier time.
const maxPastFields = 1_000

// HistoryService implements adminv1.HistoryServiceHandler.
type HistoryService struct {
	*Env
	Summaries *Summaries
}

// findKey returns the key of a record, or of its field if field is not empty.
func (s *HistoryService) findKey(pactName, record, field string) (crdt.Key, error) {
	key, err := s.FindRecord(record, pactName)
	if err != nil {
		return key, err
	}
	if field != "" {
		key.Field, err = ParseField(s.PactFor(key), field)
	}
	return key, err
}

// TraceRecord returns the timeline of a record or field.
func (s *HistoryService) TraceRecord(ctx context.Context, req *adminv1.TraceRecordRequest) (*adminv1.TraceRecordResponse, error) {
	key, err := s.findKey(req.Pact, req.Record, req.Field)
	if err != nil {
		return nil, err
	}
	since := Millis(req.Since)
	t, err := Read(s.Env, func(tx store.Tx) (*timeline, error) { return s.loadTimeline(tx, key, since) })
	if err != nil {
		return nil, err
	}
	resp := &adminv1.TraceRecordResponse{
		Site: string(s.Site), Pact: string(key.Pact), Record: key.Record.String(), JournalRetention: durationpb.New(s.Engine.Core().JournalRetention),
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	switch {
	case req.AsOf != nil:
		if resp.Past, err = s.pastFields(ctx, t, key, Millis(req.AsOf)); err != nil {
			return nil, err
		}
	case t.pact.Limits.HistoryDays <= 0:
		resp.History = adminv1.TraceRecordResponse_HISTORY_DISABLED
	case key.Field == "":
		resp.History = adminv1.TraceRecordResponse_HISTORY_NEEDS_FIELD
	default:
		resp.History = adminv1.TraceRecordResponse_HISTORY_INCLUDED
		if err := s.addHubVersions(ctx, t, key, since); err != nil {
			resp.History, resp.HistoryError = adminv1.TraceRecordResponse_HISTORY_FAILED, err.Error()
		}
	}
	for i := range t.events {
		resp.Events = append(resp.Events, t.describe(&t.events[i]))
	}
	return resp, s.Store.View(func(tx store.Tx) (err error) {
		for _, e := range resp.Events {
			if err := s.NameRefs(tx, t.pact, e.Field, e.Version.GetValue()); err != nil {
				return err
			}
		}
		for _, f := range resp.Past {
			if err := s.NameRefs(tx, t.pact, f.Field, f.Version.GetValue()); err != nil {
				return err
			}
		}
		if resp.Unapplied, err = s.unapplied(tx, key); err != nil {
			return err
		}
		if req.CopyFields {
			if resp.CopyFields, err = t.copyFields(tx, key, adminrpc.CallerFrom(ctx).ReadOnly); err != nil {
				return err
			}
		}
		resp.LocalRecords, err = s.LocalRecords(tx, key)
		return err
	})
}

// addHubVersions adds the versions and values of a field that only the hub still has.
func (s *HistoryService) addHubVersions(ctx context.Context, t *timeline, key crdt.Key, sinceMillis int64) error {
	defer t.sortEvents()
	inJournal := map[crdt.OpID]bool{}
	for i := range t.events {
		inJournal[t.events[i].Op] = true
	}
	var registers []crdt.Key
	for i := range t.current {
		registers = append(registers, t.current[i].Op.Key)
	}
	if key.Field.Reserved() {
		registers = append(registers, key)
	}
	for _, register := range registers {
		versions, err := s.Hubs.Versions(ctx, wire.HistoryQuery{Key: register, FromMillis: sinceMillis})
		if err != nil {
			return err
		}
		for i := range versions {
			op := &versions[i].Register.Op
			t.addOp(op)
			if !inJournal[op.ID()] && len(t.events) < maxEvents {
				t.events = append(t.events, opEvent("version", versions[i].Millis, op))
			}
		}
	}
	return nil
}

// pastFields fetches a record and its entries from the hub, as of an earlier time.
func (s *HistoryService) pastFields(ctx context.Context, t *timeline, key crdt.Key, atMillis int64) ([]*adminv1.PastField, error) {
	var fields []*adminv1.PastField
	for _, record := range t.withEntries(key) {
		query := wire.AsOfQuery{Key: record.Sibling(""), Millis: atMillis}
		for more := true; more && len(fields) < maxPastFields; more = query.After != "" {
			page, err := s.Hubs.Of(key.Pact).Uplink.AsOf(ctx, query)
			if err != nil {
				return nil, HistoryError(err, key.Pact)
			}
			for _, f := range page.Unknown {
				fields = append(fields, &adminv1.PastField{Field: string(t.pact.FieldOf(record.Sibling(f))), Part: t.partName(record.Sibling(f))})
			}
			for i := range page.Versions {
				op := &page.Versions[i].Register.Op
				if op.Key.Field.Reserved() && !IsDelete(op) {
					continue
				}
				t.addOp(op)
				version := t.env.OpVersion(t.pact, op)
				t.consents[op.Key.Field].Apply(version)
				fields = append(fields, &adminv1.PastField{
					Field: string(t.pact.FieldOf(op.Key)), Part: t.partName(op.Key), Since: Time(page.Versions[i].Millis), Version: version,
				})
			}
			query.After = page.Next
		}
	}
	slices.SortStableFunc(fields, func(a, b *adminv1.PastField) int {
		return cmp.Or(cmp.Compare(a.Field, b.Field), a.Since.AsTime().Compare(b.Since.AsTime()))
	})
	return slices.DeleteFunc(fields, func(f *adminv1.PastField) bool { return key.Field != "" && f.Field != string(key.Field) }), nil
}
