package rt

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// defaultStatuses is the default lifecycle, without the status deleted.
var defaultStatuses = []category.Status{
	{Value: "new", Known: connectors.CategoryOpen},
	{Value: "open", Known: connectors.CategoryInProgress},
	{Value: "stalled", Known: connectors.CategoryWaiting},
	{Value: "resolved", Known: connectors.CategoryDone},
	{Value: "rejected", Known: connectors.CategoryCanceled},
}

// maxStatuses limits the calls that look for further statuses.
const maxStatuses = 40

var quotableStatus = regexp.MustCompile(`^[^'\\\x00-\x1f]+$`)

// loadStatuses returns the statuses of the queue's lifecycle. The API does not list them, so they are
// those in Options.Statuses, those that tickets have, and those that the actions of these tickets lead to.
func (q *queue) loadStatuses(ctx context.Context, m *metadata) ([]category.Status, error) {
	var all []category.Status
	add := func(name string) *category.Status {
		is := func(s category.Status) bool { return s.Value == name }
		if !slices.ContainsFunc(all, is) {
			all = append(all, cmp.Or(lists.Find(defaultStatuses, is), category.Status{Value: name}))
		}
		return &all[slices.IndexFunc(all, is)]
	}
	sql := "Queue = " + m.queueID + " AND Type = 'ticket'"
	if len(q.options.Statuses) == 0 && (m.lifecycle == "" || m.lifecycle == "default") {
		for _, s := range defaultStatuses {
			sql += " AND Status != '" + add(s.Value).Value + "'"
		}
	}
	for _, name := range q.options.Statuses {
		add(name)
	}
	for range maxStatuses {
		t, inactive, err := q.sampleTicket(ctx, sql)
		if err != nil {
			return nil, err
		}
		if t == nil || !quotableStatus.MatchString(t.Status) {
			break
		}
		sql += " AND Status != '" + t.Status + "'"
		if s := add(t.Status); s.Known == "" && inactive {
			s.Known = category.Finished
		} else if s.Known == "" {
			s.Known = category.Unfinished
		}
		for _, link := range t.Links {
			if link.Ref == "lifecycle" && link.To != "" {
				add(link.To)
			}
		}
	}
	if len(all) == 0 {
		return defaultStatuses, nil
	}
	return slices.DeleteFunc(all, func(s category.Status) bool { return s.Value == statusDeleted }), nil
}

// sampleTicket returns the newest ticket that meets a condition, or nil, and whether its status is inactive.
func (q *queue) sampleTicket(ctx context.Context, sql string) (t *ticket, inactive bool, err error) {
	rows, _, err := q.search(ctx, "tickets", sql, "", "DESC", 1)
	if err != nil {
		return nil, false, err
	}
	if len(rows) == 0 {
		return nil, false, nil
	}
	id := rows[0].ID.String()
	t = &ticket{}
	if err := q.Get(ctx, "read ticket "+id, apiPath("ticket", id), nil, t); err != nil {
		return nil, false, err
	}
	rows, _, err = q.search(ctx, "tickets", fmt.Sprintf("id = %s AND Status = '__Inactive__'", id), "", "DESC", 1)
	return t, len(rows) > 0, err
}

// priorityCategories groups the priorities from 0 to 100 as RT's default PriorityAsString shows them.
func priorityCategories() map[connectors.Category][]string {
	const medium, high = 50, 100
	out := map[connectors.Category][]string{connectors.CategoryHigh: {strconv.Itoa(high)}}
	for n := range medium {
		out[connectors.CategoryLow] = append(out[connectors.CategoryLow], strconv.Itoa(n))
		out[connectors.CategoryNormal] = append(out[connectors.CategoryNormal], strconv.Itoa(medium+n))
	}
	return out
}
