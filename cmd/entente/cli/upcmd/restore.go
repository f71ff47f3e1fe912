package upcmd

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// restoreRecord lets a restore be repeated.
type restoreRecord struct {
	// Backup is the SHA-256 hash of the file with the settings, in hexadecimal.
	Backup string `json:"backup"`
	// Files has the names in that archive.
	Files []string `json:"files"`
}

// source is the backup that the command names.
type source struct {
	restoreRecord
	settings   *zip.Reader
	hubBackup  string // its path, or "" if the installation had no hub
	recovery   credentials.Recovery
	identities []age.Identity
}

// restore writes the settings and the hub's data from the backups. It returns nil unless the agent has yet to join its own hub.
//
// With the same backup, it continues an earlier attempt, and keeps the files that the user has corrected since. Another
// backup replaces that attempt, unless its agent has started.
func (u *up) restore(c *cobra.Command) (*enrollment, error) {
	from, err := u.openSource(c)
	if err != nil {
		return nil, err
	}
	var earlier restoreRecord
	text, _ := os.ReadFile(u.path(restoreFile))
	_ = json.Unmarshal(text, &earlier) // there usually is none
	isRepeated := earlier.Backup == from.Backup
	switch {
	case isRepeated && !u.isUnfinished():
		fmt.Fprint(u.out, "This directory was restored from that backup before, and continues with its own data.\n\n")
		return nil, nil
	case !isRepeated:
		if err := u.beginRestore(earlier, from.restoreRecord); err != nil {
			return nil, err
		}
	}
	if err := u.extractSettings(from, isRepeated); err != nil {
		return nil, err
	}
	if err := u.convertRestoredV02(from); err != nil {
		return nil, err
	}
	if err := datadir.SetRestored(u.path(dataDir), true); err != nil {
		return nil, err
	}
	if from.hubBackup == "" {
		// The agent must rebuild its store, even if the backup is from before it had one.
		if err := credentials.SetUnused(u.path(dataDir), false); err != nil {
			return nil, err
		}
		return nil, u.finishSetup()
	}
	return &enrollment{recovery: &from.recovery}, u.restoreHub(c, from)
}

// openSource reads and decrypts the backup. It changes nothing.
func (u *up) openSource(c *cobra.Command) (*source, error) {
	text, err := cmdutil.ReadSecret(c, u.recoveryFile)
	if err != nil {
		return nil, render.Usagef("--recovery-key-file: %w", err)
	}
	s := new(source)
	if s.recovery, err = credentials.ParseRecovery(cmdutil.PickKey(text, cmdutil.AgentKeyPrefix)); err != nil {
		return nil, render.Usagef("--recovery-key-file: %w", err)
	}
	if s.identities, err = backup.ParseIdentities([]byte(cmdutil.PickKey(text, cmdutil.BackupKeyPrefix))); err != nil {
		return nil, render.Usagef("--recovery-key-file: %w; give the file that entente up wrote", err)
	}
	if err := s.readSettings(filepath.Join(u.restoreFrom, settingsFile)); err != nil {
		return nil, render.Usagef("cannot read the backup: %w; give a copy of the subdirectory backups, and the recovery file of the same setup", err)
	}
	if !slices.Contains(s.Files, hubFile) {
		return s, nil
	}
	// Names sort by time, and only a backup that was read back has a receipt.
	receipts, _ := fs.Glob(os.DirFS(u.restoreFrom), "*.backup.verified") // the pattern is valid
	if len(receipts) == 0 {
		return nil, render.Usagef("%s has no verified backup of the hub", u.restoreFrom)
	}
	s.hubBackup = filepath.Join(u.restoreFrom, strings.TrimSuffix(slices.Max(receipts), ".verified"))
	return s, nil
}

func (s *source) readSettings(file string) error {
	encrypted, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	plain, err := age.Decrypt(bytes.NewReader(encrypted), s.identities...)
	if err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	content, err := io.ReadAll(plain)
	if err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	if s.settings, err = zip.NewReader(bytes.NewReader(content), int64(len(content))); err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	s.Backup = fmt.Sprintf("%x", sha256.Sum256(encrypted))
	// As a file system, the archive has no names that lead out of the directory.
	return fs.WalkDir(s.settings, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			s.Files = append(s.Files, name)
		}
		return err
	})
}

// beginRestore marks the directory, and removes the files of an earlier setup or restore whose agent has never started.
func (u *up) beginRestore(earlier, next restoreRecord) error {
	isReplaced := u.isUnfinished() || earlier.Backup != "" && !datadir.HasStore(u.path(dataDir))
	if !isReplaced {
		if err := u.checkDirectory(); err != nil {
			return err
		}
	}
	if err := atomicfile.WriteFile(u.path(unfinishedFile), nil); err != nil {
		return err
	}
	if isReplaced {
		if err := u.remove(earlier.Files...); err != nil {
			return err
		}
		if err := u.discardSetup(); err != nil {
			return err
		}
	}
	text, _ := json.Marshal(next) // it has only strings
	return atomicfile.WriteFile(u.path(restoreFile), text)
}

// extractSettings writes the files of the backup. If keep is set, it writes only the missing ones.
func (u *up) extractSettings(from *source, keep bool) error {
	if err := atomicfile.MakeDirs(u.dir, config.BindingsDir, backupsDir); err != nil {
		return err
	}
	if err := atomicfile.MakePrivateDir(u.path(dataDir)); err != nil {
		return err
	}
	for _, name := range from.Files {
		if keep && u.has(name) {
			continue
		}
		if err := u.extract(from.settings, name); err != nil {
			return err
		}
	}
	return nil
}

func (u *up) extract(archive *zip.Reader, name string) error {
	content, err := fs.ReadFile(archive, name)
	if err != nil {
		return err
	}
	if archive.Comment != "" && (name == cmdutil.AgentFile || name == hubFile) {
		dir, err := filepath.Abs(u.dir)
		if err != nil {
			return err
		}
		content = relocate(content, archive.Comment, dir)
	}
	if err := atomicfile.MakeDirs(u.path(path.Dir(name))); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(u.path(name), content); err != nil {
		return err
	}
	if info, err := fs.Stat(archive, name); err == nil && info.Mode()&0o100 != 0 {
		return os.Chmod(u.path(name), 0o700)
	}
	return nil
}

// restoreHub replaces the hub's data, and any certificate that the hub of an earlier attempt has issued to the agent.
func (u *up) restoreHub(c *cobra.Command, from *source) error {
	issued, _ := fs.Glob(os.DirFS(u.dir), dataDir+"/credentials*") // the pattern is valid
	if err := u.remove(append(issued, hubDir+"/data")...); err != nil {
		return err
	}
	node, err := hubcmd.LoadStoppedNode(u.path(hubFile))
	if err != nil {
		return err
	}
	file, err := os.Open(from.hubBackup)
	if err != nil {
		return render.Usagef("%w; copy that file too, or delete its receipt %s.verified to use an earlier backup", err, filepath.Base(from.hubBackup))
	}
	defer file.Close()
	_, err = hub.Restore(c.Context(), node, file, from.identities, false)
	return err
}

// missingDatabases returns the paths of the systems that are local files or directories, and do not exist.
func (u *up) missingDatabases() (paths []string) {
	content, _ := os.ReadFile(u.path(cmdutil.AgentFile)) // the agent has started with it
	for _, doc := range parseYAML(content) {
		for _, connection := range doc.Child("connections").Entries() {
			address, err := url.Parse(connection.Value.Child("url").AsText())
			if err != nil || address.Scheme != "file" || !filepath.IsAbs(localPath(address)) {
				continue
			}
			if _, err := os.Stat(localPath(address)); errors.Is(err, fs.ErrNotExist) {
				paths = append(paths, localPath(address))
			}
		}
	}
	return paths
}

// localPath returns the path of a file URL. In that of Windows, a slash precedes the drive.
func localPath(address *url.URL) string {
	if rest := strings.TrimPrefix(address.Path, "/"); filepath.VolumeName(rest) != "" {
		return filepath.FromSlash(rest)
	}
	return filepath.FromSlash(address.Path)
}

// explainRestore adds the next step to the error of a restore that has changed the directory, but not started its agent.
func (u *up) explainRestore(err error) error {
	if err == nil || u.restoreFrom == "" || !u.has(restoreFile) || datadir.HasStore(u.path(dataDir)) {
		return err
	}
	return fmt.Errorf("%w\nThe restore has not finished, and nothing has synced. Correct the cause, and run the same command again", err)
}
