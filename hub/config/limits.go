package config

import (
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

func checkLimits(r *configfile.File, f hub.Limits) {
	checkRange(r, "/limits/ops_per_second", f.OpsPerSecond, 1, 1e9)
	checkRange(r, "/limits/bytes_per_second", f.BytesPerSecond, kib, 1024*gib)
	checkRange(r, "/limits/pact_ops_per_second", f.PactOpsPerSecond, 1, 1e9)
	checkRange(r, "/limits/pact_bytes_per_second", f.PactBytesPerSecond, kib, 1024*gib)
	checkRange(r, "/limits/queue_bytes", f.QueueBytes, mib, 16*gib)
	checkRange(r, "/limits/pact_queue_bytes", f.PactQueueBytes, 512*kib, 16*gib)
	checkRange(r, "/limits/attachment_bytes_per_second", f.AttachmentBytesPerSecond, 64*kib, 1024*gib)
	checkRange(r, "/limits/site_stored_bytes", f.SiteStoredBytes, mib, pact.StoredBytesMax)
}

const kib, mib, gib = 1 << 10, 1 << 20, 1 << 30

// checkRange reports a setting that is outside its range. Zero, which selects the default, is always allowed.
func checkRange[T ~int | ~int64](r *configfile.File, at string, got, least, most T) {
	if got != 0 && (got < least || got > most) {
		r.FailValue(at, "", "is %v, want %v to %v", got, least, most)
	}
}
