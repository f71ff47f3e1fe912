package slack

import (
	"context"
	"maps"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// initialPages limits the first search of a channel to about 5,000 messages. Only a
// message that was posted just before the agent stopped can be unknown to the agent.
const initialPages = 5

// index maps correlation keys to the messages of a channel.
type index struct {
	mu    sync.Mutex
	roots map[string]string // correlation key -> ts
	// loaded is set once a search has completed, and newest is the latest ts that it saw.
	loaded bool
	newest string
	// search is kept across calls, so that a rate limit does not make it start over.
	search search
}

type search struct {
	cursor, newest string
	pages          int
}

// findRoot returns the ts of the message for a correlation key, or "". It reads the
// channel's history on first use, and its new messages if refresh is set.
func (c *channel) findRoot(ctx context.Context, correlation string, refresh bool) (string, error) {
	x := &c.index
	x.mu.Lock()
	defer x.mu.Unlock()
	if ts := x.roots[correlation]; ts != "" {
		return ts, nil
	}
	if x.search.cursor != "" { // an interrupted search lacks the messages since its start
		if err := c.searchHistory(ctx); err != nil {
			return "", err
		}
	}
	if !x.loaded || refresh {
		if err := c.searchHistory(ctx); err != nil {
			return "", err
		}
	}
	return x.roots[correlation], nil
}

// searchHistory adds the messages since the last search to the index, which the caller has locked.
func (c *channel) searchHistory(ctx context.Context) error {
	x := &c.index
	for {
		query := url.Values{"limit": {pageSize}}
		if x.newest != "" {
			query.Set("oldest", earlier(x.newest, c.conn.maxStaleness))
		}
		if x.search.cursor != "" {
			query.Set("cursor", x.search.cursor)
		}
		page, err := c.conn.call(ctx, c.listRequest(methodHistory, query))
		if err != nil {
			if connectors.ClassOf(err) != connectors.ClassThrottled {
				x.search = search{} // the cursor may have expired
			}
			return err
		}
		for _, m := range page.Messages {
			x.search.newest = max(x.search.newest, m.TS)
			if mark, ok := m.marker(eventRecord); ok && mark.ID != "" {
				x.roots[mark.ID] = m.TS
			}
		}
		x.search.cursor = page.Metadata.NextCursor
		x.search.pages++
		if x.search.cursor == "" || !x.loaded && x.search.pages == initialPages {
			x.loaded, x.newest, x.search = true, max(x.newest, x.search.newest), search{}
			return nil
		}
	}
}

// earlier returns a timestamp at least d before ts.
func earlier(ts string, d time.Duration) string {
	seconds, _, _ := strings.Cut(ts, ".")
	n, _ := strconv.ParseInt(seconds, 10, 64) // 0 searches everything
	return strconv.FormatInt(max(0, n-int64(d.Seconds())-1), 10)
}

// Find implements connectors.Finder.
func (c *channel) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	ts, err := c.findRoot(ctx, correlation, true)
	if err != nil {
		return nil, err
	}
	if ts == "" {
		return nil, nil
	}
	return []connectors.Key{c.key(ts)}, nil
}

// key returns the key of a record. A ts is unique only within its channel.
func (c *channel) key(ts string) connectors.Key { return connectors.Key(c.id + "/" + ts) }

var timestamp = regexp.MustCompile(`^\d+\.\d+$`)

// thread summarizes the messages that the connector has posted about one record.
type thread struct {
	ts string
	// digests has the latest announced value of each field.
	digests url.Values
	// comments maps the ts of each comment to its correlation key.
	comments map[string]string
}

// readThread fails with ClassNotFound unless key names a message of the connector in this channel.
func (c *channel) readThread(ctx context.Context, key connectors.Key) (*thread, error) {
	notFound := func() error {
		return c.conn.NotFound(methodReplies, "the record's message was deleted or is in another channel")
	}
	ts, ok := strings.CutPrefix(string(key), c.id+"/")
	if !ok || !timestamp.MatchString(ts) {
		return nil, notFound()
	}
	var messages []message
	for query := (url.Values{"ts": {ts}, "limit": {pageSize}}); ; {
		page, err := c.conn.call(ctx, c.listRequest(methodReplies, query))
		if err != nil {
			return nil, connectors.NotWritten(err)
		}
		messages = append(messages, page.Messages...)
		if page.Metadata.NextCursor == "" {
			break
		}
		query.Set("cursor", page.Metadata.NextCursor)
	}
	if len(messages) == 0 {
		return nil, notFound()
	}
	root := messages[0]
	mark, ok := root.marker(eventRecord)
	if !ok || root.TS != ts {
		return nil, notFound()
	}
	t := &thread{ts: ts, digests: url.Values{}, comments: map[string]string{}}
	t.addDigests(mark)
	for _, m := range messages[1:] {
		if m.User != root.User || m.BotID != root.BotID { // any app can attach any metadata
			continue
		}
		if mark, ok := m.marker(eventChange); ok {
			t.addDigests(mark)
		}
		if mark, ok := m.marker(eventComment); ok {
			t.comments[m.TS] = mark.ID
		}
	}
	return t, nil
}

func (t *thread) addDigests(mark marker) {
	digests, _ := url.ParseQuery(mark.Fields) // a field that cannot be parsed counts as changed
	maps.Copy(t.digests, digests)
}

// ambiguousSince returns when a post had an ambiguous outcome. Slack may still publish it.
func (c *channel) ambiguousSince(id string) (since time.Time, ok bool) {
	v, _ := c.ambiguous.Load(id)
	since, ok = v.(time.Time)
	return since, ok
}
