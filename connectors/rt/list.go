package rt

import (
	"context"
	"fmt"
	"net/url"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	pageSize = 100 // RT's maximum
	// maxPages and maxListBytes limit the memory that one ticket's history or
	// messages can take.
	maxPages     = 200
	maxListBytes = 64 << 20
)

// listPage reads one page of a collection. A response without items is an error,
// because an empty result would be taken as proof that nothing matches.
func listPage[T any](ctx context.Context, c *connection, op, path string, query url.Values) ([]T, *httpx.Response, error) {
	var page struct {
		Items []T `json:"items"`
	}
	res, err := c.JSON(ctx, httpx.Get(op, path, query), &page)
	if err != nil {
		return nil, nil, err
	}
	if page.Items == nil {
		return nil, nil, c.Missing(op, "items")
	}
	return page.Items, res, nil
}

// listAll reads all pages of a collection that only grows at its end.
func listAll[T any](ctx context.Context, c *connection, op, path string, query url.Values) ([]T, error) {
	var all []T
	query.Set("per_page", strconv.Itoa(pageSize))
	for page, size := 1, 0; page <= maxPages && size <= maxListBytes; page++ {
		query.Set("page", strconv.Itoa(page))
		items, res, err := listPage[T](ctx, c, op, path, query)
		if err != nil {
			return nil, err
		}
		all, size = append(all, items...), size+len(res.Body)
		if len(items) < pageSize {
			return all, nil
		}
	}
	return nil, c.Failure(op, connectors.ClassMalformed, "items", fmt.Sprintf("the listing exceeds %d pages or %d MiB", maxPages, maxListBytes>>20))
}
