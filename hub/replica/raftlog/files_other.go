//go:build !windows && !linux

package raftlog

import (
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// prepareFiles returns the file system for the log in dir.
func prepareFiles(string) types.VFS { return fs.New() }
