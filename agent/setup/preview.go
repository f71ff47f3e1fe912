package setup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The limits of a preview, for each system.
const (
	maxRead    = 100
	maxSamples = 5
)

// addPlans starts a dry run of each edited system that has synced before. The agent can plan only with the active terms.
func (c *proposal) addPlans(ctx context.Context) error {
	for _, h := range c.bindingsOfPact() {
		if !c.drafts[h.System()].isEdited() || !c.drafts[h.System()].Mapping.NeedsPlan {
			continue
		}
		if c.version != nil {
			c.resp.Notes = append(c.resp.Notes, "a change that adds a field or a value is tried only on a sample of the records; a field that begins to sync also does so in the existing ones")
			return nil
		}
		file, source := h.Source()
		resp, err := c.config.Agent.StartPlan(ctx, &adminv1.StartPlanRequest{File: file, Source: string(source)})
		if err != nil {
			c.config.Agent.CancelScans(ctx, c.resp.Plans...)
			return err
		}
		c.resp.Plans = append(c.resp.Plans, resp.Plan)
	}
	hasEdit := func(kind adminv1.FieldEdit_Kind) bool {
		return lists.ContainsBy(c.req.Fields, (*adminv1.FieldEdit).GetKind, kind)
	}
	if len(c.resp.Plans) > 1 && hasEdit(adminv1.FieldEdit_KIND_USE) && hasEdit(adminv1.FieldEdit_KIND_MAP) { // each plan has the other system's present rules
		c.resp.Notes = append(c.resp.Notes, "for a field that only now begins to sync, the plan shows the usual counterparts, but existing records get the new pairs")
	}
	return nil
}

// addSamples applies the waiting and the edited bindings to some records. Only an edited binding gets examples with
// values; [Service.PreviewCopy] shows those of a waiting one.
func (c *proposal) addSamples(ctx context.Context) error {
	files, p, resp := c.files, c.terms, c.resp
	headers := slices.DeleteFunc(c.bindingsOfPact(), func(h *binding.Header) bool {
		return !files.AwaitStart[h.System()] && (!c.drafts[h.System()].isEdited() || len(resp.Plans) > 0)
	})
	results := compile(files, p)
	timeouts := map[string]error{} // by connection, so that a system that hangs is awaited only once
	s, pairs := newSampler(c), formerPairs{systems: map[crdt.RecordID]int{}, numbers: map[crdt.RecordID]string{}}
	withinCompany := files.Owners.WithinCompany(files.Bindings, knownPacts(c))
	running := lists.Without(files.Bindings, func(h *binding.Header) bool { return c.config.Pacts.IsOver(h.Pact()) })
	ctx = sqlkit.WithMemo(ctx)
	defer s.close()
	var starting []*binding.Binding
	for i, h := range headers {
		reportStep(ctx, "reading sample %d of %d", i+1, len(headers))
		spec := s.specs[h.Connector()]
		warn(resp, config.ChainWarnings(spec, h, running, withinCompany)...)
		out := &adminv1.SetupPreview{System: h.System(), RecordType: string(h.RecordIn(p)), Table: isDatabase(spec)}
		resp.Previews = append(resp.Previews, out)
		b, findings := results[h].binding, results[h].findings
		out.Errors = lists.Map(findings, describeFinding)
		if b == nil {
			continue
		}
		describeDirections(out, b, p.ViewFor(b.Record()), files.Site)
		err := timeouts[h.Connection()]
		if err == nil && len(out.Sends) > 0 && files.AwaitStart[h.System()] && !b.KeyOnly() {
			out.Count = s.newCount(ctx, b, withinCompany[p.Name])
		}
		if err == nil {
			err = s.sample(ctx, pairs, out, b)
		}
		if err == nil && out.Table && out.Read > 0 && len(out.Sends) > 0 && files.AwaitStart[h.System()] {
			s.measureTable(ctx, out, b)
			if count := out.Count; count.GetMore() && out.Rows > count.Total {
				count.Total, count.More = out.Rows, false
			}
		}
		if errors.Is(err, context.DeadlineExceeded) {
			timeouts[h.Connection()] = err
		}
		if err != nil {
			out.ReadError, out.Count = describeFailure(spec, err)+" ("+detailOf(err)+")", nil
		} else if files.AwaitStart[h.System()] {
			starting = append(starting, b)
		}
		if !c.drafts[h.System()].isEdited() { // also for a read-only caller, who cannot edit
			out.Samples = nil
		}
		for _, sample := range out.Samples {
			if len(c.req.Fields) > 0 {
				sample.Fields = slices.DeleteFunc(sample.Fields, c.drafts[h.System()].keepsRule)
			}
			c.config.Audit.RecordRead(adminrpc.CallerFrom(ctx).String(), "setup preview", h.System(), sample.Record)
		}
	}
	s.noteCalls(ctx, starting)
	if len(starting) == len(s.bindingsOfPact()) {
		s.planExisting(ctx, starting)
	}
	resp.Warnings, resp.Notes = lists.SortedSet(resp.Warnings), append(resp.Notes, pairs.describe(c)...)
	if p.Table != nil && slices.ContainsFunc(headers, func(h *binding.Header) bool { return files.AwaitStart[h.System()] }) {
		resp.Notes = append(resp.Notes, "Rows sync one by one, so a reader of the other database can briefly see part of a transaction.")
	}
	if table := lists.Find(headers, binding.RestoresEdits); table != nil && files.AwaitStart[table.System()] {
		resp.Notes = append(resp.Notes, describeDeletes(c, !binding.RestoresDeletes(table))...)
	}
	return nil
}

func warn(resp *adminv1.Proposal, warnings ...*adminv1.Phrase) {
	for _, warning := range warnings {
		resp.Warnings = append(resp.Warnings, addPhrase(resp, warning))
	}
}

func describeDirections(out *adminv1.SetupPreview, b *binding.Binding, p *pact.Pact, site crdt.Site) {
	sent, received := binding.Directions(b)
	out.Receives = received
	for _, name := range sent {
		if f, ok := p.Field(crdt.Field(name)); ok && f.MayWrite(site) {
			out.Sends = append(out.Sends, name)
		}
	}
}

// sample reads the first records of a binding's system, and adds them to out, a part of s.resp. It adds those that
// continue a pair of an earlier sync to pairs instead.
func (s sampler) sample(ctx context.Context, pairs formerPairs, out *adminv1.SetupPreview, b *binding.Binding) error {
	system, err := s.describe(ctx, b)
	if err != nil {
		return err
	}
	object, resp := system.object, s.resp
	if _, ok := object.(connectors.Source); !ok {
		return nil
	}
	leavesCompany := len(s.bindingsOfPact()) == 1 || len(s.files.Owners.OthersIn(s.files.Bindings, b.Pact())) > 0
	for _, rule := range b.CollectionRules() {
		if notice := rule.UnstoredNotice(object.Capabilities()); notice != "" {
			warn(resp, phrase.Format("In %s, %s.", phrase.System(out.System), notice))
		}
		// Within one company, everybody who gets a comment is a colleague.
		if notice := rule.InternalNotice(object.Capabilities()); notice != "" && leavesCompany && slices.Contains(out.Sends, string(rule.Name)) {
			warn(resp, phrase.Format("Before you share the %s of %s: %s.", rule.Name, phrase.System(out.System), notice))
		}
	}
	if notice := b.Checks().HiddenFilesNotice(object.Capabilities()); notice != "" {
		warn(resp, phrase.Format("In %s, %s.", phrase.System(out.System), notice))
	}
	b, findings := fit(b, object, system.schema)
	out.Warnings = lists.Map(yamlfile.Errors(findings), describeFinding)
	sample, err := s.list(ctx, system)
	records := sample.Records
	if out.More = sample.More || sample.Unread > 0; err == nil && out.Count != nil {
		countRecords(out.Count, b, s.enlarge(ctx, system, sample))
	}
	ids, links, pairsErr := s.config.FormerPairs(ctx, out.System, lists.Map(records, func(r connectors.Record) connectors.Key { return r.Key }))
	for i := range records {
		f, isPair := links[records[i].Key]
		if !isPair {
			addRecord(out, b, &records[i])
			continue
		}
		out.Read++
		if mapped := b.Checks().PreviewRecord(&records[i], nil); mapped.Restricted || !mapped.Matches && !f.Exempt && !f.Copy && f.Follows == "" {
			delete(ids, f.Record)
		} else if pairs.numbers[f.Record] == "" {
			pairs.numbers[f.Record] = cmp.Or(records[i].Number, string(records[i].Key))
		}
	}
	for id := range ids {
		pairs.systems[id]++
	}
	return cmp.Or(err, pairsErr)
}

// formerPairs has the shared records of an earlier sync.
type formerPairs struct {
	systems map[crdt.RecordID]int    // how many continue with each
	numbers map[crdt.RecordID]string // of those in a sample
}

// describe sets c.resp.ContinuingPairs, and returns a sentence that names the first pairs, unless there are none. Without a
// partner, a pair needs two systems of this agent.
func (pairs formerPairs) describe(c *proposal) []string {
	partner := c.resp.GetChoices().GetPartner()
	var numbers []string
	for id, systems := range pairs.systems {
		if len(c.terms.Members) == 1 && partner == "" && systems == 1 {
			continue
		}
		if c.resp.ContinuingPairs++; pairs.numbers[id] != "" {
			numbers = append(numbers, pairs.numbers[id])
		}
	}
	n := int(c.resp.ContinuingPairs)
	if n == 0 {
		return nil
	}
	text := english.Plural(n, "pair continues", "pairs continue") + " from an earlier sync"
	if len(c.terms.Members) == 1 && partner != "" { // only its keys will show who joins
		text += ", if that was with " + partner + " too"
	}
	slices.Sort(numbers)
	switch shown := strings.Join(numbers[:min(len(numbers), maxSamples)], ", "); {
	case len(numbers) == 0:
	case len(numbers) == n && n <= maxSamples:
		text += ": " + shown
	default:
		text += ", such as " + shown
	}
	return []string{text + "."}
}

func addRecord(out *adminv1.SetupPreview, b *binding.Binding, record *connectors.Record) {
	out.Read++
	// A row that is left out has no shadow. Its delete could not be sent, and the other table's edit of it would be a collision.
	mustLoad := record.Updated.IsZero() || binding.HasPrimaryKey(b) && len(out.Receives) > 0
	out.Untimed = out.Untimed || mustLoad && !b.Manual() && len(out.Sends) > 0
	mapped := b.Checks().PreviewRecord(record, nil)
	if !mapped.Matches || mapped.Restricted || b.Manual() || len(out.Sends) == 0 {
		return
	}
	out.Shared++
	mapped.Fields = slices.DeleteFunc(mapped.Fields, func(t binding.FieldPreview) bool { return !slices.Contains(out.Sends, string(t.Field)) })
	sample := editor.Describe(mapped, connectors.Schema{})
	isHeld := slices.ContainsFunc(sample.Fields, (*adminv1.FieldPreview).GetHeld)
	if isHeld {
		out.Held++
	}
	if len(out.Samples) < maxSamples {
		out.Samples = append(out.Samples, sample)
	} else if isHeld && out.Held == 1 { // so that a count of held records has an example
		out.Samples[maxSamples-1] = sample
	}
}

// keepsRule reports whether the edits leave the rule of a field as it is.
func (d *draft) keepsRule(f *adminv1.FieldPreview) bool {
	return yamlfile.Extract(d.Source, "fields", f.Field) == yamlfile.Extract(d.first.Source, "fields", f.Field)
}

// fit returns b with the text formats and limits of its system's object, and the differences between the two.
func fit(b *binding.Binding, object connectors.Object, schema connectors.Schema) (_ *binding.Binding, findings []yamlfile.Finding) {
	if _, ok := object.(connectors.Discoverer); ok {
		findings = b.Checks().CheckSchema(schema)
	}
	findings = append(findings, b.Checks().CheckWrites(object.Capabilities())...)
	return b.ForSystem(schema, object.Capabilities()), yamlfile.Sort(findings)
}
