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
)

func (o *object) addComment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	text := escapeLiquid(w.Entry.Body)
	if isBlank(text) || len(text) > maxTextBytes {
		return connectors.WriteResult{Err: o.Rejected("add comment", string(connectors.Comments),
			fmt.Sprintf("a comment must have between 1 and %d bytes of text", maxTextBytes))}
	}
	result, added := o.postComment(ctx, w, map[string]any{"html_body": text}, map[string]string{})
	result.Entry = formatID(added.ID)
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

// addAttachment uploads a file and adds it with a comment, since only comments have files.
func (o *object) addAttachment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	token, err := o.upload(ctx, w)
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	comment := map[string]any{"html_body": "<p>Attached: " + escapeLiquid(html.EscapeString(w.Entry.Name)) + "</p>", "uploads": []string{token}}
	result, added := o.postComment(ctx, w, comment, map[string]string{metaKind: kindAttachment})
	if len(added.Attachments) == 1 {
		result.Entry = formatID(added.Attachments[0].ID)
	}
	return result
}

// upload returns the token of a file. Zendesk discards a file whose token is not used
// within an hour, so a failed upload has no effect.
// https://developer.zendesk.com/api-reference/ticketing/tickets/ticket-attachments/#upload-files
func (o *object) upload(ctx context.Context, w connectors.Write) (string, error) {
	const op = "upload file"
	s, err := o.recent(ctx, w.Key, scopeProofTTL)
	if err != nil {
		return "", err
	}
	if err := o.checkUpdateLimit(op, s.ticket.ID); err != nil {
		return "", err
	}
	var body struct{ Upload struct{ Token string } }
	_, err = o.JSON(ctx, httpx.Request{
		Op: op, Method: http.MethodPost, Path: apiPath + "uploads", Query: url.Values{"filename": {cmp.Or(w.Entry.Name, "file")}},
		ContentType: cmp.Or(w.Entry.Media, "application/octet-stream"), Content: w.Entry.Content, ContentBytes: w.Entry.Bytes,
	}, &body)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassInvalid {
		e.Field = string(connectors.Attachments)
	}
	if err == nil && body.Upload.Token == "" {
		err = o.Lacks(op, "the token")
	}
	return body.Upload.Token, connectors.NotWritten(err)
}

// Download implements connectors.Downloader.
func (o *object) Download(ctx context.Context, key connectors.Key, id string) (io.ReadCloser, error) {
	const op = "download file"
	s, err := o.recent(ctx, key, scopeProofTTL)
	if err != nil {
		return nil, err
	}
	if s.contentURL(id) == "" { // the file may be newer than the snapshot
		if s, err = o.fetch(ctx, key, false); err != nil {
			return nil, err
		}
	}
	address := s.contentURL(id)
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

// contentURL returns the address of an attachment, or "".
func (s *snapshot) contentURL(id string) string {
	for _, a := range s.audits {
		for _, e := range a.Events {
			for _, f := range e.Attachments {
				if formatID(f.ID) == id && !f.isRemoved() {
					return f.ContentURL
				}
			}
		}
	}
	return ""
}
