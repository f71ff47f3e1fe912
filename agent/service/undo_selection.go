package service

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/txn"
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
	sinceMillis, untilMillis int64         // untilMillis is exclusive
	revision                 uint32        // 0 selects all revisions
	record                   crdt.RecordID // zero selects all records
	// If op or undo is set, it selects the edits, and the period and the revision do not apply.
	op   crdt.OpID
	undo *journal.Undo
}

// namesOps reports whether the request names one op, or an earlier undo.
func (s *selection) namesOps() bool { return !s.op.IsZero() || s.undo != nil }

func (s *UndoService) parseSelection(req *adminv1.UndoEditsRequest) (*selection, error) {
	sel := &selection{req: req, sinceMillis: Millis(req.Since), untilMillis: math.MaxInt64}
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
			WithHint("revert a part of the undo").WithCommand("use --record or --field")
	case req.Undo != 0:
		u, err := Read(s.Env, func(tx store.Tx) (journal.Undo, error) { return journal.GetUndo(tx, uint64(req.Undo)) })
		if errors.Is(err, journal.ErrUnknownUndo) {
			return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no undo with ID %d", req.Undo).WithHint("look at the latest undos").WithCommand("entente record undo list")
		}
		if err != nil {
			return nil, err
		}
		if pactName != "" && pactName != u.Pact {
			return nil, adminrpc.Invalidf("undo %d belongs to pact %s, not %q", req.Undo, u.Pact, pactName)
		}
		pactName, sel.sinceMillis, sel.undo = u.Pact, u.AtMillis, &u
	case req.Op != "":
		op, err := crdt.ParseOpID(req.Op)
		if err != nil || req.Record == "" {
			return nil, adminrpc.Invalidf("a single edit is selected by a valid op and its record")
		}
		sel.op = op
	case req.Since == nil:
		return nil, adminrpc.Invalidf("an undo needs a start time").WithCommand("add --since")
	}
	if pactName == "" && len(s.Pacts) == 1 {
		pactName = s.Pacts[0].Name
	}
	if sel.pact = s.Pact(pactName); sel.pact == nil {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "the agent has no pact %q", pactName).WithHint("choose a sync").WithCommand("add --pact with a name from entente status --details")
	}
	if err := CheckFieldFilter(req.Field, sel.pact); err != nil {
		return nil, err
	}
	if req.Record != "" {
		key, err := s.FindRecord(req.Record, string(pactName))
		if err != nil {
			return nil, err
		}
		sel.record = key.Record
	}
	return sel, nil
}

// isSelected reports whether a selection includes the edit l. The field filter includes every lifecycle, which shows whether the
// record existed.
func (s *UndoService) isSelected(tx store.Tx, sel *selection, l *journal.RecordLine) (bool, error) {
	key := crdt.Key{Pact: sel.pact.Name, Type: l.Type, Record: l.Record, Field: l.Field}
	field := crdt.Field(sel.req.Field)
	if field != "" && field != l.Field && field != sel.pact.FieldOf(key) && l.Field != crdt.FieldLifecycle || !sel.hasEdit(key, &l.Line) {
		return false, nil
	}
	record, user := l.Record, l.By
	if IsEntry(sel.pact, key) {
		entry, _, err := txn.Desired(tx, key)
		if err != nil || entry.IsZero() {
			return false, err
		}
		record, user = ParentRecord(s.Keyring(), sel.pact, &entry.Op), cmp.Or(user, s.EntryAuthor(sel.pact, &entry.Op))
	}
	return (sel.record.IsZero() || sel.record == record) && (sel.req.User == "" || strings.EqualFold(user, sel.req.User)), nil
}

// hasEdit reports whether the edit l of a register passes the filters for ops, the period, the site and the revision.
func (s *selection) hasEdit(key crdt.Key, l *journal.Line) bool {
	switch {
	case s.undo != nil: // only a restoration has no binding revision
		return s.undo.Includes(l.Op) && l.Binding == 0
	case !s.op.IsZero():
		return l.Op == s.op
	}
	at := l.Stamp.Millis()
	// The stamp of an opt-in is far older than its edit; see plan.Op.SetStamp. Outside a database, that of a delete may be the time of
	// the record's last edit.
	isUndated := l.Code == journal.WasDeleted && !s.pact.ViewFor(key.Type).PrimaryKey
	if field, ok := s.pact.FieldForKey(key); isUndated || ok && field.Type == pact.TypeConsent {
		at = l.AtMillis
	}
	return at >= s.sinceMillis && at < s.untilMillis && (s.req.Site == "" || s.req.Site == string(l.Op.Author.Site)) &&
		(s.revision == 0 || s.revision == l.Binding)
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
