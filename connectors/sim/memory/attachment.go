package memory

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// AddAttachment attaches a file as user and returns its key.
func (s *System) AddAttachment(user string, key connectors.Key, name string, content []byte, internal bool, at time.Time) (string, error) {
	return s.AddEntry(user, key, connectors.Attachments, connectors.EntryInput{Name: name, Internal: internal, Content: bytes.NewReader(content)}, at)
}

// Content returns the content of an attachment, or nil if it does not exist.
func (s *System) Content(key connectors.Key, attachment string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.records[key]; r != nil {
		if f := r.file(attachment); f != nil {
			return slices.Clone(f.content)
		}
	}
	return nil
}

func (r *record) file(key string) *entry {
	if i := r.entry(connectors.Attachments, key); i >= 0 {
		return &r.collections[connectors.Attachments][i]
	}
	return nil
}

// ReplaceContent changes the content of an attachment in place, and leaves its record's revision alone.
func (s *System) ReplaceContent(key connectors.Key, attachment string, content []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.records[key].file(attachment)
	f.content, f.Bytes = slices.Clone(content), int64(len(content))
}

// bufferContent reads the content of a new attachment into memory. It is called before the system
// is locked, because the reader may block.
func (c *Connector) bufferContent(w *connectors.Write) error {
	if w.Collection != connectors.Attachments || w.Kind != connectors.WriteAddEntry {
		return nil
	}
	fail := func(class connectors.Class, message string, err error) error {
		return &connectors.Error{Class: class, System: c.s.name, Op: string(CallAddEntry), Message: message, Err: err}
	}
	if w.Entry.Content == nil {
		return fail(connectors.ClassInvalid, "no content", nil)
	}
	content, err := io.ReadAll(io.LimitReader(w.Entry.Content, w.Entry.Bytes+1))
	if err == nil && int64(len(content)) != w.Entry.Bytes {
		err = errors.New("the length differs from EntryInput.Bytes")
	}
	if err != nil {
		return fail(connectors.ClassUnavailable, "cannot read the content", err)
	}
	w.Entry.Content = bytes.NewReader(content)
	return nil
}

// Download implements connectors.Downloader.
func (c *Connector) Download(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	err := c.begin(ctx, CallDownload, key)
	defer c.s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	r, err := c.find(CallDownload, key)
	if err != nil {
		return nil, err
	}
	f := r.file(attachment)
	if f == nil || !c.s.caps.Has(connectors.Attachments) {
		return nil, c.fail(connectors.ClassNotFound, CallDownload, "", "no such attachment")
	}
	return io.NopCloser(contextReader{ctx, bytes.NewReader(f.content)}), nil
}

// contextReader fails once its context ends.
type contextReader struct {
	ctx  context.Context //nolint:containedctx // that of the Download call
	from io.Reader
}

func (w contextReader) Read(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.from.Read(p)
}
