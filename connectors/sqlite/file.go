package sqlite

import (
	"context"
	"database/sql/driver"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	modernc "modernc.org/sqlite"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// file is a driver.Connector that follows no symbolic link out of the database's directory, to which
// other accounts may write.
type file struct{ address *url.URL }

func (file) Driver() driver.Driver { return &modernc.Driver{} }

func (f file) Connect(context.Context) (driver.Conn, error) {
	path := f.address.Path
	if rest := strings.TrimPrefix(path, "/"); filepath.VolumeName(rest) != "" { // /C:/data
		path = rest
	}
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 && !staysInDirectory(path) {
		return nil, sqlkit.Misconfigured("the file is a symbolic link that is broken, is absolute or leads out of its directory; name the database file itself in url")
	}
	return f.Driver().Open(f.address.String())
}

// staysInDirectory does not open the file, because closing it would release SQLite's POSIX locks.
func staysInDirectory(link string) bool {
	root, err := os.OpenRoot(filepath.Dir(link))
	if err != nil {
		return false
	}
	defer root.Close()
	_, err = root.Stat(filepath.Base(link))
	return err == nil
}
