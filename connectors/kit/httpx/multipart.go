package httpx

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"mime/multipart"
	"net/textproto"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// File is the one file of a multipart upload.
type File struct {
	// Field is the name of the form field, and Name the file name.
	Field, Name string
	// ContentType is the media type. Empty means application/octet-stream.
	ContentType string
	// Content must yield exactly Size bytes. Otherwise the upload is aborted before
	// the system has received all of it.
	Content io.Reader
	Size    int64
	// Form holds text fields that are sent before the file.
	Form map[string]string
}

// WithFile returns r with a multipart/form-data body (RFC 7578) that streams f and
// has a known length. See Request.Content.
func (r Request) WithFile(f File) Request {
	oneLine := strings.NewReplacer("\r", " ", "\n", " ").Replace
	var frame bytes.Buffer // writes to it cannot fail
	w := multipart.NewWriter(&frame)
	for _, name := range lists.SortedKeys(f.Form) {
		_ = w.WriteField(name, f.Form[name])
	}
	_, _ = w.CreatePart(textproto.MIMEHeader{
		"Content-Disposition": {multipart.FileContentDisposition(f.Field, oneLine(f.Name))},
		"Content-Type":        {cmp.Or(oneLine(f.ContentType), "application/octet-stream")},
	})
	headLength := frame.Len()
	_ = w.Close()
	head, tail := frame.Bytes()[:headLength], frame.Bytes()[headLength:]

	r.ContentType, r.ContentBytes = w.FormDataContentType(), int64(frame.Len())+f.Size
	// The closing boundary must not follow a truncated file, which a server could accept.
	content := ExactReader(f.Content, f.Size, errors.New("the file's length differs from its stated size"))
	r.Content = io.MultiReader(bytes.NewReader(head), content, bytes.NewReader(tail))
	return r
}

// ExactReader returns a reader that fails with mismatch unless source has exactly size bytes.
func ExactReader(source io.Reader, size int64, mismatch error) io.Reader {
	return &exactReader{source, size, mismatch}
}

type exactReader struct {
	source   io.Reader
	left     int64
	mismatch error
}

func (e *exactReader) Read(p []byte) (int, error) {
	n, err := e.source.Read(p)
	e.left -= int64(n)
	if e.left < 0 || e.left > 0 && errors.Is(err, io.EOF) {
		return 0, e.mismatch
	}
	return n, err
}
