package salesforcesim

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// AttachFile implements simkit.FileKeeper.
func (o *Org) AttachFile(key connectors.Key, f simkit.File) error {
	link := object{"LinkedEntityId": string(key), "ShareType": "V"}
	if f.Internal {
		link["Visibility"] = "InternalUsers"
	}
	_, err := o.addFile(f.Name, f.Name, f.Content, link)
	return err
}

// Files implements simkit.FileKeeper.
func (o *Org) Files(key connectors.Key) (files []simkit.File) {
	for _, link := range o.children[string(key)] {
		if link.table.name != "ContentDocumentLink" || link.deleted() {
			continue
		}
		if document := o.byID[link.text("ContentDocumentId")]; !document.deleted() {
			version := o.byID[document.text("LatestPublishedVersionId")]
			files = append(files, simkit.File{Name: version.text("PathOnClient"), Content: version.content, Internal: link.text("Visibility") == "InternalUsers"})
		}
	}
	return files
}
