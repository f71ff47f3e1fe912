package service

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// FindRecords returns the shared records that name refers to. The name is a record ID,
// a local key, a number such as "OPS-12" or a natural key of one text, in this order of
// precedence. All but the ID may have the prefix "SYSTEM:". If pactName is not empty, only
// that pact is searched. The ID may also be that of an entry, such as a comment.
func (e *Env) FindRecords(tx store.Tx, name, pactName string) ([]crdt.Key, error) {
	pacts, err := e.selectPacts(pactName)
	if err != nil {
		return nil, err
	}
	if id, err := crdt.ParseRecordID(name); err == nil {
		found, err := e.findByID(tx, id, pacts)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 { // otherwise it may be a local key of the same form, as in ServiceNow
			return found, nil
		}
	}
	system, local := e.SplitName(name)
	systems := e.selectSystems(pactName, system)
	var found []crdt.Key
	for _, byNumber := range []bool{false, true} {
		for _, s := range systems {
			sh, err := LinkedShadow(tx, s.Name, connectors.Key(local))
			if byNumber {
				sh, err = ShadowByNumber(tx, s.Name, local)
			}
			if err != nil {
				return nil, err
			}
			if sh != nil {
				found = lists.Add(found, s.RecordKey(sh.ID))
			}
		}
		if len(found) > 0 {
			return found, nil
		}
	}
	for _, s := range systems {
		ids, err := e.findByNaturalKey(tx, s.Pact, local)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			found = lists.Add(found, s.RecordKey(id))
		}
	}
	return found, nil
}

// nameField returns the field that names the records of type p.Record, or nil. It is the natural
// key, if that is one text.
func nameField(p *pact.Pact) *pact.Field {
	if len(p.Key) != 1 {
		return nil
	}
	if f, ok := p.Field(p.Key[0]); ok && (f.Type == pact.TypeText || f.Type == pact.TypeEmail) {
		return f
	}
	return nil
}

func (e *Env) findByNaturalKey(tx store.Tx, p *pact.Pact, name string) ([]crdt.RecordID, error) {
	f := nameField(p)
	if f == nil {
		return nil, nil
	}
	if f.Type == pact.TypeEmail {
		name = strings.ToLower(name)
	}
	return links.FindByKey(e.begin(tx), p, value.Text(name))
}

func (e *Env) findByID(tx store.Tx, id crdt.RecordID, pacts []*pact.Pact) (found []crdt.Key, err error) {
	for _, p := range pacts {
		before := len(found)
		for _, view := range p.Views() {
			stored, err := e.isStored(tx, view, id)
			if err != nil {
				return nil, err
			}
			if stored {
				found = append(found, recordKey(view, id))
			}
		}
		if len(found) > before {
			continue
		}
		if err := journal.Scan(tx, p.Name, id, 0, func(journal.Line) error { // the journal has no types
			found = append(found, recordKey(p, id))
			return store.ErrStop
		}); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// isStored reports whether the agent has a register, an unconfirmed op, a link or a hold of the
// record of type p.Record, or its entry, with the given ID.
func (e *Env) isStored(tx store.Tx, p *pact.Pact, id crdt.RecordID) (bool, error) {
	key := recordKey(p, id)
	for _, key.Type = range p.IDTypes() {
		stored, err := isStored(tx, key)
		if err != nil {
			return false, err
		}
		if stored {
			return true, nil
		}
	}
	for _, s := range e.SystemsFor(key) {
		_, linked, err := localfeed.Shadow(tx, s.Name, id)
		if err != nil {
			return false, err
		}
		held, err := waits.HoldsOfRecord(tx, s.Name, id)
		if err != nil {
			return false, err
		}
		if linked || len(held) > 0 {
			return true, nil
		}
	}
	return false, nil
}

// SplitName splits "SYSTEM:KEY". If name has no such prefix, system is empty.
func (e *Env) SplitName(name string) (system, local string) {
	if system, local, ok := strings.Cut(name, ":"); ok && e.System(system) != nil {
		return system, local
	}
	return "", name
}

// selectSystems returns the systems with the given pact and name. An empty argument selects all.
func (e *Env) selectSystems(pactName, name string) []*System {
	return lists.Filter(e.Systems, func(s *System) bool {
		return (pactName == "" || pactName == string(s.Pact.Name)) && (name == "" || name == s.Name)
	})
}

// LinkedShadow returns the shadow of a local record, or nil if the key is not linked.
func LinkedShadow(tx store.Tx, system string, key connectors.Key) (*shadow.Record, error) {
	id, linked, err := shadow.ByKey(tx, system, key)
	if err != nil {
		return nil, err
	}
	if !linked {
		return nil, nil
	}
	sh, _, err := localfeed.Shadow(tx, system, id)
	return sh, err
}

// shadowNumber returns the number of a linked record, or else its key.
func shadowNumber(sh *shadow.Record) string { return cmp.Or(sh.Number, string(sh.Key)) }

// IsShared reports whether a local record is linked, and is neither restricted, out of scope nor deleted
// elsewhere. A read-only caller may see the local values of no other record.
func IsShared(tx store.Tx, system string, key connectors.Key) (bool, error) {
	sh, err := LinkedShadow(tx, system, key)
	return sh != nil && !sh.State().IsPaused(), err
}

// RefuseViewer returns an error for a read-only caller, in a method that has no side effects but returns
// data that is not shared. action completes "viewers cannot".
func RefuseViewer(ctx context.Context, action string) error {
	if !adminrpc.CallerFrom(ctx).ReadOnly {
		return nil
	}
	return adminrpc.Errorf(adminrpc.Denied, adminrpc.CodeReadOnly, "viewers cannot %s", action).WithHint("ask an administrator")
}

// ShadowByNumber returns the shadow of the linked record with the given number, or nil.
func ShadowByNumber(tx store.Tx, system, number string) (*shadow.Record, error) {
	number = NormalizeNumber(number)
	hasNumber := func(sh *shadow.Record) bool {
		return sh != nil && NormalizeNumber(shadowNumber(sh)) == number
	}
	// In many systems the record "#12" has the key "12", and so is not in the index.
	sh, err := LinkedShadow(tx, system, connectors.Key(number))
	if err != nil || hasNumber(sh) {
		return sh, err
	}
	ids, err := shadow.ByNumber(tx, system, number)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		sh, _, err := localfeed.Shadow(tx, system, id)
		if err != nil || hasNumber(sh) {
			return sh, err
		}
	}
	return nil, nil
}

// NormalizeNumber returns the form in which numbers are compared; see [shadow.NormalizeNumber].
func NormalizeNumber(number string) string { return shadow.NormalizeNumber(number) }

// ParentRecord returns the record of op, or the record that contains op's entry.
func ParentRecord(keys *keyring.Keyring, p *pact.Pact, op *crdt.Op) crdt.RecordID {
	id := op.Key.Record
	if IsEntry(p, op.Key) {
		v, _ := keys.Open(op) // an unreadable entry has no parent
		parent, _ := v.Get("parent")
		copy(id[:], parent.AsBytes())
	}
	return id
}

// FindRecord is like [Env.FindRecords], but fails unless there is exactly one record.
func (e *Env) FindRecord(name, pactName string) (crdt.Key, error) {
	found, err := Read(e, func(tx store.Tx) ([]crdt.Key, error) { return e.FindRecords(tx, name, pactName) })
	switch {
	case err != nil:
		return crdt.Key{}, err
	case len(found) == 0:
		return crdt.Key{}, UnknownRecord(name)
	case len(found) > 1:
		var systems []string
		for _, s := range e.Systems {
			if slices.ContainsFunc(found, func(key crdt.Key) bool { return key == s.RecordKey(key.Record) }) {
				systems = append(systems, s.Name)
			}
		}
		var ids []string
		for _, key := range found[:min(len(found), 5)] {
			ids = append(ids, key.Record.String()+" in sync "+string(key.Pact))
		}
		return crdt.Key{}, adminrpc.Refusedf("record.ambiguous", "%d records are named %q", len(found), name).
			WithHint("write SYSTEM:NAME with one of: %s; or write a record ID, such as %s", strings.Join(systems, ", "), strings.Join(ids, " or "))
	}
	return found[0], nil
}

// UnknownRecord returns the error for a name that matches no record.
func UnknownRecord(name string) error {
	return adminrpc.NotFoundf(CodeUnknownRecord, "no shared record has the number, key or ID %q", name).
		WithHint("check the name; a record that is not shared yet cannot be found")
}

// ParseField returns the field of p with the given name. It accepts reserved fields.
func ParseField(p *pact.Pact, name string) (crdt.Field, error) {
	field, err := crdt.ParseField(name)
	if err != nil {
		return "", adminrpc.Invalidf("%v", err)
	}
	if _, known := p.Field(field); known || field.Reserved() {
		return field, nil
	}
	return "", adminrpc.NotFoundf(CodeUnknownField, "%s has no field %q", binding.DescribeRecord(p), name).
		WithHint("use one of: %s", strings.Join(binding.FieldNames(p), ", "))
}

// LocalRecords returns the copies of a record in the agent's systems.
func (e *Env) LocalRecords(tx store.Tx, key crdt.Key) ([]*adminv1.LocalRecord, error) {
	var locals []*adminv1.LocalRecord
	for _, s := range e.SystemsOf(key.Pact) {
		sh, linked, err := localfeed.Shadow(tx, s.Name, key.Record)
		if err != nil {
			return nil, err
		}
		if linked {
			locals = append(locals, &adminv1.LocalRecord{System: s.Name, Key: string(sh.Key), Number: sh.Number})
		}
	}
	return locals, nil
}

// Followers returns the followers of a record in the agent's systems, ordered by system and number.
func (e *Env) Followers(tx store.Tx, key crdt.Key) ([]*adminv1.LocalRecord, error) {
	var all []*adminv1.LocalRecord
	for _, s := range e.SystemsFor(key) {
		ids, err := shadow.Followers(tx, s.Name, key.Record)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			sh, linked, err := localfeed.Shadow(tx, s.Name, id)
			if err != nil {
				return nil, err
			}
			if linked {
				all = append(all, &adminv1.LocalRecord{System: s.Name, Key: string(sh.Key), Number: shadowNumber(sh)})
			}
		}
	}
	slices.SortFunc(all, func(a, b *adminv1.LocalRecord) int {
		return cmp.Or(cmp.Compare(a.System, b.System), cmp.Compare(len(a.Number), len(b.Number)), cmp.Compare(a.Number, b.Number))
	})
	return all, nil
}
