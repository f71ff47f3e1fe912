package config

import (
	"cmp"
	"net"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// Inspect opens a hub node's file for [configfile.File.Settings], with overrides from the environment and
// defaults. It reads no other file.
func Inspect(path string) (*configfile.File, error) {
	var in hubFile
	r, err := configfile.Open(path, configfile.KindHub, &in)
	if err != nil {
		return nil, err
	}
	in.setDefaults(r)
	return r, nil
}

func (in *hubFile) setDefaults(r *configfile.File) {
	in.Console.SetDefaults()
	c := hub.Config{Limits: in.Limits.load(r), Timing: in.Timing.load(r), Sizes: in.Storage.load(r)}
	if in.Listen.Nodes != "" {
		c.NodeListener = &net.TCPListener{} // selects the longer timeouts of a multi-node hub
	}
	c = c.WithDefaults()
	in.Admin = cmp.Or(in.Admin, configfile.AdminSocket(in.Dir))
	l, t, s := &c.Limits, &c.Timing, &c.Sizes
	in.Limits = limitsFile{
		OpsPerSecond: int64(l.OpsPerSecond), BytesPerSecond: int64(l.BytesPerSecond), PactOpsPerSecond: int64(l.PactOpsPerSecond),
		PactBytesPerSecond: int64(l.PactBytesPerSecond), QueueBytes: int64(l.QueueBytes), PactQueueBytes: int64(l.PactQueueBytes),
		AttachmentBytesPerSecond: int64(l.AttachmentBytesPerSecond),
	}
	in.Timing = timingFile{
		HeartbeatTimeout: t.HeartbeatTimeout, RPCTimeout: t.RPCTimeout, AuditInterval: t.AuditInterval, ScrubInterval: t.ScrubInterval,
		CheckpointInterval: t.CheckpointInterval, FeedHeartbeat: t.FeedHeartbeat, DrainTimeout: t.DrainTimeout, DiskStallTimeout: t.DiskStallTimeout,
		AgentCertificateLifetime: t.AgentCertificateLifetime,
	}
	ballast := max(s.Ballast, 0)
	in.Storage = storageFile{
		CheckpointBytes: s.Checkpoint, TrailingLogBytes: s.TrailingLog, SegmentBytes: int64(s.Segment), MemTableBytes: s.MemTable,
		ReserveBytes: s.Reserve, BallastBytes: &ballast,
	}
}
