package salesforce

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
)

// pollPastOverlap polls until all earlier changes have left the overlap.
func (p *poller) pollPastOverlap(org *testOrg) {
	p.t.Helper()
	for range 4 {
		org.advance(3 * time.Minute)
		p.poll()
	}
	if items := p.poll(); len(items) > 0 {
		p.t.Fatalf("%d records are still listed", len(items))
	}
}

// Comments and files do not change the record's SystemModstamp.
func TestChanges(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Case", nil)
	p := &poller{t: t, o: org.open(Scope{})}
	p.pollPastOverlap(org)
	listed := func(change string, ok func(*connectors.Record) bool) {
		t.Helper()
		if rec := p.poll()[key].Record; rec == nil || !ok(rec) {
			t.Fatalf("after %s, Changes listed %+v", change, rec)
		}
		org.ResetCounts()
		if items := p.poll(); len(items) > 0 || org.calls() != 1 {
			t.Fatalf("the second poll after %s listed %d records with %d calls", change, len(items), org.calls())
		}
	}
	comment := org.insert("CaseComment", fields{"ParentId": string(key), "CommentBody": "one"})
	listed("a comment", func(r *connectors.Record) bool { return len(r.Comments()) == 1 })
	org.update(comment, fields{"CommentBody": "two"})
	listed("an edit in the same second", func(r *connectors.Record) bool { return r.Comments()[0].Body == "two" })
	p.pollPastOverlap(org)
	org.do(func(o *salesforcesim.Org) error { return o.Delete(comment, false) })
	listed("deleting the comment", func(r *connectors.Record) bool { return len(r.Comments()) == 0 })
	p.pollPastOverlap(org)
	write(t, p.o, attaching(key, "notes.txt", "text"))
	listed("a file", func(r *connectors.Record) bool { return len(r.Attachments()) == 1 })
	p.pollPastOverlap(org)
	file := read(t, p.o, key).Attachments()[0].Key
	write(t, p.o, connectors.Write{Kind: connectors.WriteDeleteEntry, Key: key, Collection: connectors.Attachments, Entry: connectors.EntryInput{Key: file}})
	listed("deleting the file", func(r *connectors.Record) bool { return len(r.Attachments()) == 0 })
}

func TestLateCommitIsListed(t *testing.T) {
	const late = 110 * time.Second
	for phase := range 8 { // relative to the passes that cover the whole lag
		org := newTestOrg(t, -1)
		p := &poller{t: t, o: org.open(Scope{})}
		for range 10 + phase {
			org.advance(20 * time.Second)
			p.poll()
		}
		org.advance(-late)
		key := org.insert("Case", nil)
		org.advance(late)
		found := false
		for range 8 {
			org.advance(20 * time.Second)
			found = found || p.poll()[key].Key == key
		}
		if !found {
			t.Errorf("phase %d: a record that committed %s after its timestamp was not listed", phase, late)
		}
	}
}

func TestShortPages(t *testing.T) {
	org := newTestOrg(t, -1)
	var keys []connectors.Key
	for range 7 {
		keys = append(keys, org.insert("Case", nil))
	}
	org.set(func(o *salesforcesim.Org) { o.PageSize = 3 })
	p := &poller{t: t, o: org.open(Scope{}), q: connectors.Query{Limit: 2}}
	p.pollPastOverlap(org)
	for _, key := range keys {
		for i := range 4 {
			org.insert("CaseComment", fields{"ParentId": string(key), "CommentBody": fmt.Sprint(i)})
		}
	}
	items := p.poll()
	for i, result := range p.o.Read(t.Context(), keys, connectors.Selection{}) {
		if listed := items[keys[i]].Record; listed == nil || len(listed.Comments()) != 4 || len(result.Record.Comments()) != 4 {
			t.Errorf("record %d is listed as %+v and read as %+v, want 4 comments", i, listed, result)
		}
	}
}

func TestDeletions(t *testing.T) {
	org := newTestOrg(t, -1)
	binned, purged, merged, survivor := org.insert("Case", nil), org.insert("Case", nil), org.insert("Case", nil), org.insert("Case", nil)
	p, scoped := &poller{t: t, o: org.open(Scope{})}, &poller{t: t, o: org.open(Scope{Where: "Status = 'Closed'"})}
	p.pollPastOverlap(org)
	scoped.poll()
	org.do(func(o *salesforcesim.Org) error { return o.Delete(binned, false) })
	org.do(func(o *salesforcesim.Org) error { return o.Delete(purged, true) })
	org.do(func(o *salesforcesim.Org) error { return o.Merge(merged, survivor) })
	if items := p.poll(); items[binned].Deleted == nil || items[merged].Key == "" || items[merged].Deleted != nil || len(items) != 2 {
		t.Errorf("listed %+v, want a tombstone and a plain item for the merged record", items)
	}
	_, err := connectors.ReadOne(t.Context(), p.o, merged, connectors.Selection{})
	if e := wantError(t, err, connectors.ClassNotFound, "", "merged"); e.MergedInto != survivor {
		t.Errorf("MergedInto is %q, want %q", e.MergedInto, survivor)
	}
	org.advance(deleteLogInterval)
	if items := p.poll(); items[purged].Deleted == nil || items[merged].Deleted != nil {
		t.Errorf("listed %+v, want a tombstone from the delete log, and none for the merged record", items)
	}
	if items := scoped.poll(); len(items) > 0 {
		t.Errorf("listed %+v outside the scope", items)
	}
}

func TestBulkFirstLoad(t *testing.T) {
	for _, c := range []struct {
		name             string
		threshold, pages int
		fail             bool
	}{{"large", 20, 3, false}, {"small", 30, 0, false}, {"failed job", 20, 0, true}} {
		t.Run(c.name, func(t *testing.T) {
			org := newTestOrg(t, -1)
			for range 35 {
				org.insert("Case", fields{"Origin": "Web"})
				org.insert("Case", nil)
			}
			org.set(func(o *salesforcesim.Org) { o.FailBulkJobs = c.fail })
			org.env.Options = Options{BulkThreshold: c.threshold}
			p := &poller{t: t, o: org.open(Scope{Where: "Origin = 'Web'"}), q: connectors.Query{Limit: 10}}
			items := p.poll()
			if pages := org.Counts().ByPattern["GET /services/data/{version}/jobs/query/{id}/results"]; len(items) != 35 || pages != c.pages {
				t.Errorf("listed %d records with %d bulk pages, want 35 with %d", len(items), pages, c.pages)
			}
			if key := org.insert("Case", fields{"Origin": "Web"}); p.poll()[key].Record == nil {
				t.Error("a record that was created after the first load is not listed")
			}
		})
	}
}

// Ten objects are polled once a minute for a day, in an org with 15,000 calls.
func TestIdleQuota(t *testing.T) {
	org := newTestOrg(t, 0)
	conn, err := open(org.env)
	check(t, err)
	var pollers []*poller
	for range 10 {
		o, err := conn.Object(connectors.ObjectConfig{})
		check(t, err)
		pollers = append(pollers, &poller{t: t, o: o.(*object)})
	}
	for range 24 * 60 {
		for _, p := range pollers {
			p.poll()
		}
		org.advance(time.Minute)
	}
	quota, _ := pollers[0].o.Quota()
	if t.Logf("%d of %d calls", org.calls(), quota.Limit); quota.Limit != 15_000 || org.calls() > 1500 {
		t.Errorf("used %d of %d calls, want at most 10%% of 15000", org.calls(), quota.Limit)
	}

	key, p := org.insert("Case", nil), pollers[0]
	for minutes := 0; p.poll()[key].Key == ""; minutes++ {
		if org.advance(time.Minute); minutes > 20 {
			t.Fatal("an idle object did not list a new record within 20 minutes")
		}
	}
	if org.advance(time.Minute); p.poll() == nil || p.o.skipsPoll(true) {
		t.Error("an object with a recent change skips polls")
	}
}

func TestDailyLimit(t *testing.T) {
	org := newTestOrg(t, 1) // 24 calls
	key, o := org.insert("Case", nil), org.open(Scope{})
	readAll := func(o *object, p connectors.Priority) (err error) {
		for i := 0; err == nil && i < 30; i++ {
			_, err = connectors.ReadOne(connectors.WithPriority(t.Context(), p), o, key, connectors.Selection{})
		}
		return err
	}
	wantError(t, readAll(o, connectors.PriorityBackfill), connectors.ClassThrottled, "", "reserved")
	read(t, o, key)
	wantError(t, readAll(o, connectors.PriorityLive), connectors.ClassThrottled, "", "other integrations")
	if e := wantError(t, readAll(org.open(Scope{}), connectors.PriorityLive), connectors.ClassThrottled, "", ""); e.RetryAfter < time.Minute {
		t.Errorf("RetryAfter is %s after REQUEST_LIMIT_EXCEEDED", e.RetryAfter)
	}
	org.advance(24 * time.Hour)
	read(t, o, key)
}
