package zendesksim

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Malware is the content of a file in which the scan finds malware. The file can still be downloaded, as if an administrator had allowed that.
const Malware = "a harmless text that stands for malware"

// AttachFile implements simkit.FileKeeper. A file is part of a comment.
func (a *Account) AttachFile(key connectors.Key, f simkit.File) error {
	stored := a.store(f.Name, "application/octet-stream", f.Content)
	return a.change(key, update{comment: &comment{html: paragraph("See the attached file."), public: !f.Internal, files: []*file{stored}}})
}

// Files implements simkit.FileKeeper.
func (a *Account) Files(key connectors.Key) (files []simkit.File) {
	t, err := a.ticket(string(key))
	if err != nil {
		return nil
	}
	for _, c := range t.comments() {
		for _, f := range c.files {
			files = append(files, simkit.File{Name: f.name, Content: f.content, Internal: !c.public})
		}
	}
	return files
}
