package service

import (
	"context"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Titles are encrypted and have no index, so a search opens each one, beginning with those that changed last.
const (
	recentTitles = 200
	// titleBatch is the number of titles between two looks at the clock.
	titleBatch = 200
	// quickSearch limits the first search. If that was too short, the page at the position allTitles repeats it with fullSearch.
	quickSearch = 100 * time.Millisecond
	fullSearch  = 20 * time.Second
	allTitles   = "all titles"
)

// searchTitles returns up to limit records that have all words of query in their title.
func (s *HistoryService) searchTitles(ctx context.Context, tx store.Tx, req *adminv1.ListRecordsRequest, limit int, position string) (found []crdt.Key, incomplete bool, err error) {
	query, pactName, deadline := req.Query, req.Pact, s.Now().Add(quickSearch)
	if position == allTitles {
		deadline = s.Now().Add(fullSearch)
	}
	recent, _, err := s.recent(tx, pactName, recentTitles, "")
	if err != nil {
		return nil, false, err
	}
	t := s.view(tx)
	for _, key := range recent {
		title, err := Title(t, s.PactFor(key), key)
		if err != nil {
			return nil, false, err
		}
		if HasWords(title, query) {
			found = append(found, key)
		}
	}
	for _, system := range s.selectSystems(pactName, "") {
		if len(found) >= limit {
			break
		}
		more, err := EachWithTitle(ctx, s.Env, tx, system, query, deadline, func(key crdt.Key, _ connectors.Key) bool {
			found = lists.Add(found, key)
			return len(found) < limit
		})
		if err != nil {
			return nil, false, err
		}
		incomplete = incomplete || more
	}
	return found, incomplete, nil
}

// EachWithTitle calls yield for each linked record of a system that has all words of query in its shared title, until
// yield returns false. incomplete means that the deadline has passed before the last record.
func EachWithTitle(ctx context.Context, env *Env, tx store.Tx, system *System, query string, deadline time.Time,
	yield func(crdt.Key, connectors.Key) bool,
) (incomplete bool, err error) {
	if TitleField(system.Pact) == "" {
		return false, nil
	}
	var after *connectors.Key
	for ctx.Err() == nil {
		var locals []connectors.Key
		err := shadow.Keys(tx, system.Name, after, store.Collect(&locals, titleBatch))
		if err != nil {
			return false, err
		}
		t := env.view(tx)
		for _, local := range locals {
			id, _, err := shadow.ByKey(tx, system.Name, local)
			if err != nil {
				return false, err
			}
			title, err := Title(t, system.Pact, system.RecordKey(id))
			if err != nil {
				return false, err
			}
			if HasWords(title, query) && !yield(system.RecordKey(id), local) {
				return false, nil
			}
		}
		if more := len(locals) == titleBatch; !more || env.Now().After(deadline) {
			return more, nil
		}
		after = &locals[titleBatch-1]
	}
	return false, ctx.Err()
}
