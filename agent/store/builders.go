package store

import (
	"reflect"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/ristretto/v2/z"
)

// releaseBuilder frees the memory of one table builder that Badger has finished with. Badger keeps eight
// for reuse, and each grows to more than a memtable, so they would hold over 200 MB while updates
// continue. db must be open.
func releaseBuilder(db *badger.DB) {
	builderPool(db).Get(0, "").Release()
}

// builderPool returns db's pool, for which Badger has neither an option nor a method. It returns nil,
// which is a valid pool, if a new version of Badger has no such field.
func builderPool(db *badger.DB) *z.AllocatorPool {
	field := reflect.ValueOf(db).Elem().FieldByName("allocPool")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*z.AllocatorPool]() {
		return nil
	}
	return (*z.AllocatorPool)(field.UnsafePointer())
}
