package service

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// selection is the parsed filter of a request.
type selection struct {
	req                      *adminv1.UndoEditsRequest
	pact                     *pact.Pact
	sinceMillis, untilMillis int64                  // untilMillis is exclusive
	revision                 uint32                 // 0 selects all revisions
	ops                      map[crdt.OpID]bool     // one op, or those of an earlier undo; if set, the filters above do not apply
	records                  map[crdt.RecordID]bool // nil selects all records
	// journaled has the times of consent ops, whose stamps may be far older; see record.EmitOp.
	journaled map[crdt.OpID]int64
}

func (s *UndoService) parseSelection(req *adminv1.UndoEditsRequest) (*selection, error) {
	sel := &selection{req: req, sinceMillis: Millis(req.Since), untilMillis: s.Now().UnixMilli() + 1, journaled: map[crdt.OpID]int64{}}
	if req.Until != nil {
		sel.untilMillis = Millis(req.Until)
	}
	if req.Binding != "" {
		revision, err := strconv.ParseUint(req.Binding, 16, 32)
		if err != nil || len(req.Binding) != 8 || revision == 0 {
			return nil, adminrpc.Invalidf("binding %q is not a revision such as 0a1b2c3d", req.Binding)
		}
		sel.revision = uint32(revision)
	}
	pactName := crdt.Pact(req.Pact)
	hasFilter := req.Site != "" || req.User != "" || req.Binding != "" || req.Since != nil || req.Until != nil
	switch {
	case req.Op != "" && (req.Undo != 0 || hasFilter):
		return nil, adminrpc.Invalidf("an op cannot be combined with an undo, site, user, binding or period")
	case req.Undo != 0 && hasFilter:
		return nil, adminrpc.Invalidf("the ID of an undo cannot be combined with a site, user, binding or period").
			WithHint("use --record or --field to revert a part of the undo")
	case req.Undo != 0:
		u, err := Read(s.Env, func(tx store.Tx) (journal.Undo, error) { return journal.GetUndo(tx, uint64(req.Undo)) })
		if errors.Is(err, journal.ErrUnknownUndo) {
			return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no undo with ID %d", req.Undo).WithHint("entente record undo list")
		}
		if err != nil {
			return nil, err
		}
		if pactName != "" && pactName != u.Pact {
			return nil, adminrpc.Invalidf("undo %d belongs to pact %s, not %q", req.Undo, u.Pact, pactName)
		}
		pactName, sel.sinceMillis, sel.ops, sel.records = u.Pact, 0, map[crdt.OpID]bool{}, map[crdt.RecordID]bool{}
		for _, item := range u.Items {
			sel.ops[item.Op], sel.records[item.Record] = true, true
		}
	case req.Op != "":
		op, err := crdt.ParseOpID(req.Op)
		if err != nil || req.Record == "" {
			return nil, adminrpc.Invalidf("a single edit is selected by a valid op and its record")
		}
		sel.sinceMillis, sel.ops = 0, map[crdt.OpID]bool{op: true}
	case req.Since == nil:
		return nil, adminrpc.Invalidf("an undo needs a start time").WithHint("add --since")
	case req.Site == "" && req.User == "" && req.Binding == "" && !req.AnyAuthor:
		return nil, adminrpc.Invalidf("an undo needs the source of the edits").WithHint("add --site, --user, --binding-revision or --id")
	}
	if pactName == "" && len(s.Pacts) == 1 {
		pactName = s.Pacts[0].Name
	}
	if sel.pact = s.Pact(pactName); sel.pact == nil {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "the agent has no pact %q", pactName).WithHint("add --pact with a name from: entente status --details")
	}
	if err := CheckFieldFilter(req.Field, sel.pact); err != nil {
		return nil, err
	}
	if req.Record != "" {
		key, err := s.FindRecord(req.Record, string(pactName))
		if err != nil {
			return nil, err
		}
		sel.records = map[crdt.RecordID]bool{key.Record: true}
	}
	return sel, nil
}

// coversRegister reports whether the record and field filters include the register of op.
func (s *selection) coversRegister(keys *keyring.Keyring, op *crdt.Op) bool {
	field := crdt.Field(s.req.Field)
	return !op.Key.Field.Reserved() && !op.Key.Field.IsConflict() &&
		(s.records == nil || s.records[ParentRecord(keys, s.pact, op)]) &&
		(field == "" || field == op.Key.Field || field == s.pact.FieldOf(op.Key))
}

// matches reports whether a version is selected. users has the user of each op, and is
// needed only if the request names a user.
func (s *selection) matches(op *crdt.Op, users map[crdt.OpID]string) bool {
	if s.ops != nil {
		return s.ops[op.ID()]
	}
	return s.matchesSiteSince(op) && s.millis(op) < s.untilMillis &&
		(s.revision == 0 || s.revision == op.Binding) &&
		(s.req.User == "" || strings.EqualFold(users[op.ID()], s.req.User))
}

func (s *selection) matchesSiteSince(op *crdt.Op) bool {
	return s.millis(op) >= s.sinceMillis && (s.req.Site == "" || s.req.Site == string(op.Author.Site))
}

// millis returns when op was made.
func (s *selection) millis(op *crdt.Op) int64 { return cmp.Or(s.journaled[op.ID()], op.Stamp.Millis()) }

// dateConsent notes when this agent first saw each version of a register, if that is a consent.
func (s *selection) dateConsent(tx store.Tx, key crdt.Key) error {
	times, err := LoadConsentTimes(tx, s.pact, key)
	maps.Copy(s.journaled, times)
	return err
}

// String lists the filters, for the record of the undo.
func (s *selection) String() string {
	var parts []string
	add := func(name string, set bool, value any) {
		if set {
			parts = append(parts, fmt.Sprint(name, " ", value))
		}
	}
	r := s.req
	add("site", r.Site != "", r.Site)
	add("user", r.User != "", r.User)
	add("binding", r.Binding != "", r.Binding)
	add("record", r.Record != "", r.Record)
	add("field", r.Field != "", r.Field)
	add("op", r.Op != "", r.Op)
	add("undo", r.Undo != 0, r.Undo)
	add("since", r.Since != nil, r.Since.AsTime().Format(time.DateTime))
	add("until", r.Until != nil, r.Until.AsTime().Format(time.DateTime))
	return strings.Join(parts, ", ")
}
