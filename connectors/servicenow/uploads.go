package servicenow

import (
	"context"
	"io"
	"regexp"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// An image in the [code] section of a journal entry is a row of sys_attachment, which often belongs to
// another record, such as the e-mail in whose editor it was pasted.

// relativeImage matches the start of an image that refers to such a row.
var relativeImage = regexp.MustCompile(`(?i)(<img\s[^<>]*?src=["'])/?(?:sys_attachment\.do\?sys_id=([0-9a-f]{32})[^"']*|([0-9a-f]{32})\.iix)`)

const attachmentPage = "/sys_attachment.do?sys_id="

func uploadPattern(baseURL string) inline.Pattern {
	return inline.Pattern{Address: regexp.MustCompile(regexp.QuoteMeta(baseURL+attachmentPage) + `([0-9a-f]{32})`)}
}

// linkImages gives the images in comments the URLs of their files.
func (o *object) linkImages(comments []connectors.Entry) []connectors.Entry {
	for i, c := range comments {
		if c.Format == connectors.FormatHTML {
			comments[i].Body = relativeImage.ReplaceAllString(c.Body, "${1}"+o.baseURL+attachmentPage+"${2}${3}")
		}
	}
	return comments
}

// uploads returns the images in comments that are not among the record's own files.
func (o *object) uploads(comments []connectors.Entry, own []row) []inline.Upload {
	return slices.DeleteFunc(o.pasted.Find(comments), func(u inline.Upload) bool {
		return lists.ContainsBy(own, row.id, u.ID)
	})
}

// downloadUpload is Download for an image of a comment. Anyone who can comment can name any file, so the file
// must be one that the comment's author uploaded.
func (o *object) downloadUpload(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	const op = "download a file"
	rec, err := connectors.ReadOne(ctx, o, key, connectors.Selection{Fields: []string{}})
	if err != nil {
		return nil, err
	}
	return o.uploaded.Open(o.uploads(rec.Comments(), nil), attachment, o.env.Now(), func(u inline.Upload) (io.ReadCloser, error) {
		results, err := o.getAll(ctx,
			newQuery(tableAttachments, in(fieldID, u.ID), fieldCreatedBy, "state", fieldEncryption),
			newQuery(tableJournal, in(fieldID, u.Comment), fieldCreatedBy))
		if err != nil {
			return nil, err
		}
		files, comments := results[0].rows, results[1].rows
		if len(files) != 1 || len(comments) != 1 || files[0][fieldCreatedBy] == "" || files[0][fieldCreatedBy] != comments[0][fieldCreatedBy] ||
			files[0][fieldEncryption] != "" || files[0]["state"] == "not_available" {
			return nil, o.NotFound(op, "the comment's author has no such file")
		}
		return o.Open(ctx, httpx.GetAs(op, attachmentPath+u.ID+"/file", "*/*"))
	})
}
