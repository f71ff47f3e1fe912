package upgrade

import (
	"context"

	"github.com/entente-sync/entente/proto/platform/migrate"
)

// convertV03 converts format 5 to 6, which has a digest of its rows.
func convertV03(ctx context.Context, d data, progress migrate.Progress) error {
	var reported int64
	return d.db.AddDigest(ctx, func(rows int64) {
		progress(int(rows - reported))
		reported = rows
	})
}
