package slack

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/readable"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Write implements connectors.Sink.
func (c *channel) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		return batch.Result(c.write(ctx, w))
	})
}

func (c *channel) write(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	receipt := connectors.Receipt{Key: w.Key}
	reject := func(message string) (connectors.Receipt, error) {
		return receipt, c.conn.Rejected(w.Kind.String(), "", message)
	}
	switch {
	case len(w.Deltas) > 0:
		return reject("deltas are not supported")
	case w.Kind == connectors.WriteCreate:
		key, err := c.create(ctx, w)
		return connectors.Receipt{Key: key}, err
	case w.Kind == connectors.WriteUpdate:
		return receipt, c.announceChanges(ctx, w)
	case w.Kind == connectors.WriteDelete:
		return reject("messages are not deleted; use on_delete with a comment")
	case w.Collection != connectors.Comments:
		return reject("only comments can be posted")
	case w.Entry.Internal:
		return reject("Slack has no internal comments")
	}
	started := c.conn.env.Now()
	t, err := c.readThread(ctx, w.Key)
	if err != nil {
		return receipt, err
	}
	if w.Kind == connectors.WriteAddEntry {
		receipt.Entry, err = c.addComment(ctx, t, w, started)
		return receipt, err
	}
	return receipt, c.changeComment(ctx, t, w)
}

func (c *channel) create(ctx context.Context, w connectors.Write) (connectors.Key, error) {
	started := c.conn.env.Now()
	if w.Correlation != "" {
		_, inDoubt := c.ambiguousSince(w.Correlation)
		ts, err := c.findRoot(ctx, w.Correlation, inDoubt)
		if err != nil {
			return "", connectors.NotWritten(err)
		}
		if ts != "" {
			// An earlier attempt posted the message, possibly with older values.
			c.ambiguous.Delete(w.Correlation)
			w.Key = c.key(ts)
			return w.Key, c.announceChanges(ctx, w)
		}
	}
	message, names := c.compose(w.Fields)
	form := message.form(eventRecord, marker{ID: w.Correlation, Fields: digests(w.Fields, names)})
	ts, err := c.post(ctx, w.Correlation, form, started)
	if err != nil {
		return "", err
	}
	if w.Correlation != "" {
		c.index.mu.Lock()
		defer c.index.mu.Unlock()
		c.index.roots[w.Correlation] = ts
	}
	return c.key(ts), nil
}

// compose returns the message for a new record, and the names of its fields that are not empty.
func (c *channel) compose(fields map[string]value.Value) (message *content, names []string) {
	names = slices.DeleteFunc(lists.SortedKeys(fields), func(name string) bool { return isEmpty(fields[name]) })
	if len(c.message) > 0 {
		return c.message.render(fields, names), names
	}
	return defaultMessage(fields), names
}

// Message returns the words of the message for a new record, for the setup's preview.
func (c *channel) Message(fields map[string]value.Value) string {
	message, _ := c.compose(fields)
	return message.text()
}

// announceChanges replies with the fields of w whose values the thread has not announced yet.
func (c *channel) announceChanges(ctx context.Context, w connectors.Write) error {
	started := c.conn.env.Now()
	t, err := c.readThread(ctx, w.Key)
	if err != nil {
		return err
	}
	changed := slices.DeleteFunc(lists.SortedKeys(w.Fields), func(name string) bool {
		return t.digests.Get(name) == digest(w.Fields[name])
	})
	if len(changed) == 0 {
		c.ambiguous.Delete(t.ts)
		return nil
	}
	fields := map[string]value.Value{}
	maps.Copy(fields, w.Previous)
	maps.Copy(fields, w.Fields)
	form := c.update.render(fields, changed).form(eventChange, marker{Fields: digests(fields, changed)})
	form.Set("thread_ts", t.ts)
	_, err = c.post(ctx, t.ts, form, started)
	return err
}

func (c *channel) addComment(ctx context.Context, t *thread, w connectors.Write, started time.Time) (string, error) {
	for ts, correlation := range t.comments {
		if correlation != "" && correlation == w.Correlation {
			c.ambiguous.Delete(w.Correlation)
			return ts, nil
		}
	}
	form := commentContent(w.Entry.Body).form(eventComment, marker{ID: w.Correlation})
	form.Set("thread_ts", t.ts)
	return c.post(ctx, w.Correlation, form, started)
}

func (c *channel) changeComment(ctx context.Context, t *thread, w connectors.Write) error {
	correlation, ok := t.comments[w.Entry.Key]
	if !ok {
		return c.conn.NotFound(w.Kind.String(), "the reply was deleted")
	}
	method, form := methodDelete, url.Values{}
	if w.Kind == connectors.WriteUpdateEntry {
		method, form = methodUpdate, commentContent(w.Entry.Body).form(eventComment, marker{ID: correlation})
	}
	form.Set("ts", w.Entry.Key)
	_, err := c.conn.call(ctx, c.writeRequest(method, form))
	return err
}

// post publishes a message that a search, begun at searched, did not find, and returns
// its ts. It refuses while an earlier post with the same id could still appear.
func (c *channel) post(ctx context.Context, id string, form url.Values, searched time.Time) (string, error) {
	if since, ok := c.ambiguousSince(id); ok {
		if wait := c.conn.maxStaleness - searched.Sub(since); wait > 0 {
			e := c.conn.Temporary(methodPost, "waiting to see whether an earlier attempt posted the message")
			e.RetryAfter = min(wait, c.conn.maxStaleness)
			return "", e
		}
		c.ambiguous.Delete(id)
	}
	for _, name := range []string{"mrkdwn", "unfurl_links", "unfurl_media"} {
		form.Set(name, "false")
	}
	r := c.writeRequest(methodPost, form)
	result, err := c.conn.call(ctx, r)
	if err == nil && !timestamp.MatchString(result.TS) {
		err = c.conn.Fail(r, connectors.ClassAmbiguous, "", "the response has no ts")
	}
	if connectors.ClassOf(err) == connectors.ClassAmbiguous && id != "" {
		c.ambiguous.Store(id, c.conn.env.Now())
	}
	if err != nil {
		return "", err
	}
	return result.TS, nil
}

// form returns the arguments that chat.postMessage and chat.update share.
func (c *content) form(eventType string, mark marker) url.Values {
	type object = map[string]any
	if len(c.elements) == 0 {
		c.addText(emptyText, false) // Slack rejects an empty message
	}
	// Neither value can fail to encode.
	blocks, _ := json.Marshal([]object{{"type": "rich_text", "elements": []object{{"type": "rich_text_section", "elements": c.elements}}}})
	metadata, _ := json.Marshal(object{"event_type": eventType, "event_payload": mark})
	return url.Values{"blocks": {string(blocks)}, "text": {c.fallback()}, "parse": {"none"}, "metadata": {string(metadata)}}
}

// digest identifies a value as it is displayed. It is "" for an empty one, as for a field that was never announced.
func digest(v value.Value) string {
	if isEmpty(v) {
		return ""
	}
	return schema.Digest([]byte(readable.Text(v)), 8)
}

func digests(fields map[string]value.Value, names []string) string {
	all := url.Values{}
	for _, name := range names {
		all.Set(name, digest(fields[name]))
	}
	return all.Encode()
}
