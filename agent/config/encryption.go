package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	atKeySource    = "/encryption_key_from"
	codeEncryption = "agent.encryption_key"
)

// text returns the string at a path of the file, or "".
func (r *reader) text(at string) (text string) {
	r.decodeAt(map[string]any{at: &text})
	return text
}

// key returns the agent's encryption key, or nil if it has none. If the key is missing or does not fit
// the data directory, the first call records a finding and sets r.keyErr.
func (r *reader) key() *credentials.FileKey {
	if r.keyLoaded || r.Doc.Kind() != configfile.KindAgent {
		return r.loadedKey
	}
	r.keyLoaded = true
	if r.loadedKey, r.keyErr = r.readKey(r.text(atKeySource)); r.keyErr == nil {
		r.keyErr = r.checkKey(r.loadedKey)
	}
	if r.keyErr != nil {
		r.Doc.Fail(codeEncryption, atKeySource, "provide the key, or name its source for this command with "+configfile.EnvName(atKeySource),
			"%v; nothing was changed", r.keyErr)
	}
	return r.loadedKey
}

// checkKey returns an error if the agent's credentials need another key.
func (r *reader) checkKey(key *credentials.FileKey) error {
	err := credentials.CheckKey(credentials.Dir(r.Path(r.text("/dir"))), key)
	if provided := r.text("/credentials"); provided != "" {
		return cmp.Or(err, credentials.CheckKey(r.Path(provided), key))
	}
	return err
}

func (r *reader) readKey(source string) (*credentials.FileKey, error) {
	kind, name, _ := strings.Cut(source, ":")
	switch {
	case source == "":
		return nil, nil
	case name == "" || strings.Contains(name, "AGE-SECRET-KEY-"): // errors quote the name
	case kind == "env" && os.Getenv(name) == "":
		return nil, fmt.Errorf("the environment variable %s is not set", name)
	case kind == "env":
		return credentials.ParseFileKey(os.Getenv(name))
	case kind == "systemd" && os.Getenv("CREDENTIALS_DIRECTORY") == "":
		return nil, fmt.Errorf("systemd has not passed the credential %s to this process", name)
	case kind == "systemd":
		return r.readKeyFile(filepath.Join(os.Getenv("CREDENTIALS_DIRECTORY"), name))
	case kind == "file":
		return r.readKeyFile(r.Path(name))
	}
	return nil, errors.New("want file:PATH, env:NAME or systemd:NAME")
}

func (r *reader) readKeyFile(file string) (*credentials.FileKey, error) {
	if r.isInside(file) {
		return nil, fmt.Errorf("%s is inside the agent's directory, so every copy would include it", file)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return credentials.ParseFileKey(string(text))
}

// isInside reports whether a file is in the directory of the agent's file, or in its data directory.
func (r *reader) isInside(file string) bool {
	return isBelow(file, r.Dir, r.Path(r.text("/dir")))
}

func isBelow(file string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		rel, err := filepath.Rel(realPath(dir), realPath(file))
		return err == nil && filepath.IsLocal(rel)
	})
}

// realPath returns an absolute path without symbolic links. The file need not exist.
func realPath(file string) string {
	file, _ = filepath.Abs(file) // without a working directory, no relative file can be read either
	if resolved, err := filepath.EvalSymlinks(file); err == nil {
		return resolved
	}
	if parent := filepath.Dir(file); parent != file && file != "" {
		return filepath.Join(realPath(parent), filepath.Base(file))
	}
	return file
}

// SetKeySource returns src, the text of the agent's file at the given path, with a new source of its
// encryption key. If that is a missing file and nothing is encrypted yet, it creates a key in that file.
// A relative path in source starts at the working directory. ParseJoinSettings validates the result.
func SetKeySource(file string, src []byte, source string) ([]byte, error) {
	r, err := parseText(file, src)
	if err != nil {
		return nil, err
	}
	if err := r.checkFormat(); err != nil {
		return nil, err
	}
	if keyFile, ok := strings.CutPrefix(source, "file:"); ok {
		if keyFile, err = filepath.Abs(keyFile); err != nil {
			return nil, err
		}
		source = "file:" + keyFile
		if _, err := r.readKey(source); errors.Is(err, fs.ErrNotExist) && r.checkKey(nil) == nil {
			if err := createKey(keyFile); err != nil {
				return nil, fmt.Errorf("%w: cannot create the encryption key: %w", configfile.ErrInvalid, err)
			}
		}
	}
	text, err := yamlfile.SetAfter(string(src), "dir", yamlfile.FormatText(source), atKeySource[1:])
	return []byte(text), err
}

func createKey(file string) error {
	text, err := credentials.GenerateFileKey()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := atomicfile.Fill(f, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(file))
}

// Secrets locates an agent's files that have secrets. It encrypts nothing if Key is nil.
type Secrets struct {
	Key *credentials.FileKey
	// Named are the secret files that the agent's file names inside the agent's directories. Outside are
	// the others, which are left alone because other programs may need them.
	Named, Outside []string

	dir, dataDir string
}

// IsInside reports whether a copy of the agent's directories would include a file, which need not exist.
func (s Secrets) IsInside(file string) bool { return isBelow(file, s.dir, s.dataDir) }

// RecoveryKeys returns the readable files with an unencrypted recovery key in the agent's directories and
// their direct subdirectories.
func (s Secrets) RecoveryKeys() (files []string) {
	const maxBytes = 64 << 10 // the output of agent init fits
	for _, file := range slices.Concat(matches(s.dir, "*", "*/*"), matches(s.dataDir, "*", "*/*")) {
		file = filepath.Clean(file)
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxBytes || slices.Contains(files, file) {
			continue
		}
		if content, _ := os.ReadFile(file); credentials.ContainsRecovery(content) {
			files = append(files, file)
		}
	}
	return files
}

// secretKey matches the keys of an agent's file whose value is the path of a secret.
var secretKey = regexp.MustCompile(`^(\w+_file|client_key|key)$`)

func (r *reader) secrets() Secrets {
	s := Secrets{Key: r.key(), dir: r.Dir, dataDir: r.Path(r.text("/dir"))}
	if dir := r.Path(r.text("/credentials")); dir != "" && r.isInside(dir) {
		s.Named = matches(dir, "*.key")
	}
	configfile.WalkLeaves(r.Doc, reflect.TypeFor[agentFile](), "", func(at string, t reflect.Type) {
		if t.Kind() != reflect.String || !secretKey.MatchString(path.Base(at)) || r.text(at) == "" {
			return
		}
		if file := r.Path(r.text(at)); r.isInside(file) {
			s.Named = append(s.Named, file)
		} else {
			s.Outside = append(s.Outside, file)
		}
	})
	return s
}

// matches returns the paths of the files in dir that match one of the patterns.
func matches(dir string, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // fails only for a malformed pattern
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}

// EncryptData encrypts what the agent wrote to its data directory before it had a key, including
// replaced and temporary files. The agent must not be running.
func (s Secrets) EncryptData() error {
	// The credentials come first, because they decide which key is the right one.
	return s.encrypt(0, matches(s.dataDir, "credentials*/*.key*", "hubs/*/credentials*/*.key*", "pacts/*", migrate.SavedDir+"/pacts/*", "webhooks/*", "connections/*/*", "*.key", "*.key.new", "accounts.json*"))
}

// EncryptNamed encrypts the files of Named that have not changed for the time settled, so that it does
// not replace a file that is being written.
func (s Secrets) EncryptNamed(settled time.Duration) error { return s.encrypt(settled, s.Named) }

func (s Secrets) encrypt(settled time.Duration, files []string) (all error) {
	if s.Key == nil {
		return nil
	}
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && (!info.Mode().IsRegular() || time.Since(info.ModTime()).Abs() < settled) {
			continue
		}
		if err := s.Key.EncryptFile(file); err != nil {
			all = errors.Join(all, fmt.Errorf("%s is not encrypted: %w", file, err))
		}
	}
	return all
}

// ConnectionState returns the state of a connection, such as its OAuth tokens, in the data directory
// dir. key may be nil.
func ConnectionState(dir, name string, key *credentials.FileKey) connectors.State {
	return encryptedState{auth.NewDirState(filepath.Join(dir, "connections", name)), key}
}

type encryptedState struct {
	files connectors.State
	key   *credentials.FileKey
}

func (s encryptedState) Get(name string) ([]byte, error) {
	content, err := s.files.Get(name)
	if err != nil {
		return nil, err
	}
	return s.key.Decrypt(content)
}

func (s encryptedState) Set(name string, value []byte) (err error) {
	if value != nil {
		if value, err = s.key.Encrypt(value); err != nil {
			return err
		}
	}
	return s.files.Set(name, value)
}
