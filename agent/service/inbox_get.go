package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// readTimeout is how long a system may delay an item, and maxReads limits the records that are read for one page.
	readTimeout = 3 * time.Second
	maxReads    = 10
)

// recordPage collects the records of the requested page, and at least one more if there is one.
type recordPage struct {
	size  int
	after string
	rows  []recordRow
}

// recordRow is described only if it is on the page. hold is nil unless it is a hold.
type recordRow struct {
	sortKey  string
	describe func() (*adminv1.InboxRecord, error)
	hold     *model.Hold
}

func (p *recordPage) add(sinceMillis int64, name string, row recordRow) {
	if row.sortKey = fmt.Sprintf("%015d %s", sinceMillis, name); row.sortKey > p.after {
		p.rows = append(p.rows, row)
	}
	if len(p.rows) > 2*(p.size+1) { // bounds the memory
		slices.SortFunc(p.rows, func(a, b recordRow) int { return strings.Compare(a.sortKey, b.sortKey) })
		p.rows = p.rows[:p.size+1]
	}
}

// GetInboxItem returns an item with a page of its records.
func (s *InboxService) GetInboxItem(ctx context.Context, req *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error) {
	size, after, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	if err := checkSelection(req.Records); err != nil {
		return nil, err
	}
	resp, holds := &adminv1.GetInboxItemResponse{}, map[*adminv1.InboxRecord]*model.Hold{}
	err = s.withEntry(ctx, req.Id, req.All || len(req.Records) > 0, func(v *inboxView, e *inboxEntry) (err error) {
		page := &recordPage{size: size, after: after}
		if resp.Revision, err = s.collect(v, e, req.Records, page); err != nil {
			return err
		}
		rows, next, err := adminrpc.Paginate(req, page.rows, func(r recordRow) string { return r.sortKey })
		if err != nil {
			return err
		}
		resp.Item, resp.NextPageToken = e.InboxItem, next
		for _, row := range rows {
			record, err := row.describe()
			if err != nil {
				return err
			}
			resp.Records, holds[record] = append(resp.Records, record), row.hold
		}
		return nil
	})
	if err != nil || req.Offline {
		return resp, err
	}
	if item := resp.Item; slices.Contains(item.Actions, admin.Pair) {
		if resp.Choices, err = s.Choices(ctx, item.System.Name, item.Field.Name, item.Outgoing); err != nil { // only the rule itself can be changed
			item.Actions = lists.Without(item.Actions, func(a adminv1.InboxAction) bool { return a == admin.Pair })
		} else {
			s.labelChoices(item, resp.Choices)
		}
	}
	return resp, s.readUnsent(ctx, resp, holds)
}

func checkSelection(names []string) error {
	if len(names) > adminrpc.MaxPageSize {
		return adminrpc.Invalidf("the request names %d records and the limit is %d", len(names), adminrpc.MaxPageSize)
	}
	return nil
}

// collect adds the selected records of an item to page, and returns the item's revision.
func (s *InboxService) collect(v *inboxView, e *inboxEntry, names []string, page *recordPage) (revision string, err error) {
	switch e.Kind {
	case adminv1.InboxItem_KIND_CHANGE, adminv1.InboxItem_KIND_APPROVAL:
		return v.collectHolds(e, names, page)
	case adminv1.InboxItem_KIND_CONFLICT:
		selected, err := v.selectConflicts(e, names)
		for i := range selected {
			c := &selected[i]
			page.add(c.sinceMillis, c.id(), recordRow{describe: func() (*adminv1.InboxRecord, error) { return v.describeChoice(c) }})
		}
		return conflictRevision(e.conflicts), err
	case adminv1.InboxItem_KIND_DIFFERENCE:
		return "", v.collectDifferences(e, page)
	case adminv1.InboxItem_KIND_UNAPPLIED:
		return "", v.collectUnapplied(s.Status.Summaries, e, page)
	}
	return "", nil
}

func (v *inboxView) collectHolds(e *inboxEntry, names []string, page *recordPage) (revision string, err error) {
	var newestMillis int64
	for _, system := range e.systems {
		if err := v.eachHold(e, system, names, nil, func(h *model.Hold) error {
			newestMillis = max(newestMillis, h.SinceMillis)
			name := fmt.Sprintf("%s %20s %s %s", h.System, h.Key, h.Record, h.Field) // the padding sorts numbers
			page.add(h.SinceMillis, name, recordRow{hold: h, describe: func() (*adminv1.InboxRecord, error) { return v.describeChange(h) }})
			return nil
		}); err != nil {
			return "", err
		}
	}
	if e.Kind == adminv1.InboxItem_KIND_APPROVAL {
		revision, _, err = v.brakeRevision(e)
		return revision, err
	}
	return timeRevision(newestMillis), nil
}

// collectDifferences adds the records that the last verification has found to differ, each with its first difference.
func (v *inboxView) collectDifferences(e *inboxEntry, page *recordPage) error {
	system := v.System(e.systems[0])
	findings := verified.Findings{System: system.Name, Slot: string(model.VerifySlot)}
	return findings.Each(v.tx, nil, func(subject verified.Subject, found verified.Finding) error {
		if found.Outcome != verified.Differing || verified.IsInInbox(found.Differences) {
			return nil
		}
		page.add(0, fmt.Sprintf("%20s %s", subject.Key, found.Record), recordRow{describe: func() (*adminv1.InboxRecord, error) {
			out := &adminv1.InboxRecord{Id: changeID(string(subject.Key), found.Record, ""), Since: e.Since}
			difference := lists.FindBy(describeFinding(system, subject, &found, false).Differences,
				(*adminv1.RecordDifference).GetOutcome, adminv1.RecordDifference_OUTCOME_DIFFERING)
			field := crdt.Field(difference.GetField())
			out.Field, out.Message = describeField(system, field), difference.GetKind()+": "+difference.GetReason()
			if found.Record.IsZero() {
				out.Copies = []*adminv1.InboxCopy{{System: e.System, Key: string(subject.Key), Number: cmp.Or(found.Number, string(subject.Key))}}
				return out, nil
			}
			return out, v.addRecord(out, system.RecordKey(found.Record), system.Name) // a shadow does not show what differs
		}})
		return nil
	})
}

// collectUnapplied adds the changes that a partner has not applied.
func (v *inboxView) collectUnapplied(summaries *Summaries, e *inboxEntry, page *recordPage) error {
	p := v.Pact(crdt.Pact(e.Subject))
	standings, err := summaries.standings(v.begin(v.tx), p)
	for _, st := range standings {
		for i := range st.changes {
			if st.Partner != e.Instance {
				break
			}
			c := &st.changes[i]
			key := crdt.Key{Pact: p.Name, Type: c.Type, Record: c.Record}
			page.add(c.SinceMillis, c.Op.ID().String(), recordRow{describe: func() (*adminv1.InboxRecord, error) {
				out := &adminv1.InboxRecord{Id: changeID(c.Op.ID().String(), c.Record, c.Field), Since: Time(c.SinceMillis), Unapplied: c.reason}
				if systems := v.SystemsFor(key); len(systems) > 0 {
					out.Field = describeField(systems[0], c.Field)
				}
				if out.Field != nil || IsDelete(&c.Op) {
					out.Waiting = v.describeOp(v.PactFor(key), &c.Op)
				}
				return out, v.addRecord(out, key, "")
			}})
		}
	}
	return err
}

// readUnsent reads what the agent does not store: the title of a record that is not shared yet, and a comment or file
// that was not sent. Only an administrator gets that. A system that does not answer in time leaves them unknown.
func (s *InboxService) readUnsent(ctx context.Context, resp *adminv1.GetInboxItemResponse, holds map[*adminv1.InboxRecord]*model.Hold) error {
	system := s.System(resp.Item.System.GetName())
	if system == nil || adminrpc.CallerFrom(ctx).ReadOnly || !system.Reach.Up() || system.Gate.Failure() != nil {
		return nil
	}
	if resp.Item.Code == model.CodeKeyCollision || resp.Item.Code == model.CodeInitialMismatch {
		return s.readBothSides(ctx, system, resp, holds)
	}
	var keys []connectors.Key
	selection := connectors.Selection{Fields: append([]string{}, system.Binding.Locals(TitleField(system.Pact))...), Collections: []connectors.Collection{}}
	for _, r := range resp.Records {
		h := holds[r]
		if h == nil || h.System != system.Name || !h.Outgoing || h.Key == "" || h.Code == model.CodeErased || len(keys) == maxReads {
			continue
		}
		if rule := collectionOf(system, r.Field); rule != nil && r.Waiting == nil {
			keys, selection.Collections = lists.Add(keys, h.Key), lists.Add(selection.Collections, rule.Collection())
		} else if r.Record == "" && len(selection.Fields) > 0 {
			keys = lists.Add(keys, h.Key)
		}
	}
	if resp.ReadSystem = len(keys) > 0; !resp.ReadSystem {
		return nil
	}
	s.AuditRead(ctx, "inbox", system.Name, strings.Join(lists.Strings(keys), ", "))
	limited, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	results := systemio.ReadAll(limited, system.Source, keys, selection)
	return s.Store.View(func(tx store.Tx) error {
		t := s.view(tx)
		if _, err := t.LoadIdentity(); err != nil {
			return err
		}
		for r, h := range holds {
			if h == nil || h.System != system.Name {
				continue
			}
			i := slices.Index(keys, h.Key)
			if i < 0 || results[i].Err != nil || results[i].Record.Restricted {
				continue
			}
			read := &results[i].Record
			if r.Title == "" && len(selection.Fields) > 0 {
				r.Title = clipText(read.Fields[selection.Fields[0]].AsText())
			}
			if rule := collectionOf(system, r.Field); rule != nil {
				for _, entry := range read.Children[rule.Collection()] {
					if t.EntryID(system.Name, h.Key, rule.Collection(), entry.Key) == h.Record {
						r.Waiting = &adminv1.InboxValue{Text: clipText(cmp.Or(entry.Name, entry.Body)), Author: entry.Author.Name, Bytes: entry.Bytes, At: optionalTime(entry.At)}
					}
				}
			}
		}
		return nil
	})
}

// collectionOf returns the rule of a field that has comments, worklogs or files, or nil.
func collectionOf(system *System, field *adminv1.InboxField) model.CollectionRule {
	if !pact.FieldType(field.GetType()).IsCollection() {
		return nil
	}
	return lists.Find(system.Binding.Collections(), func(rule model.CollectionRule) bool { return string(rule.Field()) == field.Name })
}
