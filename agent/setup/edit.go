package setup

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// draft is a binding with the edits of a proposal.
type draft struct {
	*adminv1.EditDraftResponse
	header *binding.Header
	// first is the binding before the edits.
	first *adminv1.EditDraftResponse
	// isFileKnown means that the user has seen the file, with any changes that the agent has not loaded.
	isFileKnown bool
}

// isEdited is false for nil.
func (d *draft) isEdited() bool {
	return d != nil && (d.Source != d.first.Source || len(d.PeopleFiles) > 0 || d.FileDiffers && d.isFileKnown)
}

// findSystem returns the one of headers that has a name, or else the only one of the connection with that name.
func findSystem(headers []*binding.Header, name string) (*binding.Header, error) {
	if header := lists.FindBy(headers, (*binding.Header).System, name); header != nil {
		return header, nil
	}
	found := lists.Without(headers, func(h *binding.Header) bool { return h.Connection() != name || isRoute(h) })
	if len(found) != 1 {
		return nil, notFoundf("the sync has no system %q", name).WithHint("choose from %s", strings.Join(systemsOf(headers), ", "))
	}
	return found[0], nil
}

// isRoute reports whether h is a further system of another one's binding, which has the same rules.
func isRoute(h *binding.Header) bool { return h.System() != h.Systems()[0] }

func (c *proposal) openFile(h *binding.Header) (*bindingfile.File, error) {
	text, err := c.text(h.File())
	if err != nil {
		return nil, invalidFiles(err)
	}
	return bindingfile.Parse(h.File(), text, h.System())
}

// openDraft returns the draft of a system. The first call reads the system's fields.
func (c *proposal) openDraft(ctx context.Context, h *binding.Header) (*draft, error) {
	if d := c.drafts[h.System()]; d != nil {
		return d, nil
	}
	file, err := c.openFile(h)
	if err != nil {
		return nil, err
	}
	first, err := c.config.Agent.EditDraft(ctx, &adminv1.EditDraftRequest{
		System: h.System(), Source: new(file.Source()), Terms: c.version.GetDocument(), CurrentFields: true, LastKnownFields: c.isPreview,
	})
	if err != nil {
		return nil, err
	}
	c.drafts[h.System()] = &draft{EditDraftResponse: first, header: h, first: first}
	return c.drafts[h.System()], nil
}

// editDraft replaces the text of a draft with source after edits, and describes it under the present terms.
func (c *proposal) editDraft(ctx context.Context, d *draft, source string, edits []*adminv1.DraftEdit) (err error) {
	system := d.header.System()
	if len(edits) > 0 {
		if err := d.checkFields(); err != nil {
			return err
		}
	}
	d.EditDraftResponse, err = c.config.Agent.EditDraft(ctx, &adminv1.EditDraftRequest{
		System: system, Source: &source, Edits: edits, Terms: c.version.GetDocument(), LastKnownFields: c.isPreview, CheckOnly: c.isPreview,
	})
	if err != nil {
		return err
	}
	for name, text := range d.PeopleFiles {
		c.texts[filepath.Join(filepath.Dir(d.header.File()), name)] = []byte(text)
	}
	c.rejectIn(system, d.RejectedEdits)
	return nil
}

func (c *proposal) rejectIn(system string, problems []*adminv1.Problem) {
	for _, p := range problems {
		p.Subject = system
		c.resp.Problems = append(c.resp.Problems, p)
	}
}

func (c *proposal) editBindings(ctx context.Context) error {
	for _, e := range c.req.Bindings {
		h, err := findSystem(c.bindingsOfPact(), e.System)
		if err != nil {
			return err
		}
		d, err := c.openDraft(ctx, h)
		if err != nil {
			return err
		}
		if e.FileHash != "" && e.FileHash != d.FileHash {
			return bindingfile.ErrStale()
		}
		source := d.Source
		if e.Source != nil {
			file, err := c.openFile(h)
			if err != nil {
				return err
			}
			source = string(binding.Unbundle(binding.Document([]byte(*e.Source)), []byte(d.FileSource), file.Read))
		}
		d.isFileKnown = e.FileHash != "" || e.Source != nil && strings.TrimSpace(source) == strings.TrimSpace(d.FileSource)
		if err := c.editDraft(ctx, d, source, e.Edits); err != nil {
			return err
		}
	}
	return nil
}

// table returns the field table of a record type, which begins with the systems of choices. It gives those their full names.
func (c *proposal) table(ctx context.Context, record string, choices []*adminv1.FieldEdit_Choice) (*fieldtable.Table, error) {
	view, ok := c.terms.View(cmp.Or(crdt.Type(record), c.terms.Record))
	if !ok {
		return nil, adminrpc.Invalidf("the sync has no record type %q; choose from %s", record, strings.Join(binding.TypeNames(c.terms), ", "))
	}
	headers := slices.DeleteFunc(c.bindingsOfPact(), func(h *binding.Header) bool { return h.RecordIn(c.terms) != view.Record || isRoute(h) })
	for _, choice := range slices.Backward(choices) {
		if choice.System == "" {
			continue
		}
		h, err := findSystem(headers, choice.System)
		if err != nil {
			return nil, err
		}
		choice.System = h.System()
		headers = slices.Insert(slices.DeleteFunc(headers, func(other *binding.Header) bool { return other == h }), 0, h)
	}
	t := &fieldtable.Table{Sync: c.agreement, Terms: view}
	for _, h := range headers {
		d, err := c.openDraft(ctx, h)
		if err != nil {
			return nil, err
		}
		t.Columns = append(t.Columns, &fieldtable.Column{Title: h.System(), System: h.System(), Draft: d.EditDraftResponse})
	}
	if len(c.terms.Members) > 1 || len(t.Columns) < 2 {
		t.Columns = append(t.Columns, &fieldtable.Column{Title: "the agreed list"})
	}
	return t, nil
}

func (c *proposal) editTable(ctx context.Context, t *fieldtable.Table, edits fieldtable.Edits) error {
	for _, column := range t.Own() {
		d := c.drafts[column.System]
		if err := c.editDraft(ctx, d, d.Source, edits[column.System]); err != nil {
			return err
		}
	}
	return nil
}

func (c *proposal) editFields(ctx context.Context) error {
	for _, e := range c.req.Fields {
		if err := c.editField(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

func (c *proposal) editField(ctx context.Context, e *adminv1.FieldEdit) error {
	t, err := c.table(ctx, e.Record, e.Choices)
	if err != nil {
		return err
	}
	if len(t.Own()) == 0 {
		return adminrpc.Invalidf("none of your systems has these records; finish the setup first")
	}
	for _, column := range t.Own() {
		if err := c.drafts[column.System].checkFields(); err != nil {
			return err
		}
	}
	change, err := t.Edit(e)
	switch {
	case err != nil:
		c.rejectf(0, "", "%v", err)
		return nil
	case change.Terms == nil:
	case c.version == nil && c.agreement.OwnProposal() != nil:
		if err := c.extendProposal(); err != nil {
			return err
		}
		return c.editField(ctx, e)
	default:
		if err := c.setTerms(ctx, change.Terms, change.Reason); err != nil {
			return err
		}
	}
	return c.editTable(ctx, t, change.Edits)
}

// minHashDigits is the length of the hashes that the commands print.
const minHashDigits = 12

// accept takes the terms of a partner's proposal, and corrects the directions that they no longer allow.
func (c *proposal) accept(ctx context.Context) error {
	if c.req.Accept == "" {
		return nil
	}
	version := lists.Find(c.agreement.Proposals, func(v *adminv1.PactVersion) bool {
		return len(c.req.Accept) >= minHashDigits && strings.HasPrefix(v.Hash, c.req.Accept)
	})
	if version == nil {
		return adminrpc.Refusedf(adminrpc.CodeStale, "the proposal %s is not open, so nothing was changed", c.req.Accept).WithHint("look at the sync again")
	}
	if err := c.useVersion(version); err != nil {
		return err
	}
	for _, record := range c.terms.RecordTypes() {
		old, _ := c.agreement.Terms.RecordType(record.Name)
		for _, f := range record.Fields {
			before, existed := old.Field(f.Name)
			if !existed || slices.Equal(before.Writers, f.Writers) {
				continue
			}
			t, err := c.table(ctx, string(record.Name), nil)
			if err != nil {
				return err
			}
			row, _ := t.Row(string(f.Name))
			edits := fieldtable.Edits{}
			for _, cell := range row.Cells {
				cell.FollowWriters(edits, before)
			}
			if err := c.editTable(ctx, t, edits); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkDrafts puts the edited bindings into their files. A form corrects one field at a time, so the errors that a
// binding had before may remain.
func (c *proposal) checkDrafts(context.Context) error {
	for _, system := range lists.SortedKeys(c.drafts) {
		d := c.drafts[system]
		if !d.isEdited() {
			continue
		}
		if d.FileDiffers && !d.isFileKnown {
			return adminrpc.Refusedf(adminrpc.CodeStale, "the file of %s has changes that Entente has not loaded, so nothing was saved", phrase.System(system)).
				WithHint("review them in the system's rules, or undo them")
		}
		c.rejectIn(system, lists.Without(d.Errors, func(p *adminv1.Problem) bool {
			return d.Compiles && slices.ContainsFunc(d.first.Errors, func(old *adminv1.Problem) bool { return old.Path == p.Path && old.Message == p.Message })
		}))
		if len(c.resp.Problems) > 0 {
			return nil
		}
		file, err := c.openFile(d.header)
		if err != nil {
			return err
		}
		if err := c.listRemovedColumns(d); err != nil {
			return err
		}
		if err := file.SetSource(d.Source); err != nil {
			return err
		}
		c.texts[file.Path] = file.Content()
		c.resp.Bindings = append(c.resp.Bindings, &adminv1.Proposal_Text{Name: system, Before: d.first.Source, After: d.Source})
	}
	return nil
}

// listRemovedColumns lists the columns whose rules the edits have removed as left out on purpose. They would otherwise be reported as a
// change of the table.
func (c *proposal) listRemovedColumns(d *draft) error {
	before, beforeErr := ruletree.Parse([]byte(d.first.Source))
	after, err := ruletree.Parse([]byte(d.Source))
	if err != nil || beforeErr != nil || c.terms.ViewFor(d.header.RecordIn(c.terms)).Table == nil || !isDatabase(c.specOf(c.files, d.header)) {
		return nil //nolint:nilerr // the draft has the findings
	}
	doc := splitDocuments(d.header.File(), []byte(d.Source))[0]
	for _, rule := range before.Node("fields").Entries() {
		if column := before.Local(rule.Key); column != "" && !after.HasRule(rule.Key) && doc.header != nil {
			doc.list(tables.UnsharedColumns, column)
		}
	}
	d.Source = doc.text
	return doc.err
}

// checkFields fails if the fields of the system are unknown, without which an edit would guess.
func (d *draft) checkFields() error {
	if len(d.LocalFields) > 0 || d.SchemaError == "" {
		return nil
	}
	return adminrpc.Refusedf(codeSystem, "cannot read the fields of %s, so nothing was saved: %s", phrase.System(d.header.System()), d.SchemaError).
		WithHint("try again when the system is reachable")
}
