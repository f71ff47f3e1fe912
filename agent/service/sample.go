package service

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// sampleTime and samplePages limit a sample, which may cost a call for each record.
	sampleTime  = 10 * time.Second
	samplePages = 5
	// usualPage is the size of a page in most systems. A large sample may take a page for each such number of records.
	usualPage = 100
	// minRecent is the fewest recent records that make a sample.
	minRecent = 10
)

// Sample is a part of a system's records.
type Sample struct {
	Records []connectors.Record
	// Unread is the number of records that were listed but not read. More means that the listing was not finished.
	Unread int
	More   bool
	// Excluded is for a caller that leaves records out of the listing. It is their number.
	Excluded int
	// Malformed is the error of the first row of a file that cannot be read, or nil. Such a row does not stop the others.
	Malformed error
}

// ReadSample reads up to q.Limit live records, for a preview or a check. If q has a time range and the system can list
// that, it prefers those. After an error, it returns the records that it has read.
func ReadSample(ctx context.Context, source connectors.Source, caps connectors.Capabilities, q connectors.Query) (Sample, error) {
	deadline := time.Now().Add(sampleTime)
	items, more, err := listSample(ctx, source, caps, q)
	var records []connectors.Record
	var unread []connectors.Key
	for _, item := range items {
		if item.Record != nil {
			records = append(records, *item.Record)
		} else if item.Deleted == nil {
			unread = append(unread, item.Key)
		}
	}
	left := len(unread)
	var malformed error
	for keys := range slices.Chunk(unread, max(caps.ReadBatch, 1)) {
		for _, r := range ReadRecords(ctx, source, keys, q.Select) {
			switch {
			case r.Err == nil:
				records, left = append(records, r.Record), left-1
			case connectors.ClassOf(r.Err) == connectors.ClassNotFound:
				left--
			case caps.File && connectors.ClassOf(r.Err) == connectors.ClassInvalid:
				malformed = cmp.Or(malformed, r.Err)
			default:
				err = r.Err
			}
		}
		if err != nil || time.Now().After(deadline) {
			break
		}
	}
	records = slices.DeleteFunc(records, func(r connectors.Record) bool { return r.Deleted || r.IsTrial() })
	return Sample{Records: records, Unread: left, More: more, Malformed: malformed}, err
}

func listSample(ctx context.Context, source connectors.Source, caps connectors.Capabilities, q connectors.Query) (items []connectors.Item, more bool, err error) {
	if caps.TimeRanges && !q.Since.IsZero() {
		if page, err := source.Changes(ctx, q); err == nil && len(page.Items) >= minRecent {
			return page.Items, true, nil
		}
	}
	page, listed := connectors.Page{More: true}, map[connectors.Key]bool{}
	for i := 0; i < max(samplePages, q.Limit/usualPage) && page.More && len(items) < q.Limit; i++ {
		if page, err = source.Scan(ctx, connectors.Query{Cursor: page.Next, Limit: q.Limit - len(items), Select: q.Select}); err != nil {
			return items, true, err
		}
		for _, item := range page.Items {
			if !listed[item.Key] {
				items, listed[item.Key] = append(items, item), true
			}
		}
	}
	return items[:min(len(items), q.Limit)], page.More || len(items) > q.Limit, nil
}

// ReadRecords reads as the agent does, which does without optional comments if they are denied.
func ReadRecords(ctx context.Context, source connectors.Source, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	results := source.Read(ctx, keys, sel)
	if !sel.OptionalComments || !slices.ContainsFunc(results, func(r connectors.ReadResult) bool { return connectors.ClassOf(r.Err) == connectors.ClassDenied }) {
		return results
	}
	sel.Collections = lists.Without(sel.Collections, func(c connectors.Collection) bool { return c == connectors.Comments })
	return source.Read(ctx, keys, sel)
}
