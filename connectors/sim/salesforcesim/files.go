package salesforcesim

import (
	"cmp"
	"encoding/json"
	"io"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// upload creates a file from a multipart request: a part with JSON, then VersionData.
// The file is private until a ContentDocumentLink shares it.
func (c *call) upload() (any, *apiError) {
	invalid := badRequest("INVALID_MULTIPART_REQUEST", "Multipart message must include a non-binary part and a binary part")
	parts, err := c.MultipartReader()
	if err != nil {
		return nil, invalid
	}
	var fields object
	part, err := parts.NextPart()
	if err != nil || part.Header.Get("Content-Type") != "application/json" || json.NewDecoder(part).Decode(&fields) != nil {
		return nil, invalid
	}
	if part, err = parts.NextPart(); err != nil || part.FormName() != "VersionData" || part.FileName() == "" {
		return nil, invalid
	}
	content, err := io.ReadAll(part)
	if err != nil {
		return nil, invalid
	}
	if len(content) == 0 {
		return nil, badRequest("REQUIRED_FIELD_MISSING", "Required fields are missing: [VersionData]").on("VersionData")
	}
	version, rejection := c.insert(c.table("ContentVersion"), fields)
	if rejection != nil {
		return nil, rejection
	}
	c.storeDocument(version, content)
	return simkit.Created(saveResult(version.id(), nil)), nil
}

// storeDocument stores the content of a new version, and returns the id of its new document.
func (tx *transaction) storeDocument(version *row, content []byte) string {
	fileType := cmp.Or(strings.ToUpper(strings.TrimPrefix(filepath.Ext(version.text("PathOnClient")), ".")), "UNKNOWN")
	document := tx.store(tx.table("ContentDocument"), object{"LatestPublishedVersionId": version.id(), "FileType": fileType}, tx.user)
	version.content, version.values["ContentSize"], version.values["ContentDocumentId"] = content, float64(len(content)), document.id()
	return document.id()
}

// AddLightningNote adds a note to a record as a person. Salesforce stores it as a file of
// the type SNOTE, and links it like any other file.
func (o *Org) AddLightningNote(key connectors.Key, title, html string) error {
	_, err := o.addFile(title, title+".snote", []byte(html), object{"LinkedEntityId": string(key), "ShareType": "I"})
	return err
}

// addFile stores a file as a person, and returns the id of its document. link has the other fields of its
// ContentDocumentLink, or is nil for none.
func (o *Org) addFile(title, path string, content []byte, link object) (document string, err error) {
	version, err := o.Insert("ContentVersion", object{"Title": title, "PathOnClient": path})
	if err != nil {
		return "", err
	}
	document = o.asPerson().storeDocument(o.byID[string(version)], content)
	if link != nil {
		link["ContentDocumentId"] = document
		_, err = o.Insert("ContentDocumentLink", link)
	}
	return document, err
}

func (c *call) download() (any, *apiError) {
	version := c.byID[c.PathValue("id")]
	if version == nil || version.content == nil || c.byID[version.text("ContentDocumentId")].deleted() {
		return nil, notFound()
	}
	c.SetHeader("Content-Type", "application/octetstream")
	c.SetHeader("Content-Length", len(version.content))
	return version.content, nil
}

// AddPrivateFile adds a file to a record as a person, with the privacy "Private on Records". Its link has
// the visibility All Users.
func (o *Org) AddPrivateFile(key connectors.Key, name string) error {
	document, err := o.addFile(name, name, []byte("private"), object{"LinkedEntityId": string(key), "ShareType": "V"})
	if err != nil {
		return err
	}
	o.byID[document].values["SharingPrivacy"] = "P"
	return nil
}

// UploadImage stores an image that a person pastes into a post, and returns the id of its file. No record has a link to it.
func (o *Org) UploadImage(content []byte) (string, error) {
	return o.addFile("image", "image.png", content, nil)
}
