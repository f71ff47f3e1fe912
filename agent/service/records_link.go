package service

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// RecordService implements adminv1.RecordServiceHandler.
type RecordService struct{ *Env }

var linkActions = map[adminv1.LinkAction]string{
	adminv1.LinkAction_LINK_ACTION_LINK: "record linked", adminv1.LinkAction_LINK_ACTION_UNLINK: "record unlinked",
	adminv1.LinkAction_LINK_ACTION_MERGE: "records merged", adminv1.LinkAction_LINK_ACTION_UNMERGE: "records unmerged",
	adminv1.LinkAction_LINK_ACTION_FOLLOW: "follower linked",
}

// linkChange is a ChangeLinkRequest whose names are resolved.
type linkChange struct {
	record  crdt.Key
	system  *System
	other   string // a local key or a record ID
	command func(nowMillis int64) event.Event
	local   *connectors.Record // the record to link, or nil
}

// ChangeLink previews a link, follow, unlink, merge or unmerge, and performs it if the request
// has the preview's hash.
func (s *RecordService) ChangeLink(ctx context.Context, req *adminv1.ChangeLinkRequest) (*adminv1.ChangeLinkResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	if linkActions[req.Action] == "" {
		return nil, adminrpc.Invalidf("action must be link, follow, unlink, merge or unmerge")
	}
	c, err := s.resolveChange(ctx, req)
	if err != nil {
		return nil, err
	}
	resp, err := Read(s.Env, func(tx store.Tx) (*adminv1.ChangeLinkResponse, error) { return s.preview(tx, req.Action, c) })
	switch {
	case err != nil:
		return nil, err
	case req.Hash == "" || resp.AlreadyDone:
		return resp, nil
	case req.Hash != resp.Hash:
		resp.State = adminv1.ChangeState_CHANGE_STATE_STALE
		return resp, nil
	}
	before, err := s.loadShadow(c.system, c.record)
	if err != nil {
		return nil, err
	}
	result, err := s.Command(c.command)
	if err != nil {
		return nil, err
	}
	if result.Refusal.Code != "" {
		return nil, c.refusalError(result.Refusal)
	}
	resp.State = adminv1.ChangeState_CHANGE_STATE_DONE
	s.Audit(ctx, linkActions[req.Action], req.Reason, "pact", resp.Pact, "system", resp.System, "record", resp.Record, "other", resp.Other)
	if req.Action == adminv1.LinkAction_LINK_ACTION_UNLINK && before != nil {
		return resp, c.system.Notes.NoteUnlink(before.Key)
	}
	return resp, nil
}

func (c *linkChange) refusalError(r effect.Refusal) error {
	if r.Code == effect.RefusedAlreadyLinked && c.local != nil {
		return RefusalError(r, "unlink it first", "entente record unlink; or, for a second ticket about one bug, entente record link --follow")
	}
	return RefusalError(r, "look at the record's history", "entente record trace "+c.record.Record.String())
}

func (s *RecordService) preview(tx store.Tx, action adminv1.LinkAction, c *linkChange) (*adminv1.ChangeLinkResponse, error) {
	dryRun, err := core.DryRunCommand(tx, s.DryRunConfig(nil), c.command(s.Now().UnixMilli()), c.system.Name, c.local, systemio.ClockOffset(c.system.Source))
	if err != nil {
		return nil, err
	}
	if dryRun.Result.Refusal.Code != "" {
		return nil, c.refusalError(dryRun.Result.Refusal)
	}
	resp := &adminv1.ChangeLinkResponse{
		Site: string(s.Site), Action: action, Pact: string(c.record.Pact), System: c.system.Name, Record: c.record.Record.String(), Other: c.other,
		State: adminv1.ChangeState_CHANGE_STATE_PLANNED, AlreadyDone: dryRun.Result.AlreadyDone,
	}
	if resp.Followers, err = s.Followers(tx, c.record); err != nil {
		return nil, err
	}
	for i := range dryRun.Ops {
		op := &dryRun.Ops[i]
		v, unreadable := s.Keyring().Open(op)
		if unreadable != nil || op.Key.Field.Reserved() || op.Key.Field == pact.FieldEntry { // an entry is a comment or a file
			continue
		}
		replaced, err := localfeed.Register(tx, op.Key)
		if err != nil {
			return nil, err
		}
		old, _ := s.Keyring().Open(&replaced.Op) // null if the field has no value yet
		if old.Equal(v) || !s.reachesOthers(c.system, c.system.Pact.FieldOf(op.Key)) {
			continue
		}
		resp.Changes = append(resp.Changes, &adminv1.LinkFieldChange{
			Field: string(op.Key.Field), Value: fieldValue(c.system.Pact, op.Key.Field, v), Old: fieldValue(c.system.Pact, op.Key.Field, old),
		})
	}
	for _, w := range dryRun.Writes {
		resp.Changes = append(resp.Changes, describeWrite(c.system, c.local, w.Fields)...)
	}
	hash := sha256.New()
	fmt.Fprintf(hash, "%d %q %q %q %q\n", action, resp.Pact, resp.Record, resp.System, resp.Other)
	for _, change := range resp.Changes {
		fmt.Fprintf(hash, "%q %q %q\n", change.System, change.Field, change.Value.Text)
		if err := s.NameRefs(tx, c.system.Pact, change.Field, change.Value); err != nil {
			return nil, err
		}
	}
	resp.Hash = hex.EncodeToString(hash.Sum(nil)[:8])
	return resp, nil
}

func (s *RecordService) resolveChange(ctx context.Context, req *adminv1.ChangeLinkRequest) (*linkChange, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	if req.Action == adminv1.LinkAction_LINK_ACTION_FOLLOW {
		return s.resolveFollow(ctx, req)
	}
	record, err := s.findRecord(ctx, req, req.Record, req.Pact)
	if err != nil {
		return nil, err
	}
	systems := slices.DeleteFunc(s.SystemsFor(record), func(system *System) bool { return req.System != "" && req.System != system.Name })
	if len(systems) == 0 {
		return nil, adminrpc.Invalidf("sync %s has no system %q for records of type %s here", phrase.Sync(record.Pact), req.System, record.Type)
	}
	if len(systems) > 1 {
		systems = lists.Filter(systems, func(system *System) bool { return s.isMeant(req, record, system) })
	}
	if len(systems) != 1 {
		return nil, adminrpc.Invalidf("sync %s has several systems here", phrase.Sync(record.Pact)).WithHint("name one of them").WithCommand("add --system")
	}
	c := &linkChange{record: record, system: systems[0]}
	switch req.Action {
	case adminv1.LinkAction_LINK_ACTION_MERGE, adminv1.LinkAction_LINK_ACTION_UNMERGE:
		second, err := s.findRecord(ctx, req, req.Other, string(record.Pact))
		if err != nil {
			return nil, err
		}
		if second.Type != record.Type {
			return nil, adminrpc.Invalidf("a record of type %s cannot be merged with one of type %s", record.Type, second.Type)
		}
		c.other = second.Record.String()
		c.command = func(now int64) event.Event {
			return event.MergeCommand{
				NowMillis: now, Pact: record.Pact, Type: record.Type, First: record.Record, Second: second.Record, Unmerge: req.Action == adminv1.LinkAction_LINK_ACTION_UNMERGE,
			}
		}
		return c, nil
	case adminv1.LinkAction_LINK_ACTION_LINK:
		if c.local, err = s.readLocal(ctx, c.system, req.Other, connectors.Selection{}, "link.unknown_local"); err != nil {
			return nil, err
		}
		c.other = string(c.local.Key)
	}
	c.command = func(now int64) event.Event {
		return event.LinkCommand{NowMillis: now, System: c.system.Name, Record: record.Record, Key: connectors.Key(c.other), Unlink: c.local == nil}
	}
	return c, nil
}

// isMeant reports whether a request without a system fits this system. A link is for the system that has no copy of the record, and an
// unlink is for the system whose number the request uses.
func (s *RecordService) isMeant(req *adminv1.ChangeLinkRequest, record crdt.Key, system *System) bool {
	if req.Action == adminv1.LinkAction_LINK_ACTION_UNLINK {
		prefix, number := s.SplitName(req.Record)
		found, _ := s.FindRecord(system.Name+":"+number, req.Pact)
		return found == record && cmp.Or(prefix, system.Name) == system.Name
	}
	sh, err := s.loadShadow(system, record)
	return req.Action == adminv1.LinkAction_LINK_ACTION_LINK && sh == nil && err == nil
}

// loadShadow returns the shadow of a record in a system, or nil.
func (s *RecordService) loadShadow(system *System, record crdt.Key) (*shadow.Record, error) {
	return Read(s.Env, func(tx store.Tx) (*shadow.Record, error) {
		sh, _, err := localfeed.Shadow(tx, system.Name, record.Record)
		return sh, err
	})
}

// findRecord is like Env.FindRecord. For a link or an unmerge, the name of an
// unlinked local record also refers to the record that it was linked to, so that a
// change can be reversed with the names that made it.
func (s *RecordService) findRecord(ctx context.Context, req *adminv1.ChangeLinkRequest, name, pactName string) (crdt.Key, error) {
	record, notFound := s.FindRecord(name, pactName)
	reverses := req.Action == adminv1.LinkAction_LINK_ACTION_LINK || req.Action == adminv1.LinkAction_LINK_ACTION_UNMERGE
	if !reverses || adminrpc.CodeOf(notFound) != CodeUnknownRecord {
		return record, notFound
	}
	var former []crdt.Key
	for _, system := range s.selectSystems(pactName, req.System) {
		id, found, err := s.formerRecord(ctx, system, name)
		if err != nil {
			return record, err
		}
		if found {
			former = append(former, system.RecordKey(id))
		}
	}
	if len(former) != 1 {
		return record, notFound
	}
	return former[0], nil
}

// formerRecord returns the shared record that a local record was unlinked from. A key
// works even if the local record has been deleted since.
func (s *RecordService) formerRecord(ctx context.Context, system *System, name string) (id crdt.RecordID, found bool, err error) {
	byKey := func(key connectors.Key) error {
		return s.Store.View(func(tx store.Tx) (err error) {
			id, found, err = shadow.UnlinkedFrom(tx, system.Name, key)
			return err
		})
	}
	if err := byKey(connectors.Key(name)); err != nil {
		return id, false, err
	}
	if found {
		return id, true, nil
	}
	// An unlinked record has no shadow, so only its system can resolve its number.
	local, err := s.readLocal(ctx, system, name, connectors.Selection{}, CodeUnknownRecord)
	if adminrpc.CodeOf(err) == CodeUnknownRecord {
		return id, false, nil
	}
	if err != nil {
		return id, false, err
	}
	err = byKey(local.Key)
	return id, found, err
}

// readLocal reads a record from a system, given its number, key or record ID. If there
// is none, the error has the code notFoundCode.
func (s *RecordService) readLocal(ctx context.Context, system *System, name string, sel connectors.Selection, notFoundCode string) (*connectors.Record, error) {
	if prefix, local := s.SplitName(name); prefix == system.Name {
		name = local
	}
	sh, err := Read(s.Env, func(tx store.Tx) (sh *shadow.Record, err error) {
		if id, err := crdt.ParseRecordID(name); err == nil {
			sh, _, err = localfeed.Shadow(tx, system.Name, id)
			return sh, err
		}
		if _, resolves := system.Source.(connectors.Resolver); resolves {
			return nil, nil
		}
		return ShadowByNumber(tx, system.Name, name)
	})
	if err != nil {
		return nil, err
	}
	var known []connectors.Key
	if sh != nil {
		known = append(known, sh.Key)
	}
	rec, err := LookUpRecord(ctx, system.Source, name, known, sel)
	switch {
	case errors.Is(err, ErrNoMatch), errors.Is(err, ErrTooManyMatches):
		return nil, adminrpc.NotFoundf(notFoundCode, "%q in system %s: %v", name, phrase.System(system.Name), err).
			WithHint("check the number and the synced project, queue or table, or use the record's key")
	case err != nil:
		return nil, readError(system.Name, err)
	}
	return rec, s.AuditIfUnshared(ctx, "record lookup", system.Name, rec)
}

func readError(system string, err error) error {
	return adminrpc.Unavailablef("connection.failed", "cannot read from system %s: %s", phrase.System(system), model.FaultOf(err).Message).
		WithHint("check the system, then try again")
}
