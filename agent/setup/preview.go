package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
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

// addSamples applies the waiting and the edited bindings to some records. A read-only caller gets no values, because
// they may not be shared.
func (c *proposal) addSamples(ctx context.Context) error {
	files, p, resp := c.files, c.terms, c.resp
	headers := slices.DeleteFunc(c.bindingsOfPact(), func(h *binding.Header) bool {
		return !files.AwaitStart[h.System()] && (!c.drafts[h.System()].isEdited() || len(resp.Plans) > 0)
	})
	isSaved := len(c.texts) == 0 && len(headers) > 0
	if recent := c.recentPreview(ctx, resp.Revision); isSaved && recent != nil && recent.PactActive == resp.PactActive {
		resp.Previews, resp.Warnings, resp.Notes = recent.Previews, recent.Warnings, recent.Notes
		return nil
	}
	results := compile(files, p)
	// Counting is slow with many tables, and a pact has no records before a partner or a started system shares some.
	mayHaveRecords := len(p.Members) > 1 || len(headers) < len(results)
	timeouts := map[string]error{} // by connection, so that a system that hangs is awaited only once
	open, pairs := openSystems{}, formerPairs{}
	withinCompany := binding.WithinCompany(files.Bindings, knownPacts(c))
	ctx = sqlkit.WithMemo(ctx)
	defer open.close()
	for i, h := range headers {
		reportStep(ctx, "reading sample %d of %d", i+1, len(headers))
		spec := c.runtime().Specs[h.Connector()]
		resp.Warnings = append(resp.Warnings, config.ChainWarnings(spec, h, files.Bindings, withinCompany)...)
		out := &adminv1.SetupPreview{System: h.System(), RecordType: string(h.RecordIn(p)), Table: isDatabase(spec)}
		resp.Previews = append(resp.Previews, out)
		b, findings := results[h].binding, results[h].findings
		out.Errors = lists.Map(findings, describeFinding)
		if b == nil {
			continue
		}
		describeDirections(out, b, p.ViewFor(b.Record()), files.Site)
		if mayHaveRecords {
			if n, ok, err := c.config.CountCreates(ctx, h.System()); err != nil {
				return err
			} else if ok {
				out.Created = new(uint32(n))
			}
		}
		err := timeouts[h.Connection()]
		if err == nil && len(out.Sends) > 0 && files.AwaitStart[h.System()] && !b.KeyOnly() {
			out.Count = newCount(ctx, c, spec, b, withinCompany[p.Name])
		}
		if err == nil {
			err = c.sample(ctx, open, pairs, resp, out, b)
		}
		if err == nil && out.Table && out.Read > 0 && len(out.Sends) > 0 && files.AwaitStart[h.System()] {
			measureTable(ctx, open, out, b, p.ViewFor(b.Record()))
			if count := out.Count; count.GetMore() && out.Rows > count.Total {
				count.Total, count.More = out.Rows, false
			}
		}
		if errors.Is(err, context.DeadlineExceeded) {
			timeouts[h.Connection()] = err
		}
		if err != nil {
			out.ReadError, out.Count = describeFailure(spec, err)+" ("+detailOf(err)+")", nil
		}
		if adminrpc.CallerFrom(ctx).ReadOnly {
			out.Samples = nil
		}
		for _, sample := range out.Samples {
			if len(c.req.Fields) > 0 && c.drafts[h.System()].isEdited() {
				sample.Fields = slices.DeleteFunc(sample.Fields, c.drafts[h.System()].keepsRule)
			}
			c.config.Audit.RecordRead(adminrpc.CallerFrom(ctx).String(), "setup preview", h.System(), sample.Record)
		}
	}
	resp.Warnings, resp.Notes = lists.SortedSet(resp.Warnings), append(resp.Notes, pairs.notes(len(p.Members) > 1)...)
	if p.Table != nil && slices.ContainsFunc(headers, func(h *binding.Header) bool { return files.AwaitStart[h.System()] }) {
		resp.Notes = append(resp.Notes, "Rows sync one by one, so a reader of the other database can briefly see part of a transaction.")
	}
	if table := lists.Find(headers, binding.RestoresEdits); table != nil && files.AwaitStart[table.System()] {
		resp.Notes = append(resp.Notes, describeDeletes(c, !binding.RestoresDeletes(table))...)
	}
	if isSaved && !slices.ContainsFunc(resp.Previews, func(p *adminv1.SetupPreview) bool { return p.ReadError != "" }) {
		c.lastPreview.Store(&storedPreview{resp, adminrpc.CallerFrom(ctx), c.config.Now()})
	}
	return nil
}

// previewLifetime is how long a preview is reused. The last screens of the wizard would otherwise use up the quota of
// a system such as Zendesk, which allows ten listings a minute.
const previewLifetime = 2 * time.Minute

type storedPreview struct {
	resp   *adminv1.Proposal
	caller adminrpc.Caller
	at     time.Time
}

// recentPreview returns the caller's preview of a revision, or nil. The result must not be modified.
func (s *Service) recentPreview(ctx context.Context, revision string) *adminv1.Proposal {
	p := s.lastPreview.Load()
	if p == nil || p.resp.Revision != revision || p.caller != adminrpc.CallerFrom(ctx) || s.config.Now().Sub(p.at) >= previewLifetime {
		return nil
	}
	return p.resp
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

// openSystems has the systems that a request has opened. The tables of a database share one.
type openSystems map[string]*config.System

func (open openSystems) close() {
	for _, system := range open {
		_ = system.Close() // it has only been read
	}
}

// openObject returns the loaded object of a binding, which is valid until open is closed.
func (s *Service) openObject(ctx context.Context, open openSystems, b *binding.Binding) (connectors.Object, error) {
	key := b.System()
	if isDatabase(s.runtime().Specs[b.Connector()]) { // each has one type of object
		key = "/" + b.Connection()
	}
	if system := open[key]; system != nil {
		object, err := system.OpenScope(b.Scope())
		if err != nil {
			return nil, err
		}
		return connectors.Load(ctx, object)
	}
	system, err := OpenSystem(ctx, s.config.File, config.PartOf(b), s.runtime())
	if err != nil {
		return nil, err
	}
	open[key] = system
	return system.Object, nil
}

// sample reads the first records of a binding's system, and adds them to out, a part of resp. It adds those that
// continue a pair of an earlier sync to pairs instead.
func (s *Service) sample(ctx context.Context, open openSystems, pairs formerPairs, resp *adminv1.Proposal, out *adminv1.SetupPreview,
	b *binding.Binding,
) error {
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	object, err := s.openObject(ctx, open, b)
	if err != nil {
		return err
	}
	source, ok := object.(connectors.Source)
	if !ok {
		return nil
	}
	for _, rule := range b.CollectionRules() {
		if notice := rule.UnstoredNotice(object.Capabilities()); notice != "" {
			resp.Warnings = append(resp.Warnings, "In "+out.System+", "+notice+".")
		}
		if notice := rule.InternalNotice(object.Capabilities()); notice != "" && slices.Contains(out.Sends, string(rule.Name)) {
			resp.Warnings = append(resp.Warnings, "Before you share the "+string(rule.Name)+" of "+out.System+": "+notice+".")
		}
	}
	b, findings, err := Fit(ctx, b, object)
	if err != nil {
		return err
	}
	out.Warnings = lists.Map(yamlfile.Errors(findings), describeFinding)
	selection := connectors.Selection{Fields: b.Selection().Fields, Paths: b.Selection().Paths}
	sample, err := service.ReadSample(ctx, source, object.Capabilities(), connectors.Query{Limit: maxRead, Select: selection})
	records := sample.Records
	if out.More = sample.More || sample.Unread > 0; err == nil && out.Count != nil {
		countRecords(ctx, out, b, object, sample)
	}
	ids, links, pairsErr := s.config.FormerPairs(ctx, out.System, lists.Map(records, func(r connectors.Record) connectors.Key { return r.Key }))
	for i := range records {
		f, isPair := links[records[i].Key]
		if !isPair {
			addRecord(out, b, &records[i])
			continue
		}
		out.Read++
		if trial := b.Checks().TryRecord(&records[i], nil); trial.Restricted || !trial.Matches && !f.Exempt && f.Follows == "" {
			delete(ids, f.Record)
		}
	}
	for id := range ids {
		pairs[id]++
	}
	return cmp.Or(err, pairsErr)
}

// formerPairs has, for each shared record of an earlier sync, the number of systems that continue with it.
type formerPairs map[crdt.RecordID]int

// notes returns a sentence with the number of pairs, unless that is 0. Without a partner, a pair needs two systems of this agent.
func (pairs formerPairs) notes(hasPartner bool) []string {
	n := 0
	for _, systems := range pairs {
		if hasPartner || systems > 1 {
			n++
		}
	}
	switch n {
	case 0:
		return nil
	case 1:
		return []string{"1 pair continues from an earlier sync."}
	}
	return []string{fmt.Sprintf("%d pairs continue from an earlier sync.", n)}
}

func addRecord(out *adminv1.SetupPreview, b *binding.Binding, record *connectors.Record) {
	out.Read++
	out.Untimed = out.Untimed || record.Updated.IsZero() && !b.Manual() && len(out.Sends) > 0
	trial := b.Checks().TryRecord(record, nil)
	if !trial.Matches || trial.Restricted || b.Manual() || len(out.Sends) == 0 {
		return
	}
	out.Shared++
	trial.Fields = slices.DeleteFunc(trial.Fields, func(t binding.Trial) bool { return !slices.Contains(out.Sends, string(t.Field)) })
	sample := editor.Describe(trial, connectors.Schema{})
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

// Fit returns b with the text formats and limits of its system's object, and the differences between the two.
func Fit(ctx context.Context, b *binding.Binding, object connectors.Object) (_ *binding.Binding, findings []yamlfile.Finding, err error) {
	var schema connectors.Schema
	if d, ok := object.(connectors.Discoverer); ok {
		if schema, err = d.Discover(ctx); err != nil {
			return nil, nil, err
		}
		findings = b.Checks().CheckSchema(schema)
	}
	findings = append(findings, b.Checks().CheckWrites(object.Capabilities())...)
	return b.ForSystem(schema, object.Capabilities()), yamlfile.Sort(findings), nil
}
