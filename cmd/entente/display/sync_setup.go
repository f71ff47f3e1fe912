package display

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Template is a way in which two systems of one site work together.
type Template struct {
	Name string
	// Sides has the setup.Template of the first system and of the second.
	Sides [2]string
}

// The names of the templates.
const (
	Escalate = "escalate"
	Mirror   = "mirror"
	Copy     = "copy"
)

// FindTemplate returns the template with a name, and whether there is one.
func FindTemplate(name string) (Template, bool) {
	sides, ok := map[string][2]string{
		Escalate: {"escalate-from", "escalate-to"}, Mirror: {"mirror", "mirror"}, Copy: {"copy-from", "copy-to"},
	}[name]
	return Template{name, sides}, ok
}

// DefaultTemplate returns the template for two systems and a built-in pact, and whether the second system takes its
// first part. A help desk escalates to another system, so that no unrelated issue becomes a ticket.
func DefaultTemplate(first, second *adminv1.ConnectorInfo, builtinName string) (name string, reversed bool) {
	if builtinName == builtin.Ticket && first.HelpDesk != second.HelpDesk && len(first.Pacts) > 0 && len(second.Pacts) > 0 {
		return Escalate, second.HelpDesk
	}
	return Mirror, false
}

// Builtins returns the built-in pacts that fit all of the systems, beginning with the most likely. A system without
// ready bindings, such as a database, fits any that another system has.
func Builtins(systems ...*adminv1.ConnectorInfo) (names []string) {
	for _, name := range slices.Concat([]string{builtin.Ticket}, builtin.Names()) {
		has := func(c *adminv1.ConnectorInfo) bool { return slices.Contains(c.Pacts, name) }
		lacks := func(c *adminv1.ConnectorInfo) bool { return len(c.Pacts) > 0 && !has(c) }
		if slices.ContainsFunc(systems, has) && !slices.ContainsFunc(systems, lacks) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// StartSync is SetupService.StartSetup. For the existing records it also starts a backfill, which shows their progress.
// A system with nothing to share in preview gets none, because the other would take that for a sign of existing records.
func StartSync(ctx context.Context, api *admin.API, req *adminv1.StartSetupRequest, preview *adminv1.PreviewSetupResponse) (*adminv1.StartSetupResponse, error) {
	resp, err := api.StartSetup(ctx, req)
	if err != nil || !req.Existing || !resp.Running {
		return resp, err
	}
	for _, system := range resp.Systems {
		if slices.ContainsFunc(preview.GetPreviews(), func(p *adminv1.SetupPreview) bool { return p.System == system && p.Shared == 0 && !p.More }) {
			continue
		}
		_, _ = api.StartScan(ctx, &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: system}) // the records are shared in any case
	}
	return resp, nil
}

// IsUntimed reports whether a setup cannot leave out its existing records.
func IsUntimed(preview *adminv1.PreviewSetupResponse) bool {
	return slices.ContainsFunc(preview.Previews, (*adminv1.SetupPreview).GetUntimed)
}

// IsBlocked reports whether a setup cannot be started, because a binding has an error.
func IsBlocked(preview *adminv1.PreviewSetupResponse) bool {
	return slices.ContainsFunc(preview.Previews, func(p *adminv1.SetupPreview) bool { return len(p.Errors) > 0 })
}

// Has reports whether a system belongs to the side.
func (s Side) Has(system string) bool {
	return slices.ContainsFunc(s.Mappings, func(m *adminv1.Mapping) bool { return m.System == system })
}
