package service

import (
	"context"
	"fmt"
	"net/url"
	"path"
	"slices"

	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// maxChangesRead and maxRecordsRead limit the work for one page of recent records. Passing over a change costs little,
	// and the first load of a large sync must not hide the records of a small one.
	maxChangesRead = 1_000_000
	maxRecordsRead = 1_000
	maxQueryBytes  = 2_000
)

// ListRecords returns the records that a query names or that have it in their title, or else those that changed last.
func (s *HistoryService) ListRecords(ctx context.Context, req *adminv1.ListRecordsRequest) (*adminv1.ListRecordsResponse, error) {
	size, position, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	if stopped := lists.FilterBy(s.Stopped, (*adminv1.SystemStatus).GetPact, req.Pact); len(stopped) > 0 && s.Pact(crdt.Pact(req.Pact)) == nil {
		return listStoppedRecords(s.Env, req, stopped, size, position)
	}
	if _, err := s.selectPacts(req.Pact); err != nil {
		return nil, err
	}
	if len(req.Query) > maxQueryBytes {
		return nil, adminrpc.Invalidf("the query is %d bytes long and the limit is %d", len(req.Query), maxQueryBytes)
	}
	resp := &adminv1.ListRecordsResponse{}
	return resp, s.Store.View(func(tx store.Tx) (err error) {
		var keys []crdt.Key
		if req.Query != "" {
			if keys, err = s.search(tx, req.Query, req.Pact); err == nil && len(keys) == 0 {
				keys, resp.Incomplete, err = s.searchTitles(ctx, tx, req, size, position)
			}
			if resp.Incomplete && position != allTitles {
				resp.NextPageToken = adminrpc.PageToken(req, allTitles)
			}
		} else if keys, position, err = s.recent(tx, req.Pact, size, position); position != "" {
			resp.NextPageToken = adminrpc.PageToken(req, position)
		}
		if err != nil {
			return err
		}
		resp.Records, err = s.summarize(ctx, tx, keys[:min(len(keys), size)])
		return err
	})
}

// search returns the records that have a name at any site, or had it in one of the agent's systems.
func (s *HistoryService) search(tx store.Tx, query, pactName string) ([]crdt.Key, error) {
	var found []crdt.Key
	for _, name := range namesIn(query) {
		keys, err := s.FindRecords(tx, name, pactName)
		if err != nil {
			return nil, err
		}
		found = append(found, keys...)
		for _, system := range s.Systems {
			ids, err := shadow.ByNumber(tx, system.Name, name)
			if err != nil {
				return nil, err
			}
			former, unlinked, err := shadow.UnlinkedFrom(tx, system.Name, connectors.Key(shadow.NormalizeNumber(name)))
			if err != nil {
				return nil, err
			}
			if unlinked {
				ids = append(ids, former)
			}
			for _, id := range ids {
				found = append(found, system.RecordKey(id))
			}
		}
		for _, p := range s.Pacts {
			if keys, err = reports.ByNumber(tx, s.Keyring(), p.Name, name); err != nil {
				return nil, err
			}
			found = append(found, keys...)
		}
	}
	var records []crdt.Key
	for _, key := range found {
		if pactName != "" && pactName != string(key.Pact) {
			continue
		}
		record, ok, err := s.recordOf(tx, s.Pact(key.Pact), key.Record)
		if err != nil {
			return nil, err
		}
		if ok {
			records = lists.Add(records, record)
		}
	}
	return records, nil
}

// namesIn returns query, and if that is a URL, the parts in which systems put a number or key: the
// last segment of the path and of the fragment, and the values of the parameters.
func namesIn(query string) []string {
	names := []string{query}
	if u, err := url.Parse(query); err == nil && u.Host != "" {
		names = append(names, path.Base(u.Path), path.Base(u.Fragment))
		for _, key := range lists.SortedKeys(u.Query()) {
			names = append(names, u.Query().Get(key))
		}
	}
	return names
}

// recent returns the records whose last change precedes position, newest first, and the position
// of the next page.
func (s *HistoryService) recent(tx store.Tx, pactName string, size int, position string) (records []crdt.Key, next string, err error) {
	last := journal.Change{AtMillis: s.Now().UnixMilli()}
	if position != "" {
		var id []byte
		if _, err := fmt.Sscanf(position, "%d %q %x", &last.AtMillis, &last.Pact, &id); err != nil || len(id) != len(last.Record) {
			return nil, "", adminrpc.Invalidf("page_token does not belong to this list")
		}
		last.Record = crdt.RecordID(id)
	}
	seen, read := map[journal.Change]bool{}, 0
	err = journal.ScanRecent(tx, last, func(c journal.Change) error {
		if read++; len(records) == size || read > maxChangesRead || len(seen) > max(maxRecordsRead, 2*size) {
			next = fmt.Sprintf("%d %q %x", last.AtMillis, last.Pact, last.Record[:])
			return store.ErrStop
		}
		last = c
		p, id := s.Pact(c.Pact), journal.Change{Pact: c.Pact, Record: c.Record}
		if p == nil || pactName != "" && pactName != string(c.Pact) || seen[id] {
			return nil
		}
		seen[id] = true
		key, ok, err := s.recordOf(tx, p, c.Record)
		if err != nil {
			return err
		}
		if !ok || slices.Contains(records, key) {
			return nil
		}
		changed, err := lastChange(tx, key)
		if changed <= c.AtMillis { // otherwise it is on an earlier page
			records = append(records, key)
		}
		return err
	})
	return records, next, err
}

// recordOf returns the shared record that has the given ID, that contains the entry with that ID, or that the
// follower with that ID follows.
func (s *HistoryService) recordOf(tx store.Tx, p *pact.Pact, id crdt.RecordID) (key crdt.Key, ok bool, err error) {
	for _, system := range s.SystemsOf(p.Name) {
		if sh, _, err := localfeed.Shadow(tx, system.Name, id); err != nil {
			return key, false, err
		} else if sh.IsFollower() {
			return system.RecordKey(sh.Shared()), true, nil
		}
	}
	for _, view := range p.Views() {
		for _, recordType := range view.IDTypes() {
			register := crdt.Key{Pact: p.Name, Type: recordType, Record: id, Field: pact.FieldEntry}
			if recordType == view.Record {
				register.Field = crdt.FieldLifecycle
			}
			r, _, err := txn.Desired(tx, register)
			if err != nil {
				return key, false, err
			}
			if !r.IsZero() {
				key = recordKey(view, ParentRecord(s.Keyring(), p, &r.Op))
				return key, recordType == view.Record || key.Record != id, nil
			}
		}
	}
	return key, false, nil
}
