package service

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// summarize describes records. It reads all holds once, because the hold of a comment or a file
// names its record only by the local key.
func (s *HistoryService) summarize(ctx context.Context, tx store.Tx, keys []crdt.Key) ([]*adminv1.SharedRecord, error) {
	type owner struct {
		system, key string
		record      crdt.RecordID
	}
	var all []*adminv1.SharedRecord
	owners := map[owner]*adminv1.SharedRecord{}
	for _, key := range keys {
		r, err := s.summarizeOne(tx, key)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
		for _, f := range r.Followers {
			owners[owner{system: f.System, key: f.Key}] = r
		}
		for _, system := range s.SystemsFor(key) {
			owners[owner{system: system.Name, record: key.Record}] = r
		}
		for _, c := range r.Copies {
			if c.Key != "" {
				owners[owner{system: c.System, key: c.Key}] = r
			}
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	return all, waits.EachHold(tx, "", nil, func(h model.Hold) error {
		r := cmp.Or(owners[owner{system: h.System, record: h.Record}], owners[owner{system: h.System, key: string(h.Key)}])
		if r == nil {
			return nil
		}
		hold, err := s.describeHold(tx, &h)
		if err != nil {
			return err
		}
		r.Holds = append(r.Holds, hold)
		return GuardUnshared(ctx, s.Env, tx, hold)
	})
}

func (s *HistoryService) summarizeOne(tx store.Tx, key crdt.Key) (*adminv1.SharedRecord, error) {
	p, t := s.PactFor(key), s.view(tx)
	title, err := Title(t, p, key)
	if err != nil {
		return nil, err
	}
	r := &adminv1.SharedRecord{Pact: string(key.Pact), Record: key.Record.String(), Title: title}
	life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return nil, err
	}
	target, _, err := t.MergeTargetOf(p, key.Record)
	if err != nil {
		return nil, err
	}
	if !target.IsZero() {
		r.MergedInto = target.String()
	}
	unsent, err := outbox.PendingOf(tx, key)
	if err != nil {
		return nil, err
	}
	conflicts, err := localfeed.ConflictsOf(tx, key)
	if err != nil {
		return nil, err
	}
	changed, err := lastChange(tx, key)
	if err != nil {
		return nil, err
	}
	r.Deleted, r.Conflicts, r.Changed = IsDelete(&life.Op), uint32(len(conflicts)), Time(changed)
	r.Pending = slices.ContainsFunc(unsent, func(e outbox.Entry) bool { return !e.Op.Key.Field.Reserved() })
	if r.Followers, err = s.Followers(tx, key); err != nil {
		return nil, err
	}
	r.Copies, err = s.copies(tx, key)
	return r, err
}

// Title returns the text that names a record of type p.Record to users, or "" if there is none.
func Title(t *txn.Txn, p *pact.Pact, key crdt.Key) (string, error) {
	name := TitleField(p)
	if name == "" {
		return "", nil
	}
	r, err := t.DesiredRegister(key.Sibling(name))
	if v, ok := txn.ReadableValue(t, p, &r); ok {
		return v.AsText(), err
	}
	return "", err
}

// titleFields are the fields that can name a record, the best first.
var titleFields = []crdt.Field{"title", "summary", "subject", "name"}

// TitleField returns the field that names a record to users, or "" if there is none.
func TitleField(p *pact.Pact) crdt.Field {
	for _, name := range slices.Concat(titleFields, p.Key) {
		if f, ok := p.Field(name); ok && (f.Type == pact.TypeText || f.Type == pact.TypeEmail) {
			return name
		}
	}
	return ""
}

// lastChange returns the time of the newest journal line of a record or of its entries, or 0.
func lastChange(tx store.Tx, key crdt.Key) (last int64, err error) {
	children, err := localfeed.Children(tx, key.Pact, key.Record)
	if err != nil {
		return 0, err
	}
	for _, id := range append(children, key.Record) {
		at, err := journal.LastMillis(tx, key.Pact, id)
		if err != nil {
			return 0, err
		}
		last = max(last, at)
	}
	return last, nil
}

// copies returns the copies of a record in the agent's systems, followed by those at other agents.
func (s *HistoryService) copies(tx store.Tx, key crdt.Key) ([]*adminv1.SystemCopy, error) {
	systems, err := s.systemsToShow(tx, key)
	if err != nil {
		return nil, err
	}
	var copies []*adminv1.SystemCopy
	local := map[string]*adminv1.SystemCopy{}
	for _, system := range systems {
		c := &adminv1.SystemCopy{Site: string(s.Site), System: system.Name, State: adminv1.SystemCopy_STATE_NOT_LINKED}
		copies, local[system.Name] = append(copies, c), c
		sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
		if err != nil {
			return nil, err
		}
		paused, err := system.IsPaused(tx)
		if err != nil {
			return nil, err
		}
		if linked {
			c.Key, c.Number, c.State = string(sh.Key), shadowNumber(sh), copyState(sh.State(), paused)
		}
	}
	numbers, err := reports.NumbersOf(tx, s.Keyring(), key)
	if err != nil {
		return nil, err
	}
	for _, n := range numbers {
		switch link, ok := n.Ticket(s.Engine.Core()); {
		case !ok:
		case local[n.System] == nil && s.isOwnSystem(key, n.Site, n.System): // the record has moved to a peer
		case n.Site != s.Site || local[n.System] == nil:
			copies = append(copies, &adminv1.SystemCopy{Site: string(n.Site), System: n.System, Number: link.Number, Url: link.URL})
		case local[n.System].Number == link.Number: // otherwise it is that of an earlier link
			local[n.System].Url = link.URL
		}
	}
	return s.addStops(tx, key, copies)
}

// isOwnSystem reports whether this agent syncs the records of key's pact with the given system.
func (s *HistoryService) isOwnSystem(key crdt.Key, site crdt.Site, name string) bool {
	system := s.System(name)
	return site == s.Site && system != nil && system.Pact.Name == key.Pact
}

// addStops marks the copies that other agents no longer sync, and adds those that have no number.
func (s *HistoryService) addStops(tx store.Tx, key crdt.Key, copies []*adminv1.SystemCopy) ([]*adminv1.SystemCopy, error) {
	registers, err := localfeed.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	p, t := s.PactFor(key), s.view(tx)
	for i := range registers {
		r, stop := &registers[i], adminv1.SystemCopy_STOP_OUT_OF_SCOPE
		site, system, isLink := r.Op.Key.Field.LinkOf()
		ending, ended := model.Ending{}, false
		if links.IsAbsence(r.Op.Key.Field) {
			site, system, _ = r.Op.Key.Field.AbsenceOf()
			ending, ended = model.ParseEnding(t.Open(&r.Op))
		}
		switch {
		case ended && ending.Closed:
			stop = adminv1.SystemCopy_STOP_CLOSED
		case ended:
			stop = adminv1.SystemCopy_STOP_UNLINKED
		case links.ReportsAbsence(t, r):
			stop = adminv1.SystemCopy_STOP_MISSING
		case !isLink || !model.IsNullLink(s.Keyring(), r):
			continue
		}
		// The state of an own copy shows all other stops.
		if p.CheckFeedOp(&r.Op) != "" || s.isOwnSystem(key, site, system) && stop != adminv1.SystemCopy_STOP_CLOSED {
			continue
		}
		if known := lists.Find(copies, func(c *adminv1.SystemCopy) bool { return c.Site == string(site) && c.System == system }); known != nil {
			known.Stop = cmp.Or(known.Stop, stop)
		} else {
			copies = append(copies, &adminv1.SystemCopy{Site: string(site), System: system, Stop: stop})
		}
	}
	return copies, nil
}

func copyState(state shadow.State, paused bool) adminv1.SystemCopy_State {
	switch {
	case state.IsDeletedElsewhere():
		return adminv1.SystemCopy_STATE_DELETED_ELSEWHERE
	case state.IsDetached():
		return adminv1.SystemCopy_STATE_DELETED_HERE
	case state.IsRestricted():
		return adminv1.SystemCopy_STATE_RESTRICTED
	case state.IsOutOfScope():
		return adminv1.SystemCopy_STATE_OUT_OF_SCOPE
	case paused:
		return adminv1.SystemCopy_STATE_PAUSED
	}
	return adminv1.SystemCopy_STATE_SYNCING
}
