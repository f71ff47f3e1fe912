package all

import (
	"bytes"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/connectors/kit/recordingtest"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
)

// TestRecordings replays the files in every connector's testdata/recordings.
func TestRecordings(t *testing.T) {
	paths, err := filepath.Glob("../*/testdata/recordings/*.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, path := range paths {
		t.Run(strings.Replace(path[len("../"):], "/testdata/recordings", "", 1), func(t *testing.T) {
			recordingtest.Run(t, must(Specs()), path)
		})
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// recorded is an object on a simulator whose requests are recorded.
type recorded struct {
	connector string
	recorder  *recording.Recorder
	object    connectors.Object
	source    connectors.Source
	sink      connectors.Sink
}

func record(t *testing.T, def simkit.Definition, wrap func(http.Handler) http.Handler) recorded {
	spec := must(Specs())[def.Connector]
	d, _ := conformance.Simulated(t, spec, def, simkit.Config{Quota: -1}, wrap)
	r := recorded{connector: spec.Name, recorder: must(recording.New(t.TempDir(), "test", slog.New(slog.DiscardHandler)))}
	env := r.recorder.Attach(spec, d.Scope.Env)
	conn := must(spec.Open(env))
	t.Cleanup(func() { _ = conn.Close() })
	r.object = must(conn.Object(d.Scope.Object))
	recording.Register(env, r.object, d.Scope.Object)
	r.source, r.sink = recording.Source(r.object.(connectors.Source)), recording.Sink(r.object.(connectors.Sink))
	return r
}

// planted is in all text that the tests write.
const planted = "Quetzalcoatl"

// fill creates a record, edits it, and adds the kinds of entries that the object has.
func (r recorded) fill(t *testing.T) connectors.Key {
	fields := must(conformance.PickFields(must(recording.Discover(t.Context(), r.object.(connectors.Discoverer)))))
	switch r.connector { // whose required fields need more than any text
	case "mailchimp":
		fields = conformance.Fields{Text: "FNAME", OnCreate: map[string]value.Value{"email_address": value.Text(planted + "@acme.test")}}
	case "salesforce":
		fields = conformance.Fields{Text: "Subject"}
	case "servicenow":
		fields = conformance.Fields{Text: "short_description"}
	}
	write := func(w connectors.Write) connectors.Key {
		result := connectors.WriteOne(t.Context(), r.sink, w)
		if result.Err != nil {
			t.Fatal(result.Err)
		}
		return result.Key
	}
	values := map[string]value.Value{fields.Text: value.Text("Call " + planted)}
	maps.Copy(values, fields.OnCreate)
	key := write(connectors.Write{Kind: connectors.WriteCreate, Correlation: strings.Repeat("1a", 16), Fields: values})
	write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{fields.Text: value.Text(planted)}})
	collections := r.object.Capabilities().Collections
	if c := collections[connectors.Comments]; c.Add {
		entry := connectors.EntryInput{Body: planted + " called", Internal: c.Internal}
		if c.Format == connectors.FormatADF {
			entry.Body = `{"type":"doc","version":1,"content":[{"type":"paragraph","content":[{"type":"text","text":"` + planted + `"}]}]}`
		}
		write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: entry, Correlation: strings.Repeat("2b", 16)})
	}
	if collections[connectors.Attachments].Add {
		entry := connectors.EntryInput{Name: planted + ".txt", Media: "text/plain", Bytes: int64(len(planted)), Content: strings.NewReader(planted)}
		write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: entry, Correlation: strings.Repeat("3c", 16)})
	}
	return key
}

// Scrubbing must leave enough for every connector to do the same again.
func TestEverySimulatorReplays(t *testing.T) {
	for _, name := range simulators.Names(simulators.All(), simulators.Editors()) {
		t.Run(name, func(t *testing.T) {
			def, _ := simulators.Lookup(name)
			r := record(t, def, nil)
			key := r.fill(t)
			must(r.source.Scan(t.Context(), connectors.Query{}))
			page := must(r.source.Changes(t.Context(), connectors.Query{}))
			must(r.source.Changes(t.Context(), connectors.Query{Cursor: page.Next}))
			want := must(connectors.ReadOne(t.Context(), r.source, key, connectors.Selection{}))

			path := r.recorder.Paths()[0]
			if text := must(os.ReadFile(path)); bytes.Contains(bytes.ToLower(text), []byte(strings.ToLower(planted))) {
				t.Errorf("the recording has planted text:\n%s", text)
			}
			results := recordingtest.Run(t, must(Specs()), path)
			got := results[len(results)-1].Records
			if len(got) != 1 || len(got[0].Comments()) != len(want.Comments()) || len(got[0].Attachments()) != len(want.Attachments()) {
				t.Errorf("the replay read %+v, want a record like %+v", got, want)
			}
		})
	}
}

func TestRecordingReproducesAnUnexpectedResponse(t *testing.T) {
	attachmentID := regexp.MustCompile(`("attachment":\[\{(?:[^{}]|\{[^{}]*(?:\{[^{}]*\}[^{}]*)*\})*?"id":)"(\d+)"`)
	r := record(t, jirasim.Cloud(), func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			response := httptest.NewRecorder()
			next.ServeHTTP(response, req)
			maps.Copy(w.Header(), response.Header())
			w.WriteHeader(response.Code)
			_, _ = io.WriteString(w, attachmentID.ReplaceAllString(response.Body.String(), "$1$2"))
		})
	})
	key := r.fill(t)
	_, err := connectors.ReadOne(t.Context(), r.source, key, connectors.Selection{})
	want := "read issue " + string(key) + ": malformed: unexpected response to POST /rest/api/3/issue/bulkfetch: " +
		"$.fields.attachment[0].id is a number, want a string"
	if err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Fatalf("%v, want %s", err, want)
	}

	var problems []string
	for _, result := range recordingtest.Replay(t, must(Specs()), r.recorder.Paths()[0]) {
		problems = append(problems, result.Problems()...)
	}
	if len(problems) == 0 || slices.ContainsFunc(problems, func(p string) bool { return !strings.HasSuffix(p, want) }) {
		t.Errorf("the replay reports %q, want %s", problems, want)
	}
}
