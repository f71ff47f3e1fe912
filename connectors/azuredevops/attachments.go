package azuredevops

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const guidPattern = `[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`

var (
	guid   = regexp.MustCompile(`^` + guidPattern + `$`)
	pasted = inline.Pattern{Address: regexp.MustCompile(`(?i)https?://[^"'<>\s]+?/_apis/wit/attachments/(` + guidPattern + `)`)}
)

// attachments returns the attached files of w, and the images in the texts of rec, which
// are uploaded files without a relation.
func (o *object) attachments(ctx context.Context, w *workItem, t timeline, m *metadata, rec connectors.Record) ([]connectors.Entry, error) {
	var files []connectors.Entry
	for _, r := range w.Relations {
		if r.Rel == relAttachment && guid.MatchString(r.target()) {
			files = append(files, attachedFile(r, t, m.selfID))
		}
	}
	for _, image := range inlineImages(t, m, rec) {
		if slices.ContainsFunc(files, func(e connectors.Entry) bool { return e.Key == image.Key }) {
			continue
		}
		var err error
		image.Bytes, err = o.imageSizes.Get(ctx, image.Key, func(ctx context.Context) (int64, error) { return o.measure(ctx, image.Key) })
		if err != nil {
			return nil, err
		}
		if image.Bytes >= 0 {
			files = append(files, image)
		}
	}
	slices.SortStableFunc(files, func(a, b connectors.Entry) int { return a.At.Compare(b.At) })
	return files, nil
}

const attachmentMarker = "Synced by Entente: "

// attachedFile converts a relation. It has no author, but the time of the revision that added it.
func attachedFile(r relation, t timeline, selfID string) connectors.Entry {
	a := r.Attributes
	address, _, _ := strings.Cut(r.URL, "?")
	e := connectors.Entry{
		Key: r.target(), At: a.AuthorizedDate, Name: a.Name, Bytes: a.ResourceSize, Media: inline.MediaType(a.Name),
		URL: address + "?fileName=" + strings.ReplaceAll(url.QueryEscape(a.Name), "+", "%20"),
	}
	i := slices.IndexFunc(t.steps, func(s step) bool { return s.at.Equal(e.At) })
	if i >= 0 {
		e.Author = t.steps[i].by.actor(selfID)
	}
	if key, ok := strings.CutPrefix(a.Comment, attachmentMarker); ok && schema.IsCorrelation(key) && (i < 0 || e.Author.Self) {
		e.Correlation, e.Author.Self = key, true
	}
	return e
}

// inlineImages returns the images in the selected texts. It leaves out those that the
// account itself wrote: a partner could otherwise obtain any file of the organization by
// putting its URL into a text.
func inlineImages(t timeline, m *metadata, rec connectors.Record) (images []connectors.Entry) {
	for _, f := range m.fields {
		if _, selected := rec.Fields[f.Name]; !selected || f.Kind != connectors.FieldRichText {
			continue
		}
		text := connectors.Entry{Body: rec.Fields[f.Name].AsText(), Format: f.Format}
		if body, format, ok := connectors.SplitFormatted(rec.Fields[f.Name]); ok {
			text.Body, text.Format = body, format
		}
		for _, image := range imagesIn(text) {
			if s, ok := t.firstMention(image.Key); ok {
				image.At, image.Author = s.at, s.by.actor(m.selfID)
				images = append(images, image)
			}
		}
	}
	images = append(images, imagesIn(rec.Comments()...)...)
	return slices.DeleteFunc(images, func(e connectors.Entry) bool { return e.Author.Self })
}

// firstMention returns the step that first put an attachment's ID into a field.
func (t timeline) firstMention(id string) (step, bool) {
	for _, s := range t.steps {
		for _, change := range s.changes {
			if text, _ := change.new.raw.(string); strings.Contains(strings.ToLower(text), id) {
				return s, true
			}
		}
	}
	return step{}, false
}

// imagesIn returns the images in texts under the IDs of their uploads, which an attached file has as its key too.
func imagesIn(texts ...connectors.Entry) (images []connectors.Entry) {
	for _, image := range pasted.Find(texts) {
		name := "image.png"
		if u, err := url.Parse(image.URL); err == nil {
			name = cmp.Or(u.Query().Get("fileName"), name)
		}
		image.Key = strings.ToLower(image.ID)
		// Every pasted image is called image.png, and texts refer to files by name.
		image.Name, image.Media = strings.TrimSuffix(name, path.Ext(name))+"-"+image.Key[:8]+path.Ext(name), inline.MediaType(name)
		images = append(images, image.Entry)
	}
	return images
}

// measure downloads a file, because no call returns only its size. It returns -1 if the
// file is not visible.
func (o *object) measure(ctx context.Context, id string) (int64, error) {
	body, err := o.openFile(ctx, id)
	if httpx.IsHidden(err) {
		return -1, nil
	}
	if err != nil {
		return 0, err
	}
	defer body.Close()
	return io.Copy(io.Discard, body)
}

func (o *object) openFile(ctx context.Context, id string) (io.ReadCloser, error) {
	r := o.getRequest("download attachment "+id, o.wit("attachments", id))
	r.Header = http.Header{"Accept": {"application/octet-stream"}}
	return o.Open(ctx, r)
}

// Download implements connectors.Downloader.
func (o *object) Download(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	rec, err := connectors.ReadOne(ctx, o, key, connectors.Selection{})
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(rec.Attachments(), func(e connectors.Entry) bool { return e.Key == attachment }) {
		return nil, o.notFound("the attachment")
	}
	return o.openFile(ctx, attachment)
}

// attach uploads a file and then adds its relation. A file without one is invisible, so a
// failed upload has no effect.
func (o *object) attach(ctx context.Context, w connectors.Write) connectors.WriteResult {
	var file struct{ ID, URL string }
	item, err := o.modify(ctx, w, func(item *workItem) ([]operation, error) {
		if file.URL == "" {
			r := o.uploadRequest(w.Entry, item.text(fieldArea))
			if _, err := o.JSON(ctx, r, &file); err != nil {
				return nil, connectors.NotWritten(err)
			}
			if file.URL == "" {
				return nil, connectors.NotWritten(o.incomplete(r, "url"))
			}
		}
		comment := ""
		if w.Correlation != "" {
			comment = attachmentMarker + w.Correlation
		}
		return []operation{addRelation(relAttachment, file.URL, comment)}, nil
	})
	result := o.result(ctx, w, item, err)
	result.Entry = strings.ToLower(file.ID)
	return result
}

// detach destroys a file and removes its relation.
func (o *object) detach(ctx context.Context, w connectors.Write) connectors.WriteResult {
	item, err := o.modify(ctx, w, func(item *workItem) ([]operation, error) {
		i := slices.IndexFunc(item.Relations, func(r relation) bool { return r.Rel == relAttachment && r.target() == w.Entry.Key })
		if i < 0 {
			return nil, o.notFound("the attachment")
		}
		if err := o.destroy(ctx, w.Key, w.Entry.Key); err != nil {
			return nil, err
		}
		return []operation{removeRelation(i)}, nil
	})
	return o.result(ctx, w, item, err)
}

// destroy deletes an upload, which otherwise stays at its URL. Older servers refuse that, and so does Services
// without the permission. That is an error only if a text of the work item still displays the file.
// https://learn.microsoft.com/rest/api/azure/devops/wit/attachments/delete
func (o *object) destroy(ctx context.Context, key connectors.Key, id string) error {
	err := o.Send(ctx, o.request("delete attachment "+id, http.MethodDelete, o.wit("attachments", id), "api-version", "7.2-preview.4"))
	switch {
	case err == nil, httpx.IsNotFound(err):
		return nil
	case !httpx.IsInvalid(err) && !httpx.IsDenied(err):
		return err
	}
	rec, err := connectors.ReadOne(ctx, o, key, connectors.Selection{})
	if err != nil {
		return connectors.NotWritten(err)
	}
	shown := slices.ContainsFunc(rec.Comments(), func(c connectors.Entry) bool { return strings.Contains(strings.ToLower(c.Body), id) })
	for _, v := range rec.Fields {
		shown = shown || strings.Contains(strings.ToLower(v.String()), id)
	}
	if shown {
		return o.Invalid(string(connectors.Attachments), "the account cannot delete the file permanently, and a comment or field displays it")
	}
	return nil
}

func (o *object) uploadRequest(e connectors.EntryInput, area string) httpx.Request {
	r := o.request("upload an attachment", http.MethodPost, o.wit("attachments"), "fileName", e.Name, "areaPath", area)
	r.Content, r.ContentBytes, r.ContentType = e.Content, e.Bytes, "application/octet-stream"
	return r
}
