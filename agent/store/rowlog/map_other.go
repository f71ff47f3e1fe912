//go:build !unix

package rowlog

import "os"

// mapFile maps nothing, because on Windows a mapping cannot extend beyond the end of its file.
func mapFile(*os.File, int64) []byte { return nil }

func unmapFile([]byte) error { return nil }

func willNeed([]byte) {}
