package recording

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/connectors"
)

// fixture records the requests to a server that echoes their bodies, and fails those to /fail.
type fixture struct {
	recorder *Recorder
	env      connectors.Env
	log      bytes.Buffer
}

func newFixture(t *testing.T) *fixture {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch r.URL.Path {
		case "/fail":
			w.WriteHeader(http.StatusBadRequest)
		case "/file":
			w.Header().Set("Content-Disposition", `attachment; filename="a.json"`)
		}
		_, _ = w.Write(body)
	}))
	t.Cleanup(server.Close)
	f := &fixture{}
	var err error
	if f.recorder, err = New(t.TempDir(), "test", slog.New(slog.NewTextHandler(&f.log, nil))); err != nil {
		t.Fatal(err)
	}
	f.env = f.recorder.Attach(connectors.Spec{Name: "redmine"}, connectors.Env{URL: server.URL})
	return f
}

// post checks that recording does not change the traffic.
func (f *fixture) post(t *testing.T, path, text string) {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, f.env.URL+path, strings.NewReader(text))
	resp, err := f.env.Transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got, err := io.ReadAll(resp.Body); err != nil || string(got) != text {
		t.Fatalf("the response is %q, %v", got, err)
	}
}

func (f *fixture) read(t *testing.T) (file File, size int) {
	t.Helper()
	text, err := os.ReadFile(f.recorder.Paths()[0])
	if err == nil {
		err = yaml.Unmarshal(text, &file)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file, len(text)
}

func TestFullRecordingKeepsRoomForFailures(t *testing.T) {
	f := newFixture(t)
	f.recorder.maxBytes = 8 << 10
	for range 50 {
		f.post(t, "/ok", `{"id":1}`)
	}
	for range 50 {
		f.post(t, "/fail", `{"id":1}`)
	}
	file, size := f.read(t)
	if last := file.Interactions[len(file.Interactions)-1]; size > f.recorder.maxBytes || last.Response.Code != http.StatusBadRequest {
		t.Errorf("the file has %d bytes, and ends with %+v", size, last)
	}
	if log := f.log.String(); strings.Count(log, "nearly full") != 1 || strings.Count(log, "has stopped") != 1 {
		t.Errorf("the log is %s", log)
	}
}

func TestOnlyTheSizeOfAFileIsRecorded(t *testing.T) {
	f := newFixture(t)
	f.post(t, "/file", `{"id":123456}`)
	if file, _ := f.read(t); file.Interactions[0].Response.Body != "(13 bytes removed)" {
		t.Errorf("the body is %q", file.Interactions[0].Response.Body)
	}
}

func TestRequestsContinueIfTheFileCannotBeWritten(t *testing.T) {
	f := newFixture(t)
	if err := os.Remove(f.recorder.dir); err != nil {
		t.Fatal(err)
	}
	f.post(t, "/ok", "one")
	f.post(t, "/ok", "two")
	if strings.Count(f.log.String(), "has stopped") != 1 {
		t.Errorf("the log is %s", &f.log)
	}
}
