package daemon

import "errors"

// UpServiceName is the name of the service that runs "entente up".
const UpServiceName = "entente"

// Errors of this package.
var (
	ErrNoServiceManager = errors.New("services need Windows, or Linux with systemd")
	ErrNotInstalled     = errors.New("the service is not installed")

	errInstalled = errors.New("it is installed already; uninstall it first, or give this one another name")
)

// Installation describes a new service. All paths are absolute.
type Installation struct {
	// Args are the arguments with which the service manager starts this program.
	Args []string
	// ConfigDir is the directory of the agent's file. The service may change it.
	ConfigDir string
	// PrivateDirs start with the data directory. On Windows, they are created and made private, and the service may
	// change them.
	PrivateDirs []string
}
