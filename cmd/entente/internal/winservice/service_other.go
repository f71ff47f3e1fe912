//go:build !windows

package winservice

import (
	"context"
	"io"
)

// Install registers a service.
func Install(string, Installation) error { return ErrUnsupported }

// Uninstall stops and removes a service.
func Uninstall(string) error { return ErrUnsupported }

// Start asks the service manager to start a service.
func Start(string) error { return ErrUnsupported }

// Stop stops a service.
func Stop(string) error { return ErrUnsupported }

// IsRunning reports whether a service is running or starting.
func IsRunning(string) (bool, error) { return false, ErrUnsupported }

// Run runs this process as a service.
func Run(context.Context, string, func(context.Context, io.Writer)) error { return ErrUnsupported }
