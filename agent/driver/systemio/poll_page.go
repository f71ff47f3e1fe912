package systemio

import (
	"bytes"
	"context"
	"errors"

	"github.com/entente-sync/entente/connectors"
)

// defaultPageSize is the meaning of a zero Capabilities.PageSize.
const defaultPageSize = 1000

// maxHalvings is how often one page is requested again at once. Each attempt may take several timeouts, and a
// gateway error may as well mean that the system is down.
const maxHalvings = 2

// listFunc is Source.Scan or Source.Changes.
type listFunc func(context.Context, connectors.Query) (connectors.Page, error)

// fetchPage calls list with the page size of limit. It halves a page that may be too large for the system.
func (l *Poller) fetchPage(ctx context.Context, list listFunc, q connectors.Query, limit *BatchLimit) (connectors.Page, error) {
	usual := l.config.PageSize
	for halvings := 0; ; halvings++ {
		size := limit.Size(usual)
		if size < usual {
			q.Limit = size
		}
		page, err := list(ctx, q)
		l.config.Gate.Report(err)
		if ctx.Err() == nil && limit.Report(size, usual, err) {
			l.config.Log.Info("a page may be too large for the system; halving it", "size", size/2, "error", err)
			if err = Retryable(err); halvings < maxHalvings {
				continue
			}
		}
		if err == nil {
			err = checkPage(q.Cursor, &page)
		}
		if err != nil {
			return connectors.Page{}, err
		}
		if len(page.Items) > 0 {
			l.config.Listed.expectRows()
		}
		return page, nil
	}
}

// checkPage rejects a page that would make the caller loop forever.
func checkPage(cursor connectors.Cursor, page *connectors.Page) error {
	switch {
	case len(page.Next) == 0:
		return errors.New("the system returned an empty cursor")
	case page.More && bytes.Equal(page.Next, cursor):
		return errors.New("the system announced another page but did not advance the cursor")
	}
	return nil
}
