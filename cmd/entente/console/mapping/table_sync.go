package mapping

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Sync is a sync with the terms of its pact.
type Sync struct {
	*display.Sync
	Site crdt.Site
	// Terms are the active version, or else the one that is offered. They are nil if there is neither.
	Terms *pact.Pact
	// Proposals has those for the next version that are not rejected.
	Proposals []*adminv1.PactVersion

	api *admin.API
}

// OpenSync returns the sync with a name.
func OpenSync(ctx context.Context, api *admin.API, name string) (*Sync, error) {
	found, err := display.FindSync(ctx, api, name)
	if err != nil {
		return nil, err
	}
	resp, err := api.GetPact(ctx, &adminv1.GetPactRequest{Pact: name})
	if err != nil {
		return nil, err
	}
	s, info := &Sync{Sync: found, Site: crdt.Site(resp.Self.GetSite()), api: api}, resp.Pact
	var document []byte
	switch {
	case info.Active != nil:
		document = info.Active.Document
		s.Proposals = slices.DeleteFunc(slices.Clone(info.Proposals), func(v *adminv1.PactVersion) bool { return v.Rejection != nil })
	case len(info.Proposals) > 0:
		document = info.Proposals[0].Document
	case len(info.Invitations) > 0:
		document = info.Invitations[0].Document
	default:
		return s, nil
	}
	s.Terms, err = display.DecodePact(document)
	return s, err
}

// OwnProposal returns the open proposal that further changes of this site extend, or nil.
func (s *Sync) OwnProposal() *adminv1.PactVersion {
	for _, v := range s.Proposals {
		if v.Proposer == string(s.Site) && slices.Equal(v.Members, s.Pact.Active.GetMembers()) {
			return v
		}
	}
	return nil
}

// RecordTypes returns the names of the pact's record types.
func (s *Sync) RecordTypes() (names []string) {
	if s.Terms == nil {
		return nil
	}
	for _, t := range s.Terms.RecordTypes() {
		names = append(names, string(t.Name))
	}
	return names
}

// Query selects a table.
type Query struct {
	// Record is a record type. The default is the pact's first.
	Record string
	// Version, unless it is nil, is a proposal. The table is then as it will be under that.
	Version *adminv1.PactVersion
	// Sources and Edits make the columns drafts. They are keyed by system.
	Sources map[string]string
	Edits   Edits
	// LastKnown is as adminv1.EditDraftRequest.LastKnownFields.
	LastKnown bool
}

// Table loads the table of one record type.
func (s *Sync) Table(ctx context.Context, q Query) (*Table, error) {
	terms := s.Terms
	if q.Version != nil {
		var err error
		if terms, err = display.Terms(q.Version); err != nil {
			return nil, err
		}
	}
	if terms == nil {
		return nil, web.NotFoundf("the sync %s has no fields yet", s.Name)
	}
	view, ok := terms.View(terms.Record)
	if q.Record != "" {
		view, ok = terms.View(crdt.Type(q.Record))
	}
	if !ok {
		return nil, web.NotFoundf("the sync %s has no such record type", s.Name)
	}
	t := &Table{Sync: s, Terms: view}
	group, ctx := errgroup.WithContext(ctx)
	for _, side := range s.Sides {
		// The systems of a binding's routes come after its own, and have the same rules.
		i := slices.IndexFunc(side.Mappings, func(m *adminv1.Mapping) bool { return m.RecordType == string(view.Record) })
		if i < 0 {
			continue
		}
		c := &Column{Title: side.Title, System: side.Mappings[i].System}
		req := &adminv1.EditDraftRequest{System: c.System, Edits: q.Edits[c.System], Terms: q.Version.GetDocument(), LastKnownFields: q.LastKnown}
		if source, ok := q.Sources[c.System]; ok {
			req.Source = &source
		}
		t.Columns = append(t.Columns, c)
		group.Go(func() (err error) {
			c.Draft, err = s.api.EditDraft(ctx, req)
			return err
		})
	}
	switch {
	case len(s.Partners) > 0:
		t.Columns = append(t.Columns, &Column{Title: "Agreed with " + display.Join(s.Partners)})
	case len(t.Columns) < 2:
		t.Columns = append(t.Columns, &Column{Title: "Shared as"})
	}
	return t, group.Wait()
}
