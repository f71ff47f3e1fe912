package config

import (
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// timingFile is the timing section. The defaults suit ordinary disks and networks.
type timingFile struct {
	HeartbeatTimeout   time.Duration `yaml:"heartbeat_timeout" doc:"time without contact to the leader before an election starts; keep it above the disk's worst fsync time; default 3s, or 200ms without listen.nodes"`
	RPCTimeout         time.Duration `yaml:"rpc_timeout" doc:"time limit of one Raft message; default 10s"`
	AuditInterval      time.Duration `yaml:"audit_interval" doc:"time between comparisons of the nodes' digests; default 1m"`
	ScrubInterval      time.Duration `yaml:"scrub_interval" doc:"time between full checks of the data on disk; default 1h"`
	CheckpointInterval time.Duration `yaml:"checkpoint_interval" doc:"maximum time between checkpoints; default 30s"`
	FeedHeartbeat      time.Duration `yaml:"feed_heartbeat" doc:"maximum time between messages to a connected agent; default 10s"`
	DrainTimeout       time.Duration `yaml:"drain_timeout" doc:"time for streams to end at shutdown; default 5s"`
	DiskStallTimeout   time.Duration `yaml:"disk_stall_timeout" doc:"time that one disk write may take before a leader steps down; the node stops after six times as long; default 5s"`

	AgentCertificateLifetime time.Duration `yaml:"agent_certificate_lifetime" doc:"how long the certificates of agents are valid; agents renew them after two thirds of it; default 24h"`
}

// storageFile is the storage section.
type storageFile struct {
	CheckpointBytes  int64  `yaml:"checkpoint_bytes" doc:"bytes of commands to apply between checkpoints; default 64 MiB"`
	TrailingLogBytes int64  `yaml:"trailing_log_bytes" doc:"bytes of Raft log to keep before a checkpoint, for slow nodes; default 64 MiB"`
	SegmentBytes     int64  `yaml:"segment_bytes" doc:"size of one Raft log file; default 64 MiB"`
	MemTableBytes    int64  `yaml:"memtable_bytes" doc:"size of the store's memtable; default 16 MiB"`
	ReserveBytes     int64  `yaml:"reserve_bytes" doc:"free disk space below which ops are rejected; default 768 MiB plus a tenth of the data, at most 10 GiB"`
	BallastBytes     *int64 `yaml:"ballast_bytes" doc:"size of a file that is deleted if the volume fills up anyway; 0 disables it; default 256 MiB"` // a pointer, because 0 differs from unset
}

// load validates the ranges and converts the section. Heartbeats queue behind disk writes, so a
// heartbeat timeout below the disk's worst fsync time causes needless elections.
func (f *timingFile) load(r *configfile.File) hub.Timing {
	for _, s := range []struct {
		at       string
		got      time.Duration
		min, max time.Duration
	}{
		{"/timing/heartbeat_timeout", f.HeartbeatTimeout, 100 * time.Millisecond, time.Minute},
		{"/timing/rpc_timeout", f.RPCTimeout, 200 * time.Millisecond, 5 * time.Minute},
		{"/timing/audit_interval", f.AuditInterval, 100 * time.Millisecond, time.Hour},
		{"/timing/scrub_interval", f.ScrubInterval, time.Minute, 30 * 24 * time.Hour},
		{"/timing/checkpoint_interval", f.CheckpointInterval, 100 * time.Millisecond, time.Hour},
		{"/timing/feed_heartbeat", f.FeedHeartbeat, 100 * time.Millisecond, 20 * time.Second},
		{"/timing/drain_timeout", f.DrainTimeout, 100 * time.Millisecond, time.Minute},
		{"/timing/disk_stall_timeout", f.DiskStallTimeout, 500 * time.Millisecond, 5 * time.Minute},
		{"/timing/agent_certificate_lifetime", f.AgentCertificateLifetime, 3 * time.Second, 30 * 24 * time.Hour},
	} {
		if s.got != 0 && (s.got < s.min || s.got > s.max) {
			r.Doc.Fail("yaml.value", s.at, "", "is %s, want %s to %s", s.got, s.min, s.max)
		}
	}
	return hub.Timing{
		HeartbeatTimeout: f.HeartbeatTimeout, RPCTimeout: f.RPCTimeout, AuditInterval: f.AuditInterval, ScrubInterval: f.ScrubInterval,
		CheckpointInterval: f.CheckpointInterval, FeedHeartbeat: f.FeedHeartbeat, DrainTimeout: f.DrainTimeout, DiskStallTimeout: f.DiskStallTimeout,
		AgentCertificateLifetime: f.AgentCertificateLifetime,
	}
}

// load validates the ranges and converts the section.
func (f *storageFile) load(r *configfile.File) hub.Sizes {
	const kib, mib, gib = 1 << 10, 1 << 20, 1 << 30
	var ballast int64 // 0 selects the default
	if f.BallastBytes != nil {
		ballast = *f.BallastBytes
	}
	for _, s := range []struct {
		at            string
		got, min, max int64
	}{
		{"/storage/checkpoint_bytes", f.CheckpointBytes, 16 * kib, 16 * gib},
		{"/storage/trailing_log_bytes", f.TrailingLogBytes, 16 * kib, 64 * gib},
		{"/storage/segment_bytes", f.SegmentBytes, 64 * kib, gib},
		{"/storage/memtable_bytes", f.MemTableBytes, 2 * mib, gib},
		{"/storage/reserve_bytes", f.ReserveBytes, 16 * mib, 1024 * gib},
		{"/storage/ballast_bytes", ballast, mib, 64 * gib},
	} {
		if s.got != 0 && (s.got < s.min || s.got > s.max) {
			r.Doc.Fail("yaml.value", s.at, "", "is %d, want %d to %d", s.got, s.min, s.max)
		}
	}
	if f.BallastBytes != nil && ballast == 0 {
		ballast = -1 // hub.Sizes disables the file with a negative size
	}
	return hub.Sizes{
		Checkpoint: f.CheckpointBytes, TrailingLog: f.TrailingLogBytes,
		Segment: int(f.SegmentBytes), MemTable: f.MemTableBytes,
		Reserve: f.ReserveBytes, Ballast: ballast,
	}
}
