// Package inbox stores the state that an agent has received from the hub: the position in each
// pact's feed and the newest version of every register. Its functions operate on a [store.Tx] and
// make no sync decisions.
package inbox

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// Key prefixes of this package's tables.
const (
	tableFeed     = 'F' // pact -> Feed
	tableRegister = 'f' // pact, type, record, field -> register
	tableChild    = 'k' // pact, parent, child -> nothing
	tableConflict = 'x' // pact, type, record, field -> nothing: open conflict records
)

const version = 1

// feedVersion 2 knows how far older epochs were read, 3 where this life began.
const feedVersion = 3

// Feed is the agent's position in one pact's feed. The zero Feed has never connected to a hub.
type Feed struct {
	Epoch crdt.Epoch
	// Offset is the last offset received. Head is the last known end of the feed.
	Offset, Head crdt.Offset
	Lineage      crdt.Lineage
	// CaughtUp reports whether the feed has been read to its head since the first connection, the
	// last epoch change, or the last detected restore of this store. No local edits are captured
	// until then.
	CaughtUp bool
	// HandledIncarnation is the newest incarnation of this agent that the hub knew and this store
	// did not, and for which recovery has already run.
	HandledIncarnation uint64
	// RestoreHead is the feed's head when this store was found to be restored from a backup, or 0
	// if it never was. Records from offsets up to it, or from older epochs, may already exist in a
	// system.
	RestoreHead crdt.Offset
	// CompleteThrough is the newest head in this epoch to which the feed was read. The inbox is
	// complete only up to there: beyond it, the replacement of a version that the feed skipped may
	// not have arrived yet.
	CompleteThrough crdt.Offset
	// PastEpochs holds the final CompleteThrough of older epochs.
	PastEpochs []crdt.Position
	Reseed     Reseed
	// RestartMillis is when the agent last started, or 0 during the first run with this store.
	RestartMillis int64
	// FirstHead is the head at the first handshake since the agent started, or 0 if that was in
	// another epoch. No earlier run has read beyond it.
	FirstHead crdt.Offset
}

// PastEpochsMax limits the length of Feed.PastEpochs.
const PastEpochsMax = 64

// Reseed is the progress of uploading the agent's registers to a hub with a new epoch. The new
// epoch's feed is not read while the reseed is active.
type Reseed struct {
	Active      bool
	Next        []byte       // store key at which to resume; empty at the start
	Head        crdt.Offset  // head of the feed at the handshake
	PrevLineage crdt.Lineage // lineage reported by the previous epoch's hub
	// Accepted and Refused count the hub's results for the uploaded registers. They are kept after
	// the reseed ends.
	Accepted, Refused uint64
}

// HeadUnknown is the value of Feed.Head from the agent's start until its first handshake.
const HeadUnknown = crdt.Offset(1) << 62

// HeadKnown reports whether a hub has reported the feed's head since the agent started.
func (f Feed) HeadKnown() bool { return f.Head != HeadUnknown }

// Ready reports whether the pact's records may be read and written. See Feed.CaughtUp.
func (f Feed) Ready() bool { return f.CaughtUp && f.HeadKnown() }

// Cursor returns the position from which to subscribe.
func (f Feed) Cursor() crdt.Position { return crdt.Position{Epoch: f.Epoch, Offset: f.Offset} }

// GetFeed returns the position in a pact's feed, or the zero Feed if none is stored.
func GetFeed(tx store.Tx, pact crdt.Pact) (Feed, error) {
	b, ok, err := tx.Get(pack.Key(tableFeed, string(pact)))
	if err != nil || !ok {
		return Feed{}, err
	}
	return decodeFeed(b)
}

// PutFeed stores the position in a pact's feed.
func PutFeed(tx store.Tx, pact crdt.Pact, f Feed) error {
	return tx.Set(pack.Key(tableFeed, string(pact)), encodeFeed(f))
}

func encodeFeed(f Feed) []byte {
	w := pack.NewWriter(feedVersion)
	w.Uint(uint64(f.Epoch))
	w.Uint(uint64(f.Offset))
	w.Uint(uint64(f.Head))
	w.Bool(f.CaughtUp)
	w.Uint(f.HandledIncarnation)
	w.Uint(uint64(f.RestoreHead))
	writeLineage(w, f.Lineage)
	w.Uint(uint64(f.CompleteThrough))
	w.Uint(uint64(len(f.PastEpochs)))
	for _, at := range f.PastEpochs {
		w.Position(at)
	}
	w.Bool(f.Reseed.Active)
	w.String(string(f.Reseed.Next))
	w.Uint(uint64(f.Reseed.Head))
	writeLineage(w, f.Reseed.PrevLineage)
	w.Uint(f.Reseed.Accepted)
	w.Uint(f.Reseed.Refused)
	w.Int(f.RestartMillis)
	w.Uint(uint64(f.FirstHead))
	return w.Bytes()
}

func decodeFeed(b []byte) (Feed, error) {
	r := pack.NewReader(b, feedVersion)
	f := Feed{
		Epoch:              crdt.Epoch(r.Uint()),
		Offset:             crdt.Offset(r.Uint()),
		Head:               crdt.Offset(r.Uint()),
		CaughtUp:           r.Bool(),
		HandledIncarnation: r.Uint(),
		RestoreHead:        crdt.Offset(r.Uint()),
	}
	if len(b) > 0 && b[0] == 1 { // which brought back own ops only
		f.Reseed.Active = r.Bool()
		_ = r.String()
		for range r.Count() {
			_, _ = r.Uint(), r.Uint()
		}
		for range r.Count() {
			f.Lineage = append(f.Lineage, crdt.Fork{
				Child: crdt.Epoch(r.Uint()), Parent: crdt.Epoch(r.Uint()), At: crdt.Offset(r.Uint()),
			})
		}
		return f, r.Close("feed position")
	}
	f.Lineage = readLineage(r)
	f.CompleteThrough = crdt.Offset(r.Uint())
	for range r.Count() {
		f.PastEpochs = append(f.PastEpochs, r.Position())
	}
	f.Reseed = Reseed{Active: r.Bool(), Next: []byte(r.String()), Head: crdt.Offset(r.Uint()), PrevLineage: readLineage(r), Accepted: r.Uint(), Refused: r.Uint()}
	if len(b) > 0 && b[0] > 2 {
		f.RestartMillis, f.FirstHead = r.Int(), crdt.Offset(r.Uint())
	}
	return f, r.Close("feed position")
}

func writeLineage(w *pack.Writer, l crdt.Lineage) {
	w.Uint(uint64(len(l)))
	for _, fork := range l {
		w.Uint(uint64(fork.Child))
		w.Uint(uint64(fork.Parent))
		w.Uint(uint64(fork.At))
		w.Uint(uint64(fork.From))
	}
}

func readLineage(r *pack.Reader) (l crdt.Lineage) {
	for range r.Count() {
		l = append(l, crdt.Fork{
			Child: crdt.Epoch(r.Uint()), Parent: crdt.Epoch(r.Uint()),
			At: crdt.Offset(r.Uint()), From: crdt.Offset(r.Uint()),
		})
	}
	return l
}

// Register returns the newest version of a register, or the zero Register if there is none.
func Register(tx store.Tx, key crdt.Key) (crdt.Register, error) {
	b, ok, err := tx.Get(registerKey(key))
	if err != nil || !ok {
		return crdt.Register{}, err
	}
	return decodeRegister(b)
}

// Put joins r with the stored register and reports whether the version changed.
func Put(tx store.Tx, r *crdt.Register) (changed bool, err error) {
	old, err := Register(tx, r.Op.Key)
	if err != nil {
		return false, err
	}
	joined := crdt.Join(&old, r)
	if !old.IsZero() && joined.Compare(&old) == 0 && joined.Origin == old.Origin {
		return false, nil
	}
	changed = old.IsZero() || joined.Compare(&old) != 0
	if changed && joined.Op.Key.Field.IsConflict() && joined.Op.Key.Record != crdt.LeaseRecord() {
		if err := indexConflict(tx, joined); err != nil {
			return false, err
		}
	}
	err = tx.Set(registerKey(r.Op.Key), encodeRegister(joined))
	if of, _ := r.Op.Key.Field.ConflictOf(); err == nil && changed && (of == crdt.FieldLifecycle || r.Op.Key.Field == crdt.FieldLifecycle) {
		err = closeDuplicateCreates(tx, r.Op.Key.Sibling(crdt.FieldLifecycle))
	}
	return changed, err
}

// indexConflict updates the index of open conflict records. A record that cannot be decoded counts
// as open.
func indexConflict(tx store.Tx, r *crdt.Register) error {
	key := keyOf(tableConflict, r.Op.Key)
	if l, err := crdt.DecodeConflict(&r.Op); err == nil && l.State == crdt.ConflictResolved {
		return tx.Delete(key)
	}
	return tx.Set(key, pack.NewWriter(version).Bytes())
}

// CountConflicts returns the number of open conflict records of a pact. It reads one row for each.
func CountConflicts(tx store.Tx, pact crdt.Pact) (n int, err error) {
	err = tx.Scan(pack.Key(tableConflict, string(pact)), nil, func(_, _ []byte) error {
		n++
		return nil
	})
	return n, err
}

// OfRecord returns the registers of key's record, ordered by field.
func OfRecord(tx store.Tx, key crdt.Key) ([]crdt.Register, error) {
	var out []crdt.Register
	prefix := pack.Key(tableRegister, string(key.Pact), string(key.Type), string(key.Record[:]))
	err := tx.Scan(prefix, nil, func(_, b []byte) error {
		r, err := decodeRegister(b)
		out = append(out, r)
		return err
	})
	return out, err
}

// PartsOf returns the registers of key's record that are set elements or counter parts, in
// unspecified order.
func PartsOf(tx store.Tx, key crdt.Key) ([]crdt.Register, error) {
	var out []crdt.Register
	prefix := pack.Key(tableRegister, string(key.Pact), string(key.Type), string(key.Record[:]))
	err := tx.Scan(prefix, nil, func(k, b []byte) error {
		name, err := pack.Parts(k[len(prefix)-1:], 1)
		if err != nil || !crdt.Field(name[0]).IsPart() {
			return err
		}
		r, err := decodeRegister(b)
		out = append(out, r)
		return err
	})
	return out, err
}

// Scan calls fn for each register of a pact, starting at the store key from (nil for the first),
// until fn returns store.ErrStop. The key passed to fn can be used to resume.
func Scan(tx store.Tx, pact crdt.Pact, from []byte, fn func(key []byte, r crdt.Register) error) error {
	return tx.Scan(pack.Key(tableRegister, string(pact)), from, func(key, b []byte) error {
		r, err := decodeRegister(b)
		if err != nil {
			return err
		}
		return fn(key, r)
	})
}

// Count returns the number of registers that Scan would visit. It reads all of them.
func Count(tx store.Tx, pact crdt.Pact, from []byte) (n uint64, err error) {
	err = tx.Scan(pack.Key(tableRegister, string(pact)), from, func(_, _ []byte) error {
		n++
		return nil
	})
	return n, err
}

func registerKey(key crdt.Key) []byte { return keyOf(tableRegister, key) }

func keyOf(table byte, key crdt.Key) []byte {
	return pack.Key(table, string(key.Pact), string(key.Type), string(key.Record[:]), string(key.Field))
}

func encodeRegister(r *crdt.Register) []byte {
	w := pack.NewWriter(version)
	w.Position(r.Origin)
	w.Op(&r.Op)
	return w.Bytes()
}

func decodeRegister(b []byte) (crdt.Register, error) {
	r := pack.NewReader(b, version)
	origin := r.Position()
	op := r.Op()
	if err := r.Close("register"); err != nil {
		return crdt.Register{}, err
	}
	return crdt.NewRegister(op, origin), nil
}

// AddChild records that child belongs to parent.
func AddChild(tx store.Tx, pact crdt.Pact, parent, child crdt.RecordID) error {
	w := pack.NewWriter(version)
	return tx.Set(pack.Key(tableChild, string(pact), string(parent[:]), string(child[:])), w.Bytes())
}

// Children returns the known children of parent, ordered by ID.
func Children(tx store.Tx, pact crdt.Pact, parent crdt.RecordID) ([]crdt.RecordID, error) {
	var out []crdt.RecordID
	err := tx.Scan(pack.Key(tableChild, string(pact), string(parent[:])), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil || len(parts[2]) != len(crdt.RecordID{}) {
			return err
		}
		out = append(out, crdt.RecordID([]byte(parts[2])))
		return nil
	})
	return out, err
}
