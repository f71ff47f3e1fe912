// Package winservice installs, controls and runs an agent as a Windows service. On other systems,
// every function returns [ErrUnsupported].
package winservice

import "errors"

// Errors of this package.
var (
	ErrUnsupported  = errors.New("services exist only on Windows")
	ErrNotInstalled = errors.New("the service is not installed")
)

// Installation describes a new service. All paths are absolute.
type Installation struct {
	// Args are the arguments with which the service manager starts this program.
	Args []string
	// ConfigDir is the directory of the agent's file. The service may change it.
	ConfigDir string
	// PrivateDirs are created and made private, and the service may change them.
	PrivateDirs []string
}
