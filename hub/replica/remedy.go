package replica

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/fsm"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// unrecoverableErrors are the errors after which a node's directory must not be used again.
var unrecoverableErrors = []error{store.ErrDamaged, raftlog.ErrCorrupt, fsm.ErrSnapshotCorrupt, fsm.ErrStateLost, errDiverged}

// replaceHint describes how to replace a node.
const replaceHint = "start the node with a new dir, so that it joins under a new name (a hub of one node needs: entente hub backup restore)"

// withRemedy appends the operator's next step to err. A damaged directory must not be emptied and
// reused: a voter that restarts empty under its old name has lost its vote and its acknowledged
// entries, so two leaders could each win a majority in one term.
func withRemedy(node string, err error) error {
	if errors.Is(err, ErrDirectoryLost) {
		return fmt.Errorf("%w\n  lost: nothing, as long as a majority of the other nodes is intact\n"+
			"  next: mount the volume with the node's current directory and start it again; if that directory is gone, %s", err, replaceHint)
	}
	if errors.Is(err, disk.ErrLow) || errors.Is(err, badgerdir.ErrDiskFull) || atomicfile.IsNoSpace(err) {
		return fmt.Errorf("%w\n  lost: nothing\n  next: free some space on the volume or enlarge it, then start %s again", err, node)
	}
	if errors.Is(err, state.ErrNewer) || errors.Is(err, command.ErrNewer) || errors.Is(err, command.ErrKind) {
		return fmt.Errorf("%w\n  lost: nothing\n  next: upgrade %s to the version of the other nodes, and start it again", err, node)
	}
	for _, cause := range unrecoverableErrors {
		if errors.Is(err, cause) {
			return fmt.Errorf("%w\n  lost: nothing, as long as a majority of the other nodes is intact\n"+
				"  next: keep this directory and do not empty it, because %s would lose its votes; %s", err, node, replaceHint)
		}
	}
	if errors.Is(err, state.ErrPartialApply) {
		return fmt.Errorf("%w\n  lost: nothing: the entry is in the log, and its effects were not stored\n"+
			"  next: start %s again, which retries the entry; if it stops there again, keep this directory, report this error, "+
			"and %s", err, node, replaceHint)
	}
	return err
}
