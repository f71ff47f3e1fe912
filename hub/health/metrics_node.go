package health

import (
	"io/fs"
	"math"
	"path/filepath"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/disk"
)

var portRefusalsDesc = newDesc("hub_node_port_refusals_total", "Node port connections closed because an authenticated node was removed, or sent a forged, oversized or incomplete message.", "code")

// sample is the current value of a metric without labels. It is a counter if its name
// ends in "_total", and is omitted if its value is NaN.
type sample struct {
	name  string
	value float64
	help  string
}

func (m *Metrics) samples(s replica.Status) []sample {
	_, digests := m.src.Replica.State().Digests()
	var registers uint64
	for _, d := range digests {
		registers += d.Registers.Count()
	}
	voters, tolerance := m.quorum()
	backups := m.src.Backups.Status()
	free := float64(s.Disk.FreeBytes)
	if s.Disk == (disk.Usage{}) {
		free = math.NaN()
	}
	return []sample{
		{"hub_ready", flag(m.src.Ready()), "1 if this node is ready to serve agents."},
		{"hub_pacts", float64(len(digests)), "Active pacts."},
		{"hub_registers", float64(registers), "Registers in the merged state, over all pacts."},
		{"hub_feed_subscribers", float64(m.src.Fanout.Subscribers()), "Open feed subscriptions."},
		{"hub_queue_bytes", float64(s.QueueBytes), "Size of the commands waiting to be appended to the log."},

		{"hub_raft_is_leader", flag(s.Leading), "1 if this node is the leader and accepts ops."},
		{"hub_raft_term", float64(s.Term), "Current election term."},
		{"hub_raft_commit_index", float64(s.CommitIndex), "Index of the last committed log entry, as seen by this node."},
		{"hub_raft_applied_index", float64(s.AppliedIndex), "Index of the last log entry applied to the merged state."},
		{"hub_raft_log_bytes", float64(s.LogBytes), "Size of the commands in the log."},
		{"hub_raft_stalled_seconds", s.Stalled.Seconds(), "How long the leader has had pending entries without committing any."},
		{"hub_raft_last_contact_seconds", m.sinceLeaderContact(), "Time since the last message from the leader; 0 on the leader."},
		{"hub_raft_last_commit_timestamp_seconds", omitZero(float64(m.lastCommit.Load()) / 1e3), "Time of this node's last commit as the leader. Absent before the first."},
		{"hub_raft_voters", voters, "Voting nodes, as seen by this node."},
		{"hub_raft_failure_tolerance", tolerance, "How many more nodes can fail before the hub rejects writes. Reported only by the leader."},

		{"hub_missed_audits", float64(s.MissedAudits), "Consecutive audits that could not compare this node's state with a majority."},
		{"hub_digest_mismatches_total", float64(s.Mismatches), "Audits that found different states on two nodes."},
		{"hub_scrub_last_success_timestamp_seconds", timestamp(s.ScrubLast), "Time of the last disk scrub that found no damage. Absent before the first."},
		{"hub_scrub_rows_total", float64(s.ScrubRows), "Rows and log entries read by disk scrubs."},
		{"hub_scrub_errors_total", float64(s.ScrubDamage), "Disk scrubs that found damage, which stops the node."},

		{"hub_checkpoint_index", float64(s.Checkpoint), "Index of the last log entry in the state on disk."},
		{"hub_data_directory_bytes", float64(dirSize(m.src.Dir)), "Size of the files in the data directory."},
		{"hub_disk_free_bytes", free, "Free space on the data volume. Absent if it is not monitored."},
		{"hub_disk_space_level", float64(s.Disk.Level), "0: enough free space. 1: low, ops are rejected. 2: full, nothing is stored."},

		{"hub_backup_interval_seconds", omitZero(backups.Interval.Seconds()), "Interval of scheduled backups. Absent without a schedule."},
		{"hub_backup_last_success_timestamp_seconds", timestamp(backups.Newest.Verified), "Verification time of the newest scheduled backup that this node has seen. Absent without one."},
		{"hub_backup_last_bytes", omitZero(float64(backups.Newest.Bytes)), "Size of the newest scheduled backup that this node has seen. Absent without one."},
		{"hub_backup_failures_total", float64(backups.Failures), "Scheduled backups that this node failed to write or verify."},
	}
}

func (m *Metrics) collectNode(out chan<- prometheus.Metric) {
	status := m.src.Replica.Status()
	for code, n := range status.PortRefusals {
		out <- prometheus.MustNewConstMetric(portRefusalsDesc, prometheus.CounterValue, float64(n), code)
	}
	for _, s := range m.samples(status) {
		switch {
		case math.IsNaN(s.value):
		case strings.HasSuffix(s.name, "_total"):
			out <- prometheus.MustNewConstMetric(newDesc(s.name, s.help), prometheus.CounterValue, s.value)
		default:
			out <- gauge(newDesc(s.name, s.help), s.value)
		}
	}
}

// quorum returns the number of voters and the failure tolerance. Either is NaN if unknown.
func (m *Metrics) quorum() (voters, tolerance float64) {
	members := m.src.Replica.Members()
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	switch {
	case voters == 0:
		return math.NaN(), math.NaN()
	case !m.src.Replica.Leading():
		return voters, math.NaN()
	}
	view := replica.ClusterView{Members: members}
	return voters, float64(max(0, view.FaultTolerance()))
}

// sinceLeaderContact returns seconds, or NaN if there has been no contact.
func (m *Metrics) sinceLeaderContact() float64 {
	switch last, leading := m.src.Replica.LastContact(); {
	case leading:
		return 0
	case last.IsZero():
		return math.NaN()
	default:
		return time.Since(last).Seconds()
	}
}

func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// dirSize returns the total size of the files below dir, ignoring those that are
// deleted during the walk.
func dirSize(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
