package syncpage

import (
	"cmp"
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxUnsynced is the number of records from which no more are asked for, and the size of each page that is read.
const maxUnsynced = 50

// unsynced lists the records of a sync that are not in sync, each once with all its reasons.
type unsynced struct {
	Records []*unsyncedRecord
	// Incomplete means that there may be more: the list is full, or a call has failed.
	Incomplete bool

	api   *admin.API
	names *names.Names
	pact  string
}

type unsyncedRecord struct {
	Name, URL string
	Reasons   []string

	id string
}

// loadUnsynced returns the list for a sync. scans has its last verifications.
func (p *pages) loadUnsynced(ctx context.Context, c *card, scans []*adminv1.Scan) *unsynced {
	u := &unsynced{api: p.api, names: web.Names(ctx), pact: c.Name}
	u.addHolds(ctx)
	u.addConflicts(ctx)
	u.addDifferences(ctx, scans)
	u.addUnapplied(ctx)
	if c.Waiting > 0 {
		u.addUnsent(ctx)
	}
	return u
}

// add gives a record a reason. id is empty for a record that is not shared, local has no key for one without a copy
// here, and field is empty for the whole record.
func (u *unsynced) add(id string, local *adminv1.LocalRecord, field, reason string) {
	r := &unsyncedRecord{id: cmp.Or(id, local.System+":"+local.Key), Name: "A record without a copy here"}
	r.URL = web.URL("/records/view", "record", cmp.Or(local.Key, id), "system", local.System, "pact", u.pact)
	if number := cmp.Or(local.Number, local.Key); number != "" {
		r.Name = number + " in " + u.names.System(local.System)
	}
	if record := lists.Find(u.Records, func(other *unsyncedRecord) bool { return other.id == r.id }); record != nil {
		r = record
	} else {
		u.Records = append(u.Records, r)
	}
	if field, _, _ = strings.Cut(field, "/"); field != "" && !strings.HasPrefix(field, "~") {
		reason = fieldtable.Words(field) + ": " + reason
	}
	r.Reasons = lists.Add(r.Reasons, web.Sentence(reason))
}

// noteGap marks the list as incomplete if a call has failed or has left records out.
func (u *unsynced) noteGap(err error, more bool) { u.Incomplete = u.Incomplete || err != nil || more }

func (u *unsynced) addHolds(ctx context.Context) {
	groups, err := u.api.HoldGroups(ctx)
	u.noteGap(err, false)
	for _, g := range groups {
		if g.Pact != u.pact || g.Waiting+g.Resolved == 0 {
			continue
		}
		if len(u.Records) >= maxUnsynced {
			u.Incomplete = true
			return
		}
		filter := &adminv1.HoldFilter{System: g.System, Code: g.Code, Field: g.Field, Cause: g.Cause}
		list, err := u.api.ListHolds(ctx, &adminv1.ListHoldsRequest{Filter: filter, PageSize: maxUnsynced})
		u.noteGap(err, list.GetNextPageToken() != "")
		for _, h := range list.GetHolds() {
			u.add(h.Record, &adminv1.LocalRecord{System: h.System, Key: h.Key, Number: h.Number}, h.Field, codes.ForHold(h.Code).Title)
		}
	}
}

func (u *unsynced) addConflicts(ctx context.Context) {
	list, err := u.api.ListConflicts(ctx, &adminv1.ListConflictsRequest{Pact: u.pact, PageSize: maxUnsynced})
	u.noteGap(err, list.GetNextPageToken() != "")
	for _, c := range list.GetConflicts() {
		if c.Overwritten == "" { // otherwise the rules have replaced a local value, and the inbox only keeps it
			u.add(c.Record, cmp.Or(cmp.Or(c.LocalRecords...), &adminv1.LocalRecord{}), c.Field, "edited on both sides at once")
		}
	}
}

func (u *unsynced) addDifferences(ctx context.Context, scans []*adminv1.Scan) {
	for _, s := range scans {
		if s.State != adminv1.Scan_STATE_DONE || s.Differing == 0 {
			continue
		}
		if len(u.Records) >= maxUnsynced {
			u.Incomplete = true
			return
		}
		list, err := u.api.ListDifferingRecords(ctx, &adminv1.ListDifferingRecordsRequest{System: s.System, Started: s.Started, PageSize: maxUnsynced})
		u.noteGap(err, list.GetNextPageToken() != "")
		for _, r := range list.GetRecords() {
			u.add(r.Record, &adminv1.LocalRecord{System: s.System, Key: r.Key, Number: r.Number}, "", "differed at the last verification")
		}
	}
}

func (u *unsynced) addUnapplied(ctx context.Context) {
	list, err := u.api.ListUnapplied(ctx, &adminv1.ListUnappliedRequest{Pact: u.pact})
	u.noteGap(err, list.GetMore())
	for _, c := range list.GetChanges() {
		u.add(c.Record, &adminv1.LocalRecord{System: c.System, Number: c.Number}, c.Field, "not applied by "+c.Partner+" ("+admin.ReasonText(c.Reason)+")")
	}
}

// addUnsent adds those of the recently changed records that have an edit in the outbox.
func (u *unsynced) addUnsent(ctx context.Context) {
	list, err := u.api.ListRecords(ctx, &adminv1.ListRecordsRequest{Pact: u.pact, PageSize: maxUnsynced})
	u.noteGap(err, false)
	for _, r := range list.GetRecords() {
		if c := cmp.Or(r.Copies...); r.Pending {
			u.add(r.Record, &adminv1.LocalRecord{System: c.GetSystem(), Number: c.GetNumber()}, "", "an edit waits to be sent")
		}
	}
}
