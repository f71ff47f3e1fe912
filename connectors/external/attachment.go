package external

import (
	"cmp"
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/connectors"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
)

const uploadChunkBytes = 256 << 10

func (s sink) upload(ctx context.Context, w *connectors.Write) connectors.WriteResult {
	if !s.caps.Collections[connectors.Attachments].Add {
		return connectors.WriteResult{Err: s.undeclared("upload", "that it adds attachments")}
	}
	k, err := s.beginWrite(ctx, "upload")
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	defer k.end()
	var stream grpc.ClientStreamingClient[connectorv1.UploadRequest, connectorv1.UploadResponse]
	if err := k.await(func() (err error) {
		stream, err = k.program.client.Upload(k.ctx)
		return err
	}); err != nil {
		return connectors.WriteResult{Err: err}
	}
	// If sending fails, CloseAndRecv has the reason.
	send := func(request *connectorv1.UploadRequest) bool {
		return k.await(func() error { return stream.Send(request) }) == nil
	}
	sending := send(&connectorv1.UploadRequest{Scope: s.scope, Write: s.encodeWrite(w)})
	for left := w.Entry.Bytes; sending && left > 0; left -= uploadChunkBytes {
		data := make([]byte, min(left, uploadChunkBytes))
		if _, err := io.ReadFull(w.Entry.Content, data); err != nil { // the program discards an incomplete file
			return connectors.WriteResult{Err: k.conn.canceled(connectors.ClassUnavailable, k.op, err)}
		}
		sending = send(&connectorv1.UploadRequest{Data: data})
	}
	var response *connectorv1.UploadResponse
	if err := k.await(func() (err error) {
		response, err = stream.CloseAndRecv()
		return err
	}); err != nil {
		return connectors.WriteResult{Err: err}
	}
	return s.result(k, string(w.Key), response.GetResult())
}

// Download implements connectors.Downloader. The timeout applies to each message.
func (o *object) Download(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	if !o.caps.Has(connectors.Attachments) {
		return nil, o.undeclared("download", "attachments")
	}
	k, err := o.begin(ctx, "download")
	if err != nil {
		return nil, err
	}
	d := &download{call: k}
	d.err = k.await(func() (err error) {
		d.stream, err = k.program.client.Download(k.ctx, &connectorv1.DownloadRequest{Scope: o.scope, Key: string(key), Entry: attachment})
		return err
	})
	if d.fill(); d.err != nil && !errors.Is(d.err, io.EOF) {
		k.end()
		return nil, d.err
	}
	return d, nil
}

type download struct {
	call   *call
	stream grpc.ServerStreamingClient[connectorv1.DownloadResponse]
	data   []byte
	err    error
}

// fill receives until there is data or an error.
func (d *download) fill() {
	if d.err != nil || len(d.data) > 0 {
		return
	}
	var final error
	err := d.call.await(func() error {
		for len(d.data) == 0 && final == nil {
			response, err := d.stream.Recv()
			if errors.Is(err, io.EOF) {
				final = io.EOF
				return nil
			}
			if err != nil {
				return err
			}
			d.data, final = response.GetData(), d.call.reported(response.GetError())
		}
		return nil
	})
	d.err = cmp.Or(err, final)
}

func (d *download) Read(p []byte) (int, error) {
	if d.fill(); len(d.data) == 0 {
		return 0, d.err
	}
	n := copy(p, d.data)
	d.data = d.data[n:]
	return n, nil
}

func (d *download) Close() error {
	d.call.end()
	return nil
}
