package salesforce

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/merges"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A merge moves comments, posts and files to the surviving record, where nothing tells them from its own. But the merged record names
// the survivor in this field, whether the org deletes merged cases or keeps them.
const fieldSurvivor = "MasterRecordId"

// A mergeCheck is the result of a search for the records that were merged into one record.
type mergeCheck struct {
	// merged is the time of the last merge, or zero.
	merged time.Time
	// entries has the keys of the entries that the record had then. A further merge matters only if it adds an entry.
	entries map[string]bool
}

// entryKeys returns the keys of the entries of rec that others have added.
func entryKeys(rec *connectors.Record) (keys []string) {
	for _, e := range slices.Concat(rec.Comments(), rec.Attachments()) {
		if !e.Author.Self {
			keys = append(keys, e.Key)
		}
	}
	return keys
}

// markMerged marks the entries that a merge may have brought. It costs one query if any of the records has a new entry.
func (r reader) markMerged(ctx context.Context, records []*connectors.Record) error {
	if len(r.m.existing(fieldSurvivor)) == 0 {
		return nil
	}
	unchecked := lists.Filter(records, func(rec *connectors.Record) bool {
		known := r.mergeChecks.Peek(rec.Key).entries
		return slices.ContainsFunc(entryKeys(rec), func(key string) bool { return !known[key] })
	})
	if err := r.checkMerges(ctx, unchecked); err != nil {
		return err
	}
	for _, rec := range records {
		merges.MarkUntil(rec, r.mergeChecks.Peek(rec.Key).merged)
	}
	return nil
}

// checkMerges stores a mergeCheck for each record. The search ignores the scope, which another customer's case is usually outside of.
func (r reader) checkMerges(ctx context.Context, records []*connectors.Record) error {
	if len(records) == 0 {
		return nil
	}
	keys := lists.Map(records, func(rec *connectors.Record) connectors.Key { return rec.Key })
	rows, err := r.queryRows(ctx, "find merges of "+r.m.Name,
		selectFrom([]string{"Id", fieldSurvivor, "SystemModstamp"}, r.scope.SObject, fieldIn(fieldSurvivor, keys)))
	if err != nil {
		return err
	}
	for _, rec := range records {
		check := mergeCheck{entries: map[string]bool{}}
		for _, row := range rows {
			if at := row.time("SystemModstamp"); row.text(fieldSurvivor) == string(rec.Key) && at.After(check.merged) {
				check.merged = at
			}
		}
		for _, key := range entryKeys(rec) {
			check.entries[key] = true
		}
		r.mergeChecks.Put(rec.Key, check)
	}
	return nil
}
