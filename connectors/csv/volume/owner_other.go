//go:build !unix

package volume

import (
	"io/fs"
	"os"
)

// copyOwner does nothing: a new file inherits the permissions of its directory.
func copyOwner(*os.File, fs.FileInfo) {}
