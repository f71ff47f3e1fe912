package syncpage

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// followData is the data of follow.html.
type followData struct {
	*adminv1.Proposal
	Sync           *mapping.Sync
	Names, Renames []checkbox
	// Shown identifies the changes and statements on the page. Only those are applied.
	Shown string
	// Migration is the state of a migration that changes rows.
	Migration display.Migration
}

type checkbox struct {
	Value, Label string
	Checked      bool
}

func checkboxes(checked, others []string) (all []checkbox) {
	for _, value := range lists.SortedSet(slices.Concat(checked, others)) {
		all = append(all, checkbox{value, strings.Replace(value, "=", " is now ", 1), slices.Contains(checked, value)})
	}
	return all
}

// follow shows how the sync would follow its databases, or a partner's proposal for its tables, and applies that.
func (p *pages) follow(r *web.Request, s *mapping.Sync) (web.Response, error) {
	form := r.Submitted()
	if form.Get("migration") == "pause" {
		_, err := p.api.PauseSystems(r.Ctx, &adminv1.PauseSystemsRequest{Name: s.Name, Migration: true})
		if err != nil {
			return web.RedirectError(s.Path()+"/follow", err), nil
		}
		return web.Redirect(s.Path()+"/follow", "The sync is paused. Run the migration on each database now."), nil
	}
	migration, err := display.LoadMigration(r.Ctx, p.api, s.Name)
	if err != nil {
		return nil, err
	}
	if r.Query("compared") != "" && !migration.Paused {
		return p.views.Page("compared.html", "Compare the databases", followData{Sync: s, Migration: migration}).Live(), nil
	}
	choice, offered := &adminv1.Follow{Renames: map[string]string{}}, form.Values["offered"]
	for _, rename := range form.Values["rename"] {
		before, after, _ := strings.Cut(rename, "=")
		choice.Renames[before], offered = after, slices.DeleteFunc(offered, func(name string) bool { return name == after })
	}
	for _, name := range offered {
		if form.Has("share", name) {
			choice.Share = append(choice.Share, name)
		} else if form.Get("ignore") != "" {
			choice.Ignore = append(choice.Ignore, name)
		}
	}
	change := &adminv1.SyncChange{Pact: s.Name, Accept: r.Query("accept"), Follow: choice}
	proposal, err := p.api.ProposeChange(r.Ctx, change)
	if proposal == nil {
		return web.RedirectError(s.Path(), err), nil
	}
	data := followData{
		Proposal: proposal, Sync: s, Migration: migration, Shown: fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, proposal.Revision, proposal.Changes, proposal.Preparations))),
		Names: checkboxes(choice.Share, slices.Concat(choice.Ignore, proposal.Unselected)), Renames: checkboxes(form.Values["rename"], proposal.PossibleRenames),
	}
	if form.SetError(err); err == nil && form.Get("apply") == data.Shown {
		change.Revision, change.Prepare = proposal.Revision, adminv1.SyncChange_PREPARE_RUN
		applied, err := p.api.ApplyChange(r.Ctx, change)
		switch form.SetError(err); {
		case err != nil:
		case migration.Paused:
			if _, err := p.api.ResumeSystems(r.Ctx, &adminv1.ResumeSystemsRequest{Name: s.Name}); err != nil {
				return web.RedirectError(s.Path()+"/follow", err), nil
			}
			return web.Redirect(s.Path()+"/follow?compared=1", ""), nil
		case len(applied.WaitingFor) > 0:
			return web.Redirect(s.Path(), "The change takes effect when it is accepted by "+display.Join(applied.WaitingFor)+"."), nil
		default:
			return web.Redirect(s.Path(), "The sync has followed its databases."), nil
		}
	}
	return p.views.Page("follow.html", "Follow the databases", data).WithForm(form), nil
}
