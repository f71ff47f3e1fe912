package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const (
	tableSystem  = 's' // system -> systemState
	tableWork    = 'w' // system, item -> work
	tableDue     = 'q' // system, due time, item -> nothing
	tableBacklog = 'Q' // the same for work that is Behind
)

// workVersion 2 knows the backlog.
const workVersion = 2

// systemVersion 2 knows whether the system was surveyed, 3 whether links were read, 4 which
// listing was worked off and how much work there is.
const systemVersion = 4

// startedMax bounds what one step starts by itself, so that a long feed slice
// does not make one long transaction.
const startedMax = 64

// dueMax bounds how far ahead anything is put off: a longer wait is made of several.
// What lies beyond was put there by a clock that has stepped back since, and is due.
const dueMax = 2 * time.Hour

// item is one thing to look at: a local record to read, or a record of the
// feed that has no local key yet.
type item struct {
	kind byte
	name string
}

const (
	itemKey    = 'K'
	itemRecord = 'R'

	itemTake    = 'T' // see file.go
	itemCollect = 'C'
)

func keyItem(key connectors.Key) item  { return item{itemKey, string(key)} }
func recordItem(id crdt.RecordID) item { return item{itemRecord, string(id[:])} }
func (i item) String() string          { return string(i.kind) + i.name }
func itemOf(s string) (item, error) {
	lengths := map[byte]int{itemRecord: 17, itemCollect: 33}
	known := s != "" && strings.IndexByte("KRTC", s[0]) >= 0
	if !known || lengths[s[0]] != 0 && len(s) != lengths[s[0]] {
		return item{}, fmt.Errorf("work item: %w", pack.ErrCorrupt)
	}
	return item{s[0], s[1:]}, nil
}

// work is the state of one item.
type work struct {
	DueMillis int64 // while Issued: when that began
	Issued    bool  // a Read is under way
	Again     bool  // something changed since it was issued
	// Void: what the Read under way shows may be older than what was taken in
	// since; its answer is not looked at.
	Void     bool
	Attempts uint64
	Behind   bool // it waits in the backlog
	Cause    readCause
	// Missing means that the item backs off because the system did not show the record.
	Missing bool
	// Revision is set if the next read is needed only to see this revision.
	Revision string
	// fresh: somebody has just made or changed the record, so it goes to the front of the
	// backlog. Only DueMillis keeps that.
	fresh bool
}

// readCause is the only reason that an item is queued for, if it has just one.
type readCause uint64

const (
	causeOther   readCause = iota // any other reason, or several
	causeListing                  // a listing carried the record
	causeSweep
	causeHint // a webhook named the key, which may be outside the system's scope
)

// systemState is what the agent remembers of one system as a whole.
type systemState struct {
	Cursor   connectors.Cursor
	InFlight int
	// HourMillis and Creates are reserved: rows of older agents fill them.
	HourMillis int64
	Creates    int
	// ListedMillis is when the listing was last read to its end.
	ListedMillis int64
	// Surveyed: every record that was there at the first listing was looked at, so
	// that what is linked to nothing is known by its natural key.
	Surveyed bool
	// Sealed: the pact ties records to local keys that this store cannot read.
	Sealed bool
	// WorkedMillis is a ListedMillis whose unknown records were all looked at; SearchedMillis
	// is when that was last asked. See workedOff.
	WorkedMillis, SearchedMillis int64
	// Items counts the rows of work; Overtaken how many went before the backlog since it
	// had its turn.
	Items, Overtaken int
}

func encodeSystem(st systemState) []byte {
	w := pack.NewWriter(systemVersion)
	w.String(string(st.Cursor))
	w.Uint(uint64(st.InFlight))
	w.Int(st.HourMillis)
	w.Uint(uint64(st.Creates))
	w.Int(st.ListedMillis)
	w.Bool(st.Surveyed)
	w.Bool(st.Sealed)
	w.Int(st.WorkedMillis)
	w.Int(st.SearchedMillis)
	w.Int(int64(st.Items))
	w.Int(int64(st.Overtaken))
	return w.Bytes()
}

func decodeSystem(b []byte) (systemState, error) {
	r := pack.NewReader(b, systemVersion)
	st := systemState{Cursor: connectors.Cursor(r.String())}
	st.InFlight = int(r.Uint() & 0xffff)
	st.HourMillis = r.Int()
	st.Creates = int(r.Uint() & 0xffffffff)
	st.ListedMillis = r.Int()
	if len(b) > 0 && b[0] > 1 { // version 1 did not know
		st.Surveyed = r.Bool()
	}
	if len(b) > 0 && b[0] > 2 {
		st.Sealed = r.Bool()
	}
	if len(b) > 0 && b[0] > 3 {
		st.WorkedMillis, st.SearchedMillis = r.Int(), r.Int()
		st.Items, st.Overtaken = int(r.Int()), int(r.Int())
	}
	return st, r.Close("system state")
}

func systemOf(tx store.Tx, system string) (systemState, error) {
	b, ok, err := tx.Get(pack.Key(tableSystem, system))
	if err != nil || !ok {
		return systemState{}, err
	}
	return decodeSystem(b)
}

func (s *step) changeSystem(system string, change func(*systemState)) error {
	st, err := systemOf(s.tx, system)
	if err != nil {
		return err
	}
	change(&st)
	return s.tx.Set(pack.Key(tableSystem, system), encodeSystem(st))
}

// flight counts the calls under way.
func (s *step) flight(system string, n int) error {
	return s.changeSystem(system, func(st *systemState) { st.InFlight = max(0, st.InFlight+n) })
}

func encodeWork(k work) []byte {
	w := pack.NewWriter(workVersion)
	w.Int(k.DueMillis)
	w.Bool(k.Issued)
	w.Bool(k.Again)
	w.Bool(k.Void)
	w.Uint(k.Attempts)
	w.Bool(k.Behind)
	w.Uint(uint64(k.Cause))
	w.String(k.Revision)
	w.Bool(k.Missing)
	return w.Bytes()
}

func decodeWork(b []byte) (work, error) {
	r := pack.NewReader(b, workVersion)
	k := work{DueMillis: r.Int(), Issued: r.Bool(), Again: r.Bool(), Void: r.Bool(), Attempts: r.Uint()}
	if len(b) > 0 && b[0] > 1 {
		k.Behind, k.Cause, k.Revision = r.Bool(), readCause(r.Uint()), r.String()
		k.Missing = r.Bool()
	}
	return k, r.Close("work")
}

func (s *step) work(system string, it item) (work, bool, error) {
	b, ok, err := s.tx.Get(pack.Key(tableWork, system, it.String()))
	if err != nil || !ok {
		return work{}, false, err
	}
	k, err := decodeWork(b)
	return k, err == nil, err
}

func dueKey(system string, k *work, it item) []byte {
	table := byte(tableDue)
	if k.Behind {
		table = tableBacklog
	}
	return pack.Key(table, system, pack.Ordered(uint64(max(k.DueMillis, 0))), it.String())
}

// putWork replaces the work of an item; had is what was stored before, if any.
func (s *step) putWork(system string, it item, had *work, k *work) error {
	var errs []error
	if had != nil && !had.Issued {
		errs = append(errs, s.tx.Delete(dueKey(system, had, it)))
	}
	if had == nil {
		errs = append(errs, s.changeSystem(system, func(st *systemState) { st.Items++ }))
	}
	if k == nil {
		errs = append(errs, s.changeSystem(system, func(st *systemState) { st.Items-- }))
		return errors.Join(append(errs, s.tx.Delete(pack.Key(tableWork, system, it.String())))...)
	}
	if !k.Issued {
		var err error
		k.Behind, err = s.behind(system, it)
		if k.Behind && k.fresh {
			k.DueMillis = min(k.DueMillis, s.now-headStart.Milliseconds())
		}
		errs = append(errs, err, s.tx.Set(dueKey(system, k, it), []byte{workVersion}))
	}
	return errors.Join(append(errs, s.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(*k)))...)
}

// look puts an item on the list, due now, unless it backs off.
func (s *step) look(system string, it item) error { return s.lookAt(system, it, s.now) }

// lookAt puts an item on the list; an earlier time that it already has stays.
func (s *step) lookAt(system string, it item, dueMillis int64) error {
	return s.enlist(system, it, dueMillis, false, causeOther)
}

// enlist is lookAt for an item that may be fresh: see work.
func (s *step) enlist(system string, it item, dueMillis int64, fresh bool, cause readCause) error {
	dueMillis = min(dueMillis, s.horizon())
	k, ok, err := s.work(system, it)
	if err != nil {
		return err
	}
	if mixed := k.Cause != causeOther && k.Cause != cause; ok && (mixed || k.Revision != "") {
		if k.Revision = ""; mixed {
			k.Cause = causeOther
		}
		if err := s.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k)); err != nil {
			return err
		}
	}
	switch {
	case !ok:
		return s.putWork(system, it, nil, &work{DueMillis: dueMillis, fresh: fresh, Cause: cause})
	case k.Issued:
		had := k
		k.Again = true
		return s.putWork(system, it, &had, &k)
	case k.Attempts > 0 || k.DueMillis <= dueMillis:
		if !k.Behind || it.kind != itemKey && !fresh {
			return nil
		}
		dueMillis = k.DueMillis // it may have been linked since
	}
	had := k
	k.DueMillis, k.fresh = dueMillis, fresh && k.Attempts == 0
	return s.putWork(system, it, &had, &k)
}

// later puts an item back after its attempts-th failure, at least wait from
// now and longer with every attempt.
func (s *step) later(system string, it item, attempts uint64, wait time.Duration) error {
	k, ok, err := s.work(system, it)
	if err != nil {
		return err
	}
	var had *work
	if ok {
		had = &k
	}
	backoff := min(s.cfg.backoffMin()<<min(attempts, 20), s.cfg.backoffMax())
	due := min(s.now+max(max(backoff, wait).Milliseconds(), 1), s.horizon())
	return s.putWork(system, it, had, &work{DueMillis: due, Attempts: attempts + 1})
}

// returned ends a Read: the item leaves the list, or comes back at once if
// something changed meanwhile. It returns the work as it was.
func (s *step) returned(system string, it item) (work, error) {
	k, ok, err := s.work(system, it)
	if err != nil || !ok || !k.Issued {
		return k, err
	}
	if err := s.flight(system, -s.cfg.cost(system, callRead)); err != nil {
		return k, err
	}
	had := k
	switch {
	case k.Void:
		return k, s.putWork(system, it, &had, &work{DueMillis: s.now})
	case k.Again:
		return k, s.putWork(system, it, &had, &work{DueMillis: s.now, Revision: k.Revision, Cause: k.Cause.next()})
	}
	return k, s.putWork(system, it, &had, nil)
}

// void makes a Read under way worthless: something newer was taken in.
func (s *step) void(system string, key connectors.Key) error {
	k, ok, err := s.work(system, keyItem(key))
	if err != nil || !ok || !k.Issued {
		return err
	}
	had := k
	k.Void = true
	return s.putWork(system, keyItem(key), &had, &k)
}

// schedule starts what is due in one system, as far as its limit allows.
func (s *step) schedule(system string) error {
	feed, err := inbox.GetFeed(s.tx, s.cfg.Systems[system].Binding.Pact())
	if err != nil || !feed.Ready() || s.pactOf(system) == nil || s.cfg.Systems[system].SchemaPending {
		return err
	}
	for range startedMax {
		st, err := systemOf(s.tx, system)
		if err != nil || st.InFlight >= s.cfg.capacity(system) {
			return err // an answer will come, and with it the next turn
		}
		it, due, ok, err := s.nextInTurn(system, &st)
		if err != nil {
			return err
		}
		later := s.putOff(due)
		if ok && later {
			s.emit(Wake{AtMillis: due})
		}
		if !ok || later {
			return s.turn(system)
		}
		if err := s.start(system, it); err != nil {
			return err
		}
	}
	s.emit(Wake{AtMillis: s.now})
	return nil
}

// horizon is the latest time to which anything is put off: see dueMax.
func (s *step) horizon() int64 { return s.now + dueMax.Milliseconds() }

// putOff reports whether the time of an item is yet to come.
func (s *step) putOff(dueMillis int64) bool { return dueMillis > s.now && dueMillis <= s.horizon() }

// next returns an item of tableDue or tableBacklog that is due, or else the one that
// will be first. What lies beyond the horizon stands last, and those before it may be
// waiting for it.
func (s *step) next(table byte, system string) (it item, due int64, ok bool, err error) {
	if it, due, ok, err = s.firstFrom(table, system, nil); err != nil || !ok || !s.putOff(due) {
		return it, due, ok, err
	}
	beyond := pack.Key(table, system, pack.Ordered(uint64(s.horizon()+1)))
	if stray, strayDue, found, err := s.firstFrom(table, system, beyond); err != nil || found {
		return stray, strayDue, found, err
	}
	return it, due, true, nil
}

func (s *step) firstFrom(table byte, system string, from []byte) (it item, due int64, ok bool, err error) {
	err = s.tx.Scan(pack.Key(table, system), from, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		if len(parts[1]) != 8 {
			return fmt.Errorf("work order: %w", pack.ErrCorrupt)
		}
		due, ok = int64(binary.BigEndian.Uint64([]byte(parts[1]))), true
		if it, err = itemOf(parts[2]); err != nil {
			return err
		}
		return store.ErrStop
	})
	return it, due, ok, err
}

func (s *step) start(system string, it item) error {
	k, _, err := s.work(system, it)
	if err != nil {
		return err
	}
	had := k
	if it.kind == itemRecord {
		if err := s.putWork(system, it, &had, nil); err != nil {
			return err
		}
		before := len(s.out)
		if err := s.bring(system, crdt.RecordID([]byte(it.name)), k.Attempts, nil); err != nil {
			return err
		}
		for i, effect := range s.out[before:] {
			if w, ok := effect.(Write); ok {
				w.Priority = k.priority(s.now)
				s.out[before+i] = w
			}
		}
		return nil
	}
	if busy, err := s.writing(system, connectors.Key(it.name)); err != nil {
		return err
	} else if busy { // a read beside a write may show either side of it
		k.DueMillis = s.now + s.cfg.backoffMin().Milliseconds()
		return s.putWork(system, it, &had, &k)
	}
	known, err := s.unchanged(system, connectors.Item{Key: connectors.Key(it.name), Revision: k.Revision})
	if err != nil {
		return err
	}
	if known {
		return s.putWork(system, it, &had, nil)
	}
	s.emit(Read{System: system, Key: connectors.Key(it.name), Priority: k.priority(s.now), Listed: k.Cause == causeListing})
	k.Issued, k.Again, k.Void, k.DueMillis, k.Revision = true, false, false, s.now, ""
	return errors.Join(s.flight(system, s.cfg.cost(system, callRead)), s.putWork(system, it, &had, &k))
}

// priority returns the priority of the call that starts k. A fresh item in the
// backlog, which is recognized by its head start, is a user's new record.
func (k *work) priority(nowMillis int64) connectors.Priority {
	switch {
	case k.Cause == causeSweep:
		return connectors.PrioritySweep
	case k.Behind && k.DueMillis > nowMillis-headStart.Milliseconds():
		return connectors.PriorityBackfill
	}
	return connectors.PriorityLive
}

// writing reports whether a write to a local record is under way.
func (s *step) writing(system string, key connectors.Key) (bool, error) {
	id, linked, err := s.linked(system, key)
	if err != nil || !linked {
		return false, err
	}
	in, err := s.intent(system, id)
	return in != nil && in.busy(), err
}

// reissue puts everything that was under way back on the list, and counts the list.
func (s *step) reissue(system string) error {
	all := 0
	issued, err := s.items(system, func(_ item, k work) bool { all++; return k.Issued })
	if err != nil {
		return err
	}
	for _, it := range issued {
		if err := s.putWork(system, it, &work{Issued: true}, &work{DueMillis: s.now}); err != nil {
			return err
		}
	}
	return s.changeSystem(system, func(st *systemState) { st.InFlight, st.Items = 0, all })
}

// items lists the work of a system that is wanted.
func (s *step) items(system string, wanted func(item, work) bool) ([]item, error) {
	var out []item
	err := s.tx.Scan(pack.Key(tableWork, system), nil, func(key, b []byte) error {
		k, err := decodeWork(b)
		if err != nil {
			return err
		}
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		it, err := itemOf(parts[1])
		if err == nil && wanted(it, k) {
			out = append(out, it)
		}
		return err
	})
	return out, err
}
