package editor

import (
	"cmp"
	"context"
	"errors"
	"maps"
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
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	maxExamples = 5
	// maxPreviewLength limits the text of a value, in characters.
	maxPreviewLength = 200
)

// cachedRecords holds the first records of a system, and the last one that was asked for by name.
type cachedRecords struct {
	examples []*connectors.Record
	paths    []string // that the records were read with
	query    recordQuery
	named    *connectors.Record
	at       time.Time
}

// PreviewDraft maps one record with a draft. It writes nothing. A read-only caller gets only the
// values that the active binding sends of a shared record, because a draft can select any field.
func (s *Service) PreviewDraft(ctx context.Context, req *adminv1.PreviewDraftRequest) (*adminv1.PreviewDraftResponse, error) {
	d, err := s.open(ctx, req.System)
	if err != nil {
		return nil, err
	}
	readOnly := adminrpc.CallerFrom(ctx).ReadOnly
	if d.source = req.Source; readOnly {
		_, active := d.system.Header.Source()
		d.source = string(active)
	}
	b, findings := s.check(d)
	if b == nil {
		return nil, service.InvalidBinding(d.file.Path, yamlfile.Errors(findings))
	}
	if d.schema != nil {
		b = b.ForSystem(*d.schema, d.system.Object.Capabilities())
	}
	var titleLocal string // stays empty for a viewer, who must not search the records that are not shared
	if locals := d.locals(string(service.TitleField(d.pact))); len(locals) == 1 && !readOnly {
		titleLocal = locals[0]
	}
	records, err := s.readRecords(ctx, d.system, recordQuery{name: req.Record, titleLocal: titleLocal}, b.Selection().Paths)
	switch {
	case errors.Is(err, service.ErrNoMatch):
		return nil, errNoRecord()
	case err != nil:
		return nil, adminrpc.Errorf(adminrpc.Refused, "connection.failed", "cannot read from %s: %v", req.System, err)
	}
	resp := &adminv1.PreviewDraftResponse{Titles: map[string]string{}}
	var record *connectors.Record
	var examples []*connectors.Record
	for _, r := range records.examples {
		sharing, err := s.sharing(d.system, b, r)
		if err != nil {
			return nil, err
		}
		if readOnly && sharing != adminv1.PreviewDraftResponse_SHARING_SHARED {
			continue
		}
		examples, resp.Examples = append(examples, r), append(resp.Examples, numberOf(r))
		if matches, _ := b.InScope(b.WithNumberAndURL(r).Fields); record == nil && matches {
			record = r
		}
	}
	switch {
	case req.Record != "":
		record = records.named
	case len(examples) == 0:
		return resp, nil
	}
	if record == nil {
		record = examples[0]
	}
	if resp.Sharing, err = s.sharing(d.system, b, record); err != nil {
		return nil, err
	}
	if err := s.env.AuditIfUnshared(ctx, "rules preview", d.system.Header.System(), record); err != nil {
		return nil, err
	}
	for _, r := range append(examples, record) {
		if titleLocal != "" {
			resp.Titles[numberOf(r)] = Display(r.Fields[titleLocal])
		}
	}
	d.preview(resp, b, b.WithNumberAndURL(record), req.Received)
	if resp.Sharing == adminv1.PreviewDraftResponse_SHARING_SHARED && !resp.Matches {
		if resp.Matches, err = s.bypassesMatch(b, record); err != nil {
			return nil, err
		}
	}
	if readOnly {
		shared := resp.Sharing == adminv1.PreviewDraftResponse_SHARING_SHARED && resp.Matches && !resp.Restricted
		resp.Fields = slices.DeleteFunc(resp.Fields, func(f *adminv1.FieldPreview) bool { return !shared || !f.Sends })
		resp.TriggerError = ""
	}
	return resp, nil
}

// sharing returns whether a record is shared, or what keeps it out besides the trigger and restrictions.
func (s *Service) sharing(system System, b *binding.Binding, r *connectors.Record) (adminv1.PreviewDraftResponse_Sharing, error) {
	return service.Read(s.env, func(tx store.Tx) (adminv1.PreviewDraftResponse_Sharing, error) {
		sh, err := service.LinkedShadow(tx, b.System(), r.Key)
		if err != nil {
			return 0, err
		}
		_, unlinked, err := shadow.UnlinkedFrom(tx, b.System(), r.Key)
		switch {
		case err != nil:
			return 0, err
		case sh != nil && !sh.State().IsPaused():
			return adminv1.PreviewDraftResponse_SHARING_SHARED, nil
		case sh != nil && sh.State().IsDeletedElsewhere(), sh == nil && unlinked:
			return adminv1.PreviewDraftResponse_SHARING_ENDED, nil
		case sh == nil && b.Manual():
			return adminv1.PreviewDraftResponse_SHARING_AWAITS_REQUEST, nil
		case sh == nil && !r.Updated.IsZero() && r.Updated.Before(system.BackfillBefore):
			return adminv1.PreviewDraftResponse_SHARING_AWAITS_BACKFILL, nil
		}
		return adminv1.PreviewDraftResponse_SHARING_UNSPECIFIED, nil
	})
}

// bypassesMatch reports whether a linked record syncs even if the match is false, as one that the agent has created does.
func (s *Service) bypassesMatch(b *binding.Binding, r *connectors.Record) (bool, error) {
	return service.Read(s.env, func(tx store.Tx) (bool, error) {
		sh, err := service.LinkedShadow(tx, b.System(), r.Key)
		return sh != nil && (sh.Exempt || b.KeepsOutOfScope()), err
	})
}

func numberOf(r *connectors.Record) string { return cmp.Or(r.Number, string(r.Key)) }

// readRecords returns some records of a system, and the one that query names, if any.
func (s *Service) readRecords(ctx context.Context, system System, query recordQuery, paths []string) (cached cachedRecords, err error) {
	source, ok := system.Object.(connectors.Source)
	if !ok {
		return cached, errors.New("the system is write-only")
	}
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	fieldsOnly := connectors.Selection{Paths: paths, Collections: []connectors.Collection{}}
	s.mu.Lock()
	cached = s.records[system.Header.System()]
	s.mu.Unlock()
	if s.env.Now().Sub(cached.at) >= cacheTime || !slices.Equal(cached.paths, paths) {
		cached = cachedRecords{at: s.env.Now(), paths: paths}
		records, _, err := service.ReadSample(ctx, source, system.Capabilities(), connectors.Query{Limit: maxExamples, Select: fieldsOnly})
		if err != nil && len(records) == 0 && query.name == "" {
			return cached, err
		}
		for i := range records {
			cached.examples = append(cached.examples, &records[i])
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

func (d *draft) preview(resp *adminv1.PreviewDraftResponse, b *binding.Binding, record *connectors.Record, incoming map[string]string) {
	resp.Record, resp.Restricted = numberOf(record), b.IsRestricted(record)
	matches, problem := b.InScope(record.Fields)
	if resp.Matches = matches; problem != nil {
		resp.TriggerError = problem.Message
	}
	received := map[crdt.Field]value.Value{}
	for name, text := range incoming {
		if f, ok := d.pact.Field(crdt.Field(name)); ok && slices.Contains(f.Choices(), text) {
			received[f.Name] = value.Text(text)
		}
	}
	trials := b.Checks().Try(record.Fields, received)
	slices.SortStableFunc(trials, func(a, b binding.Trial) int { return cmp.Compare(d.rank(a.Field), d.rank(b.Field)) })
	for _, t := range trials {
		out := &adminv1.FieldPreview{
			Field: string(t.Field), Sends: t.Direction != mapping.Receive, Receives: t.Direction != mapping.Send,
			Local: d.displayLocal(t.Local), Sent: Display(t.Sent), Received: Display(t.Received),
		}
		if t.SendHold != nil {
			out.SendProblem = t.SendHold.Message
		}
		if t.ReceiveHold != nil {
			out.ReceiveProblem = t.ReceiveHold.Message
		} else if t.Writes != nil {
			maps.Insert(t.Local, t.Writes.All())
			out.Written = d.displayLocal(t.Local)
		}
		resp.Fields = append(resp.Fields, out)
	}
}

// displayLocal returns local values by their labels, and with the names of their fields if there are several.
func (d *draft) displayLocal(values map[string]value.Value) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		f, text := d.local(name), Display(values[name])
		if f.Format != "" && values[name].Kind() == value.KindText { // formats such as ADF are not for reading
			if markdown, err := markup.Read(markup.Format(f.Format), values[name].AsText()); err == nil {
				text = Display(value.Text(markdown))
			}
		}
		if text = cmp.Or(f.ValueLabels[text], text); len(values) > 1 {
			text = cmp.Or(f.Label, name) + ": " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// Display returns a value for a preview, shortened to 200 characters.
func Display(v value.Value) string {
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
