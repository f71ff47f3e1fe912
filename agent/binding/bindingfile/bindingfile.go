// Package bindingfile reads and replaces one system's document in a binding file. The file's other
// documents keep every byte. A [Change] writes several files together.
//
// The new text may come from a remote administrator, so [File.Read] limits the files that it can name.
//
// Within agent, it may import binding.
package bindingfile

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// File is the content of a binding file, with the changes that have not been written yet. It is not
// safe for concurrent use.
type File struct {
	Path string
	// People has the changed people files, by their paths relative to Path.
	People map[string]string

	stored  []byte // the content on disk
	content []byte
	system  string
	// index is the position of the system's document among the file's documents.
	index int
	named []string // the people files that the stored document names
}

// Open reads the file at path and finds the document of a system.
func Open(path, system string) (*File, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, unreadable(path, err)
	}
	return Parse(path, content, system)
}

// Parse is like Open, but takes the file's content instead of reading it. The content must be trusted, because Read allows every
// people file that it names.
func Parse(path string, content []byte, system string) (*File, error) {
	f := &File{Path: path, stored: content, content: yamlfile.UTF8(content), system: system, People: map[string]string{}}
	if documents := yamlfile.Split(content); len(documents) > 1 {
		document, err := binding.Select(path, content, system)
		if err != nil {
			return nil, unreadable(path, err)
		}
		f.index = slices.IndexFunc(documents, func(d []byte) bool { return bytes.Equal(binding.SourceFor(d, system), document) })
	}
	for _, e := range Node(f.Source(), "fields").Entries() {
		if name, ok := e.Value.Child("people").Text(); ok {
			f.named = append(f.named, name)
		}
	}
	return f, nil
}

func unreadable(path string, err error) error {
	return adminrpc.Refusedf("config.file", "cannot read the binding in %s: %v", path, err).
		WithHint("correct the file on the agent's host")
}

// Hash returns the hash of a file's content.
func Hash(content []byte) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(content))
}

// Hash returns the hash of the whole file as it was read.
func (f *File) Hash() string { return Hash(f.stored) }

// Content returns the whole file with its changes.
func (f *File) Content() []byte { return f.content }

// Source returns the system's document. Its lines end with "\n".
func (f *File) Source() string {
	start, end := yamlfile.Span(f.content, f.index)
	return strings.ReplaceAll(string(f.content[start:end]), "\r\n", "\n")
}

// SetSource replaces the system's document. It fails if that changes the number of documents.
func (f *File) SetSource(source string) error {
	start, end := yamlfile.Span(f.content, f.index)
	source = strings.TrimLeft(strings.ReplaceAll(string(binding.Document([]byte(source))), "\r\n", "\n"), "\n")
	if !strings.HasSuffix(source, "\n") {
		source += "\n"
	}
	before := f.content[:start]
	if bytes.HasSuffix(before, []byte("---")) && !strings.HasPrefix(strings.TrimLeft(source, " \t"), "#") {
		source = "\n" + source
	} else if bytes.HasSuffix(before, []byte("---")) && source[0] == '#' {
		source = " " + source
	}
	if bytes.Contains(f.content, []byte("\r\n")) {
		source = strings.ReplaceAll(source, "\n", "\r\n")
	}
	content := slices.Concat(before, []byte(source), f.content[end:])
	if len(content) > yamlfile.MaxBytes || len(yamlfile.Split(content)) != len(yamlfile.Split(f.content)) {
		return adminrpc.Invalidf("the text must be one binding, and its file must not exceed %d bytes", yamlfile.MaxBytes)
	}
	f.content = content
	return nil
}

// Header loads the system's document as the agent does.
func (f *File) Header() (*binding.Header, []binding.Finding) {
	return binding.LoadHeader(f.Path, binding.SourceFor(yamlfile.Split(f.content)[f.index], f.system), binding.Sources{Read: f.Read})
}

// Read returns a people file by its path relative to f. A file that the document on disk names may be anywhere. Any other file
// must be in f's directory or below, even after following links, and must be a people file.
//
// The error for a file that is not allowed does not reveal whether the file exists or what it contains.
func (f *File) Read(name string) (content []byte, err error) {
	dir := filepath.Dir(f.Path)
	switch {
	case f.People[name] != "":
		return []byte(f.People[name]), nil
	case slices.Contains(f.named, name):
		return os.ReadFile(filepath.Join(dir, name))
	}
	if root, err := os.OpenRoot(dir); err == nil {
		defer root.Close()
		if info, err := root.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() <= yamlfile.MaxBytes {
			content, _ = root.ReadFile(name) // after an error, content is empty and is rejected below
		}
	}
	if doc, _ := yamlfile.Parse(name, content); doc == nil || doc.Kind() != binding.KindPeople {
		return nil, fmt.Errorf("%q is not a people file in the directory of the binding", name)
	}
	return content, nil
}

// EditPeople replaces a people file with the result of edit, whose lines end with "\n".
func (f *File) EditPeople(name string, edit func(source string) (string, error)) error {
	stored, err := f.Read(name)
	if err != nil {
		return unreadable(f.Path, err)
	}
	stored = yamlfile.UTF8(stored)
	source, err := edit(strings.ReplaceAll(string(stored), "\r\n", "\n"))
	if err != nil {
		return err
	}
	if bytes.Contains(stored, []byte("\r\n")) {
		source = strings.ReplaceAll(source, "\n", "\r\n")
	}
	f.People[name] = source
	return nil
}

// CheckWritable returns an error unless the agent may replace the configuration file at path. A file
// whose owner has no write permission counts as locked, although a rename could replace it. The check
// briefly creates a hidden file in the same directory.
func CheckWritable(path string) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Mode().Perm()&0o200 == 0 {
		return errors.New("the file is read-only")
	}
	return CheckWritableDir(filepath.Dir(path))
}

// CheckWritableDir returns an error unless this process can create files in dir, or create dir. It
// leaves no file behind. A full disk passes, because servers handle that themselves.
func CheckWritableDir(dir string) error {
	at := filepath.Clean(dir)
	for at != filepath.Dir(at) {
		if _, err := os.Lstat(at); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		at = filepath.Dir(at)
	}
	probe, err := os.CreateTemp(at, ".probe-*")
	switch {
	case atomicfile.IsNoSpace(err):
		return nil
	case err != nil:
		return &fs.PathError{Op: "cannot write to", Path: dir, Err: errors.Unwrap(err)}
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
