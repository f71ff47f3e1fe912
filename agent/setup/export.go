package setup

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
)

// ExportSync implements SetupService.
func (s *Service) ExportSync(ctx context.Context, req *adminv1.ExportSyncRequest) (*adminv1.ExportSyncResponse, error) {
	if err := service.RefuseViewer(ctx, "export a sync"); err != nil {
		return nil, err
	}
	out, err := exportSync(ctx, s, req.Pact)
	if err != nil {
		return nil, err
	}
	s.config.Audit.RecordCaller(ctx, "sync exported", "", "pact", req.Pact)
	return &adminv1.ExportSyncResponse{Exported: out}, nil
}

func exportSync(ctx context.Context, s *Service, name string) (*adminv1.SyncExport, error) {
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	c := s.newProposal(files, &adminv1.SyncChange{Pact: name})
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	out := &adminv1.SyncExport{Site: string(files.Site), Pact: string(pactfile.Format(c.terms))}
	sides, count := map[string]*adminv1.SyncExport_Side{}, map[string]int{}
	for _, h := range slices.DeleteFunc(c.bindingsOfPact(), isRoute) {
		// A connection has a further side for each further binding of a record type.
		records := h.Connection() + "/" + string(h.RecordIn(c.terms))
		count[records]++
		key := fmt.Sprint(h.Connection(), "/", count[records])
		if sides[key] == nil {
			sides[key] = &adminv1.SyncExport_Side{Connector: h.Connector(), Labels: map[string]string{}}
			out.Sides = append(out.Sides, sides[key])
		}
		if err := c.exportBinding(ctx, sides[key], h); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *proposal) exportBinding(ctx context.Context, side *adminv1.SyncExport_Side, h *binding.Header) error {
	_, source := h.Source()
	side.Bindings = append(side.Bindings, strings.TrimLeft(strings.ReplaceAll(string(source), "\r\n", "\n"), "\n"))
	if isDatabase(c.runtime().Specs[h.Connector()]) {
		return nil
	}
	d, err := c.config.Agent.EditDraft(ctx, &adminv1.EditDraftRequest{System: h.System(), Source: new(string(source))})
	if err != nil {
		return err
	}
	if d.SchemaError != "" && len(d.LocalFields) == 0 { // the last known labels will do
		return adminrpc.Unavailablef(codeSystem, "cannot read the fields of %s: %s", phrase.System(h.System()), d.SchemaError).WithHint("try again when the system is reachable")
	}
	for _, f := range d.LocalFields {
		if f.Label != f.Name && slices.Contains(numberedName.FindAllString(d.Source, -1), f.Name) {
			side.Labels[f.Name] = f.Label
		}
	}
	return nil
}

// numberedName matches the names that each installation of a product assigns anew, such as customfield_10042.
var numberedName = regexp.MustCompile(`\b[A-Za-z_]+\.?\d+\b`)
