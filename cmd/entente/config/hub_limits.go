package config

import "github.com/entente-sync/entente/hub"

// limitsFile is the limits section. ops_per_second and bytes_per_second are per-site defaults that
// a pact can override; pacts cannot override the others.
type limitsFile struct {
	OpsPerSecond             int64 `yaml:"ops_per_second"`
	BytesPerSecond           int64 `yaml:"bytes_per_second"`
	PactOpsPerSecond         int64 `yaml:"pact_ops_per_second"`
	PactBytesPerSecond       int64 `yaml:"pact_bytes_per_second"`
	QueueBytes               int64 `yaml:"queue_bytes"`
	PactQueueBytes           int64 `yaml:"pact_queue_bytes"`
	AttachmentBytesPerSecond int64 `yaml:"attachment_bytes_per_second"`
	FloodPercent             int64 `yaml:"flood_percent"`
}

// load validates the ranges and converts the section.
func (f *limitsFile) load(r *reader) hub.Limits {
	const kib, mib, gib = 1 << 10, 1 << 20, 1 << 30
	for _, s := range []struct {
		at            string
		got, min, max int64
	}{
		{"/limits/ops_per_second", f.OpsPerSecond, 1, 1e9},
		{"/limits/bytes_per_second", f.BytesPerSecond, kib, 1024 * gib},
		{"/limits/pact_ops_per_second", f.PactOpsPerSecond, 1, 1e9},
		{"/limits/pact_bytes_per_second", f.PactBytesPerSecond, kib, 1024 * gib},
		{"/limits/queue_bytes", f.QueueBytes, mib, 16 * gib},
		{"/limits/pact_queue_bytes", f.PactQueueBytes, 512 * kib, 16 * gib},
		{"/limits/attachment_bytes_per_second", f.AttachmentBytesPerSecond, 64 * kib, 1024 * gib},
		{"/limits/flood_percent", f.FloodPercent, 1, 100},
	} {
		if s.got != 0 && (s.got < s.min || s.got > s.max) {
			r.doc.Fail("config.range", s.at, "", "is %d, want %d to %d", s.got, s.min, s.max)
		}
	}
	return hub.Limits{
		OpsPerSecond: int(f.OpsPerSecond), BytesPerSecond: int(f.BytesPerSecond),
		PactOpsPerSecond: int(f.PactOpsPerSecond), PactBytesPerSecond: int(f.PactBytesPerSecond),
		QueueBytes: int(f.QueueBytes), PactQueueBytes: int(f.PactQueueBytes),
		AttachmentBytesPerSecond: int(f.AttachmentBytesPerSecond), FloodPercent: int(f.FloodPercent),
	}
}
