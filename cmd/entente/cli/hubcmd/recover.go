package hubcmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/backup"
)

func newRecover() *cobra.Command {
	var file string
	var request hub.Recovery
	c := cmdutil.NewCommand("recover --lose-others HUB_ID --reason TEXT", "Continue with one node after the majority is permanently lost",
		`Make a stopped node the only member of its hub, after most nodes were permanently lost.

If you can start a lost node or use its disk, do that instead: then no data is lost. Recovery keeps
everything in this node's directory, including log entries that may not have been committed.
Changes that only the lost nodes had are uploaded again by the agents that still have them.

The lost nodes' names cannot be used again, and their old directories must never be started.

Begin with --dry-run, which prints the ID of this hub. Pass that ID, not the names of nodes, to
--lose-others as a confirmation. If a recovery is interrupted, run the same command again.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		cfg, err := LoadStoppedNode(file)
		if err != nil {
			return err
		}
		result, err := hub.Recover(c.Context(), cfg, request)
		if err != nil {
			return err
		}
		view := newRecoveryView(cfg.Dir, request.DryRun, &result)
		return render.Show(c, view, func(w *render.Text) { view.write(w, file) })
	}
	addConfigFlag(c, &file)
	flags := c.Flags()
	flags.StringVar(&request.ConfirmHubID, "lose-others", "", "this hub's ID, as printed by --dry-run, to confirm that all other nodes are permanently lost")
	flags.StringVar(&request.Reason, "reason", "", "reason for the recovery, which the hub stores")
	cmdutil.AddDryRunFlag(c, &request.DryRun, "only show what the node's directory contains")
	render.AddOutputFlag(c)
	return c
}

// recoveryView is the output of a recovery or its dry run.
type recoveryView struct {
	Dir            string     `json:"dir"`
	Hub            string     `json:"hub"`
	DryRun         bool       `json:"dry_run"`
	Resumed        bool       `json:"resumed"`
	Members        []string   `json:"members"`
	OldEpoch       string     `json:"old_epoch,omitempty"`
	CommittedIndex uint64     `json:"committed_index"`
	LastIndex      uint64     `json:"last_index"`
	LastTerm       uint64     `json:"last_term"`
	EntriesInDoubt int        `json:"entries_in_doubt"`
	Pacts          []pactView `json:"pacts"`
	Epoch          string     `json:"epoch,omitempty"`
	Index          uint64     `json:"index,omitempty"`
	ArchiveDir     string     `json:"archive_dir,omitempty"`
}

func newRecoveryView(dir string, dryRun bool, r *backup.RecoverResult) *recoveryView {
	v := &recoveryView{
		Dir: dir, Hub: r.Hub.String(), DryRun: dryRun, Resumed: r.Resumed, CommittedIndex: r.CheckpointIndex, LastIndex: r.LastIndex,
		LastTerm: r.LastTerm, EntriesInDoubt: r.Replayed, Pacts: newPactViews(r.Pacts), Index: r.NewIndex, ArchiveDir: r.ArchiveDir,
	}
	for _, m := range r.Members {
		v.Members = append(v.Members, m.Node)
	}
	slices.Sort(v.Members) // nodes join in any order
	if r.Epoch != 0 {
		v.OldEpoch = r.Epoch.String()
	}
	if r.NewEpoch != 0 {
		v.Epoch = r.NewEpoch.String()
	}
	return v
}

func (v *recoveryView) write(w *render.Text, file string) {
	if v.Resumed {
		fmt.Fprintln(w, "completed an interrupted recovery of", v.Dir)
		render.Next(w, runCommand(file))
		return
	}
	w.Row("hub", v.Hub)
	w.Row("directory", v.Dir)
	w.Row("members", strings.Join(v.Members, " "))
	w.Row("committed", fmt.Sprintf("at least up to log entry %d", v.CommittedIndex))
	w.Row("in doubt", fmt.Sprintf("%d later entries, up to %d in term %d; recovery keeps them", v.EntriesInDoubt, v.LastIndex, v.LastTerm))
	w.Row("at risk", "newer changes that only the lost nodes had; agents upload those that they still have")
	if v.DryRun {
		fmt.Fprintln(w, "dry run: nothing was changed")
		render.Next(w, fmt.Sprintf("entente hub recover -f %s --lose-others %s --reason 'majority lost'", render.Quote(file), v.Hub))
		return
	}
	w.Row("new epoch", fmt.Sprintf("%s (was %s), from log entry %d", v.Epoch, v.OldEpoch, v.Index))
	w.Row("old data", filepath.Join(v.Dir, v.ArchiveDir)+"; delete it once the hub works")
	fmt.Fprintln(w, "recovered: start this node, then start the others with empty directories")
	render.Next(w, runCommand(file))
}
