package jira

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Jira responds alike for a deleted issue and a hidden one. An issue counts as
// deleted only if a signed webhook reported that and Jira no longer returns it.
// The reports of each project are kept as a log in Env.State.

// maxDeletions bounds the log of one project. Older reports are dropped.
const maxDeletions = 1000

type deletion struct {
	// Seq is the local time of the report in Unix milliseconds, made unique. Unlike
	// a counter, it keeps growing after the state was lost.
	Seq int64            `json:"seq"`
	ID  string           `json:"id"`
	At  time.Time        `json:"at,omitzero"`
	By  connectors.Actor `json:"by,omitzero"`
}

func deletionsKey(project string) string { return "jira/deleted/" + project }

func (c *connection) stateError(err error) error {
	return c.Unavailable("access the log of deleted issues", "", err)
}

func (c *connection) loadDeletions(project string) ([]deletion, error) {
	data, err := c.env.State.Get(deletionsKey(project))
	if err != nil {
		return nil, c.stateError(err)
	}
	var log []deletion
	if data != nil && json.Unmarshal(data, &log) != nil {
		c.env.Log.Warn("ignoring a damaged log of deleted issues", "project", project)
		return nil, nil
	}
	return log, nil
}

func (c *connection) recordDeletion(project string, d deletion) error {
	c.deletionsMu.Lock()
	defer c.deletionsMu.Unlock()
	log, err := c.loadDeletions(project)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(log, func(old deletion) bool { return old.ID == d.ID }) {
		return nil
	}
	d.Seq = c.env.Now().UnixMilli()
	if len(log) > 0 {
		d.Seq = max(d.Seq, log[len(log)-1].Seq+1)
	}
	if err := connectors.StoreJSON(c.env.State, deletionsKey(project), append(log[max(0, len(log)+1-maxDeletions):], d)); err != nil {
		return c.stateError(err)
	}
	return nil
}

// deletedRecords returns a result for each of the invisible issues that was
// reported as deleted.
func (o *object) deletedRecords(invisible []string) (batch.Records, error) {
	results := batch.Records{}
	if len(invisible) == 0 {
		return results, nil
	}
	log, err := o.loadDeletions(o.project)
	if err != nil {
		return nil, err
	}
	for _, d := range log {
		if key := connectors.Key(d.ID); slices.Contains(invisible, d.ID) {
			results[key] = connectors.ReadResult{Record: connectors.Record{Key: key, Deleted: true, Updated: d.At}}
		}
	}
	return results, nil
}

// listDeletions returns the confirmed deletions after a sequence number, and the
// number to continue from.
func (o *object) listDeletions(ctx context.Context, after int64, limit int) ([]connectors.Item, int64, error) {
	log, err := o.loadDeletions(o.project)
	if err != nil {
		return nil, 0, err
	}
	log = slices.DeleteFunc(log, func(d deletion) bool { return d.Seq <= after })
	log = log[:min(len(log), cmp.Or(limit, readBatch), readBatch)]
	if len(log) == 0 {
		return nil, after, nil
	}
	ids := lists.Map(log, func(d deletion) string { return d.ID })
	issues, failed, err := o.fetch(ctx, ids, parts{})
	if err != nil {
		return nil, 0, err
	}
	gone := missing(ids, issues, failed)
	var items []connectors.Item
	for _, d := range log {
		if slices.Contains(gone, d.ID) {
			items = append(items, connectors.Item{Key: connectors.Key(d.ID), Deleted: &connectors.Tombstone{At: d.At, By: d.By}})
		} else if failed[d.ID] != nil || o.env.Now().Sub(time.UnixMilli(d.Seq)) < o.lag {
			break // the webhook can arrive before the deletion is committed
		}
		after = d.Seq
	}
	return items, after, nil
}
