package config

import (
	"context"
	"path/filepath"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/upgrade"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// checkFormat returns an error if this version can neither open nor upgrade the agent's data directory. Every way to load an
// agent's file for a command that writes there calls it first. It changes nothing, and leaves other problems of the
// data to the code that opens it.
func (r *reader) checkFormat() error {
	return configfile.OtherFormat(r.Doc, otherFormat(r.Path(r.text("/dir")), r.key()))
}

func otherFormat(dir string, atRest *credentials.FileKey) error {
	if _, err := upgrade.IsOld(datadir.Store(dir)); err != nil {
		return err
	}
	if err := pacts.CheckFormat(dir, atRest); err != nil {
		return err
	}
	return credentials.CheckFormat(dir, atRest)
}

// DataDir describes the data directory of the agent whose file is at path, for an upgrade. It needs only the key dir, because
// the rest of the file may have to be upgraded too. If it fails, LoadAgent has the better message.
func DataDir(path string) (configfile.DataDir, error) {
	r, err := parseAgent(path)
	if err != nil {
		return configfile.DataDir{}, err
	}
	dir := r.Path(r.text("/dir"))
	var edits []migrate.Edit
	return configfile.DataDir{Doc: r.Doc, Directory: migrate.Directory{
		Path: dir, Store: filepath.Base(datadir.Store(dir)), Saved: []string{pacts.DirName}, FilesDir: filepath.Dir(path),
		IsOld: func(storeDir string) (bool, error) {
			isOld, err := upgrade.IsOld(storeDir)
			if err != nil || !isOld {
				return false, configfile.OtherFormat(r.Doc, err)
			}
			edits, err = r.prepareUpgrade(path, storeDir)
			return true, err
		},
		Convert: func(ctx context.Context, u *migrate.Upgrade) error {
			u.Edits = edits
			return upgrade.Convert(ctx, u.Store, r.convertBindingV02, u.Progress)
		},
	}}, r.Err()
}

// prepareUpgrade returns the edits that the agent's files need. It fails if the agent could not start after the upgrade because
// of its file's keys, its encryption key or its other data.
func (r *reader) prepareUpgrade(path, storeDir string) (edits []migrate.Edit, err error) {
	src, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if format, _ := store.FormatOf(storeDir); format == upgrade.FormatV02 {
		if edits, err = ConvertFilesV02(path); err != nil {
			return nil, err
		}
	}
	if len(edits) > 0 && edits[0].Path == path {
		src = edits[0].Text
	}
	if _, err := configfile.Load(path, src, configfile.KindAgent, new(agentFile)); err != nil {
		return nil, err
	}
	if r.key(); r.keyErr != nil {
		return nil, r.Err()
	}
	return edits, r.checkFormat()
}
