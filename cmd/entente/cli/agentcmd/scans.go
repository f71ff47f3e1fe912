package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// scans are the scans that a command deals with, and their agents.
type scans = listing[*adminv1.Scan]

func scansAt(agent *Session, items ...*adminv1.Scan) scans {
	return scans{items: items, agents: slices.Repeat([]*Session{agent}, len(items))}
}

var errScanReplaced = errors.New("another one has replaced it")

// awaitScans shows the progress of scans until all have ended, and updates them in place. If the user stops
// waiting, it returns the error of the command's context, and the scans continue.
func awaitScans(c *cobra.Command, all scans) error {
	bar, ctx := render.NewProgress(c.ErrOrStderr()), c.Context()
	defer bar.Clear()
	for slices.ContainsFunc(all.items, admin.IsOpenScan) {
		done, total := 0, 0
		for _, s := range all.items {
			done, total = done+int(s.Done), total+int(s.Total)
		}
		bar.Update(time.Now(), done, total, describeWait(lists.Find(all.items, admin.IsOpenScan)))
		time.Sleep(render.ProgressInterval)
		if err := refreshScans(ctx, all); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}
	return nil
}

func refreshScans(ctx context.Context, all scans) error {
	for i, s := range all.items {
		if !admin.IsOpenScan(s) {
			continue
		}
		now, err := all.agents[i].Scans(ctx, &adminv1.ListScansRequest{Name: s.System, Kind: s.Kind, Id: s.Id})
		if adminrpc.CodeOf(err) == adminrpc.CodeNotFound {
			return fmt.Errorf("the %s of %s is gone: %w", enumName(s.Kind), s.System, errScanReplaced)
		}
		if err != nil {
			return err
		}
		all.items[i] = now[0]
	}
	return nil
}

// describeWait returns the end of the progress line.
func describeWait(s *adminv1.Scan) string {
	switch {
	case s.State == adminv1.Scan_STATE_PAUSED:
		return ", paused"
	case s.WaitCode == "verify.awaiting_poll":
		return fmt.Sprintf(", waiting for the next poll of %s, which may report %s", s.System, admin.Count(s.Unsettled, "change"))
	case s.WaitCode != "" && s.WaitCode != "job.rate": // the rate limit is not a stall
		return ", waiting for " + waitReason(s)
	case s.Confirming:
		return ", checking " + admin.Count(s.Unsettled, "record") + " again"
	case s.Remaining != nil:
		return fmt.Sprintf(", %s left", s.Remaining.AsDuration())
	}
	return ""
}

// waitReason returns why a scan waits or has failed, or a dash.
func waitReason(s *adminv1.Scan) string {
	if s.WaitCode == "" || s.WaitUntil == nil {
		return render.OrDash(cmp.Or(s.WaitCode, s.ErrorCode))
	}
	return s.WaitCode + " until " + s.WaitUntil.AsTime().Format(time.TimeOnly+" MST")
}
