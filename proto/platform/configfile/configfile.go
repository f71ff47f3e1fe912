// Package configfile has what the configuration files of agents and hub nodes share: overrides from the
// environment, paths and addresses, secret and TLS files, the console's section, and the list of
// effective settings. Errors in a file wrap ErrInvalid and include the line and column.
//
// Within proto, it may import migrate and yamlfile.
package configfile

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"reflect"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/migrate"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ErrInvalid is wrapped by every error that a configuration file causes.
var ErrInvalid = errors.New("invalid configuration")

// The kinds of configuration files.
const (
	KindAgent = "Agent"
	KindHub   = "Hub"
)

// AdviceFile is the remedy for a file that cannot be read.
const AdviceFile = "create the file or correct the path, and let the process's user read it"

// File is a configuration file that is being loaded. Its methods record problems as findings, which
// Err returns. Their argument "at" is the YAML path to which a finding is attributed.
type File struct {
	Doc *yamlfile.Document
	// Dir is the directory at which relative paths start.
	Dir string
	// Findings are those in other documents, to which this one refers.
	Findings []yamlfile.Finding

	value    any               // the struct that Open has filled
	envPaths map[string]string // the path that each possible environment variable sets
}

// Parse parses src, the content of the file at path, for the struct type t, with overrides from the
// environment.
func Parse(path string, src []byte, t reflect.Type) (*File, error) {
	doc, findings := yamlfile.Parse(path, src)
	if doc == nil {
		return nil, Invalid(findings)
	}
	f := &File{Doc: doc, Dir: filepath.Dir(path)}
	f.ApplyEnv("", t)
	return f, nil
}

// Load decodes src, which is or will be the content of the file at path, into out, with overrides from the environment.
func Load(path string, src []byte, kind string, out any) (*File, error) {
	f, err := Parse(path, src, reflect.TypeOf(out).Elem())
	if err != nil {
		return nil, err
	}
	f.Doc.Decode(kind, out)
	return f, f.Err()
}

// Open decodes the file at path into out, a pointer to a struct, with overrides from the environment.
func Open(path, kind string, out any) (*File, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	f, err := Parse(path, src, reflect.TypeOf(out).Elem())
	if err != nil {
		return nil, err
	}
	switch got := f.Doc.Kind(); {
	case kind == KindAgent && got == KindHub:
		return nil, fmt.Errorf("%w: %s is a hub's file, not an agent's; use a hub command, such as entente hub members -f %[2]s", ErrInvalid, path)
	case kind == KindHub && got == KindAgent:
		return nil, fmt.Errorf("%w: %s is an agent's file, not a hub's; use an agent command, such as entente status -f %[2]s", ErrInvalid, path)
	}
	if findings := f.Doc.Decode(kind, out); len(findings) > 0 {
		return nil, Invalid(findings)
	}
	f.value = out
	return f, nil
}

// FailValue records a value that is malformed or out of range.
func (f *File) FailValue(at, suggestion, format string, args ...any) {
	f.Doc.Fail("yaml.value", at, suggestion, format, args...)
}

// Fail records a setting that cannot work, such as one that contradicts another.
func (f *File) Fail(at, suggestion, format string, args ...any) {
	f.Doc.Fail("config.invalid", at, suggestion, format, args...)
}

// Err returns all findings as one error, or nil.
func (f *File) Err() error {
	findings := append(f.Doc.Findings(), f.Findings...)
	if len(findings) == 0 {
		return nil
	}
	return Invalid(findings)
}

// OtherFormat returns the error for a file whose data directory this version can neither open nor upgrade, if cause says so.
// That error wraps ErrInvalid, because a service manager must not start the process again. Any other cause is returned as it is.
func OtherFormat(doc *yamlfile.Document, cause error) error {
	code, advice := "data.older", "move your syncs to a new directory; see docs/compatibility.md#move-to-a-newer-format"
	switch {
	case errors.Is(cause, crdt.ErrOlder), errors.Is(cause, pact.ErrRemovedSetting):
	case errors.Is(cause, crdt.ErrNewer):
		code, advice = "data.newer", "run the newer version, or see docs/operate/upgrade.md#roll-back"
	default:
		return cause
	}
	return Invalid([]yamlfile.Finding{doc.Finding(code, "/dir", "nothing was changed; "+advice, "%v", cause)})
}

// DataDir is a data directory that may need an upgrade, with the file whose key "dir" names it.
type DataDir struct {
	migrate.Directory
	Doc *yamlfile.Document
}

// Invalid returns an error that wraps ErrInvalid and lists the findings, of which there must be some.
func Invalid(findings []yamlfile.Finding) error {
	return fmt.Errorf("%w: %w", ErrInvalid, yamlfile.Err(findings))
}

// Path resolves p relative to the configuration file.
func (f *File) Path(p string) string {
	if p == "" || filepath.IsAbs(p) {
		return p
	}
	return filepath.Join(f.Dir, p)
}

// Read returns the content of a file, or records a finding.
func (f *File) Read(at, p string) ([]byte, bool) {
	src, err := os.ReadFile(f.Path(p))
	if err != nil {
		f.Doc.Fail("config.file", at, AdviceFile, "cannot be read: %v", err)
		return nil, false
	}
	return src, true
}

// CheckAddress validates an optional HOST:PORT.
func (f *File) CheckAddress(at, address string) {
	if address == "" {
		return
	}
	if _, port, err := net.SplitHostPort(address); err != nil || port == "" {
		f.FailValue(at, "write HOST:PORT", "%q is not a valid address", address)
	}
}

// CheckListen reports a required address that is empty or malformed.
func (f *File) CheckListen(at, address string) {
	if address == "" {
		f.FailValue(at, "write HOST:PORT", "is empty")
	}
	f.CheckAddress(at, address)
}

// CheckPublicURL reports a base URL to which no path can be appended.
func (f *File) CheckPublicURL(at, text string) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		f.FailValue(at, "write https://HOST, without credentials or a query", "is not a base URL")
	}
}

// AdminSocket returns the default admin socket path for a data directory.
func AdminSocket(dir string) string { return dir + string(filepath.Separator) + "admin.sock" }
