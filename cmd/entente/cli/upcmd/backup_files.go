package upcmd

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/connectors/kit/tenant"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/migrate"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// settingsFiles lists the files of a backup by their paths below the directory, with slashes.
type settingsFiles map[string]fileStamp

// fileStamp changes when a file is written.
type fileStamp struct {
	size, modifiedNanos int64
	isExecutable        bool
}

// withoutData returns the files that only people change.
func (f settingsFiles) withoutData() settingsFiles {
	rest := maps.Clone(f)
	maps.DeleteFunc(rest, func(name string, _ fileStamp) bool { return strings.HasPrefix(name, dataDir+"/") })
	return rest
}

// listSettings returns the files that a restore needs: Entente's own, and those in the directory that its YAML files name,
// such as a certificate. The rest of the directory is left out, because it may have live databases, logs, or a person's home.
func (u *up) listSettings() (settingsFiles, error) {
	dir, err := filepath.Abs(u.dir)
	if err != nil {
		return nil, err
	}
	l := &lister{dir: dir, files: settingsFiles{}, hasHub: u.has(hubFile)}
	for _, root := range []string{
		cmdutil.AgentFile, recipientFile, hubFile, hubDir + "/ca", config.BindingsDir, config.SecretsDir, profiles.Dir, "pacts", dataDir,
	} {
		if err := l.addTree(root); err != nil {
			return nil, err
		}
	}
	return l.files, nil
}

// lister collects the result of listSettings.
type lister struct {
	dir    string // absolute
	hasHub bool
	files  settingsFiles
}

// isLeftOut reports whether a restore does without a file or directory below the data directory.
func (l *lister) isLeftOut(name string) bool {
	rest, isData := strings.CutPrefix(name, dataDir+"/")
	first, _, _ := strings.Cut(rest, "/")
	switch {
	case !isData:
		return false
	case strings.HasPrefix(first, "store"), migrate.IsCopy(first), first == "spool", first == health.ActivityFile, strings.HasSuffix(rest, atomicfile.TempName("")):
		return true
	case strings.HasPrefix(first, "credentials"):
		return l.hasHub || first != "credentials" // the own hub issues a new certificate
	case first == "connections" && strings.Count(rest, "/") > 1:
		// Apart from its OAuth sign-in and its tenant, a connection's state describes the store, and may have field values.
		return !strings.HasPrefix(path.Base(rest), "oauth-") && path.Base(rest) != tenant.StateKey
	}
	return false
}

func (l *lister) addTree(root string) error {
	return fs.WalkDir(os.DirFS(l.dir), root, func(name string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case l.isLeftOut(name) && d.IsDir():
			return fs.SkipDir
		case err != nil:
			return err
		}
		return l.addFile(name)
	})
}

// addFile adds a file, or the target of a link to one, and the files that it names. It ignores any other name.
func (l *lister) addFile(name string) error {
	info, err := fs.Stat(os.DirFS(l.dir), name)
	if _, isListed := l.files[name]; isListed || err != nil || !info.Mode().IsRegular() || l.isLeftOut(name) {
		return nil // most texts of a YAML file are no paths
	}
	l.files[name] = fileStamp{info.Size(), info.ModTime().UnixNano(), info.Mode()&0o100 != 0}
	if path.Ext(name) != ".yaml" {
		return nil
	}
	content, err := fs.ReadFile(os.DirFS(l.dir), name)
	if err != nil {
		return err
	}
	for _, doc := range parseYAML(content) {
		if err := l.addNamed(name, doc); err != nil {
			return err
		}
	}
	return nil
}

// addNamed adds the files that a document of a file names. It takes every text for a path, so that it needs no list of
// the keys of all connectors.
func (l *lister) addNamed(file string, doc yamlfile.Node) error {
	var names []string
	for _, text := range textsIn(doc) {
		names = append(names, l.resolve(file, text))
	}
	if file == cmdutil.AgentFile {
		for _, text := range textsIn(doc.Child("bindings")) { // these may be directories
			dir := l.resolve(file, text)
			entries, _ := fs.ReadDir(os.DirFS(l.dir), dir) // it may be a file, or lie outside
			for _, e := range entries {
				if path.Ext(e.Name()) == ".yaml" {
					names = append(names, path.Join(dir, e.Name()))
				}
			}
		}
	}
	for _, name := range names {
		if err := l.addFile(name); err != nil {
			return err
		}
	}
	return nil
}

// resolve returns the name below the directory for a path in a file. For a path outside, it is not fs.ValidPath.
func (l *lister) resolve(file, text string) string {
	if !filepath.IsAbs(text) {
		return path.Join(path.Dir(file), filepath.ToSlash(text))
	}
	name, _ := filepath.Rel(l.dir, text) // "" on another volume
	return filepath.ToSlash(name)
}

// parseYAML returns the valid documents of a file.
func parseYAML(content []byte) (all []yamlfile.Node) {
	for _, part := range yamlfile.Split(content) {
		if doc, _ := yamlfile.Parse("", part); doc != nil {
			all = append(all, doc.Root())
		}
	}
	return all
}

// textsIn returns the texts at any depth of n, without the keys.
func textsIn(n yamlfile.Node) (all []string) {
	if text, ok := n.Text(); ok {
		return []string{text}
	}
	for _, item := range n.Items() {
		all = append(all, textsIn(item)...)
	}
	for _, entry := range n.Entries() {
		all = append(all, textsIn(entry.Value)...)
	}
	return all
}

// archive returns a ZIP archive of the files. Its comment is the absolute path of the directory, for relocate.
func (u *up) archive(files settingsFiles) ([]byte, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	dir, err := filepath.Abs(u.dir)
	if err != nil {
		return nil, err
	}
	if err := w.SetComment(dir); err != nil {
		return nil, err
	}
	for _, name := range lists.SortedKeys(files) {
		if err := u.addToArchive(w, name, files[name].isExecutable); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return archive.Bytes(), err
}

func (u *up) addToArchive(w *zip.Writer, name string, isExecutable bool) error {
	in, err := os.Open(u.path(name))
	if errors.Is(err, fs.ErrNotExist) { // it was deleted since it was listed
		return nil
	} else if err != nil {
		return err
	}
	defer in.Close()
	header := &zip.FileHeader{Name: name, Method: zip.Deflate}
	if isExecutable {
		header.SetMode(0o700)
	}
	out, err := w.CreateHeader(header)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return err
}

// relocate returns the content of a YAML file with its paths and file URLs changed from the directory from to the
// directory to, both absolute. It keeps a path that still exists, such as that of a database which stays where it is.
func relocate(content []byte, from, to string) []byte {
	fileURL := func(dir string) string {
		return (&url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(dir), "/")}).String()
	}
	for _, doc := range parseYAML(content) {
		for _, text := range textsIn(doc) {
			var rest, moved string
			if after, ok := strings.CutPrefix(text, fileURL(from)+"/"); ok {
				moved = fileURL(to) + "/" + after
				after, _, _ = strings.Cut(after, "?")
				rest, _ = url.PathUnescape(after) // "" stands for the directory itself
			} else if rest, ok = strings.CutPrefix(text, from+string(filepath.Separator)); ok {
				moved = filepath.Join(to, rest)
			} else {
				continue
			}
			if _, err := os.Stat(filepath.Join(from, rest)); errors.Is(err, fs.ErrNotExist) {
				content = bytes.Replace(content, []byte(text), []byte(moved), 1)
			}
		}
	}
	return content
}
