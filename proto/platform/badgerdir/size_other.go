//go:build !unix

package badgerdir

import "io/fs"

func allocatedBytes(info fs.FileInfo) int64 { return info.Size() }
