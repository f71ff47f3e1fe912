package pacts

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// DirName is the subdirectory of a data directory that has the files of the pacts.
const DirName = "pacts"

const (
	fileSuffix    = ".json"
	damagedSuffix = ".damaged"
	fileFormat    = 2
)

// file is the JSON form of a pact's file.
type file struct {
	Format int             `json:"format"`
	SHA256 string          `json:"sha256"` // of Pact, in hexadecimal
	Pact   json.RawMessage `json:"pact"`   // a fileBody
}

type fileBody struct {
	Entries []ledger.Entry `json:"entries,omitempty"`
	record
}

// record is what the agent stores about a pact besides its ledger.
type record struct {
	// Hub is the name of the pact's hub in the agent's file, or "" for the first hub. HubID is the ID that
	// this hub had when the pact came to it; it is "" for a pact that began at the first hub.
	Hub   string `json:"hub,omitempty"`
	HubID string `json:"hub_id,omitempty"`
	// Invitations are this agent's open invitations.
	Invitations []invitation `json:"invitations,omitempty"`
	// Reply is this agent's acceptance of an invitation, until that takes effect.
	Reply *reply `json:"reply,omitempty"`
	// Withdrawn are the hashes of the replies that this agent has made or confirmed, and then given up.
	Withdrawn []ledger.Hash `json:"withdrawn,omitempty"`
	// Removal is the latest removal that this agent has signed, until it takes effect.
	Removal *removal `json:"removal,omitempty"`
	// Revoked are the agents that get no more keys from this agent.
	Revoked []ledger.PublicKey `json:"revoked,omitempty"`
	// Reports are the notices about past events.
	Reports []report `json:"reports,omitempty"`
	// Audited identifies the events about the next version that are in the audit log.
	Audited []string `json:"audited,omitempty"`
}

func filePath(dataDir string, name crdt.Pact) string {
	return filepath.Join(dataDir, DirName, string(name)+fileSuffix)
}

func checksum(b []byte) string {
	return fmt.Sprintf("%x", sha256.Sum256(b))
}

// isEmpty reports whether there is nothing to store.
func (r *replica) isEmpty() bool {
	return r.chain.Active() == nil && r.Reply == nil && len(r.Invitations)+len(r.Withdrawn)+len(r.Reports) == 0
}

// encode returns the content of the replica's file, or nil if it needs none.
func (r *replica) encode() ([]byte, error) {
	if r.isEmpty() {
		return nil, nil
	}
	body, err := json.Marshal(fileBody{Entries: r.chain.Entries(), record: r.record})
	if err != nil {
		return nil, err
	}
	return json.Marshal(file{Format: fileFormat, SHA256: checksum(body), Pact: body})
}

func (f *file) checkFormat() error {
	if f.Format > fileFormat {
		return fmt.Errorf("%w: format %d, but this version supports %d", crdt.ErrNewer, f.Format, fileFormat)
	}
	return nil
}

// CheckFormat returns an error that wraps crdt.ErrNewer if the file of a pact in a data directory has
// a newer format, and pact.ErrRemovedSetting if a pact has one. It changes nothing. Open reports all other problems.
func CheckFormat(dataDir string, atRest *credentials.FileKey) error {
	entries, _ := os.ReadDir(filepath.Join(dataDir, DirName))
	for _, e := range entries {
		path := filepath.Join(dataDir, DirName, e.Name())
		content, err := atRest.ReadFile(path)
		var f file
		if err != nil || !strings.HasSuffix(path, fileSuffix) || json.Unmarshal(content, &f) != nil {
			continue
		}
		if err := cmp.Or(f.checkFormat(), f.checkSettingsV02()); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// decode fills an empty replica from its file. The error wraps crdt.ErrNewer for a newer format.
func (r *replica) decode(content []byte, atRest *credentials.FileKey) error {
	content, err := atRest.Decrypt(content)
	if err != nil {
		return err
	}
	var f file
	if err := json.Unmarshal(content, &f); err != nil {
		return errors.New("it is not valid JSON") // err could quote a secret
	}
	if err := f.checkFormat(); err != nil {
		return err
	}
	var body fileBody
	if f.Format < fileFormatV02 || f.SHA256 != checksum(f.Pact) || json.Unmarshal(f.Pact, &body) != nil {
		return errors.New("its checksum does not match")
	}
	chain, err := ledger.Load(r.name, body.Entries)
	if err != nil {
		return err
	}
	r.chain, r.record, r.stored = chain.Permanent(), body.record, content
	return nil
}

// readReplicas reads all files in a data directory.
func readReplicas(dataDir string, atRest *credentials.FileKey, id *ledger.Identity, nowMillis int64) (map[crdt.Pact]*replica, error) {
	entries, err := os.ReadDir(filepath.Join(dataDir, DirName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the pacts: %w", err)
	}
	replicas := map[crdt.Pact]*replica{}
	for _, e := range entries {
		base, ok := strings.CutSuffix(e.Name(), fileSuffix)
		name, err := crdt.ParsePact(base)
		if !ok || err != nil {
			continue // a temporary or damaged file
		}
		path := filePath(dataDir, name)
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read pact %s: %w", name, err)
		}
		r := newReplica(name, id)
		r.now = nowMillis
		if err := r.decode(content, atRest); errors.Is(err, crdt.ErrNewer) {
			return nil, fmt.Errorf("%s: %w", path, err)
		} else if err != nil {
			r.damage = fmt.Errorf("%s is damaged: %w; start the agent, which fetches the pact from the hub again", path, err)
			r.raise(codeFileDamaged, checksum(content)[:12], "its file was damaged (%v) and is kept as %s. The sync is fetched from the hub again, but open "+
				"invitations and unconfirmed removals are lost; compare the sync's members and keys with your partners", err, path+damagedSuffix)
		}
		replicas[name] = r
	}
	return replicas, nil
}

// writeFile replaces the file of a pact, or deletes it if content is nil. If the old file is damaged,
// it keeps a copy.
func writeFile(dataDir string, atRest *credentials.FileKey, name crdt.Pact, content []byte, damaged bool) error {
	path := filePath(dataDir, name)
	if err := atomicfile.MakeDirs(dataDir, DirName); err != nil {
		return err
	}
	if damaged {
		if err := atomicfile.Rename(path, path+damagedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if content != nil {
		return atRest.WriteFile(path, content)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}

// Founder is an agent that [Provision] sets up.
type Founder struct {
	Dir      string // its data directory
	Identity *ledger.Identity
}

// Provision founds a pact among agents that are set up together, as in a demo or a test. It writes the
// signed first version and all keys into each data directory, and the agents upload them when they
// start. Each member of terms needs at least one founder. It fails if a founder has the pact already.
func Provision(terms *pact.Pact, founders ...Founder) error {
	var identities []*ledger.Identity
	for _, f := range founders {
		if _, err := os.Stat(filePath(f.Dir, terms.Name)); err == nil {
			return fmt.Errorf("provision pact %s in %s: %w", terms.Name, f.Dir, fs.ErrExist)
		}
		identities = append(identities, f.Identity)
	}
	now := time.Now().UnixMilli()
	first, err := ledger.Found(terms, randomSecret(), now, identities...)
	if err != nil {
		return err
	}
	r := newReplica(terms.Name, nil)
	if r.chain, err = r.chain.Apply(first); err != nil {
		return err
	}
	for _, id := range identities {
		r.id, r.self, r.now = id, id.Public(), now
		if err := r.ensureKey(); err != nil {
			return err
		}
	}
	content, err := r.encode()
	if err != nil {
		return err
	}
	for _, f := range founders {
		if err := writeFile(f.Dir, nil, terms.Name, content, false); err != nil {
			return err
		}
	}
	return nil
}
