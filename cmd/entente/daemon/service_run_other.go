//go:build !windows

package daemon

import (
	"context"
	"io"
)

// RunService runs this process as a Windows service. Other service managers start an ordinary process.
func RunService(context.Context, string, func(context.Context, io.Writer)) error {
	return ErrNoServiceManager
}
