package systemio

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// A migration often rewrites a column first, and changes its type in the next statement. MySQL commits each of the two by itself.
// So a page that shows a change of one column in most rows is kept back briefly. If the table's columns have changed by then, the
// core gets only the keys, and finds the migration when it reads the rows again.

const (
	// alterWait is how long such a page is kept back. It is also the least time between two samples of a large table.
	alterWait = 2 * time.Second
	// minRewrittenRows is the least number of rows in such a page.
	minRewrittenRows = 3
)

// awaitAlter removes the records from a page if they may belong to a migration that has changed the table's columns since.
func awaitAlter(ctx context.Context, l *Poller, p *progress, page *connectors.Page) error {
	describer, ok := l.config.Connector.(connectors.Discoverer)
	// Only the first page of a run of pages is checked. The others follow it with the same delay.
	if !ok || l.config.Shadows == nil || p.more || len(page.Items) < minRewrittenRows && !page.More {
		return nil
	}
	i := slices.IndexFunc(page.Items, func(item connectors.Item) bool { return item.Record != nil && item.Record.Columns != nil })
	if i < 0 {
		return nil
	}
	if rewritten, err := isColumnRewritten(ctx, l, p, page); err != nil || !rewritten || !retry.Sleep(ctx, alterWait) {
		return err
	}
	if _, err := l.sample(ctx); err != nil { // it waits for an ALTER that has locked the table
		return err
	}
	schema, err := describer.Discover(ctx)
	if err != nil {
		return l.asConnectorError(err)
	}
	if schema.Columns.GetDigest() != page.Items[i].Record.Columns.Digest {
		l.config.Listed.clear()
		page.Items = lists.Map(page.Items, func(item connectors.Item) connectors.Item {
			return connectors.Item{Key: item.Key, Deleted: item.Deleted}
		})
	}
	return nil
}

// isColumnRewritten reports whether one column has changed in most rows of the table.
func isColumnRewritten(ctx context.Context, l *Poller, p *progress, page *connectors.Page) (bool, error) {
	// If the log goes on, even the rows of a small page may have the values of a later statement that has changed all rows.
	if len(page.Items) < model.SampleSize && !page.More {
		rows, err := l.config.Shadows.CountActive()
		if err != nil || 2*len(page.Items) <= rows {
			return false, err
		}
	} else if now := l.config.Now(); page.More || now.Sub(p.rewriteAt) >= alterWait {
		p.rewriteAt = now
	} else {
		return false, nil
	}
	s, err := l.sample(ctx)
	for _, edited := range s.Edited {
		if edited >= minRewrittenRows && 2*edited > s.Size {
			return true, err
		}
	}
	return false, err
}
