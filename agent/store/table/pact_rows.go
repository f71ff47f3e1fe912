package table

import (
	"github.com/entente-sync/entente/agent/store"
)

// PactPrefixes returns the key prefix of a pact's rows in each table whose keys begin with a pact.
func PactPrefixes(name string) []Key {
	return append(prefixes(pact, name), Waits.At(PactOwner(name)).Key())
}

// SystemPrefixes is like [PactPrefixes] for the tables whose keys begin with a system.
func SystemPrefixes(name string) (keys []Key) {
	for _, owner := range []string{name, TransferQueue(name)} {
		keys = append(append(keys, prefixes(system, owner)...), Waits.At(owner).Key())
	}
	return keys
}

func prefixes(first keyPart, name string) (keys []Key) {
	for _, t := range registry {
		if len(t.key) > 0 && t.key[0] == first {
			keys = append(keys, Join(t.prefix, name))
		}
	}
	return keys
}

// Filter selects some of the rows of one table.
type Filter struct {
	Prefix Key
	Match  func(store.Tx, Key) (bool, error)
}

// PactFilters selects the rows of a pact in the tables whose keys begin with neither a pact nor a system.
func PactFilters(name string) []Filter {
	return []Filter{
		{JournalTimes.At().Key(), func(_ store.Tx, key Key) (bool, error) { return key.Text(1) == name, nil }},
		{Undos.At().Key(), func(tx store.Tx, key Key) (bool, error) {
			undo, err := Undos.At(key.Text(0)).Load(tx)
			return undo.GetPact() == name, err
		}},
	}
}

// PactOwner returns the owner of a pact's rows in Waits. It differs from the name of any system.
func PactOwner(name string) string { return "\x00" + name }

// TransferQueue returns the name under which a system's transfers of files are queued, as if they were another system's work.
func TransferQueue(system string) string { return system + TransferSuffix }

// TransferSuffix ends the name of a [TransferQueue].
const TransferSuffix = "\x00files"
