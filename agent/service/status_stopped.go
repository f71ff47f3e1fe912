package service

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// This file shows the records of systems that do not run, such as those of a sync that has ended. The keys of an ended pact are
// gone, so it reads only the links and the shadows.

// hasRows reports whether the rows under the name of a stopped system are its own, and not those of an earlier sync.
func hasRows(tx store.Tx, s *adminv1.SystemStatus) (bool, error) {
	owner, err := pactrows.PactOf(tx, s.System)
	return string(owner) == s.Pact, err
}

// countStopped returns AgentStatus.StoppedSystems.
func countStopped(tx store.Tx, stopped []*adminv1.SystemStatus) (all []*adminv1.SystemStatus, err error) {
	for _, s := range stopped {
		one := &adminv1.SystemStatus{System: s.System, Pact: s.Pact}
		all = append(all, one)
		if ok, err := hasRows(tx, s); err != nil {
			return nil, err
		} else if !ok {
			continue
		}
		linked, inactive, err := shadow.Count(tx, s.System)
		if err != nil {
			return nil, err
		}
		row, err := shadow.RowKey(tx, s.System, crdt.RecordID{})
		if err != nil {
			return nil, err
		}
		one.Linked, one.Detached, one.RecordType = uint32(linked), uint32(inactive), string(row.Type)
	}
	return all, nil
}

// listStoppedRecords is ListRecords for a pact that does not run. It lists the records by system and key, and cannot search.
func listStoppedRecords(e *Env, req *adminv1.ListRecordsRequest, systems []*adminv1.SystemStatus, size int, position string) (*adminv1.ListRecordsResponse, error) {
	if req.Query != "" {
		return nil, adminrpc.Invalidf("sync %s does not run, so its records cannot be searched", req.Pact)
	}
	var first uint
	var after string
	if position != "" {
		if _, err := fmt.Sscanf(position, "%d %q", &first, &after); err != nil {
			return nil, adminrpc.Invalidf("page_token does not belong to this list")
		}
	}
	resp := &adminv1.ListRecordsResponse{}
	return resp, e.Store.View(func(tx store.Tx) error {
		for i := first; i < uint(len(systems)) && resp.NextPageToken == ""; i, after = i+1, "" {
			if ok, err := hasRows(tx, systems[i]); err != nil {
				return err
			} else if !ok {
				continue
			}
			if err := shadow.ActiveKeys(tx, systems[i].System, connectors.Key(after), func(key connectors.Key) error {
				r, err := describeStoppedRecord(tx, e.Site, systems, systems[i], key)
				if err != nil {
					return err
				}
				if r != nil && len(resp.Records) == size {
					resp.NextPageToken = adminrpc.PageToken(req, fmt.Sprintf("%d %q", i, after))
					return store.ErrStop
				}
				if after = string(key); r != nil {
					resp.Records = append(resp.Records, r)
				}
				return nil
			}); err != nil {
				return err
			}
		}
		return nil
	})
}

// describeStoppedRecord returns the record with a key in one of the systems. It returns nil if an earlier system lists that record.
func describeStoppedRecord(tx store.Tx, site crdt.Site, systems []*adminv1.SystemStatus, in *adminv1.SystemStatus, key connectors.Key) (*adminv1.SharedRecord, error) {
	id, _, err := shadow.ByKey(tx, in.System, key)
	if err != nil {
		return nil, err
	}
	r := &adminv1.SharedRecord{Pact: in.Pact, Record: id.String()}
	for _, s := range systems {
		if ok, err := hasRows(tx, s); err != nil {
			return nil, err
		} else if !ok {
			continue
		}
		sh, linked, err := localfeed.Shadow(tx, s.System, id)
		if err != nil {
			return nil, err
		}
		if !linked || sh.State() != shadow.Synced {
			continue
		}
		if len(r.Copies) == 0 && s != in {
			return nil, nil //nolint:nilnil // see above
		}
		r.Copies = append(r.Copies, &adminv1.SystemCopy{
			Site: string(site), System: s.System, State: adminv1.SystemCopy_STATE_PAUSED, Key: string(sh.Key), Number: shadowNumber(sh),
		})
		for _, name := range titleFields {
			if values := sh.Field(name).Observed.Tuple(); r.Title == "" && len(values) > 0 {
				r.Title = clipText(values.Get(values[0].Name).AsText())
			}
		}
	}
	return r, nil
}
