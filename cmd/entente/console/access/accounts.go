package access

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/go-webauthn/webauthn/webauthn"
)

// accountsFile is the name of the file with the accounts, in [Config.DataDir].
const accountsFile = "accounts.json"

// Files reads and atomically writes private files, which it may encrypt.
type Files interface {
	ReadFile(path string) ([]byte, error)
	WriteFile(path string, content []byte) error
}

// account is a person who signs in with a password or passkey. It implements webauthn.User.
type account struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Admin bool   `json:"admin"`
	// Password is a bcrypt hash, or empty. Initial means that an administrator has seen the password.
	Password string                `json:"password,omitempty"`
	Initial  bool                  `json:"initial,omitempty"`
	Passkeys []webauthn.Credential `json:"passkeys,omitempty"`
	// Stamp is replaced to end the account's sessions.
	Stamp string `json:"stamp"`
}

func (a account) WebAuthnID() []byte                         { return []byte(a.ID) }
func (a account) WebAuthnName() string                       { return a.Name }
func (a account) WebAuthnDisplayName() string                { return a.Name }
func (a account) WebAuthnCredentials() []webauthn.Credential { return a.Passkeys }

func (a account) grant(via string) grant {
	return grant{user: a.Name, via: via, admin: a.Admin, account: a.ID, stamp: a.Stamp}
}

func isValidName(name string) bool {
	return len(name) <= maxUserBytes && !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

var (
	errNameTaken      = errors.New("another account has this name. If it is yours, reset it under Settings, People")
	errAccountChanged = errors.New("the account has changed in the meantime, so nothing was saved")
)

// accounts is the content of accountsFile. It is safe for concurrent use.
type accounts struct {
	files Files // nil if the console has no accounts
	path  string

	mu  sync.Mutex
	all []account // replaced as a whole
	// damaged is why the file could not be read. It is then never overwritten.
	damaged error
}

func (s *accounts) load() error {
	if s.files == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	content, err := s.files.ReadFile(s.path)
	if err == nil {
		err = json.Unmarshal(content, &s.all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.all, s.damaged = nil, errors.New("the stored accounts cannot be read; the log of Entente's start has the cause")
		return err
	}
	return nil
}

func (s *accounts) list() []account {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all
}

func (s *accounts) find(matches func(account) bool) (account, bool) {
	all := s.list()
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return account{}, false
}

func withID(id string) func(account) bool { return func(a account) bool { return a.ID == id } }

func named(name string) func(account) bool {
	return func(a account) bool { return strings.EqualFold(a.Name, name) }
}

// draft returns an account that is not stored yet.
func (s *accounts) draft(name string, admin bool) (account, error) {
	if name == "" || !isValidName(name) {
		return account{}, fmt.Errorf("enter a name of at most %d characters", maxUserBytes)
	}
	if _, taken := s.find(named(name)); taken {
		return account{}, errNameTaken
	}
	return account{ID: rand.Text(), Name: name, Admin: admin}, nil
}

// save stores a draft or a changed account with a new stamp, which ends its sessions.
func (s *accounts) save(a *account) error {
	old := *a
	a.Stamp = rand.Text()
	return s.replace(old, *a)
}

// remember keeps the counters of an account's passkeys, which are stored with the next change. A sign-in does not write
// this file, so it works on a full disk.
func (s *accounts) remember(a account) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.all, func(old account) bool { return old.Stamp == a.Stamp }); i >= 0 {
		s.all = slices.Replace(slices.Clone(s.all), i, i+1, a)
	}
}

// replace puts next, or nothing, in the place of old. It fails if old is no draft and has been saved or removed since
// it was read.
func (s *accounts) replace(old account, next ...account) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch i := slices.IndexFunc(s.all, withID(old.ID)); {
	case s.damaged != nil:
		return s.damaged
	case i >= 0 && s.all[i].Stamp == old.Stamp:
		next = slices.Concat(s.all[:i], next, s.all[i+1:])
	case i >= 0 || old.Stamp != "":
		return errAccountChanged
	case slices.ContainsFunc(s.all, named(old.Name)):
		return errNameTaken
	default:
		next = slices.Concat(s.all, next)
	}
	content, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if err := s.files.WriteFile(s.path, content); err != nil {
		return fmt.Errorf("cannot store the accounts: %w", err)
	}
	s.all = next
	return nil
}
