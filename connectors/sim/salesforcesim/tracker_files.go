package salesforcesim

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// AttachFile implements simkit.FileKeeper. The link has the org's default visibility.
func (o *Org) AttachFile(key connectors.Key, f simkit.File) error {
	tx := o.asPerson()
	version, rejection := tx.insert(o.table("ContentVersion"), object{"Title": f.Name, "PathOnClient": f.Name})
	if rejection != nil {
		return rejection
	}
	_, err := o.Insert("ContentDocumentLink", object{"ContentDocumentId": tx.storeDocument(version, f.Content), "LinkedEntityId": string(key), "ShareType": "V"})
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
			files = append(files, simkit.File{Name: version.text("PathOnClient"), Content: version.content})
		}
	}
	return files
}
