package azuredevopssim

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// AttachFile implements simkit.FileKeeper.
func (o *Organization) AttachFile(key connectors.Key, f simkit.File) error {
	stored := &file{id: o.nextGUID(), name: f.Name, content: f.Content}
	o.files[stored.id] = stored
	address := "https://dev.azure.example/" + projects[0].id + "/_apis/wit/attachments/" + stored.id
	return o.patchAsUser(key, []operation{{"add", "/relations/-", object{"rel": "AttachedFile", "url": address}}})
}

// Files implements simkit.FileKeeper.
func (o *Organization) Files(key connectors.Key) (files []simkit.File) {
	it, err := o.lookup(string(key), false)
	if err != nil {
		return nil
	}
	for _, r := range it.relations {
		if r.file != nil {
			files = append(files, simkit.File{Name: r.file.name, Content: r.file.content})
		}
	}
	return files
}
