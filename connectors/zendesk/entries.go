package zendesk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
)

// addComment adds a comment with its files. Zendesk cannot edit a comment, but a file has its final URL as soon as it
// is uploaded, so the text can show it.
func (o *object) addComment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	var tokens []string
	var files []connectors.Entry
	for _, f := range w.Entry.Files {
		u, err := o.upload(ctx, w.Key, f)
		if err != nil {
			return connectors.WriteResult{Err: err}
		}
		tokens = append(tokens, u.Token)
		files = append(files, connectors.Entry{Key: formatID(u.Attachment.ID), Name: f.Name, URL: u.Attachment.ContentURL})
	}
	text := escapeLiquid(inline.Show(connectors.FormatHTML, w.Entry.Body, files))
	if isBlank(text) || len(text) > maxTextBytes {
		return connectors.WriteResult{Err: o.Rejected("add comment", string(connectors.Comments),
			fmt.Sprintf("a comment must have between 1 and %d bytes of text", maxTextBytes))}
	}
	comment := map[string]any{"html_body": text}
	if len(tokens) > 0 {
		comment["uploads"] = tokens
	}
	result, added := o.postComment(ctx, w, comment, map[string]string{})
	result.Entry = formatID(added.ID)
	if len(added.Attachments) == len(files) {
		for _, f := range files {
			result.Files = append(result.Files, f.Key)
		}
	}
	return result
}

// postComment adds a comment to a ticket, and returns it if the response includes it.
func (o *object) postComment(ctx context.Context, w connectors.Write, comment map[string]any, marks map[string]string) (connectors.WriteResult, event) {
	comment["public"] = !w.Entry.Internal
	marks[metaCorrelation] = w.Correlation
	author, err := o.findAuthor(ctx, w)
	if err != nil {
		return connectors.WriteResult{Err: err}, event{}
	}
	known := 0
	s, complete, err := o.safeUpdate(ctx, w, func(s *snapshot) ticketBody {
		known = len(s.audits)
		comment, marks := maps.Clone(comment), maps.Clone(marks)
		if author.mayAuthor(s.ticket, w.Entry.Internal) {
			comment["author_id"], marks[metaAuthor] = author.ID, formatID(author.ID)
		}
		return ticketBody{"comment": comment, "metadata": marks}
	})
	if err != nil {
		return connectors.WriteResult{Err: err}, event{}
	}
	for _, a := range s.audits[known:] {
		if i := slices.IndexFunc(a.Events, func(e event) bool { return e.isComment() }); i >= 0 {
			return o.result(ctx, w, s, complete), a.Events[i]
		}
	}
	return connectors.WriteResult{Err: o.Unconfirmed("add comment", "the response lacks the comment")}, event{}
}

// addAttachment adds a file that belongs to no comment. It gets a comment of its own, since only comments have files.
func (o *object) addAttachment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	u, err := o.upload(ctx, w.Key, w.Entry)
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	comment := map[string]any{"html_body": "<p>Attached: " + escapeLiquid(html.EscapeString(w.Entry.Name)) + "</p>", "uploads": []string{u.Token}}
	result, added := o.postComment(ctx, w, comment, map[string]string{metaKind: kindAttachment})
	if len(added.Attachments) == 1 {
		result.Entry = formatID(added.Attachments[0].ID)
	}
	return result
}

// upload is a file that belongs to no comment yet.
type upload struct {
	Token      string
	Attachment attachment
}

// upload stores a file for a ticket. Zendesk discards a file whose token is not used
// within an hour, so a failed upload has no effect.
// https://developer.zendesk.com/api-reference/ticketing/tickets/ticket-attachments/#upload-files
func (o *object) upload(ctx context.Context, key connectors.Key, f connectors.EntryInput) (upload, error) {
	const op = "upload file"
	s, err := o.recent(ctx, key, scopeProofTTL)
	if err != nil {
		return upload{}, err
	}
	if err := o.checkUpdateLimit(op, s.ticket.ID); err != nil {
		return upload{}, err
	}
	var body struct{ Upload upload }
	_, err = o.JSON(ctx, httpx.Request{
		Op: op, Method: http.MethodPost, Path: apiPath + "uploads", Query: url.Values{"filename": {cmp.Or(f.Name, "file")}},
		ContentType: cmp.Or(f.Media, "application/octet-stream"), Content: f.Content, ContentBytes: f.Bytes,
	}, &body)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassInvalid {
		e.Field = string(connectors.Attachments)
	}
	if err == nil && (body.Upload.Token == "" || body.Upload.Attachment.ID == 0) {
		err = o.Lacks(op, "the token or the attachment")
	}
	return body.Upload, connectors.NotWritten(err)
}

// Download implements connectors.Downloader.
func (o *object) Download(ctx context.Context, key connectors.Key, id string) (io.ReadCloser, error) {
	const op = "download file"
	s, err := o.recent(ctx, key, scopeProofTTL)
	if err != nil {
		return nil, err
	}
	if s.attachment(id).ContentURL == "" { // the file may be newer than the snapshot
		if s, err = o.fetch(ctx, key, false); err != nil {
			return nil, err
		}
	}
	address := s.attachment(id).ContentURL
	if s.attachment(id).ScanResult == "malware_found" {
		return nil, o.Rejected(op, string(connectors.Attachments), "Zendesk has found malware in the file")
	}
	if address == "" && parseID(id) == 0 {
		return o.downloadUpload(ctx, s, id)
	}
	if address == "" {
		return nil, o.NotFound(op, "the ticket has no such file")
	}
	// The address may name a brand's host, which must not get the credentials. The
	// account's own host serves the same path.
	u, err := url.Parse(address)
	if err != nil || !strings.HasPrefix(u.Path, "/attachments/") {
		return nil, o.Rejected(op, string(connectors.Attachments), "the file is not stored in Zendesk")
	}
	return o.Open(ctx, httpx.Get(op, u.EscapedPath(), u.Query()))
}

// attachment returns the attachment with an id, or zero.
func (s *snapshot) attachment(id string) attachment {
	for _, a := range s.audits {
		for _, e := range a.Events {
			for _, f := range e.Attachments {
				if formatID(f.ID) == id && !f.isRemoved() {
					return f
				}
			}
		}
	}
	return attachment{}
}
