package shadow

import (
	"cmp"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// NumberBytesMax limits the length of a number that is indexed.
const NumberBytesMax = 512

// NormalizeNumber returns the form in which numbers are compared. It makes "#17" equal to "17", and
// "ops-12" equal to "OPS-12".
func NormalizeNumber(number string) string {
	return strings.ToLower(strings.TrimPrefix(strings.TrimSpace(number), "#"))
}

// indexNumber indexes r by its number, unless its link already finds it by that text.
func indexNumber(tx store.Tx, system string, r *Record) error {
	number := NormalizeNumber(cmp.Or(r.Number, string(r.Key)))
	if number == string(r.Key) || len(number) > NumberBytesMax {
		return nil
	}
	_, err := table.LocalNumbers.At(system, number, table.ID(r.ID)).Add(tx, nil)
	return err
}

// ByNumber returns the records that have or once had a number in a system, ordered by ID. It leaves
// out a record whose key is the normalized number, which [ByKey] finds. Index entries are never
// removed, so callers must check the record's current number.
func ByNumber(tx store.Tx, system, number string) ([]crdt.RecordID, error) {
	if number = NormalizeNumber(number); len(number) > NumberBytesMax {
		return nil, nil
	}
	return table.LocalNumbers.Range(system, number).IDs(tx)
}
