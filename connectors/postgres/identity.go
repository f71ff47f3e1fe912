package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// identity records what the keys of a table mean. The agent links records by key, so
// it is compared with the table whenever the layout is loaded, and kept in Env.State.
type identity struct {
	OID uint32 `json:"oid"`
	// Key and KeyNumbers are the names and attribute numbers of the key columns.
	Key        []string `json:"key"`
	KeyNumbers []int    `json:"key_numbers"`
	// File is the table's relfilenode, or partitionedFile if the table is partitioned. TRUNCATE
	// changes it, in polling mode too, and before any new row can be read.
	File string `json:"file"`
	// KeySpace is the Record.KeySpace of the rows in File.
	KeySpace string `json:"key_space"`
	// Horizon is a 64-bit transaction id: the oldest one that was running when File was read. Every
	// older transaction had ended by then.
	Horizon uint64 `json:"horizon"`
}

// partitionedFile is the relfilenode of a partitioned table, which has no file of its own.
const partitionedFile = "0"

// savedIdentity is the identity that was stored last.
type savedIdentity struct {
	identity
	at time.Time
}

// horizonSaveInterval limits how often a new Horizon alone causes a write to disk.
const horizonSaveInterval = time.Minute

// errStaleLayout means that a query found a newer file or more columns than its layout has.
var errStaleLayout = sqlkit.Problem(connectors.ClassUnavailable, "", "the table was truncated or altered during the call")

// sameKey reports whether two identities have the same key columns. Within one table
// a column may be renamed.
func (id identity) sameKey(other identity) bool {
	if id.OID == other.OID {
		return slices.Equal(id.KeyNumbers, other.KeyNumbers)
	}
	return slices.Equal(id.Key, other.Key)
}

// previousIdentity returns the identity of the last layout, or else the stored one.
// It returns the zero identity for a table that was never synced.
func (t *table) previousIdentity() (id identity, err error) {
	stored, err := t.LoadKey(&id)
	if l := t.Layouts.Peek(); l != nil && stored {
		return l.identity, nil
	}
	return id, err
}

// continueIdentity fails if l has other key columns than the table had, and keeps the
// key space if the rows only moved to a new file.
func (t *table) continueIdentity(ctx context.Context, s session, l *layout) error {
	old, err := t.previousIdentity()
	if err != nil {
		return err
	}
	current := &l.identity
	switch {
	case old.Key == nil:
		return nil
	case !old.sameKey(*current):
		return sqlkit.ErrKeyChanged(old.Key, current.Key)
	case old.OID != current.OID:
		return nil
	case old.File == current.File:
		current.KeySpace = old.KeySpace
		return nil
	case old.Horizon > current.Horizon || current.Horizon-old.Horizon > maxHorizonAge:
		return nil
	}
	// The table has a new file, after TRUNCATE, VACUUM FULL or CLUSTER. The last two keep each
	// row's xmin, so a row from before the old horizon proves that there was no TRUNCATE.
	rows, err := s.query(ctx, fmt.Sprintf("SELECT FROM (SELECT xmin FROM %s LIMIT 10000) r WHERE age(r.xmin) > age($1::xid8::xid) LIMIT 1", l.from),
		strconv.FormatUint(old.Horizon, 10))
	if len(rows) > 0 {
		current.KeySpace = old.KeySpace
	}
	return err
}

// SaveKey stores the table's identity. Changes and Write call it before they
// return a key. Calls that change nothing, such as Check, do not.
func (t *table) SaveKey(ctx context.Context) error {
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return err
	}
	return t.storeIdentity(l)
}

func (t *table) storeIdentity(l *layout) error {
	id, now := l.identity, t.Env.Now()
	if old := t.saved.Load(); old != nil && old.OID == id.OID && old.File == id.File && slices.Equal(old.Key, id.Key) &&
		(old.Horizon == id.Horizon || now.Sub(old.at) < horizonSaveInterval) {
		return nil
	}
	if err := t.StoreKey(id); err != nil {
		return err
	}
	t.saved.Store(&savedIdentity{id, now})
	return nil
}

// keySpace returns the Record.KeySpace of a row in the given file. Each partition is
// a key space of its own.
func (t *table) keySpace(l *layout, file string) (string, error) {
	switch {
	case !l.partitioned() && l.identity.File != file:
		return "", errStaleLayout
	case t.scope.StableKeys:
		return "", nil
	case l.partitioned():
		return file, nil
	}
	return l.identity.KeySpace, nil
}
