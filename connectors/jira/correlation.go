package jira

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// correlationProperty is the entity property that holds Write.Correlation. It is
// set in the same call that creates an issue, a comment or a worklog.
const correlationProperty = "entente"

type correlationValue struct {
	Correlation string `json:"correlation"`
	PairKey     string `json:"pairKey,omitempty"` // only in an issue
}

// addCorrelation adds the property to the body of a create request.
func addCorrelation(body map[string]any, correlation string) {
	if correlation != "" {
		body["properties"] = []any{map[string]any{"key": correlationProperty, "value": correlationValue{Correlation: correlation}}}
	}
}

// decodeKeys returns the zero value for a property that is missing or not ours.
func decodeKeys(raw json.RawMessage) (v correlationValue) {
	if json.Unmarshal(raw, &v) != nil {
		return correlationValue{}
	}
	return v
}

func decodeCorrelation(raw json.RawMessage) string { return decodeKeys(raw).Correlation }

// rememberCorrelation caches the keys of an issue that was fetched with its property.
func (c *connection) rememberCorrelation(iss *issue) {
	keys := decodeKeys(iss.Properties[correlationProperty])
	c.correlations.put(issueRef(iss.ID), keys.Correlation)
	c.pairKeys.put(iss.ID, keys.PairKey)
}

// SetPairKey implements connectors.PairKeyWriter with the issue's property.
// https://developer.atlassian.com/cloud/jira/platform/rest/v3/api-group-issue-properties/
func (o *object) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	id := string(key)
	iss, err := o.getInScope(ctx, id, parts{correlation: true})
	if err != nil {
		return connectors.NotWritten(err)
	}
	keys := correlationValue{decodeCorrelation(iss.Properties[correlationProperty]), pairKey}
	if err := o.send(ctx, httpx.Put("set property of issue "+id, "issue/"+id+"/properties/"+correlationProperty, keys), nil); err != nil {
		return err
	}
	o.pairKeys.put(id, pairKey)
	return nil
}

func issueRef(id string) string                          { return "issue/" + id }
func entryRef(c connectors.Collection, id string) string { return string(c) + "/" + id }

// memoSize is the number of entries that a memo keeps at least.
const memoSize = 50_000

// memo caches values that never change, and keeps the recently used ones.
type memo struct {
	mu           sync.Mutex
	newer, older map[string]string
}

func (m *memo) get(key string) (string, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, ok := m.newer[key]
	if !ok {
		if v, ok = m.older[key]; ok {
			m.store(key, v)
		}
	}
	return v, ok
}

func (m *memo) put(key, v string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.store(key, v)
}

func (m *memo) store(key, v string) {
	if m.newer == nil || len(m.newer) >= memoSize {
		m.older, m.newer = m.newer, map[string]string{}
	}
	m.newer[key] = v
}

// createdIndex holds the correlation keys of the issues that the account created
// in a project. JQL can search a property only if an installed app indexes it, so
// the first Find reads all those issues, and later ones read only the new issues.
type createdIndex struct {
	// refresh lets one search run at a time. Its value is never reused.
	refresh cache.Value[struct{}]
	// watermark and position are the progress of the search, as in
	// changesCursor, so that an interrupted one continues.
	watermark cursor.Watermark
	position  position

	mu      sync.Mutex
	indexed map[string]bool     // by issue id
	ids     map[string][]string // by correlation key
}

func (x *createdIndex) add(id, correlation string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.indexed == nil {
		x.indexed, x.ids = map[string]bool{}, map[string][]string{}
	}
	if !x.indexed[id] && correlation != "" {
		x.ids[correlation] = append(x.ids[correlation], id)
	}
	x.indexed[id] = true
}

func (x *createdIndex) has(id string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.indexed[id]
}

func (x *createdIndex) lookup(correlation string) []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.SortedFunc(slices.Values(x.ids[correlation]), schema.CompareIDs)
}

// Find implements connectors.Finder. It ignores Scope.JQL, because an issue that
// was created but does not match the filter must not be created again.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	_, err := o.created.refresh.Get(ctx, func(ctx context.Context) (struct{}, error) { return struct{}{}, o.indexCreated(ctx) })
	if err != nil {
		return nil, err
	}
	var keys []connectors.Key
	for _, id := range o.created.lookup(correlation) {
		switch iss, err := o.getIssue(ctx, id, parts{}); {
		case httpx.IsNotFound(err):
		case err != nil:
			return nil, err
		case iss.Fields.Project.Key == o.project:
			keys = append(keys, connectors.Key(id))
		}
	}
	return keys, nil
}

// indexCreated brings the index up to date with a search that starts now.
func (o *object) indexCreated(ctx context.Context) error {
	x := &o.created
	for startedNow := false; ; {
		q := search{jql: o.projectJQL() + " AND creator = currentUser()", withCorrelation: true}
		if since := x.watermark.Since; !since.IsZero() {
			q.jql += " AND created >= " + formatMillis(since)
		}
		page, err := o.searchPage(ctx, q, x.position)
		if err != nil {
			return err
		}
		if x.position == (position{}) {
			startedNow = true
			x.watermark.Observe(o.lowerBound(page.at))
		}
		if err := o.indexIssues(ctx, page.issues); err != nil {
			return err
		}
		if x.position = page.next; x.position == (position{}) {
			x.watermark.EndPass()
			if startedNow {
				return nil
			}
		}
	}
}

func (o *object) indexIssues(ctx context.Context, issues []*issue) error {
	for _, iss := range issues {
		if o.created.has(iss.ID) {
			continue
		}
		correlation, known := o.correlations.get(issueRef(iss.ID))
		if !known && !o.cloud {
			var err error
			if iss, err = o.getIssue(ctx, iss.ID, parts{correlation: true}); httpx.IsNotFound(err) {
				continue
			} else if err != nil {
				return err
			}
		}
		if !known {
			correlation = decodeCorrelation(iss.Properties[correlationProperty])
		}
		o.created.add(iss.ID, correlation)
	}
	return nil
}
