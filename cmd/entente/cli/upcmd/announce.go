package upcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// previewTimeout limits how long a partner's hub that is down delays the link.
const previewTimeout = 2 * time.Second

// announce opens the invitation of the code, and tells the user what to do next. The agent keeps syncing if the code
// is refused or the console cannot start.
func (u *up) announce(ctx context.Context) error {
	socket, err := config.AgentSocket(u.path(cmdutil.AgentFile))
	if err != nil {
		return err
	}
	api := admin.NewClient(socket)
	if file := setup.RecoveryFile(u.path(cmdutil.AgentFile)); file != "" {
		fmt.Fprintf(u.out, "Move %s off this machine, such as into a password manager.\nWithout it, the backups cannot be restored.\n\n", file)
	}
	isPaused := u.isPausedByRestore(ctx, api)
	if isPaused {
		fmt.Fprint(u.out, "The backup is restored. Each system stays paused until you resume it.\n"+
			"Choose Resume in the console, and verify each sync. Without a browser, run entente sync resume --all and entente verify.\n\n")
		for _, file := range u.missingDatabases() {
			fmt.Fprintf(u.out, "%s is missing. The backup has no databases or CSV files; put back your own copy.\n\n", file)
		}
	}
	if u.codeText != "" {
		u.openInvitation(ctx, api)
	}
	page := ""
	if !isPaused { // otherwise its syncs may still be arriving from the hub
		page = u.firstPage(ctx, api)
	}
	if status, err := api.Status(ctx); err == nil && status.Site == defaultSite && page == "/setup" {
		fmt.Fprint(u.out, "Partners would see you as \""+defaultSite+"\". To sync with another company, rather start in an empty directory with --site YOUR-NAME.\n\n")
	}
	link, err := api.CreateLoginLink(ctx, &adminv1.CreateLoginLinkRequest{Role: adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN, Path: page})
	if err != nil {
		u.log.Warn("the console has not started; correct the cause, and run entente console", "error", err)
		return nil
	}
	link.Url = strings.Replace(link.Url, "#", "?now#", 1) // signs in without a click
	stop := "To stop, press Ctrl-C."
	if u.install {
		stop = "Entente runs as a service.\nTo stop or remove that, run entente agent service stop or uninstall, with --name " + daemon.UpServiceName + "."
	}
	fmt.Fprintf(u.out, "Entente is running. Open its console:\n\n  %s\n\nThe link works once. With a password or passkey, sign in at the same address later.\n"+
		"For another link, run entente console. %s\n", link.Url, stop)
	return nil
}

// isPausedByRestore reports whether a system has yet to be resumed after a restore, which an earlier process may have made.
func (u *up) isPausedByRestore(ctx context.Context, api *admin.API) bool {
	if u.isRestored || !u.has(restoreFile) {
		return u.isRestored
	}
	status, err := api.Status(ctx)
	return err == nil && slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.Pause.GetReason() == admin.ReasonRestored })
}

func (u *up) openInvitation(ctx context.Context, api *admin.API) {
	switch resp, err := api.OpenInvitation(ctx, &adminv1.OpenInvitationRequest{Code: u.codeText}); {
	case err == nil:
		fmt.Fprintf(u.out, "%s has invited you as %s. Nothing is shared until you accept in the console.\n\n", resp.Invitation.Inviter.GetSigner().GetSite(), resp.Invitation.Site)
	case adminrpc.CodeOf(err) != "invite.accepted": // otherwise the same command is run again
		fmt.Fprintf(u.out, "The invitation was not opened: %v\n\n", err)
	}
}

// firstPage returns the path that the link opens, or "" for the start page.
func (u *up) firstPage(ctx context.Context, api *admin.API) string {
	brief, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	if _, err := api.PreviewInvitation(brief, &adminv1.PreviewInvitationRequest{}); err == nil || brief.Err() != nil {
		return "/setup/invitation"
	}
	if all, err := display.ListSyncs(ctx, api); err == nil && len(all) == 0 {
		return "/setup"
	}
	return ""
}
