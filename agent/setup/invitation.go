package setup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// draftSuffix keeps an agent from loading a file in its directory of bindings.
const draftSuffix = ".draft"

// bindInvitation adds the side of SyncChange.invitation. It keeps the system's default name, under which a site that joins again has its links.
func (c *proposal) bindInvitation(ctx context.Context) error {
	g, err := c.generateForInvitation(ctx)
	switch {
	case len(c.resp.Problems) > 0:
		return nil
	case err != nil:
		if e, ok := errors.AsType[*OptionError](err); ok && e.LacksTables { // an invitation prepares no database
			return adminrpc.Invalidf("%s, and --from creates none; leave it out, and afterward run entente config prepare and entente config init. "+
				"To offer your own tables instead, run entente config init --new-pact FILE, and invite with --pact FILE and without --from", e.Message)
		}
		c.rejectDraft(ctx, 0, err)
		return nil
	case g.Duplicate != "":
		return adminrpc.Invalidf("%s already syncs the same records with pact %s; %s", g.Duplicate, c.terms.Name, config.DuplicateAdvice)
	case c.isTaken(g, c.files.Bindings):
		return adminrpc.Invalidf("%s or its system exists; leave out --from to keep it, remove its ended sync with entente sync remove, or name a further system with --system", g.File)
	}
	if err := c.list(g); err != nil {
		return err
	}
	if err := bindingfile.CheckWritableDir(filepath.Dir(g.File)); err != nil {
		return writeError(err)
	}
	if g.needsEdit() { // the agent would use it at once
		c.resp.Summary = "\nnothing syncs until you have corrected the draft and renamed it to " + filepath.Base(g.File)
		if g.File += draftSuffix; c.isTaken(g, nil) {
			return adminrpc.Invalidf("%s exists; correct and rename it, and leave out --from", g.File)
		}
	}
	c.texts[g.File], c.resp.Summary = g.Text, g.Summary()+c.resp.Summary
	c.resp.Sends, c.resp.Notes, c.resp.Warnings = g.sends, g.Notes, g.Warnings
	return nil
}

// generateForInvitation returns the file of the only side, with the exported rules if there are any.
func (c *proposal) generateForInvitation(ctx context.Context) (*generated, error) {
	source, err := OpenSource(ctx, c.sides[0].opts)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	g, err := generate(ctx, source, c.terms, c.req.Invitation.Agents)
	if err != nil {
		return nil, err
	}
	c.sides[0].file = g
	if err := (importer{c}).importRules(ctx); err != nil {
		return nil, err
	}
	g.print()
	g.Notes = append(g.Notes, c.resp.Notes...)
	return g, g.describeEffects(ctx, source, c.terms)
}

// describeEffects sets g.sends, and notes the side effects of the file, such as the e-mail that the first load may cause.
func (g *generated) describeEffects(ctx context.Context, s *Source, p *pact.Pact) (err error) {
	compiled, _ := binding.LoadAll(g.File, g.Text, p) // g has the findings
	caps := make([]connectors.Capabilities, len(compiled))
	for i, one := range compiled {
		if caps[i], err = s.capabilities(ctx, one); err != nil && len(one.CollectionRules()) > 0 {
			return err
		}
		// Without its capabilities, the system has a finding, and nothing is copied.
		if warning := check.NotificationWarning(one, caps[i]); err == nil && warning != "" {
			g.Notes = append(g.Notes, warning)
		}
		for _, r := range one.CollectionRules() {
			if notice := r.UnstoredNotice(caps[i]); notice != "" {
				g.Notes = append(g.Notes, notice)
			}
		}
		if notice := one.Checks().HiddenFilesNotice(caps[i]); notice != "" {
			g.Notes = append(g.Notes, notice)
		}
		g.Notes = append(g.Notes, matchCautions(one, p.ViewFor(one.Record()), s.Site)...)
	}
	g.sends = describeAllSends(compiled, s.opts.Match, p, s.Site, caps)
	return nil
}

func (r *Draft) needsEdit() bool {
	return len(yamlfile.Errors(r.Findings))+len(r.MissingRequired) > 0 || slices.ContainsFunc(r.Matches, func(m scaffold.Match) bool { return m.Required && !m.Certain })
}

// Summary describes the written file and what the user must review.
func (r *Draft) Summary() string {
	if !r.Ready {
		return r.matchSummary()
	}
	lines := []string{"wrote the rules to " + r.File}
	var unbound []string
	for _, m := range r.Matches {
		if !m.Certain {
			unbound = append(unbound, string(m.Field))
		}
	}
	if len(unbound) > 0 {
		lines = append(lines, "not synced with this system: "+strings.Join(unbound, ", "))
	}
	for _, f := range r.Findings {
		f.File = r.File
		lines = append(lines, "! "+f.Error())
	}
	if len(yamlfile.Errors(r.Findings)) > 0 {
		lines = append(lines, "the system differs from the product's defaults; edit "+r.File+" before you continue")
	}
	return strings.Join(lines, "\n")
}

func (r *Draft) matchSummary() string {
	certain := 0
	var unresolved strings.Builder
	for _, m := range r.Matches {
		if m.Certain {
			certain++
			continue
		}
		requirement := ""
		if m.Required {
			requirement = ", which the pact requires"
		}
		fmt.Fprintf(&unresolved, "\n! %s%s: %s", m.Field, requirement, m.Reason)
	}
	for _, name := range r.MissingRequired {
		fmt.Fprintf(&unresolved, "\n! the system requires %q in new records; set it under on_create", name)
	}
	summary := fmt.Sprintf("%s binds %d of %d fields%s", r.File, certain, len(r.Matches), unresolved.String())
	if len(r.Guessed) > 0 {
		summary += fmt.Sprintf("\nits record type is %s, the pact's first; for another, delete the file and run entente config init with --record %s",
			r.Guessed[0], strings.Join(r.Guessed[1:], " or "))
	}
	if unresolved.Len() > 0 {
		summary += "\nreview the lines marked " + scaffold.UnsureMarker + " before you continue"
	}
	return summary
}
