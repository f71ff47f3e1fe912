package conformance_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/memorytest"
	"github.com/entente-sync/entente/crdt/value"
)

// mutant is a connector with one bug, and the case that must find it.
type mutant struct {
	caughtBy string
	bug      string
	mutate   mutation
}

// memoryDriver returns a correct connector with every optional feature.
func memoryDriver() conformance.Driver {
	all := memory.All()
	all.Collections["line_items"] = connectors.CollectionCapabilities{Add: true}
	d, _ := memorytest.Driver(memory.Config{
		Capabilities: &all, ItemRecords: true, Tombstones: true, WriteRecords: true, ReadBatch: 50, Select: true, Ack: true,
	})
	return d
}

func TestMutants(t *testing.T) {
	for _, m := range memoryMutants() {
		t.Run(m.caughtBy+"/"+m.bug, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer time.Sleep(2 * leakLifetime)
				wantCaught(t, m, memoryDriver())
			})
		})
	}
}

func wantCaught(t *testing.T, m mutant, d conformance.Driver) {
	t.Helper()
	m.mutate(&d)
	result, err := conformance.RunCase(t.Context(), d, m.caughtBy)
	if err != nil {
		t.Fatal(err)
	}
	if result.Status != conformance.Failed || strings.HasPrefix(result.Failures[0], "panic") {
		t.Errorf("got %+v, want a failure", result)
	}
	t.Log(result.Failures)
}

func TestEveryCaseHasAMutant(t *testing.T) {
	names := conformance.CaseNames()
	if len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names) {
		t.Error("two cases have the same name")
	}
	mutants := append(memoryMutants(), httpMutants()...)
	for _, name := range names {
		if !slices.ContainsFunc(mutants, func(m mutant) bool { return m.caughtBy == name }) {
			t.Errorf("the case %s has no mutant", name)
		}
	}
}

func memoryMutants() []mutant {
	return slices.Concat(connectionMutants(), changesMutants(), scanMutants(), readMutants(), writeMutants(), findMutants(),
		textMutants(), valueMutants(), entryMutants(), attachmentMutants(), undeclaredMutants(), moveMutants(), quietMutants(), linkMutants(),
		commentFileMutants(), pairKeyMutants())
}

func connectionMutants() []mutant {
	opened := 0
	return []mutant{
		{"spec-valid", "conditional without revisions", onCaps(func(c *caps) { c.Revisions = false })},
		{"open-offline", "calls the system", onObject(func(p *proxy) { _ = p.Check(context.Background()) })},
		{"open-misconfigured", "ignores the type", onConfig(func(cfg *connectors.ObjectConfig) { cfg.Type = "" })},
		{"check", "always fails", onObject(func(p *proxy) { p.checkErr = errors.New("no") })},
		{"bad-credentials", "reports denied", reclassify(connectors.ClassUnauthenticated, connectors.ClassDenied)},
		{"bad-credentials", "quotes the secret", onError(func(e *connectors.Error) { e.Message += " correct-secret" })},
		{"discover-stable", "labels change", onObject(func(p *proxy) {
			opened++
			p.editSchema = func(f *connectors.FieldSchema) { f.Label = strconv.Itoa(opened) }
		})},
		{"formats-declared", "rich text without a format", onObject(func(p *proxy) { p.editSchema = func(f *connectors.FieldSchema) { f.Format = "" } })},
		{"formats-declared", "comments without a format", onCollections(func(c *connectors.CollectionCapabilities) { c.Format = "" })},
		{"cancellation", "ignores the context", onObject(func(p *proxy) {
			p.changes = func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
				return p.inner.Changes(context.WithoutCancel(ctx), q)
			}
		})},
		{"goroutine-leak", "leaks goroutines", onObject(func(*proxy) {
			go time.Sleep(leakLifetime)
		})},
		{"several-objects", "ignores the scope", onConfig(func(cfg *connectors.ObjectConfig) { cfg.Scope = nil })},
		{"scope-enforced", "lists other projects", onChanges(func(_ connectors.Query, p *connectors.Page) {
			p.Items = append(p.Items, connectors.Item{Key: "2"})
		})},
		{"scope-enforced", "comments on any record", onWriteResult(func(w write, r *connectors.WriteResult) {
			if w.Kind == connectors.WriteAddEntry {
				r.Err = nil
			}
		})},
		{"budget-edit", "reads before and after a write", onObject(func(p *proxy) {
			p.write = func(ctx context.Context, ws []write) []connectors.WriteResult {
				p.Read(ctx, []connectors.Key{ws[0].Key}, connectors.Selection{})
				defer p.Read(ctx, []connectors.Key{ws[0].Key}, connectors.Selection{})
				return p.inner.Write(ctx, ws)
			}
		})},
		{"budget-initial-load", "reads each listed record", onObject(func(p *proxy) {
			p.scan = editPages(p.scan, func(_ connectors.Query, page *connectors.Page) {
				for _, item := range page.Items {
					p.Read(context.Background(), []connectors.Key{item.Key}, connectors.Selection{})
				}
			})
		})},
	}
}

// restartOnExpiry makes Changes treat a rejected cursor as an empty one.
func restartOnExpiry(p *proxy) {
	p.changes = func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
		page, err := p.inner.Changes(ctx, q)
		if connectors.ClassOf(err) == connectors.ClassCursorExpired {
			return p.inner.Changes(ctx, connectors.Query{})
		}
		return page, err
	}
}

// listOnce makes Changes list only the first revision of each record.
func listOnce(p *proxy) {
	first := map[connectors.Key]string{}
	p.changes = editPages(p.changes, func(_ connectors.Query, page *connectors.Page) {
		page.Items = slices.DeleteFunc(page.Items, func(item connectors.Item) bool {
			if _, ok := first[item.Key]; !ok {
				first[item.Key] = item.Revision
			}
			return first[item.Key] != item.Revision
		})
	})
}

func dropLastOfFullPage(q connectors.Query, p *connectors.Page) {
	if q.Limit > 0 && len(p.Items) == q.Limit {
		p.Items = p.Items[:q.Limit-1]
	}
}

func changesMutants() []mutant {
	return []mutant{
		{"changes-initial", "an empty cursor means now", onChanges(func(q connectors.Query, p *connectors.Page) {
			if len(q.Cursor) == 0 {
				p.Items = nil
			}
		})},
		{"changes-complete", "off by one at a page boundary", onChanges(dropLastOfFullPage)},
		{"changes-complete", "no cursor", onChanges(func(_ connectors.Query, p *connectors.Page) { p.Next = nil })},
		{"changes-during-edits", "lists a record only once", onObject(listOnce)},
		{"changes-after-restart", "a new instance starts from now", onObject(func(p *proxy) {
			started := false
			p.changes = editPages(p.changes, func(q connectors.Query, page *connectors.Page) {
				if !started && len(q.Cursor) > 0 {
					page.Items = nil
				}
				started = true
			})
		})},
		{"item-record", "records lack comments", onItem(func(item *connectors.Item) {
			if item.Record != nil {
				item.Record.Children = nil
			}
		})},
		{"ack", "acknowledges everything", onObject(func(p *proxy) {
			ack := p.ack
			p.ack = func(ctx context.Context, cursor connectors.Cursor) error {
				page, _ := p.Changes(ctx, connectors.Query{Cursor: cursor})
				return ack(ctx, page.Next)
			}
		})},
		{"cursor-malformed", "starts over silently", onObject(restartOnExpiry)},
		{"cursor-malformed", "reports invalid", reclassify(connectors.ClassCursorExpired, connectors.ClassInvalid)},
		{"cursor-expired", "starts over silently", onObject(restartOnExpiry)},
		{"delete-evidence", "no tombstones", onItem(func(item *connectors.Item) { item.Deleted = nil })},
		{"delete-evidence", "tombstones for all", onItem(func(item *connectors.Item) { item.Deleted = &connectors.Tombstone{} })},
		{"revision-stable", "listings keep the first revision", onItem(func(item *connectors.Item) { item.Revision = "r1" })},
		{"entry-listed", "new entries are not listed", onObject(listOnce)},
		{"entry-change-listed", "changed entries are not listed", onItem(func(item *connectors.Item) { item.Revision = "r2" })},
	}
}

func scanMutants() []mutant {
	return []mutant{
		{"scan-complete", "off by one at a page boundary", onScan(dropLastOfFullPage)},
		{"scan-complete", "ignores the limit", onObject(func(p *proxy) {
			p.scan = func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
				return p.inner.Scan(ctx, connectors.Query{Cursor: q.Cursor})
			}
		})},
		{"scan-during-edits", "pages by offset", onObject(func(p *proxy) {
			p.scan = func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
				all, err := p.inner.Scan(ctx, connectors.Query{})
				from, _ := strconv.Atoi(string(q.Cursor))
				to := len(all.Items)
				if q.Limit > 0 {
					to = min(to, from+q.Limit)
				}
				return connectors.Page{Items: all.Items[from:to], Next: []byte(strconv.Itoa(to)), More: to < len(all.Items)}, err
			}
		})},
		{"scan-no-side-effects", "acknowledges what it lists", onObject(func(p *proxy) {
			p.scan = editPages(p.scan, func(_ connectors.Query, page *connectors.Page) { _ = p.Ack(context.Background(), page.Next) })
		})},
	}
}

func readMutants() []mutant {
	type results = []connectors.ReadResult
	reads := 0
	return []mutant{
		{"unknown-key", "untyped error", onReadResults(func(results) results { return results{{Err: errors.New("not found")}} })},
		{"unknown-key", "missing means deleted", onReadResults(func(results) results { return results{{Record: record{Deleted: true}}} })},
		{"record-complete", "omits empty fields", onRecord(func(r *record) {
			maps.DeleteFunc(r.Fields, func(_ string, v value.Value) bool { return v.IsNull() })
		})},
		{"record-complete", "empty text instead of null", onRecord(func(r *record) {
			r.Fields["description"] = value.Text(r.Fields["description"].AsText())
		})},
		{"read-batch", "wrong order", onReadResults(func(rs results) results {
			if len(rs) > 2 {
				rs[0], rs[2] = rs[2], rs[0]
			}
			return rs
		})},
		{"read-batch", "drops duplicates", onReadResults(func(rs results) results { return rs[:min(len(rs), 3)] })},
		{"read-batch", "one error fails all", onReadResults(func(rs results) results {
			if i := slices.IndexFunc(rs, func(r connectors.ReadResult) bool { return r.Err != nil }); i >= 0 {
				return slices.Repeat(rs[i:i+1], len(rs))
			}
			return rs
		})},
		{"selection", "omits Partial", onRecord(func(r *record) { r.Partial = nil })},
		{"selection", "unselected fields are null", onRecord(func(r *record) {
			if _, ok := r.Fields["description"]; !ok {
				r.Fields["description"] = value.Null()
			}
		})},
		{"restricted", "only in full reads", onRecord(func(r *record) { r.Restricted = r.Restricted && len(r.Fields) > 1 })},
		{"revision-stable", "changes with each read", onRecord(func(r *record) { reads++; r.Revision += fmt.Sprint("~", reads) })},
		{"clock", "wrong time zone", onRecord(func(r *record) { r.Created = r.Created.Add(-2 * time.Hour) })},
		{"history-complete", "newest first", onRecord(func(r *record) { slices.Reverse(r.History) })},
		{"history-actors", "every author is Self", onRecord(func(r *record) {
			for i := range r.History {
				r.History[i].Actor.Self = true
			}
		})},
		{"read-own-write", "stale cache", onRecord(func(r *record) {
			if len(r.History) == 1 {
				r.Fields["title"] = r.History[0].Old
			}
		})},
	}
}

func writeMutants() []mutant {
	type next = func(write) connectors.WriteResult
	onBatch := func(change func([]connectors.WriteResult)) mutation {
		return onObject(func(p *proxy) {
			p.write = func(ctx context.Context, ws []write) []connectors.WriteResult {
				results := p.inner.Write(ctx, ws)
				change(results)
				return results
			}
		})
	}
	return []mutant{
		{"only-named-fields", "writes all fields", onWrite(func(w *write) {
			if _, ok := w.Fields["status"]; !ok {
				w.Fields["status"] = value.Null()
			}
		})},
		{"restricted", "not in the result of a write", aroundWrite(func(w write, next next) connectors.WriteResult {
			result := next(w)
			result.Record = &record{Key: result.Key}
			return result
		})},
		{"update-idempotent", "comments on each update", aroundWrite(func(w write, next next) connectors.WriteResult {
			next(write{Kind: connectors.WriteAddEntry, Key: w.Key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "synced"}})
			return next(w)
		})},
		{"write-batch", "swaps the creates", onBatch(func(rs []connectors.WriteResult) {
			if len(rs) > 1 {
				rs[0], rs[len(rs)-1] = rs[len(rs)-1], rs[0]
			}
		})},
		{"write-batch", "stops at the first error", onBatch(func(rs []connectors.WriteResult) {
			if len(rs) > 2 {
				rs[2] = rs[1]
			}
		})},
		{"write-record", "lacks the history", onWriteResult(func(_ write, r *connectors.WriteResult) { r.Record.History = nil })},
		{"write-revision", "invents the revision", onWriteResult(func(_ write, r *connectors.WriteResult) { r.Revision = "r0" })},
		{"conditional-conflict", "ignores IfRevision", onWrite(func(w *write) { w.IfRevision = "" })},
		{"dry-run", "accepts everything", onObject(func(p *proxy) { p.dryRun = func(context.Context, write) error { return nil } })},
		{"dry-run", "writes", onObject(func(p *proxy) {
			p.dryRun = func(ctx context.Context, w write) error { return connectors.WriteOne(ctx, p, w).Err }
		})},
		{"unknown-enum-value", "does not name the field", onError(func(e *connectors.Error) { e.Field = "" })},
		{"unknown-enum-value", "quotes the value", onWriteResult(func(w write, r *connectors.WriteResult) {
			if r.Err != nil {
				r.Err = fmt.Errorf("%w: %s", r.Err, w.Fields["status"])
			}
		})},
		{"create-in-any-status", "rejects the whole record", aroundWrite(func(w write, next next) connectors.WriteResult {
			if w.Kind == connectors.WriteCreate && w.Fields["status"].AsText() == "done" {
				return connectors.WriteResult{Err: &connectors.Error{Class: connectors.ClassInvalid, System: "memory", Op: "create", Message: "not a new status"}}
			}
			return next(w)
		})},
		{"unknown-field", "drops the field", onWrite(func(w *write) {
			maps.DeleteFunc(w.Fields, func(name string, _ value.Value) bool { return strings.HasPrefix(name, "no_such") })
		})},
		{"delete", "does nothing", onWrite(func(w *write) {
			if w.Kind == connectors.WriteDelete {
				w.Kind = connectors.WriteUpdate
			}
		})},
	}
}

func findMutants() []mutant {
	finds := func(keys ...connectors.Key) mutation {
		return onObject(func(p *proxy) {
			p.find = func(context.Context, string) ([]connectors.Key, error) { return keys, nil }
		})
	}
	return []mutant{{"find-created", "finds nothing", finds()}, {"find-exact", "finds anything", finds("1")}}
}

func onText(change func(string) string) mutation {
	return onWrite(func(w *write) {
		for name, v := range w.Fields {
			if v.Kind() == value.KindText {
				w.Fields[name] = value.Text(change(v.AsText()))
			}
		}
	})
}

func textMutants() []mutant {
	truncate := func(n int) mutation { return onText(func(s string) string { return s[:min(len(s), n)] }) }
	declareLimit := onObject(func(p *proxy) { p.editSchema = func(f *connectors.FieldSchema) { f.MaxLength = 300 } })
	normalizes := onCaps(func(c *caps) { c.Normalizes = []string{"title", "description"} })
	return []mutant{
		{"text-unicode", "three-byte UTF-8", both(normalizes, onText(func(s string) string { return strings.ReplaceAll(s, "😀", "?") }))},
		{"text-large", "truncates at 20 kB", both(normalizes, truncate(20_000))},
		{"text-markup", "undeclared normalization", onText(func(s string) string { return strings.ReplaceAll(s, "\r\n", "\n") })},
		{"text-markup", "normalization is not idempotent", both(normalizes, onText(func(s string) string { return s + "\n" }))},
		{"text-limits", "declares too high a limit", both(declareLimit, truncate(255))},
		{"text-limits-multibyte", "counts bytes", both(declareLimit, truncate(300))},
	}
}

func valueMutants() []mutant {
	replaces := onWrite(func(w *write) {
		for name, d := range w.Deltas {
			w.Fields, w.Deltas = map[string]value.Value{name: d.Apply(value.Null())}, nil
		}
	})
	return []mutant{
		{"set-replace", "keeps one element", onRecord(func(r *record) {
			if v := r.Fields["labels"]; v.Len() > 1 {
				r.Fields["labels"] = value.List(v.At(0))
			}
		})},
		{"delta-set", "replaces the set", replaces},
		{"delta-number", "replaces the number", replaces},
		{"delta-repeated", "ignores the correlation key", onCaps(func(c *caps) { c.IdempotentDeltas = true })},
		{"person", "reads the display name", onRecord(func(r *record) { r.Fields["assignee"] = value.Text("Jane") })},
		{"person", "address in upper case", onRecord(func(r *record) {
			r.People = map[string]connectors.Person{"Jane@example.com": {Email: "Jane@example.com"}}
		})},
	}
}

// mergeEqualEntries makes reads drop an entry that has the content of the previous one.
func mergeEqualEntries(r *record) {
	for name, entries := range r.Children {
		r.Children[name] = slices.CompactFunc(entries, func(a, b connectors.Entry) bool { return a.Body == b.Body && a.Name == b.Name })
	}
}

func entryMutants() []mutant {
	return []mutant{
		{"comment-add", "merges equal comments", onRecord(mergeEqualEntries)},
		{"comment-add", "no format", onEntry(func(e *connectors.Entry) { e.Format = "" })},
		{"comment-order", "newest first", onRecord(func(r *record) {
			comments := slices.Clone(r.Comments())
			slices.Reverse(comments)
			r.SetEntries(connectors.Comments, comments)
		})},
		{"comment-authors", "no author is Self", onEntry(func(e *connectors.Entry) { e.Author.Self = false })},
		{"comment-internal", "always public", onWrite(func(w *write) { w.Entry.Internal = false })},
		{"comment-correlation", "drops the key", func(d *conformance.Driver) {
			onCollections(func(c *connectors.CollectionCapabilities) { c.Correlation = true })(d)
			onEntry(func(e *connectors.Entry) { e.Correlation = "" })(d)
		}},
		{"undeclared-comment-correlation", "works", func(d *conformance.Driver) {
			onCollections(func(c *connectors.CollectionCapabilities) { c.Correlation = false })(d)
			onEntry(func(e *connectors.Entry) {
				e.Correlation, e.Format, e.Author.ID = strings.Repeat("0", 32), connectors.FormatHTML, "sync"
			})(d)
		}},
		{"worklog-add", "also a comment", onRecord(func(r *record) { r.SetEntries(connectors.Comments, r.Worklogs()) })},
		{"worklog-day", "always today", onWrite(func(w *write) { w.Entry.At = time.Time{} })},
		{"worklog-authors", "every author is Self", onEntry(func(e *connectors.Entry) { e.Author.Self = true })},
		{"entry-fields", "drops the fields", onWrite(func(w *write) { w.Entry.Fields = nil })},
		{"entry-update", "adds a new entry", onWrite(func(w *write) {
			if w.Kind == connectors.WriteUpdateEntry {
				w.Kind = connectors.WriteAddEntry
			}
		})},
		{"entry-delete", "deletes the next entry", onWrite(func(w *write) {
			n, _ := strconv.Atoi(w.Entry.Key)
			w.Entry.Key = strconv.Itoa(n + 1)
		})},
		{"collection-complete", "reads one page", onRecord(func(r *record) {
			r.SetEntries(connectors.Comments, r.Comments()[:min(len(r.Comments()), 2)])
		})},
	}
}

func attachmentMutants() []mutant {
	return []mutant{
		{"attachment-urls", "derives the URL from the name", onRecord(func(rec *connectors.Record) {
			for i := range rec.Attachments() {
				rec.Attachments()[i].URL = "https://example.org/files/" + rec.Attachments()[i].Name
			}
		})},
		{"attachment-add", "merges equal files", onRecord(mergeEqualEntries)},
		{"attachment-sizes", "truncates at 1 MiB", onWrite(func(w *write) {
			if w.Entry.Bytes > 1<<20 {
				w.Entry.Content, w.Entry.Bytes = io.LimitReader(w.Entry.Content, 1<<20), 1<<20
			}
		})},
		{"attachment-empty", "omits empty files", onRecord(func(r *record) {
			r.SetEntries(connectors.Attachments, slices.DeleteFunc(r.Attachments(), func(a connectors.Entry) bool { return a.Bytes == 0 }))
		})},
		{"attachment-names", "loses unusual names", onEntry(func(e *connectors.Entry) {
			if strings.ContainsAny(e.Name, "\r%") {
				e.Name = ""
			}
		})},
		{"attachment-authors", "no author is Self", onEntry(func(e *connectors.Entry) { e.Author.Self = false })},
		{"attachment-internal", "always public", onWrite(func(w *write) { w.Entry.Internal = false })},
		{"attachment-incomplete", "attaches partial content", onWrite(bufferContent)},
	}
}

func bufferContent(w *write) {
	if w.Entry.Content != nil {
		b, _ := io.ReadAll(w.Entry.Content)
		w.Entry.Content, w.Entry.Bytes = bytes.NewReader(b), int64(len(b))
	}
}

func undeclaredMutants() []mutant {
	type collection = connectors.CollectionCapabilities
	const bug = "behavior differs from the declaration"
	return []mutant{
		{"undeclared-revisions", bug, onCaps(func(c *caps) { c.Revisions = false })},
		{"undeclared-conditional", bug, onCaps(func(c *caps) { c.Conditional = false })},
		{"undeclared-write-revision", bug, onCaps(func(c *caps) { c.WriteRevision = false })},
		{"idempotent-create", bug, onCaps(func(c *caps) { c.IdempotentCreate = true })},
		{"undeclared-correlation", bug, onCaps(func(c *caps) { c.Correlation = false })},
		{"undeclared-history", bug, onCaps(func(c *caps) { c.History = false })},
		{"undeclared-delta", bug, onCaps(func(c *caps) { c.Deltas = nil })},
		{"undeclared-delete", bug, onCaps(func(c *caps) { c.Deletes = false })},
		{"undeclared-delete-evidence", bug, onCaps(func(c *caps) { c.DeleteEvidence = false })},
		{"undeclared-comment-internal", bug, onCollections(func(c *collection) { c.Internal = false })},
		{"undeclared-entry-add", bug, onCaps(func(c *caps) { c.Collections = nil })},
		{"undeclared-entry-update", bug, onCollections(func(c *collection) { c.Update = false })},
		{"undeclared-entry-delete", bug, onCollections(func(c *collection) { c.Delete = false })},
	}
}
