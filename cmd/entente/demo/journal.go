package demo

import (
	"bufio"
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// maxJournaledBytes limits the body of a request, and so the size of an attachment.
const maxJournaledBytes = 65 << 20

// journal keeps a sandbox's tickets across restarts. It records each request that may change them,
// and replays the requests at the next start. A sandbox is deterministic for a given clock, so the
// tickets get the same keys and revisions again, and an agent's links stay valid.
type journal struct {
	token connectors.Secret
	next  http.Handler

	mu     sync.Mutex // keeps the file in the order of execution
	file   *os.File
	frozen atomic.Pointer[time.Time] // the time of the entry that is being applied
}

// journalEntry is one line of the file. It has no credentials.
type journalEntry struct {
	Time              time.Time
	Method, Host, URL string
	Header            http.Header
	Authorized        bool
	Body              []byte
}

// now is the sandbox's clock.
func (j *journal) now() time.Time {
	if t := j.frozen.Load(); t != nil {
		return *t
	}
	return time.Now()
}

// open replays the file at path, which it creates if necessary. It drops an incomplete last line,
// whose request never ran.
func (j *journal) open(path string) (err error) {
	if j.file, err = os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return err
	}
	if err := j.replay(); err != nil {
		return errors.Join(fmt.Errorf("%s: %w", path, err), j.file.Close())
	}
	return nil
}

func (j *journal) replay() error {
	for lines, size := bufio.NewReader(j.file), int64(0); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) && (len(line) == 0 || line[0] == '{') {
			return j.file.Truncate(size)
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		var e journalEntry
		if err := json.Unmarshal(line, &e); err != nil {
			return fmt.Errorf("is not the data of a demo system: %w", err)
		}
		j.apply(httptest.NewRecorder(), &e)
		size += int64(len(line))
	}
}

func (j *journal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		j.next.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxJournaledBytes))
	if err != nil {
		http.Error(w, "the request is too large or incomplete", http.StatusRequestEntityTooLarge)
		return
	}
	e := journalEntry{
		Method: r.Method, Host: r.Host, URL: r.URL.RequestURI(), Header: r.Header.Clone(), Body: body,
		Authorized: subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+j.token.Reveal())) == 1,
	}
	e.Header.Del("Authorization")
	e.Header.Del("Cookie")
	j.mu.Lock()
	defer j.mu.Unlock()
	e.Time = time.Now()
	if err := j.append(&e); err != nil {
		http.Error(w, "cannot store the change: "+err.Error(), http.StatusInsufficientStorage)
		return
	}
	j.apply(w, &e)
}

// append writes e durably. After a failure, it removes what it has written.
func (j *journal) append(e *journalEntry) error {
	size, err := j.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if err = json.NewEncoder(j.file).Encode(e); err == nil {
		err = j.file.Sync()
	}
	if err != nil {
		return errors.Join(err, j.file.Truncate(size))
	}
	return nil
}

// apply runs a request to its end, even if the client has gone, because the replay will too.
func (j *journal) apply(w http.ResponseWriter, e *journalEntry) {
	r, err := http.NewRequestWithContext(context.Background(), e.Method, e.URL, bytes.NewReader(e.Body))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.Host = e.Host
	maps.Copy(r.Header, e.Header)
	if e.Authorized {
		r.Header.Set("Authorization", "Bearer "+j.token.Reveal())
	}
	j.frozen.Store(&e.Time)
	defer j.frozen.Store(nil)
	j.next.ServeHTTP(w, r)
}
