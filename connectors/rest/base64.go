package rest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/entente-sync/entente/connectors"
)

// openBase64 downloads a file from a JSON response. size is 0 if it is unknown. A long string is streamed. Any other
// response may be an error, and is requested again as a whole.
func (o *object) openBase64(ctx context.Context, call *call, size int64) (io.ReadCloser, error) {
	const maxBuffered = 512 << 10
	if size == 0 || size > maxBuffered {
		body, err := o.conn.Open(ctx, call.Request)
		if err != nil {
			return nil, err
		}
		if start, ok := o.files.content.path.Seek(io.LimitReader(body, maxBuffered)); ok {
			rest := bufio.NewReader(io.MultiReader(start, body))
			before, _ := rest.ReadSlice('"') // after an error, Peek fails too
			isString := string(bytes.Trim(before, ": \t\r\n")) == `"`
			if head, err := rest.Peek(rest.Size()); isString && err == nil && !bytes.ContainsRune(head, '"') {
				return struct {
					io.Reader
					io.Closer
				}{base64.NewDecoder(base64.StdEncoding, stringReader{rest}), body}, nil
			}
		}
		_ = body.Close() // read-only
	}
	resp, err := o.conn.send(ctx, call)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.TooLarge {
		err = o.conn.fail(call.Op, connectors.ClassInvalid, mismatch(o.files.content.setting, "a file over 12 MB needs a path of names, such as data.content"))
	}
	if err != nil {
		return nil, err
	}
	p := resp.picker()
	content, err := base64.StdEncoding.DecodeString(p.text(o.files.content))
	if err != nil || len(content) == 0 && size > 0 {
		p.keep(mismatch(o.files.content.setting, "want the file's content in base64"))
	}
	if p.err != nil {
		return nil, o.malformed(call.Op, p.err)
	}
	return io.NopCloser(bytes.NewReader(content)), nil
}

// stringReader reads the rest of a JSON string of ASCII characters. It fails if the closing quote is missing.
type stringReader struct{ source *bufio.Reader }

func (r stringReader) Read(p []byte) (int, error) {
	for n := range p {
		b, err := r.source.ReadByte()
		switch {
		case err != nil:
			return n, errors.New("the response ends within the file: " + err.Error()) // it must not pass for io.EOF
		case b == '"':
			_ = r.source.UnreadByte() // so that further calls end here too
			return n, io.EOF
		case b == '\\':
			escape, _ := r.source.Peek(1) // a truncated one is invalid below
			if string(escape) == "u" {
				escape, _ = r.source.Peek(len("u002b"))
			}
			var text string
			if err := json.Unmarshal([]byte(`"\`+string(escape)+`"`), &text); err != nil {
				return n, err
			}
			_, _ = r.source.Discard(len(escape)) // it is buffered
			b = text[0]
		}
		p[n] = b
	}
	return len(p), nil
}

// base64Reader encodes a source of known length. It fails if the source ends early.
type base64Reader struct {
	source  io.Reader
	left    int64
	encoded bytes.Buffer
}

func (r *base64Reader) Read(p []byte) (int, error) {
	if r.encoded.Len() == 0 && r.left > 0 {
		chunk := make([]byte, min(r.left, 3<<13)) // a multiple of 3 needs no padding
		if _, err := io.ReadFull(r.source, chunk); err != nil {
			return 0, fmt.Errorf("read the file: %w", err)
		}
		r.left -= int64(len(chunk))
		r.encoded.WriteString(base64.StdEncoding.EncodeToString(chunk))
	}
	return r.encoded.Read(p)
}
