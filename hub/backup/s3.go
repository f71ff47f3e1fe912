package backup

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// S3Config identifies a bucket of an S3-compatible service.
type S3Config struct {
	Bucket, Prefix string
	Region         string
	Endpoint       string // empty selects AWS S3 in Region
	PathStyle      bool   // put the bucket in the URL path instead of the host name
	// Credentials returns the access key and its secret. It is called for each request, so that
	// keys can be rotated while the node runs.
	Credentials func() (access, secret string, err error)
	// Transport sets the proxy and TLS configuration. Nil means that of http.DefaultTransport.
	Transport *http.Transport
	// PartBytes is the size of one upload part, which is held in memory. Zero means 16 MiB.
	PartBytes int
}

// Limits of one transfer.
const (
	maxParts        = 10_000 // the S3 limit: 156 GiB in parts of 16 MiB
	partTimeout     = 5 * time.Minute
	responseTimeout = time.Minute
)

// S3 is a Destination in a bucket. An upload interrupted by a crash is not listed but is still
// billed, so the bucket should have a lifecycle rule that aborts incomplete multipart uploads.
type S3 struct {
	cfg    S3Config
	client *s3.Client
}

var _ Destination = (*S3)(nil)

// NewS3 returns the destination. It does not connect yet.
func NewS3(cfg S3Config) *S3 {
	if cfg.PartBytes == 0 {
		cfg.PartBytes = 16 << 20
	}
	if cfg.Transport == nil {
		cfg.Transport = http.DefaultTransport.(*http.Transport).Clone()
	}
	cfg.Transport.ResponseHeaderTimeout = responseTimeout
	if cfg.Prefix != "" && !strings.HasSuffix(cfg.Prefix, "/") {
		cfg.Prefix += "/"
	}
	options := s3.Options{
		Region: cfg.Region, UsePathStyle: cfg.PathStyle, HTTPClient: &http.Client{Transport: cfg.Transport},
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			access, secret, err := cfg.Credentials()
			return aws.Credentials{AccessKeyID: access, SecretAccessKey: secret}, err
		}),
		// Many S3-compatible services do not support trailing checksums, but all take Content-MD5.
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
	}
	if cfg.Endpoint != "" {
		options.BaseEndpoint = aws.String(cfg.Endpoint)
	}
	return &S3{cfg: cfg, client: s3.New(options)}
}

func (d *S3) String() string { return "s3://" + d.cfg.Bucket + "/" + d.cfg.Prefix }

func (d *S3) key(name string) *string { return aws.String(d.cfg.Prefix + name) }

// Put implements Destination. It uses a multipart upload unless r is shorter than one part.
func (d *S3) Put(ctx context.Context, name string, r io.Reader) error {
	part := make([]byte, d.cfg.PartBytes)
	n, err := io.ReadFull(r, part)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		ctx, cancel := context.WithTimeout(ctx, partTimeout)
		defer cancel()
		_, err = d.client.PutObject(ctx, &s3.PutObjectInput{
			Bucket: &d.cfg.Bucket, Key: d.key(name), Body: bytes.NewReader(part[:n]), ContentLength: aws.Int64(int64(n)), ContentMD5: contentMD5(part[:n]),
		})
	case err == nil:
		err = d.putParts(ctx, name, part, r)
	}
	return d.wrapError("put", name, err)
}

// contentMD5 returns the header Content-MD5, without which a bucket with Object Lock refuses an upload.
func contentMD5(body []byte) *string {
	sum := md5.Sum(body)
	return aws.String(base64.StdEncoding.EncodeToString(sum[:]))
}

// putParts uploads part, which is full, and then the rest of r.
func (d *S3) putParts(ctx context.Context, name string, part []byte, r io.Reader) error {
	upload, err := d.client.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: &d.cfg.Bucket, Key: d.key(name)})
	if err != nil {
		return err
	}
	done, err := d.uploadParts(ctx, name, upload.UploadId, part, r)
	if err == nil {
		_, err = d.client.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
			Bucket: &d.cfg.Bucket, Key: d.key(name), UploadId: upload.UploadId,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: done},
		})
	}
	if err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), responseTimeout)
	defer cancel()
	_, abort := d.client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{
		Bucket: &d.cfg.Bucket, Key: d.key(name), UploadId: upload.UploadId,
	})
	return errors.Join(err, abort)
}

func (d *S3) uploadParts(ctx context.Context, name string, upload *string, part []byte, r io.Reader) ([]types.CompletedPart, error) {
	var done []types.CompletedPart
	for n := len(part); n > 0; {
		number := int32(len(done) + 1)
		if number > maxParts {
			return nil, fmt.Errorf("more than %d parts of %d bytes", maxParts, len(part))
		}
		etag, err := d.uploadPart(ctx, name, upload, number, part[:n])
		if err != nil {
			return nil, err
		}
		done = append(done, types.CompletedPart{ETag: etag, PartNumber: aws.Int32(number)})
		n, err = io.ReadFull(r, part)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, err
		}
	}
	return done, nil
}

func (d *S3) uploadPart(ctx context.Context, name string, upload *string, number int32, part []byte) (etag *string, err error) {
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	out, err := d.client.UploadPart(ctx, &s3.UploadPartInput{
		Bucket: &d.cfg.Bucket, Key: d.key(name), UploadId: upload, PartNumber: aws.Int32(number),
		Body: bytes.NewReader(part), ContentLength: aws.Int64(int64(len(part))), ContentMD5: contentMD5(part),
	})
	if err != nil {
		return nil, err
	}
	return out.ETag, nil
}

// Get implements Destination.
func (d *S3) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	out, err := d.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &d.cfg.Bucket, Key: d.key(name)})
	if _, missing := errors.AsType[*types.NoSuchKey](err); missing {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, d.wrapError("get", name, err)
	}
	return out.Body, nil
}

// List implements Destination.
func (d *S3) List(ctx context.Context) ([]string, error) {
	var names []string
	pages := s3.NewListObjectsV2Paginator(d.client, &s3.ListObjectsV2Input{Bucket: &d.cfg.Bucket, Prefix: &d.cfg.Prefix})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, d.wrapError("list", "", err)
		}
		for _, o := range page.Contents {
			if name := strings.TrimPrefix(aws.ToString(o.Key), d.cfg.Prefix); !strings.Contains(name, "/") {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

// Delete implements Destination.
func (d *S3) Delete(ctx context.Context, name string) error {
	_, err := d.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &d.cfg.Bucket, Key: d.key(name)})
	return d.wrapError("delete", name, err)
}

func (d *S3) wrapError(verb, name string, err error) error {
	if err != nil {
		return fmt.Errorf("%s %s%s: %w", verb, d, name, err)
	}
	return nil
}
