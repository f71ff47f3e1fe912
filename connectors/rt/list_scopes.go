package rt

import (
	"context"
	"encoding/json"
	"net/url"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// maxQueues limits the queues that ListScopes examines.
const maxQueues = 1000

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the enabled queues in which the account has the right SeeQueue, among the server's
// first 1000. The key is the name, or the number if the name contains a slash.
// https://docs.bestpractical.com/rt/5.0.3/RT/REST2.html#Queues
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	const op = "list queues"
	names := map[string]string{}
	// RT removes hidden queues after it has split the listing into pages, so even an empty page
	// need not be the last.
	for number := 1; number <= maxQueues/pageSize; number++ {
		var page struct {
			Items []struct {
				ID   json.Number
				Name string
			}
			Pages *int // null unless the account may see all queues
		}
		query := url.Values{"fields": {"Name"}, "page": {strconv.Itoa(number)}, "per_page": {strconv.Itoa(pageSize)}}
		if err := c.Get(ctx, op, apiPath("queues", "all"), query, &page); err != nil {
			return nil, err
		}
		if page.Items == nil {
			return nil, c.Missing(op, "items")
		}
		for _, q := range page.Items {
			if strings.Contains(q.Name, "/") {
				names[q.ID.String()] = q.Name
			} else {
				names[q.Name] = ""
			}
		}
		if page.Pages != nil && number >= *page.Pages {
			break
		}
	}
	return names, nil
}
