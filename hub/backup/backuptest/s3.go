package backuptest

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/entente-sync/entente/hub/backup"
)

// Credentials that a Bucket accepts.
const (
	AccessKey = "AKTEST"
	SecretKey = "secret-of-the-test"
)

// Bucket is an in-memory fake of an S3 service with one bucket. It supports objects, multipart
// uploads, and listings with three keys per page. Like a bucket with Object Lock, it requires Content-MD5.
type Bucket struct {
	Name   string
	server *httptest.Server

	mu          sync.Mutex
	objects     map[string][]byte
	uploads     map[string]map[int][]byte
	uploadCount int
	fault       func(w http.ResponseWriter, r *http.Request) (handled bool)
	truncates   bool
}

// NewBucket serves a bucket until the test ends.
func NewBucket(tb testing.TB) *Bucket {
	b := &Bucket{Name: "backups", objects: map[string][]byte{}, uploads: map[string]map[int][]byte{}}
	b.server = httptest.NewServer(b)
	tb.Cleanup(b.server.Close)
	return b
}

// Config returns the configuration for connecting to the bucket.
func (b *Bucket) Config() backup.S3Config {
	return backup.S3Config{
		Bucket: b.Name, Prefix: "hub/one", Region: "eu-test-1", Endpoint: b.server.URL, PathStyle: true, PartBytes: PartBytes,
		Credentials: func() (string, string, error) { return AccessKey, SecretKey, nil },
	}
}

// Fail installs a hook that sees each request first, and returns true if it has responded. Nil
// removes the hook.
func (b *Bucket) Fail(fault func(w http.ResponseWriter, r *http.Request) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault = fault
}

// Truncate sets whether the service silently drops the last byte of each object that it stores.
func (b *Bucket) Truncate(on bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.truncates = on
}

// Object returns the object stored under key.
func (b *Bucket) Object(key string) ([]byte, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	o, ok := b.objects[key]
	return slices.Clone(o), ok
}

// Put stores an object directly, without an HTTP request.
func (b *Bucket) Put(key string, content []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.objects[key] = content
}

// Uploads returns how many multipart uploads are neither complete nor aborted.
func (b *Bucket) Uploads() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.uploads)
}

// ServeHTTP implements http.Handler.
func (b *Bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	fault := b.fault
	b.mu.Unlock()
	if fault != nil && fault(w, r) {
		return
	}
	if !strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential="+AccessKey+"/") {
		WriteError(w, http.StatusForbidden, "InvalidAccessKeyId")
		return
	}
	key, ok := strings.CutPrefix(r.URL.Path, "/"+b.Name)
	if !ok {
		WriteError(w, http.StatusNotFound, "NoSuchBucket")
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		WriteError(w, http.StatusBadRequest, "IncompleteBody")
		return
	}
	if sum := md5.Sum(body); r.Method == http.MethodPut && r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]) {
		WriteError(w, http.StatusBadRequest, "InvalidRequest")
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.serve(w, r, strings.TrimPrefix(key, "/"), body)
}

// serve handles one request. The caller must hold mu.
func (b *Bucket) serve(w http.ResponseWriter, r *http.Request, key string, body []byte) {
	query := r.URL.Query()
	upload := query.Get("uploadId")
	switch {
	case r.Method == http.MethodGet && key == "":
		b.list(w, query.Get("prefix"), query.Get("continuation-token"))
	case r.Method == http.MethodGet:
		if o, ok := b.objects[key]; ok {
			w.Header().Set("Content-Length", strconv.Itoa(len(o)))
			_, _ = w.Write(o) // the client may have disconnected
		} else {
			WriteError(w, http.StatusNotFound, "NoSuchKey")
		}
	case r.Method == http.MethodPost && query.Has("uploads"):
		b.uploadCount++
		upload = fmt.Sprintf("upload-%d", b.uploadCount)
		b.uploads[upload] = map[int][]byte{}
		fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", upload)
	case upload != "" && b.uploads[upload] == nil:
		WriteError(w, http.StatusNotFound, "NoSuchUpload")
	case r.Method == http.MethodPut && upload != "":
		number, err := strconv.Atoi(query.Get("partNumber"))
		if err != nil {
			WriteError(w, http.StatusBadRequest, "InvalidArgument")
			return
		}
		b.uploads[upload][number] = body
		w.Header().Set("ETag", etag(body))
	case r.Method == http.MethodPost && upload != "":
		b.complete(w, key, upload, body)
	case r.Method == http.MethodDelete && upload != "":
		delete(b.uploads, upload)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPut:
		b.store(key, body)
		w.Header().Set("ETag", etag(body))
	case r.Method == http.MethodDelete:
		delete(b.objects, key)
		w.WriteHeader(http.StatusNoContent)
	default:
		WriteError(w, http.StatusNotImplemented, "NotImplemented")
	}
}

func (b *Bucket) store(key string, content []byte) {
	if b.truncates && len(content) > 0 {
		content = content[:len(content)-1]
	}
	b.objects[key] = content
}

// complete finishes a multipart upload from the parts that the request lists.
func (b *Bucket) complete(w http.ResponseWriter, key, upload string, body []byte) {
	var in struct {
		Part []struct {
			PartNumber int
			ETag       string
		}
	}
	if err := xml.Unmarshal(body, &in); err != nil || len(in.Part) == 0 {
		WriteError(w, http.StatusBadRequest, "MalformedXML")
		return
	}
	var whole []byte
	for i, p := range in.Part {
		part, ok := b.uploads[upload][p.PartNumber]
		if !ok || p.PartNumber != i+1 || p.ETag != etag(part) {
			WriteError(w, http.StatusBadRequest, "InvalidPart")
			return
		}
		whole = append(whole, part...)
	}
	b.store(key, whole)
	delete(b.uploads, upload)
	fmt.Fprint(w, "<CompleteMultipartUploadResult><ETag>\"whole\"</ETag></CompleteMultipartUploadResult>")
}

// list writes one page of a listing.
func (b *Bucket) list(w http.ResponseWriter, prefix, after string) {
	const pageSize = 3
	var keys []string
	for k := range b.objects {
		if strings.HasPrefix(k, prefix) && k > after {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	more := len(keys) > pageSize
	if more {
		keys = keys[:pageSize]
	}
	fmt.Fprintf(w, "<ListBucketResult><IsTruncated>%t</IsTruncated>", more)
	for _, k := range keys {
		fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", k, len(b.objects[k]))
	}
	if more {
		fmt.Fprintf(w, "<NextContinuationToken>%s</NextContinuationToken>", keys[pageSize-1])
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

// WriteError writes an S3 error response.
func WriteError(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>for the test</Message></Error>", code)
}

func etag(b []byte) string { return fmt.Sprintf(`"%x"`, md5.Sum(b)) }
