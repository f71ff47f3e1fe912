package service

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// searchSystems searches the shadows of a pact's systems and, if read is set, their linked records.
// A pact often shares what a person has written, but not that person's address.
func (s *personSearch) searchSystems(ctx context.Context, pact crdt.Pact, read bool) error {
	for _, stopped := range s.Stopped {
		if read && stopped.Pact == string(pact) {
			s.addGap(adminv1.SearchGap_KIND_SYSTEM, stopped.System, "")
		}
	}
	for _, system := range s.SystemsOf(pact) {
		linked, err := s.searchShadows(system)
		if err != nil {
			return err
		}
		if read {
			s.readRecords(connectors.WithPriority(ctx, connectors.PriorityBackfill), system, linked)
		}
	}
	return ctx.Err()
}

// searchShadows searches the local values as they were last read, and returns the system's links.
func (s *personSearch) searchShadows(system *System) (map[connectors.Key]crdt.Key, error) {
	linked := map[connectors.Key]crdt.Key{}
	return linked, s.Store.View(func(tx store.Tx) error {
		return shadow.Keys(tx, system.Name, nil, func(key connectors.Key) error {
			sh, err := LinkedShadow(tx, system.Name, key)
			if err != nil {
				return err
			}
			if sh == nil {
				return nil
			}
			linked[key] = system.RecordKey(sh.ID)
			for _, f := range sh.Fields.All() {
				s.searchFields(linked[key], system.Name, f.Observed.Tuple().Map())
			}
			return nil
		})
	})
}

func (s *personSearch) searchFields(record crdt.Key, system string, fields map[string]value.Value) {
	for name, v := range fields {
		s.add(record, &adminv1.PersonMatch{Kind: s.address.match(v), Field: name, System: system})
	}
}

// readRecords searches all fields and entries of the linked records, until the system fails.
func (s *personSearch) readRecords(ctx context.Context, system *System, linked map[connectors.Key]crdt.Key) {
	addGap := func(err error) {
		s.addGap(adminv1.SearchGap_KIND_SYSTEM, system.Name, "system."+string(connectors.ClassOf(err)))
	}
	for keys := range slices.Chunk(lists.SortedKeys(linked), max(1, system.Capabilities().ReadBatch)) {
		err := Retry(ctx, func() error {
			for _, read := range systemio.ReadAll(ctx, system.Source, keys, connectors.Selection{}) {
				switch connectors.ClassOf(read.Err) {
				case "":
					s.searchRecord(linked[read.Record.Key], system.Name, &read.Record)
				case connectors.ClassNotFound:
				case connectors.ClassDenied, connectors.ClassInvalid, connectors.ClassMalformed: // other records may be readable
					addGap(read.Err)
				default:
					return read.Err
				}
			}
			return ctx.Err()
		})
		if err != nil {
			addGap(err)
			return
		}
	}
}

func (s *personSearch) searchRecord(record crdt.Key, system string, local *connectors.Record) {
	searchAuthor := func(a connectors.Actor, field string) {
		if !a.Self && slices.ContainsFunc([]string{a.Email, a.ID, a.Name}, s.address.is) {
			s.add(record, &adminv1.PersonMatch{Kind: adminv1.PersonMatch_KIND_AUTHOR, Field: field, System: system})
		}
	}
	searchAuthor(local.CreatedBy, "")
	s.searchFields(record, system, local.Fields)
	for collection, entries := range local.Children {
		for i := range entries {
			searchAuthor(entries[i].Author, string(collection))
			if s.address.isIn(entries[i].Body) || s.address.isIn(entries[i].Name) {
				s.add(record, &adminv1.PersonMatch{Kind: adminv1.PersonMatch_KIND_MENTION, Field: string(collection), System: system})
			}
		}
	}
}
