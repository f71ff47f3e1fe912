package salesforcesim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// bulkJob is a Bulk API 2.0 query. Its result is fixed when it is created, and is
// available once its status has been read.
type bulkJob struct {
	info   object
	header string
	lines  []string
}

func csvLine(cells []string) string {
	for i, cell := range cells {
		cells[i] = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
	}
	return strings.Join(cells, ",") + "\n"
}

func csvCell(v any) string {
	switch v := v.(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case time.Time:
		return v.Format("2006-01-02T15:04:05.000Z")
	}
	return simkit.Text(v)
}

func (c *call) createJob() (any, *apiError) {
	var req struct{ Operation, Query string }
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if req.Operation != "query" && req.Operation != "queryAll" {
		return nil, badRequest("INVALIDJOB", "Invalid operation")
	}
	p, err := c.prepare(req.Query, req.Operation == "queryAll")
	if err != nil {
		return nil, err
	}
	if p.count || len(p.children) > 0 || slices.ContainsFunc(p.paths, func(p path) bool { return p[len(p)-1].isCompound() }) {
		return nil, badRequest("API_ERROR", "Aggregates, subqueries and compound data are not supported in Bulk Query")
	}
	id := c.newID("750")
	job := &bulkJob{header: csvLine(slices.Clone(p.fields)), info: object{
		"id": id, "operation": req.Operation, "object": p.table.name, "state": "UploadComplete", "contentType": "CSV",
		"createdById": c.user.id(), "createdDate": c.now().Format(timeLayout), "lineEnding": "LF", "columnDelimiter": "COMMA",
	}}
	for _, r := range p.run() {
		var cells []string
		for _, field := range p.paths {
			cells = append(cells, csvCell(c.follow(r, field)))
		}
		job.lines = append(job.lines, csvLine(cells))
	}
	c.jobs[id] = job
	return job.info, nil
}

func (c *call) jobStatus() (any, *apiError) {
	job := c.jobs[c.PathValue("id")]
	if job == nil {
		return nil, notFound()
	}
	job.info["state"], job.info["numberRecordsProcessed"] = "JobComplete", len(job.lines)
	if c.FailBulkJobs {
		job.info["state"] = "Failed"
	}
	return job.info, nil
}

func (c *call) jobResults() (any, *apiError) {
	job := c.jobs[c.PathValue("id")]
	if job == nil {
		return nil, notFound()
	}
	if job.info["state"] != "JobComplete" {
		return nil, badRequest("INVALIDJOBSTATE", "Results are available only for a completed job")
	}
	start, _ := strconv.Atoi(strings.TrimPrefix(c.FormValue("locator"), "L")) // 0 without a locator
	start = max(0, min(start, len(job.lines)))
	end, next := len(job.lines), "null"
	if n := c.Number("maxRecords", 0); n > 0 && n < end-start {
		end, next = start+n, "L"+strconv.Itoa(start+n)
	}
	c.SetHeader("Content-Type", "text/csv")
	c.SetHeader("Sforce-Locator", next)
	c.SetHeader("Sforce-NumberOfRecords", end-start)
	return []byte(job.header + strings.Join(job.lines[start:end], "")), nil
}
