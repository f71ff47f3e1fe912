package daemon

import (
	"context"
	"crypto/sha1" //nolint:gosec // Windows derives a service's SID with it
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf16"

	"github.com/kardianos/service"
	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/mgr"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// InstallService registers a service that starts with Windows, and 10 seconds after a failure. It runs under
// the virtual account NT SERVICE\name, which needs no password and has an ordinary user's rights.
func InstallService(name string, in Installation) error {
	s, err := service.New(nil, &service.Config{
		Name: name, DisplayName: "Entente agent (" + name + ")", Description: "Syncs this site's systems with an Entente hub.",
		UserName: `NT SERVICE\` + name, Arguments: in.Args,
		Option: service.KeyValue{service.OnFailure: service.OnFailureRestart, service.OnFailureDelayDuration: "10s"},
	})
	if err != nil {
		return err
	}
	if _, err := s.Status(); err == nil {
		return errInstalled
	}
	if err := s.Install(); err != nil {
		return err
	}
	if err := errors.Join(restartAfterErrors(name), grantAccess(name, in)); err != nil {
		return errors.Join(err, s.Uninstall())
	}
	return nil
}

// restartAfterErrors makes the manager restart a service that reports an error, and not only one that
// crashes.
func restartAfterErrors(name string) error {
	m, err := mgr.Connect()
	if err != nil {
		return err
	}
	defer m.Disconnect() //nolint:errcheck // it only closes a handle
	s, err := m.OpenService(name)
	if err != nil {
		return err
	}
	defer s.Close()
	err = s.SetRecoveryActionsOnNonCrashFailures(true)
	if errors.Is(err, windows.ERROR_INVALID_LEVEL) {
		return nil // Wine, which restarts no service
	}
	return err
}

func grantAccess(name string, in Installation) error {
	sid, err := serviceSID(name)
	if err != nil {
		return err
	}
	for _, dir := range in.PrivateDirs {
		if err := atomicfile.MakePrivateDir(dir); err != nil {
			return err
		}
	}
	const modify = windows.FILE_GENERIC_READ | windows.FILE_GENERIC_EXECUTE | windows.FILE_GENERIC_WRITE | windows.DELETE
	for _, dir := range append([]string{in.ConfigDir}, in.PrivateDirs...) {
		if err := grant(dir, sid, modify); err != nil {
			return fmt.Errorf("let the service change %s: %w", dir, err)
		}
	}
	return nil
}

// serviceSID returns the SID of a service's account, as sc.exe showsid does; see [MS-DTYP] 2.4.2.4.
func serviceSID(name string) (*windows.SID, error) {
	encoded, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(strings.ToUpper(name))))
	if err != nil {
		return nil, err
	}
	sum, text := sha1.Sum(encoded), "S-1-5-80" //nolint:gosec // see the import
	for i := 0; i < len(sum); i += 4 {
		text += fmt.Sprintf("-%d", binary.LittleEndian.Uint32(sum[i:]))
	}
	return windows.StringToSid(text)
}

// grant adds an entry to the access list of dir, which its content inherits.
func grant(dir string, sid *windows.SID, rights windows.ACCESS_MASK) error {
	current, err := windows.GetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	list, _, err := current.DACL()
	if err != nil {
		return err
	}
	list, err = windows.ACLFromEntries([]windows.EXPLICIT_ACCESS{{
		AccessPermissions: rights, AccessMode: windows.GRANT_ACCESS, Inheritance: windows.SUB_CONTAINERS_AND_OBJECTS_INHERIT,
		Trustee: windows.TRUSTEE{TrusteeForm: windows.TRUSTEE_IS_SID, TrusteeValue: windows.TrusteeValueFromSID(sid)},
	}}, list)
	if err != nil {
		return err
	}
	parts := windows.SECURITY_INFORMATION(windows.DACL_SECURITY_INFORMATION)
	if control, _, err := current.Control(); err == nil && control&windows.SE_DACL_PROTECTED != 0 {
		parts |= windows.PROTECTED_DACL_SECURITY_INFORMATION
	}
	return windows.SetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, parts, nil, nil, list, nil)
}

// open returns an installed service, and whether it is running or starting.
func open(name string) (s service.Service, running bool, err error) {
	if s, err = service.New(nil, &service.Config{Name: name}); err != nil {
		return nil, false, err
	}
	status, err := s.Status()
	if errors.Is(err, service.ErrNotInstalled) {
		err = ErrNotInstalled
	}
	return s, status == service.StatusRunning, err
}

// IsServiceRunning reports whether a service is running or starting.
func IsServiceRunning(name string) (bool, error) {
	_, running, err := open(name)
	return running, err
}

// StartService asks the service manager to start a service, unless it is running.
func StartService(name string) error {
	s, running, err := open(name)
	if err != nil || running {
		return err
	}
	return s.Start()
}

// StopService stops a service if it is running, and waits for that.
func StopService(name string) error {
	s, running, err := open(name)
	if err != nil || !running {
		return err
	}
	return s.Stop()
}

// UninstallService stops and removes a service. It keeps all files.
func UninstallService(name string) error {
	if err := StopService(name); err != nil {
		return err
	}
	s, _, err := open(name)
	if err != nil {
		return err
	}
	return s.Uninstall()
}

// ServiceLogCommand returns the PowerShell command that prints a service's last events.
func ServiceLogCommand(name string) string {
	return "Get-WinEvent -ProviderName " + name + " -MaxEvents 20 | Format-List TimeCreated, Message"
}

// RunService runs this process as a service, and returns when it has ended. It calls main with a context that
// ends when the service is stopped, and with a writer that turns each call into an event of the
// Application log. If main returns earlier, the service has failed.
func RunService(ctx context.Context, name string, main func(ctx context.Context, log io.Writer)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &program{cancel: cancel, done: make(chan struct{})}
	s, err := service.New(p, &service.Config{Name: name})
	if err != nil {
		return err
	}
	events, err := s.SystemLogger(nil)
	if err != nil {
		return fmt.Errorf("open the event log: %w", err)
	}
	p.run, p.handler = func() { main(ctx, eventWriter{events}) }, s.(svc.Handler)
	// With s.Run, a service could not end by itself. It also guesses from the parent's session whether
	// this process is a service, which is wrong under Wine.
	return svc.Run(name, p)
}

// program implements service.Interface and svc.Handler.
type program struct {
	run, cancel func()
	done        chan struct{} // closed when run has returned
	handler     svc.Handler   // calls Start and Stop
}

// Execute passes the manager's requests to p.handler, and adds a stop when p.run returns.
func (p *program) Execute(args []string, requests <-chan svc.ChangeRequest, status chan<- svc.Status) (specific bool, code uint32) {
	merged := make(chan svc.ChangeRequest, 1)
	go func() {
		for {
			select {
			case request := <-requests:
				merged <- request
			case <-p.done:
				merged <- svc.ChangeRequest{Cmd: svc.Stop}
				return
			}
		}
	}()
	return p.handler.Execute(args, merged, status)
}

func (p *program) Start(service.Service) error {
	go func() {
		defer close(p.done)
		p.run()
	}()
	return nil
}

// Stop returns an error only if the service has ended by itself, because an error causes a restart.
func (p *program) Stop(service.Service) error {
	select {
	case <-p.done:
		return errors.New("the agent has failed")
	default:
		p.cancel()
		<-p.done
		return nil
	}
}

// eventWriter reports log records at their level, and other text as an error.
type eventWriter struct{ events service.Logger }

var recordLevel = regexp.MustCompile(`^(?:time=\S+ level=|\{"time":"[^"]+","level":")(\w+)`)

func (w eventWriter) Write(p []byte) (int, error) {
	const maxBytes = 30_000 // ReportEvent rejects more than 31,839 characters
	text := strings.ReplaceAll(strings.TrimSpace(string(p[:min(len(p), maxBytes)])), "\x00", "")
	report := w.events.Error
	if m := recordLevel.FindStringSubmatch(text); m != nil && m[1] == "WARN" {
		report = w.events.Warning
	} else if m != nil && m[1] != "ERROR" {
		report = w.events.Info
	}
	return len(p), report(text)
}

// ServiceCommand returns the program and the arguments of an installed service, or nil if they cannot be read.
func ServiceCommand(name string) []string {
	// Unlike the service manager's API, the registry needs no administrator.
	key, err := registry.OpenKey(registry.LOCAL_MACHINE, `SYSTEM\CurrentControlSet\Services\`+name, registry.QUERY_VALUE)
	if err != nil {
		return nil
	}
	defer key.Close()
	line, _, err := key.GetStringValue("ImagePath")
	if err != nil {
		return nil
	}
	command, _ := windows.DecomposeCommandLine(line) // it is nil after an error
	return command
}
