package state

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
)

// ErrDamaged means that stored state is malformed or does not match its Meta, for example because
// rows are missing, duplicated or stale.
var ErrDamaged = errors.New("hub state is damaged")

// ErrNewer means that stored state has a newer format. The node must stop and be upgraded.
var ErrNewer = crdt.ErrNewer

// Store holds the rows of a Machine, ordered by key. It need not make a Write atomic or durable,
// because only the rows at a [Machine.Save] can be loaded.
type Store interface {
	// Write sets the rows, or deletes those whose value is nil. Their keys are distinct. It does not
	// retain them.
	Write(rows []Row) error
	// View returns the rows as they are now. It may be called concurrently with Write.
	View() View
}

// View is an unchanging set of rows, for use by one goroutine. It may block writes until it is closed.
type View interface {
	// Get returns the value of a row, or nil if there is none. The value must not be modified.
	Get(key []byte) ([]byte, error)
	// Scan calls visit for each row whose key has the prefix and is not less than from, in ascending
	// order. It returns the first error. visit must not retain its arguments.
	Scan(prefix, from []byte, visit func(key, value []byte) error) error
	Close()
}

// Row is one row of a Store. Its value ends with the CRC32C of the key and of the rest of the value.
type Row struct {
	Key, Value []byte
}

// Kinds are the first byte of a key.
//
// Changes come first, so that the newest ones are next to the other rows that Apply writes. Badger then
// has no reason to rewrite the older ones when it compacts.
const (
	kindChange byte = iota + 1
	kindMeta
	kindMembership
	kindLedger
	kindPact
	kindAuthor
	kindFeedMap
	kindRecord
	kindOverflow   // a register for which its record's row has no room
	kindIncomplete // marks a record that lacks only required fields
)

// pactKey returns the prefix of a pact's keys of one kind.
func pactKey(kind byte, name crdt.Pact) []byte {
	const suffixBytes = 32 // enough for most keys
	return command.AppendBytes(append(make([]byte, 0, 2+len(name)+suffixBytes), kind), name)
}

// numberKey returns a key that sorts by n within its pact and kind.
func numberKey[N ~uint64](kind byte, name crdt.Pact, n N) []byte {
	return command.AppendFixed64(pactKey(kind, name), uint64(n))
}

// recordKey returns the key of a record's row of one kind, or the prefix of its overflow rows.
func recordKey(kind byte, k *crdt.Key) []byte {
	return append(command.AppendBytes(pactKey(kind, k.Pact), k.Type), k.Record[:]...)
}

// splitKey returns the pact of a key, and a reader for the rest of the key.
func splitKey(key []byte) (crdt.Pact, *command.Reader) {
	r := command.NewReader(key[1:])
	return crdt.Pact(r.String(crdt.NameBytesMax + 1)), r
}

// rowSum is an order-independent checksum of a set of rows, which detects missing, extra and stale
// ones. Each row adds 2^32 plus its own checksum. The sum of a row that does not exist is 0.
type rowSum uint64

const checksumBytes = 4

// sealRow appends the checksum to the value that starts at b[start], and returns the row's sum.
func sealRow(key, b []byte, start int) ([]byte, rowSum) {
	sum := command.Checksum(key, b[start:])
	return binary.BigEndian.AppendUint32(b, sum), 1<<32 + rowSum(sum)
}

// newRow returns the row with the given content.
func newRow(key, content []byte) Row {
	value, _ := sealRow(key, content, 0)
	return Row{key, value}
}

// openRow verifies a row, and returns its value without the checksum.
func openRow(key, value []byte) ([]byte, rowSum, error) {
	n := len(value) - checksumBytes
	if len(key) == 0 || n < 0 || binary.BigEndian.Uint32(value[n:]) != command.Checksum(key, value[:n]) {
		return nil, 0, fmt.Errorf("%w: a row of %d bytes does not match its checksum", ErrDamaged, len(value))
	}
	return value[:n:n], 1<<32 + rowSum(binary.BigEndian.Uint32(value[n:])), nil
}

// getRow reads and verifies a row. The sum is 0 if there is none.
func getRow(v View, key []byte) ([]byte, rowSum, error) {
	value, err := v.Get(key)
	if err != nil {
		return nil, 0, err
	}
	if value == nil {
		return nil, 0, nil
	}
	return openRow(key, value)
}

// errStop ends a scanRows without an error.
var errStop = errors.New("stop")

// scanRows is like View.Scan, but verifies each row.
func scanRows(v View, prefix, from []byte, visit func(key, content []byte, sum rowSum) error) error {
	err := v.Scan(prefix, from, func(key, value []byte) error {
		content, sum, err := openRow(key, value)
		if err != nil {
			return err
		}
		return visit(key, content, sum)
	})
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

func malformedRow(what string) error { return fmt.Errorf("%w: malformed %s row", ErrDamaged, what) }

// asDamage wraps an error about stored data, if there is one, in ErrDamaged.
func asDamage(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}
