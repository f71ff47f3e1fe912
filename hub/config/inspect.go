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
	in.Console.SetDefaults()
	c := hub.Config{Limits: in.Limits, Timing: in.Timing, Sizes: in.Storage.load(r)}
	if in.Listen.Nodes != "" {
		c.NodeListener = &net.TCPListener{} // selects the longer timeouts of a multi-node hub
	}
	c = c.WithDefaults()
	in.Admin = cmp.Or(in.Admin, configfile.AdminSocket(in.Dir))
	in.Limits, in.Timing = c.Limits, c.Timing
	s := c.Sizes
	ballast := max(s.Ballast, 0)
	in.Storage = storageFile{
		CheckpointBytes: s.Checkpoint, TrailingLogBytes: s.TrailingLog, SegmentBytes: s.Segment, MemTableBytes: s.MemTable,
		ReserveBytes: s.Reserve, BallastBytes: &ballast,
	}
	return r, nil
}
