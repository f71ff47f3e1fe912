//go:build !windows && !linux

package daemon

// InstallService registers a service.
func InstallService(string, Installation) error { return ErrNoServiceManager }

// UninstallService stops and removes a service.
func UninstallService(string) error { return ErrNoServiceManager }

// StartService asks the service manager to start a service.
func StartService(string) error { return ErrNoServiceManager }

// StopService stops a service.
func StopService(string) error { return ErrNoServiceManager }

// IsServiceRunning reports whether a service is running or starting.
func IsServiceRunning(string) (bool, error) { return false, ErrNoServiceManager }

// ServiceLogCommand returns the command that prints the end of a service's log.
func ServiceLogCommand(string) string { return "" }

// ServiceCommand returns the program and the arguments of an installed service, or nil if they cannot be read.
func ServiceCommand(string) []string { return nil }
