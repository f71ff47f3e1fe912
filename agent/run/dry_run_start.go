package run

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// StartResult is what the start of a sync would do with the existing records.
type StartResult struct {
	// Created counts the new records of each system.
	Created map[string]int
	// Matched counts the shared records that several systems have already, and Differing those of them with a field that waits for a choice.
	Matched, Differing int
	// LeftOut counts the existing records that would not sync.
	LeftOut    int
	Overwrites []Overwrite
}

// Overwrite is a value of an existing record that would be replaced. To fill an empty field is no overwrite.
type Overwrite struct {
	System string
	Record *connectors.Record
	// Field is a local field.
	Field    string
	Old, New value.Value
}

// Start syncs the records in d.Existing. It can be called once.
func (d *DryRun) Start() (result StartResult, err error) {
	d.Config.SetDefaults()
	result.Created = map[string]int{}
	err = d.run(func(tx store.Tx, cfg *model.Config) error {
		for at := range d.written {
			result.Created[at[0]]++ // addExisting subtracts the updates
		}
		holders := map[crdt.RecordID]int{}
		for _, system := range cfg.SystemNames() {
			if err := d.addExisting(tx, &result, system, holders); err != nil {
				return err
			}
		}
		differing := map[crdt.RecordID]bool{}
		err := waits.EachHold(tx, "", nil, func(h model.Hold) error {
			if h.Field != "" && !h.Quiet && holders[h.Record] > 1 {
				differing[h.Record] = true
			}
			return nil
		})
		result.Differing = len(differing)
		return err
	})
	return result, err
}

// addExisting adds the existing records of a system to result. holders counts the existing records of each shared record.
func (d *DryRun) addExisting(tx store.Tx, result *StartResult, system string, holders map[crdt.RecordID]int) error {
	for i := range d.Existing[system] {
		old := &d.Existing[system][i]
		switch id, linked, err := shadow.ByKey(tx, system, old.Key); {
		case err != nil:
			return err
		case !linked:
			result.LeftOut++
		default:
			if holders[id]++; holders[id] == 2 {
				result.Matched++
			}
		}
		now, isWritten := d.written[[2]string{system, string(old.Key)}]
		if !isWritten {
			continue
		}
		result.Created[system]--
		for _, name := range lists.SortedKeys(old.Fields) {
			if slices.Contains(old.Guessed, name) && wholeOf(old, old.Guessed) == wholeOf(&now, old.Guessed) {
				continue // the system has only the whole, which stays
			}
			if v := old.Fields[name]; !model.TrimTextValue(v).IsNull() && !v.Equal(now.Fields[name]) {
				result.Overwrites = append(result.Overwrites, Overwrite{system, old, name, v, now.Fields[name]})
			}
		}
	}
	return nil
}

// wholeOf returns the text that the given fields of a record are the parts of, such as a person's name.
func wholeOf(r *connectors.Record, parts []string) string {
	return strings.TrimSpace(strings.Join(lists.Map(parts, func(name string) string { return r.Fields[name].AsText() }), " "))
}
