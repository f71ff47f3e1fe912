package salesforce

import (
	"bytes"
	"context"
	"encoding/csv"
	"net/url"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// A large first load takes its keys from a Bulk API 2.0 query, which is not subject to
// the two-minute timeout of a REST query. Such a job cannot return child rows, and its
// result ages while it is read, so the agent reads the records in batches.

const (
	bulkPageSize = 10_000
	// maxJobWait limits the wait for a job. The first load then continues without it.
	maxJobWait = 30 * time.Minute
)

// bulkState is the progress of a bulk query.
type bulkState struct {
	// Decided is set once the first load has considered a job, so that it starts at most one.
	Decided      bool   `json:",omitempty"`
	Job, Locator string `json:",omitempty"`
}

// loadFirst returns one page of the first load, and whether that was the last.
func (r reader) loadFirst(ctx context.Context, q connectors.Query, c *changeCursor) (items []connectors.Item, done bool, err error) {
	p, limit := &c.Pass, pageSize(q)
	remaining := []string{modstamp(">=", c.Watermark), modstamp("<", q.Until), idAfter(p.Records.After)}
	// A job returns no summaries, so the agent would read every record.
	if p.Records.After != "" && !p.Bulk.Decided && (!q.KeysOnly || q.Summarize == nil) {
		p.Bulk.Decided = true
		if p.Bulk.Job, err = r.startJob(ctx, remaining); err != nil || p.Bulk.Job != "" {
			return nil, false, r.abandonJob(p, err)
		}
	}
	if p.Bulk.Job != "" {
		items, done, err = r.readJob(ctx, &p.Bulk, q.PageSize(bulkPageSize))
		return items, done, r.abandonJob(p, err)
	}
	results, err := r.queryPass(ctx, p, orderByID(r.selectInScope(r.listColumns(q), append([]string{r.m.notDeleted()}, remaining...)...), limit))
	if err != nil {
		return nil, false, err
	}
	p.Records.advance(results[0], len(results[0].Records), limit)
	items, err = r.items(ctx, q, results[0].Records)
	return items, p.Records.Done, err
}

// abandonJob makes the load continue with REST queries if err is permanent, as for a
// failed or expired job or a missing permission. It returns other errors.
func (r reader) abandonJob(p *pass, err error) error {
	if httpx.IsRefusal(err) {
		r.env.Log.Warn("the bulk query failed; the first load continues without it", "error", err)
		p.Bulk = bulkState{Decided: true}
		return nil
	}
	return err
}

type jobInfo struct{ ID, State, ErrorMessage string }

// startJob starts a query for the ids that meet the conditions. It returns "" if there are
// fewer than Options.BulkThreshold.
func (r reader) startJob(ctx context.Context, conditions []string) (string, error) {
	const op = "start a bulk query"
	count := r.selectInScope([]string{"COUNT()"}, append([]string{r.m.notDeleted()}, conditions...)...) + " LIMIT " + strconv.Itoa(r.opts.BulkThreshold)
	results, _, err := r.queryAll(ctx, "count "+r.m.Name, count)
	if err != nil || results[0].TotalSize < r.opts.BulkThreshold {
		return "", err
	}
	var job jobInfo
	_, err = r.JSON(ctx, httpx.SafePost(op, apiPath+"jobs/query",
		map[string]string{"operation": "query", "query": r.selectInScope([]string{"Id"}, conditions...)}), &job)
	if err == nil && job.ID == "" {
		return "", r.Missing(op, "id")
	}
	return job.ID, err
}

func (r reader) awaitJob(ctx context.Context, id string) error {
	const op = "wait for a bulk query"
	for waited := time.Duration(0); waited < maxJobWait; {
		var job jobInfo
		if err := r.Get(ctx, op, apiPath+httpx.Path("jobs", "query", id), nil, &job); err != nil {
			return err
		}
		switch job.State {
		case "JobComplete":
			return nil
		case "Failed", "Aborted":
			return r.Rejected(op, "", "the job's state is "+job.State+" "+job.ErrorMessage)
		}
		pause := min(max(waited, time.Second), 30*time.Second)
		if err := r.Pause(ctx, op, pause); err != nil {
			return err
		}
		waited += pause
	}
	return r.Rejected(op, "", "the job did not finish within "+maxJobWait.String())
}

// readJob returns one page of a job's result, and whether that was the last.
func (r reader) readJob(ctx context.Context, b *bulkState, limit int) (items []connectors.Item, done bool, err error) {
	const op = "read a bulk query"
	query := url.Values{"maxRecords": {strconv.Itoa(limit)}}
	if b.Locator != "" {
		query.Set("locator", b.Locator)
	} else if err := r.awaitJob(ctx, b.Job); err != nil {
		return nil, false, err
	}
	resp, err := r.Do(ctx, httpx.GetAs(op, apiPath+httpx.Path("jobs", "query", b.Job, "results"), "text/csv").WithQuery(query))
	if err != nil {
		return nil, false, err
	}
	lines, err := csv.NewReader(bytes.NewReader(resp.Body)).ReadAll()
	b.Locator = resp.Header.Get("Sforce-Locator")
	if err != nil || b.Locator == "" || resp.Header.Get("Sforce-NumberOfRecords") != strconv.Itoa(max(len(lines)-1, 0)) {
		return nil, false, r.Malformed(op, "the response has no valid page of results")
	}
	for _, line := range lines[min(1, len(lines)):] { // after the header
		if !isID(line[0], r.m.KeyPrefix) {
			return nil, false, r.Missing(op, "Id")
		}
		items = append(items, connectors.Item{Key: connectors.Key(line[0])})
	}
	return items, b.Locator == "null", nil
}
