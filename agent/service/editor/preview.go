package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	maxExamples = 5
	// maxPreviewLength limits the text of a value, in characters.
	maxPreviewLength = 200
)

// cachedRecords holds the first records of a system, and the last one that was asked for by name.
type cachedRecords struct {
	examples  []connectors.Record
	selection connectors.Selection // that the records were read with
	query     recordQuery
	named     *connectors.Record
	at        time.Time
}

// preview maps one record with b, the compiled draft or nil. It writes nothing. A read-only caller gets only the
// values that the active binding sends of a shared record, because a draft can select any field.
func (s *Service) preview(ctx context.Context, d *draft, b *binding.Binding, query *adminv1.PreviewQuery) (*adminv1.RecordPreview, error) {
	readOnly := adminrpc.CallerFrom(ctx).ReadOnly
	var titleLocal string // stays empty for a viewer, who must not search the records that are not shared
	if readOnly {
		_, active := d.system.Header.Source()
		d.Text = string(active)
		b, _ = s.check(d)
	} else if locals := d.locals(string(service.TitleField(d.pact))); len(locals) == 1 {
		titleLocal = locals[0]
	}
	if b == nil {
		return nil, errors.New("the rules have errors")
	}
	if d.schema != nil {
		b = b.ForSystem(*d.schema, d.system.Object.Capabilities())
	}
	records, err := s.readRecords(ctx, d.system, recordQuery{name: query.Record, titleLocal: titleLocal}, b)
	switch {
	case errors.Is(err, service.ErrNoMatch):
		return nil, errors.New("no record was found with this number or title; one that is not shared yet may be found only by its number")
	case err != nil:
		return nil, fmt.Errorf("cannot read from %s: %w", b.System(), err)
	}
	var record *connectors.Record
	resp, titles := &adminv1.RecordPreview{}, map[string]string{}
	for _, r := range records.examples {
		example, err := s.try(d, b, &r, query.Received)
		if err != nil {
			return nil, err
		}
		if readOnly && example.Sharing != adminv1.RecordPreview_SHARING_SHARED {
			continue
		}
		titles[example.Record] = display(r.Fields[titleLocal])
		if record == nil || example.Matches && !resp.Matches {
			record, resp = &r, example
		}
	}
	if query.Record != "" {
		record = records.named
		if resp, err = s.try(d, b, record, query.Received); err != nil {
			return nil, err
		}
	}
	if record == nil {
		return resp, nil
	}
	resp.Examples, resp.Title = titles, display(record.Fields[titleLocal])
	if readOnly {
		shared := resp.Sharing == adminv1.RecordPreview_SHARING_SHARED && resp.Matches && !resp.Restricted
		resp.Fields = slices.DeleteFunc(resp.Fields, func(f *adminv1.FieldPreview) bool { return !shared || !f.Sends })
		resp.TriggerError = ""
	}
	if err := s.env.AuditIfUnshared(ctx, "rules preview", b.System(), record); err != nil {
		return nil, err
	}
	return resp, nil
}

// try returns the preview of a record, with the state of its link. incoming is as in adminv1.PreviewQuery.
func (s *Service) try(d *draft, b *binding.Binding, r *connectors.Record, incoming map[string]string) (*adminv1.RecordPreview, error) {
	received := map[crdt.Field]value.Value{}
	for name, text := range incoming {
		if f, ok := d.pact.Field(crdt.Field(name)); ok && slices.Contains(f.Choices(), text) {
			received[f.Name] = value.Text(text)
		}
	}
	checks, err := service.ChecksFor(s.env, b, d.pact, r.Key)
	if err != nil {
		return nil, err
	}
	mapped := checks.PreviewRecord(r, received)
	slices.SortStableFunc(mapped.Fields, func(a, b binding.FieldPreview) int { return cmp.Compare(d.rank(a.Field), d.rank(b.Field)) })
	resp := Describe(mapped, connectors.Schema{Fields: d.offered})
	return resp, s.env.Store.View(func(tx store.Tx) error {
		sh, err := service.LinkedShadow(tx, b.System(), r.Key)
		if err != nil {
			return err
		}
		_, unlinked, err := shadow.UnlinkedFrom(tx, b.System(), r.Key)
		switch {
		case sh != nil && !sh.State().IsPaused():
			resp.Sharing = adminv1.RecordPreview_SHARING_SHARED
			resp.Matches = resp.Matches || sh.Exempt || binding.KeepsOutOfScope(b) || // a record that the agent has created is exempt
				binding.SharesChildren(b)
		case sh != nil && sh.State().IsDeletedElsewhere(), sh == nil && unlinked:
			resp.Sharing = adminv1.RecordPreview_SHARING_ENDED
		case sh == nil && b.Manual():
			resp.Sharing = adminv1.RecordPreview_SHARING_AWAITS_REQUEST
		case sh == nil && !r.Updated.IsZero() && r.Updated.Before(d.system.BackfillBefore):
			resp.Sharing = adminv1.RecordPreview_SHARING_AWAITS_BACKFILL
		}
		return err
	})
}

// readRecords returns some records of a system, and the one that query names, if any.
func (s *Service) readRecords(ctx context.Context, system System, query recordQuery, b *binding.Binding) (cached cachedRecords, err error) {
	source, ok := system.Object.(connectors.Source)
	if !ok {
		return cached, errors.New("the system is write-only")
	}
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	fieldsOnly := connectors.Selection{Paths: b.Selection().Paths, Collections: binding.ReadEntries(b)}
	s.mu.Lock()
	cached = s.records[system.Header.System()]
	s.mu.Unlock()
	if s.env.Now().Sub(cached.at) >= cacheTime || !reflect.DeepEqual(cached.selection, fieldsOnly) {
		cached = cachedRecords{at: s.env.Now(), selection: fieldsOnly}
		sample, err := service.ReadSample(ctx, source, system.Capabilities(), connectors.Query{Limit: maxExamples, Select: fieldsOnly})
		if cached.examples = sample.Records; err != nil && len(cached.examples) == 0 && query.name == "" {
			return cached, err
		}
	}
	if query.name != "" && query != cached.query {
		if cached.named, err = s.findRecord(ctx, system, source, query, fieldsOnly); err != nil {
			return cached, err
		}
		cached.query = query
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records[system.Header.System()] = cached
	return cached, nil
}

// Describe returns a preview as text. schema has the labels and formats of the local values, and may be empty.
func Describe(mapped binding.RecordPreview, schema connectors.Schema) *adminv1.RecordPreview {
	resp := &adminv1.RecordPreview{Record: mapped.Name, Matches: mapped.Matches, Restricted: mapped.Restricted}
	if mapped.MatchProblem != nil {
		resp.TriggerError = mapped.MatchProblem.Message
	}
	for _, t := range mapped.Fields {
		out := &adminv1.FieldPreview{
			Field: string(t.Field), Sends: t.Direction != mapping.Receive, Receives: t.Direction != mapping.Send, Held: t.IsHeld(),
			Local: displayLocal(schema, t.Local), Sent: t.Shared.ValueName(display(t.Sent)), Received: display(t.Shared.General(t.Received)),
		}
		if t.SendHold != nil {
			out.SendProblem = t.SendHold.Message
		}
		if t.ReceiveHold != nil {
			out.ReceiveProblem = t.ReceiveHold.Message
		} else if t.Writes != nil {
			maps.Insert(t.Local, t.Writes.All())
			out.Written = displayLocal(schema, t.Local)
		}
		resp.Fields = append(resp.Fields, out)
	}
	return resp
}

// displayLocal returns local values by their labels, and with the names of their fields if there are several.
func displayLocal(schema connectors.Schema, values map[string]value.Value) string {
	var parts []string
	for _, name := range lists.SortedKeys(values) {
		f, text := localIn(schema, name), display(values[name])
		if f.Format != "" && values[name].Kind() == value.KindText { // formats such as ADF are not for reading
			if markdown, err := markup.Read(markup.Format(f.Format), values[name].AsText()); err == nil {
				text = display(value.Text(markdown))
			}
		}
		if text = cmp.Or(f.ValueLabels[text], text); len(values) > 1 {
			text = cmp.Or(f.Label, name) + ": " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// display returns a value for a preview, shortened to 200 characters.
func display(v value.Value) string {
	text := []rune(mapping.StatusText(v))
	if v.Kind() == value.KindList {
		var items []string
		for i := range v.Len() {
			items = append(items, mapping.StatusText(v.At(i)))
		}
		text = []rune(strings.Join(items, ", "))
	}
	if len(text) > maxPreviewLength {
		text = append(text[:maxPreviewLength], '…')
	}
	return string(text)
}
