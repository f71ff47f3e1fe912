package journal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// An index is written once the pages since the last one reach either limit.
	unindexedPagesMax   = 128
	unindexedRecordsMax = 8192
	// An index of at least denseRecordsMin records has a row for each first byte of their hashes, which
	// every reader with that byte must search. A smaller one has a row for each hash.
	denseRecordsMin = 1024

	hashBytes = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// storeIndex writes the index of the pages that have none, and updates state.
func storeIndex(tx store.Tx, pact crdt.Pact, state *agentv1.JournalState) error {
	var entries []uint64 // a hash, and the distance to the page in the low half
	var lastMillis int64
	for number := state.FirstUnindexed; number < state.Parts; number++ {
		p, ok, err := pageRow(pact, number).Get(tx)
		if err != nil {
			return err
		}
		if !ok {
			continue // pruned
		}
		lastMillis = max(lastMillis, p.atMillis)
		for id := range slices.Chunk(p.records, idBytes) {
			entries = append(entries, uint64(crc32.Checksum(id, castagnoli))<<32|(state.Parts-number))
		}
	}
	slices.Sort(entries)
	prefixBytes := hashBytes
	if len(entries) >= denseRecordsMin {
		prefixBytes = 1
	}
	part, shift := &agentv1.JournalPart{}, 64-8*prefixBytes
	for row := (&agentv1.JournalIndex{}); len(entries) > 0; row.Hashes, row.Distances = row.Hashes[:0], row.Distances[:0] {
		for first := entries[0]; len(entries) > 0 && entries[0]>>shift == first>>shift; entries = entries[1:] {
			row.Hashes, row.Distances = append(row.Hashes, uint32(entries[0]>>32)), append(row.Distances, uint64(uint32(entries[0])))
		}
		prefix := binary.BigEndian.AppendUint32(nil, row.Hashes[0])[:prefixBytes]
		size, err := table.JournalIndexes.At(string(pact), string(prefix), table.Number(state.Parts)).Write(tx, row)
		if err != nil {
			return err
		}
		part.Prefixes = append(part.Prefixes, prefix)
		part.Bytes += int64(size + keyBytes(pact))
	}
	state.FirstUnindexed, state.UnindexedRecords = state.Parts+1, 0
	return addPart(tx, pact, state, lastMillis, part) // with that time, it is pruned after its pages
}

// findPages returns the numbers of the pages that may have lines of a record, in order. Some may have
// been pruned.
func findPages(tx store.Tx, pact crdt.Pact, record crdt.RecordID) (numbers []uint64, err error) {
	hash := crc32.Checksum(record[:], castagnoli)
	full := string(binary.BigEndian.AppendUint32(nil, hash))
	for _, prefix := range []string{full[:1], full} {
		err := table.JournalIndexes.Range(string(pact), prefix).Scan(tx, func(key table.Key, row *agentv1.JournalIndex) error {
			if len(row.Hashes) != len(row.Distances) {
				return fmt.Errorf("%w: invalid journal index", table.ErrCorrupt)
			}
			for i, other := range row.Hashes {
				if other == hash {
					numbers = append(numbers, key.Number(2)-row.Distances[i])
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	state, err := states.At(string(pact)).Load(tx)
	if err != nil {
		return nil, err
	}
	first := pageRow(pact, state.FirstUnindexed).Key()
	err = pages.Range(string(pact)).From(first).Scan(tx, func(key table.Key, p *page) error {
		if p.find(record) >= 0 {
			numbers = append(numbers, key.Number(1))
		}
		return nil
	})
	return lists.SortedSet(numbers), err
}
