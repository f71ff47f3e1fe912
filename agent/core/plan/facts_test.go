package plan

import (
	"reflect"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A function or an interface in a planner could hide a transaction. Package bench/repo/tidy checks the imports.
func TestPlannerHasOnlyValues(t *testing.T) {
	seen := map[reflect.Type]bool{ // these are immutable, or are made by the rules
		reflect.TypeFor[model.Config](): true, reflect.TypeFor[model.System](): true, reflect.TypeFor[keyring.Keyring](): true,
		reflect.TypeFor[keyring.LinkCipher](): true, reflect.TypeFor[derivedIDs](): true, reflect.TypeFor[Action](): true, reflect.TypeFor[error](): true,
		reflect.TypeFor[value.Value](): true, reflect.TypeFor[crdt.Op](): true,
		reflect.TypeFor[connectors.EntryInput](): true, // only a driver sets its Content
	}
	var check func(path string, typ reflect.Type)
	check = func(path string, typ reflect.Type) {
		if seen[typ] || typ.Name() == "MessageState" { // of a generated message
			return
		}
		seen[typ] = true
		switch typ.Kind() { //nolint:exhaustive // the others refer to nothing
		case reflect.Func, reflect.Interface, reflect.Chan, reflect.UnsafePointer:
			t.Errorf("%s is a %s", path, typ)
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			check(path, typ.Elem())
		case reflect.Struct:
			for field := range typ.Fields() {
				check(path+"."+field.Name, field.Type)
			}
		}
	}
	for _, facts := range []any{FieldPlanner{}, EntryFacts{}, LocalFacts{}, SharedFacts{}, CallFacts{}, LocalDeletion{}, RemoteDeletion{}} {
		check(reflect.TypeOf(facts).Name(), reflect.TypeOf(facts))
	}
}
