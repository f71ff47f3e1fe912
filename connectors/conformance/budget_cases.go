package conformance

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// testBudgetEdit applies an edit as the agent does: read, update and read back.
func testBudgetEdit(c *check) {
	const maxCalls = 3
	key, sel := c.createRich(), c.narrowSelection()
	edit := func() int {
		calls := c.countCalls()
		w := c.textUpdate(key)
		w.IfRevision, w.Select = c.readSelected(key, sel).Revision, sel
		if c.write(w).Record == nil {
			c.readSelected(key, sel)
		}
		return calls()
	}
	edit() // fills the connector's caches
	if n := edit(); n > maxCalls {
		c.errorf("reading, updating and reading back one field took %d API calls, want at most %d", n, maxCalls)
	}
}

// testBudgetInitialLoad lists all records and reads those that the listing does
// not carry. The calls must depend on the number of pages, not of records.
func testBudgetInitialLoad(c *check) {
	const records, callsPerRequest = 20, 3
	keys := []connectors.Key{c.createRich()}
	if c.caps.ReadBatch <= 1 && c.awaitScan(c.source, connectors.Query{}, keys...)[keys[0]].Record == nil {
		c.skip("the object has neither batch reads nor listings with records")
	}
	for len(keys) < records {
		keys = append(keys, c.userCreate())
	}
	c.awaitScan(c.source, connectors.Query{KeysOnly: true}, keys...)

	// Worklogs and attachments are left out: some APIs have no bulk read for them.
	sel := connectors.Selection{Fields: c.Fields.Names(), Collections: []connectors.Collection{connectors.Comments}}
	calls, requests := c.countCalls(), 0
	found, _ := c.pages("Scan", func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
		requests++
		return c.source.Scan(ctx, q)
	}, connectors.Query{Select: sel})
	unread := slices.DeleteFunc(keys, func(key connectors.Key) bool { return found[key].Record != nil })
	for batch := range slices.Chunk(unread, max(c.caps.ReadBatch, 1)) {
		if c.caps.ReadBatch > 1 {
			requests++
		}
		for _, result := range c.source.Read(c.ctx, batch, sel) {
			c.must("Read", result.Err)
		}
	}
	// The slack allows for metadata and for records that exceed an embedded page.
	if n, limit := calls(), callsPerRequest*requests+records/4; n > limit {
		c.errorf("loading %d records in %d pages and batches took %d API calls, want at most %d", len(found), requests, n, limit)
	}
}
