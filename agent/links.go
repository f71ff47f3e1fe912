package agent

import (
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// A link names another record by its id, which nobody knows by heart. People are shown
// the local keys of that record, "tracker:12", and the id where it is not here.

// nameLink replaces text, the value of a register, if that is a link.
func (a *Agent) nameLink(tx store.Tx, name crdt.Pact, register crdt.Field, text *string) error {
	field, ok := a.pact(name).Field(a.pact(name).FieldOf(crdt.Key{Field: register}))
	if !ok || !field.Type.IsRef() || text == nil {
		return nil
	}
	id, err := crdt.ParseRecordID(*text)
	if err != nil {
		return nil // an empty link
	}
	var keys []string
	for _, s := range a.config.Systems {
		if s.Binding.Pact() != name {
			continue
		}
		sh, here, err := shadow.Get(tx, s.Name, id)
		if err != nil {
			return err
		}
		if here {
			keys = append(keys, s.Name+":"+string(sh.Key))
		}
	}
	if len(keys) > 0 {
		*text = strings.Join(keys, " ")
	}
	return nil
}

// nameLinks is nameLink for what each calls it with.
func (a *Agent) nameLinks(name crdt.Pact, each func(one func(register string, text *string))) error {
	return a.store.View(func(tx store.Tx) (err error) {
		each(func(register string, text *string) {
			if err == nil {
				err = a.nameLink(tx, name, crdt.Field(register), text)
			}
		})
		return err
	})
}
