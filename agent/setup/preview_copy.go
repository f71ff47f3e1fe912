package setup

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxSearched is how many examples are read in search of one that has comments.
const maxSearched = 5

// copyPreview is the state of one PreviewCopy.
type copyPreview struct {
	sampler
	// systems has those of the sync, beginning with the first side. Each side begins with its main record type.
	systems []*sampledSystem
	preview *adminv1.PreviewCopyResponse

	// edits has a row with the possible edits of each kind of column in a wide table.
	edits  map[string]*adminv1.PreviewRow
	dryRun run.DryRun
	// shared is the record as it leaves the site. With a partner, copy is the same.
	original, shared, copy *shownRecord
}

// example is a record that can be shown.
type example struct {
	system *sampledSystem
	key    connectors.Key
}

// PreviewCopy implements SetupService.
func (s *Service) PreviewCopy(ctx context.Context, req *adminv1.PreviewCopyRequest) (*adminv1.PreviewCopyResponse, error) {
	if adminrpc.CallerFrom(ctx).ReadOnly { // the record is not shared
		return nil, adminrpc.ReadOnlyError()
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	p := &copyPreview{sampler: newSampler(s.newProposal(files, &adminv1.SyncChange{Pact: req.Pact})), preview: &adminv1.PreviewCopyResponse{}}
	defer p.close()
	p.isPreview, p.edits, ctx = true, map[string]*adminv1.PreviewRow{}, sqlkit.WithMemo(ctx)
	show := func(ctx context.Context) error { return p.show(ctx, int(req.Example)) }
	if err := p.run(ctx, []step{p.open, p.describeSystems, show, p.addRows}); err != nil {
		return nil, err
	}
	return p.preview, nil
}

// describeSystems sets p.systems.
func (p *copyPreview) describeSystems(ctx context.Context) error {
	if _, err := waitingBindings(p.files, p.req.Pact); err != nil {
		return err
	}
	bindings, err := compileAll(p.files, p.terms, p.bindingsOfPact())
	if err != nil {
		return err
	}
	for _, b := range bindings {
		system, err := p.describe(ctx, b)
		if err != nil {
			return unavailable(p.specOf(b), err)
		}
		p.systems = append(p.systems, system)
	}
	mainType := append(announced[builtin.Identify(p.terms)], p.terms.Record)[0]
	position := func(s *sampledSystem) uint { return uint(strings.Index("-"+p.req.Pact+"-", "-"+s.Connection()+"-")) } // as in the sync's title
	p.systems = moveToFront(p.systems, func(s *sampledSystem) bool { return s.Record() == mainType })
	slices.SortStableFunc(p.systems, func(a, b *sampledSystem) int {
		return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a.File(), b.File()))
	})
	return nil
}

// moveToFront returns a list that begins with the items for which isFirst is true, and otherwise has the same order.
func moveToFront[T any](list []T, isFirst func(T) bool) []T {
	return append(lists.Filter(list, isFirst), lists.Without(list, isFirst)...)
}

// hasPartner reports whether the sync's other side is another company, which may not have joined yet.
func (p *copyPreview) hasPartner() bool {
	return !p.files.Owners.WithinCompany(p.files.Bindings, []*pact.Pact{p.terms})[p.terms.Name]
}

// originates reports whether the other side gets copies of a system's own records, without an operator's request.
func (p *copyPreview) originates(s *sampledSystem) bool {
	isWanted := p.hasPartner() || slices.ContainsFunc(p.systems, func(other *sampledSystem) bool {
		isPeer := other.Connection() == s.Connection() && other.IsPeer(&s.Header)
		return other != s && !isPeer && other.Record() == s.Record() && binding.CreatesRecords(other.Binding)
	})
	return isWanted && slices.ContainsFunc(s.Fields(), s.Sends) && !s.KeyOnly() && s.Match() != "false" && (s.Role() != model.RoleTeam || !s.Manual())
}

// findExamples returns the selected records of the first side that has any, or else the records that are not selected.
func (p *copyPreview) findExamples(ctx context.Context) (selected []example, err error) {
	var others []example
	for _, s := range lists.Filter(p.systems, p.originates) {
		if len(selected) > 0 && selected[0].system.File() != s.File() {
			break
		}
		sample, err := p.list(ctx, s)
		if err != nil {
			return nil, unavailable(p.specOf(s.Binding), err)
		}
		if larger := p.enlarge(ctx, s, sample); len(larger.Records) > 0 {
			sample = larger
		}
		b := s.fitted
		foreign, err := p.findForeign(ctx, s, sample.Records)
		if err != nil {
			return nil, err
		}
		for _, rec := range sample.Records {
			switch matches, _ := b.InScope(b.WithNumberAndURL(&rec).Fields); { // a condition that fails selects nothing
			case rec.Restricted, foreign[rec.Key]:
			case matches && !b.Manual():
				selected = append(selected, example{s, rec.Key})
			default:
				others = append(others, example{s, rec.Key})
			}
		}
	}
	if len(selected) == 0 {
		selected, p.preview.NotSelected = others, len(others) > 0
	}
	if i := slices.IndexFunc(selected[:min(len(selected), maxSearched)], func(e example) bool { return p.hasComments(ctx, e) }); i > 0 {
		selected[0], selected[i] = selected[i], selected[0]
	}
	return selected, nil
}

// findForeign returns the keys of the records that sync with another partner, if this sync has a partner too. They would not be sent.
func (p *copyPreview) findForeign(ctx context.Context, s *sampledSystem, records []connectors.Record) (map[connectors.Key]bool, error) {
	withinCompany := p.files.Owners.WithinCompany(p.files.Bindings, knownPacts(p.proposal))
	others := lists.Filter(p.files.Bindings, func(h *binding.Header) bool {
		n := binding.Neighbor{Header: h, Partners: binding.CountPartners(withinCompany, h.Pact(), s.Pact()), ToOtherOwner: true}
		return config.SharesRecords(p.specOf(s.Binding), &s.Header, h) && n.Partners == 2 && !n.PassesTo(&s.Header)
	})
	if len(others) == 0 {
		return nil, nil
	}
	return p.config.FindLinked(ctx, systemsOf(others), lists.Map(records, func(r connectors.Record) connectors.Key { return r.Key }))
}

// hasComments reports whether an example has comments. It is false if they cannot be read.
func (p *copyPreview) hasComments(ctx context.Context, e example) bool {
	if len(e.system.CollectionRules()) == 0 {
		return false
	}
	rec, _ := p.readRecord(ctx, e.system, e.key, e.system.selection)
	return len(rec.Comments()) > 0
}

// show sets p.original to one of the examples, and finds out what the sync would make of it. Without examples, p.original has no values.
func (p *copyPreview) show(ctx context.Context, index int) error {
	examples, err := p.findExamples(ctx)
	if err != nil {
		return err
	}
	if p.preview.Examples = uint32(len(examples)); len(examples) == 0 {
		p.original = showRecord(cmp.Or(lists.Find(p.systems, p.originates), p.systems[0]), connectors.Record{})
		return nil
	}
	e := examples[min(index, len(examples)-1)] // an edit of the condition may have left fewer
	rec, err := p.readRecord(ctx, e.system, e.key, e.system.selection)
	if err != nil {
		return unavailable(p.specOf(e.system.Binding), err)
	}
	if rec.Restricted { // since it was listed
		p.original = showRecord(e.system, connectors.Record{})
		return nil
	}
	whole, _ := p.readRecord(ctx, e.system, e.key, connectors.Selection{}) // the account may see only what syncs
	rec.Fields, rec.Children = merged(whole.Fields, rec.Fields), merged(whole.Children, rec.Children)
	p.original = showRecord(e.system, rec)
	p.config.Audit.RecordRead(adminrpc.CallerFrom(ctx).String(), "setup preview", e.system.System(), cmp.Or(rec.Number, string(e.key)))
	return p.share(ctx, e)
}

// merged returns a new map with the members of both. Those of b take precedence.
func merged[K comparable, V any](a, b map[K]V) map[K]V {
	out := maps.Collect(maps.All(a))
	maps.Copy(out, b)
	return out
}

func (p *copyPreview) system(name string) *sampledSystem {
	return lists.FindBy(p.systems, (*sampledSystem).System, name)
}

// share takes an example through a dry run of the whole sync.
func (p *copyPreview) share(ctx context.Context, e example) error {
	p.dryRun = p.newDryRun(p.systems)
	d := &p.dryRun
	if p.preview.NotSelected {
		d.Config.Systems[slices.Index(p.systems, e.system)].Binding = binding.WithoutMatch(e.system.Binding)
	}
	d.Fetch = func(name string, key connectors.Key) (connectors.Record, error) {
		return p.readRecord(ctx, p.system(name), key, p.system(name).selection)
	}
	return d.Share(e.system.System(), e.key)
}

// canSave reports whether Apply would accept edits. It runs the same steps, on copies of the drafts.
func (p *copyPreview) canSave(ctx context.Context, edits *adminv1.SyncChange) bool {
	c := p.newProposal(p.files, edits)
	c.agreement, c.terms, c.isDraft, c.isPreview = p.agreement, p.terms, p.isDraft, true
	for system, d := range p.drafts {
		c.drafts[system] = new(*d)
	}
	return c.run(ctx, []step{c.editBindings, c.editFields, c.checkDrafts}) == nil && len(c.resp.Problems) == 0
}

// typeChooser is the object of a tracker that chooses the type of a new record if a create has none.
type typeChooser interface {
	// DefaultType returns a value of the type's field. It does no I/O, and needs an earlier call of Discover.
	DefaultType() string
}

// subtaskType matches the types that need a parent.
var subtaskType = regexp.MustCompile(`(?i)^sub[- ]?task`)

// addType sets the copy's type, and offers the other types unless the sync carries the type.
func (p *copyPreview) addType(ctx context.Context, column *fieldtable.Column) {
	field, out := lists.FindBy(column.Draft.GetLocalFields(), (*adminv1.LocalField).GetExtra, "type"), p.preview.Copy
	if field == nil {
		return
	}
	out.Type = cmp.Or(p.copy.record.Fields[field.Name].AsText(), column.Draft.CreateValues[field.Name])
	if chooser, ok := p.copy.object.(typeChooser); ok && out.Type == "" {
		out.Type = chooser.DefaultType()
	}
	types := lists.Without(field.Options, func(o *adminv1.ValueChoice) bool { return subtaskType.MatchString(o.Label) })
	if !p.copy.inRows[field.Name] && len(types) > 1 && p.canSave(ctx, &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{
		System: column.System, Edits: []*adminv1.DraftEdit{{Kind: adminv1.DraftEdit_KIND_CREATE_VALUE, Key: field.Name, Value: types[0].Value}},
	}}}) {
		out.TypeField, out.Types = field.Name, types
	}
	out.Type, p.copy.inRows[field.Name] = cmp.Or(lists.FindBy(field.Options, (*adminv1.ValueChoice).GetValue, out.Type).GetLabel(), out.Type), true
}
