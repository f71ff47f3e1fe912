package servicedeskplus

import (
	"context"
	"io"
	"maps"
	"path"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/crdt/value"
)

// A pasted image is not among a record's attachments, and its text refers to it by a path. ManageEngine does
// not document these paths; they are those that other clients of the API use.
const (
	cloudImage = "/servlet/SDODAuthServlet?path="
	imagePath  = `(/app/[\w-]+/servlet/SDODAuthServlet\?path=\d+|/api/v3/[a-z]+(?:/\d+(?:/notes(?:/\d+)?)?)?/images/\d+|/inline/\w+/\d+/[\w-]+\.\w+)`

	fieldWithImages = "description"
)

var relativeImage = regexp.MustCompile(`(<img\s[^<>]*?src=["'])` + imagePath)

func uploadPattern(siteURL string) inline.Pattern {
	return inline.Pattern{
		Address: regexp.MustCompile(regexp.QuoteMeta(siteURL) + imagePath),
		Name: func(address string) string {
			if strings.Contains(address, "/inline/") {
				return path.Base(address)
			}
			return ""
		},
	}
}

// linkImages gives the images in HTML absolute URLs, by which the agent finds their files.
func (c *connection) linkImages(text string) string {
	return relativeImage.ReplaceAllString(text, "${1}"+c.siteURL+"${2}")
}

// storedDescription returns the description of the record d for inline.Pattern.
func (o *object) storedDescription(d document) connectors.Entry {
	e := connectors.Entry{At: timeOf(child(d, "created_time")), Body: o.linkImages(text(d, fieldWithImages)), Format: connectors.FormatHTML}
	if author := o.self.actor(o.creator(d)); !author.Self { // otherwise an unknown user has edited the agent's text
		e.Author = author
	}
	return e
}

// uploads returns the images in the texts that rec, which was made from d, has.
func (o *object) uploads(d document, rec *connectors.Record) []inline.Upload {
	var texts []connectors.Entry
	if _, selected := rec.Fields[fieldWithImages]; selected {
		texts = append(texts, o.storedDescription(d))
	}
	return o.pasted.Find(append(texts, rec.Comments()...))
}

// shieldImages returns the fields of a write, with the images that a partner has added to the description marked.
func (o *object) shieldImages(ctx context.Context, w connectors.Write) (map[string]value.Value, error) {
	description := w.Fields[fieldWithImages].AsText()
	if !o.pasted.Address.MatchString(description) && !relativeImage.MatchString(description) {
		return w.Fields, nil
	}
	var current document
	if w.Kind != connectors.WriteCreate {
		var err error
		if current, err = o.fetch(ctx, w.Key); err != nil {
			return nil, connectors.NotWritten(err)
		}
	}
	fields := maps.Clone(w.Fields)
	fields[fieldWithImages] = value.Text(o.pasted.Shield(o.linkImages(description), o.storedDescription(current)))
	return fields, nil
}

// downloadUpload is Download for a pasted image of the record d.
func (o *object) downloadUpload(ctx context.Context, d document, attachment string) (io.ReadCloser, error) {
	notes, err := o.readNotes(ctx, d)
	if err != nil {
		return nil, err
	}
	uploads := o.pasted.Find(append([]connectors.Entry{o.storedDescription(d)}, o.comments(notes)...))
	return o.uploaded.Open(uploads, attachment, o.env.Now(), func(u inline.Upload) (io.ReadCloser, error) {
		r := httpx.Get("download an image of "+o.describe(keyOf(d)), u.ID, nil)
		if _, id, ok := strings.Cut(u.ID, cloudImage); ok && u.Comment != "" { // that servlet needs a browser's session
			r.Path = o.apiPath + o.module.path(keyOf(d), "notes", u.Comment, "_uploads", id)
		} else if ok {
			r.Path = o.apiPath + o.module.path(keyOf(d), "_uploads", id)
		}
		return o.Open(ctx, r)
	})
}
