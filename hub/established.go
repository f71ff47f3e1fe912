package hub

import (
	"fmt"
	"os"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// The first node of a hub has no other node in its configuration. On an empty directory it
// would found the hub again, and only a running peer can tell it not to. Config.ClusterFile
// covers the time when no peer is running.

// foundsAlone reports whether the configuration names no other node. Peers includes the node itself.
func (c *Config) foundsAlone() bool { return len(c.Peers) <= 1 && len(c.Join) == 0 }

// checkNotRefounding refuses an empty directory if the node's hub has had other nodes.
func (h *Hub) checkNotRefounding() error {
	if h.cfg.ClusterFile == "" || !h.cfg.foundsAlone() || !replica.IsEmpty(h.cfg.Dir) {
		return nil
	}
	if _, err := os.Stat(h.cfg.ClusterFile); err != nil {
		return nil //nolint:nilerr // without a readable file nothing is known of other nodes
	}
	return fmt.Errorf("%w\n  only if every node is lost and there is no backup: delete %s to found the hub again",
		replica.ExplainDirectoryLost(h.self.Name, fmt.Errorf("%w: %s holds no hub, but this node's hub has other nodes", replica.ErrDirectoryLost, h.cfg.Dir)),
		h.cfg.ClusterFile)
}

// writeClusterFile writes Config.ClusterFile once the hub has a second member. It reports
// whether nothing is left to do.
func (h *Hub) writeClusterFile() (done bool) {
	if h.cfg.ClusterFile == "" || !h.cfg.foundsAlone() {
		return true
	}
	if members, err := h.replica.Members(); err != nil || len(members) < 2 {
		return false
	}
	if _, err := os.Stat(h.cfg.ClusterFile); err == nil {
		return true
	}
	text := fmt.Sprintf("Node %s belongs to a hub of several nodes. While this file exists, it does not start on an empty data directory.\n", h.self.Name)
	if err := atomicfile.WriteFile(h.cfg.ClusterFile, []byte(text)); err != nil {
		h.cfg.Log.Warn("cannot write the cluster file; an empty data directory is detected only while another node runs", "error", err)
	}
	return true
}
