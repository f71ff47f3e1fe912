package badgerdir

import (
	"os"
	"path/filepath"
)

// lock opens the file that Badger opens exclusively.
func lock(dir string) (release func() error, err error) {
	f, err := os.OpenFile(filepath.Join(dir, "LOCK"), os.O_RDWR|os.O_CREATE, 0o600)
	return f.Close, err
}
