package demo

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// maxJournaledBytes limits the body of a request, and so the size of an attachment.
const maxJournaledBytes = 65 << 20

// journaled names the simulators that a journal can rebuild. Others issue random IDs or tokens, or are untested.
var journaled = []string{"jira", "jira-datacenter", "servicenow"}

// journal keeps a simulator's tickets across restarts. It records each request that has changed them,
// and replays the requests at the next start, each at its original time. The tickets get the same
// keys and revisions again, so an agent's links stay valid.
type journal struct {
	server *simkit.Server

	mu   sync.Mutex // keeps the file in the order of execution
	file *os.File
}

// journalEntry is one line of the file. Its only credentials are the simulator's, which are public.
type journalEntry struct {
	Time              time.Time
	Method, Host, URL string
	Header            http.Header
	Body              []byte
}

// openJournal starts a simulator and replays the file at path, which it creates if necessary. It drops an
// incomplete last line, whose request got no response.
func openJournal(path string, d simkit.Definition, config simkit.Config) (j *journal, err error) {
	if !slices.Contains(journaled, d.Name) {
		return nil, fmt.Errorf("%w: only %s can have a data file", ErrSystem, strings.Join(journaled, ", "))
	}
	j = &journal{}
	if j.file, err = os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return nil, err
	}
	j.server = simkit.New(d, config)
	if err := j.replay(); err != nil {
		j.server.Close()
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), j.file.Close())
	}
	return j, nil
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
			return fmt.Errorf("is not the data of a simulator: %w", err)
		}
		j.apply(httptest.NewRecorder(), &e)
		size += int64(len(line))
	}
}

func (j *journal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		j.server.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxJournaledBytes))
	if err != nil {
		http.Error(w, "the request is too large or incomplete", http.StatusRequestEntityTooLarge)
		return
	}
	e := journalEntry{Method: r.Method, Host: r.Host, URL: r.URL.RequestURI(), Header: r.Header.Clone(), Body: body}
	e.Header.Del("Cookie")
	response := httptest.NewRecorder()
	if err := j.record(response, &e); err != nil {
		http.Error(w, "cannot store the change: "+err.Error(), http.StatusInsufficientStorage)
		return
	}
	simkit.Forward(w, response)
}

// record applies a request, and stores it if it is a form of the web page or an accepted write. A search can be a POST too.
func (j *journal) record(response *httptest.ResponseRecorder, e *journalEntry) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.Time = time.Now()
	writes := j.server.Counts().ByKind[simkit.KindWrite]
	j.apply(response, e)
	isWrite := j.server.Counts().ByKind[simkit.KindWrite] > writes && response.Code < http.StatusBadRequest
	if !isWrite && !strings.HasPrefix(e.URL, simkit.PagePath) {
		return nil
	}
	return j.append(e)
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
	j.server.At(e.Time, func() { j.server.ServeHTTP(w, r) })
}
