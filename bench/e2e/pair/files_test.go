//go:build servers && long

package pair_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/bench/rig"
)

// Attachments arrive on the other side exactly once and intact, even if the receiving agent is
// killed during the upload, or after the system stored the file but before it responded.
func TestFilesSurviveKilledAgents(t *testing.T) {
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), 1, 8*time.Minute)
	proxies := map[string]*uploadProxy{pair.Acme: newUploadProxy(t, p.Redmine.URL), pair.Globex: newUploadProxy(t, p.RT.URL)}
	must(t, p.EditConfig("acme.yaml", p.Redmine.URL, proxies[pair.Acme].URL))
	must(t, p.EditConfig("globex.yaml", p.RT.URL, proxies[pair.Globex].URL))
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	waitIdle(ctx, t, p)
	acme, globex := readBoth(ctx, t, p)
	files := attachments{p: p, issue: find(t, acme, 1).Key, ticket: find(t, globex, 1).Key, attached: map[string][]byte{}}

	must(t, p.RT.Attach(ctx, p.RT.Human, files.ticket, "internal.txt", []byte(pair.PrivateNote), true))
	files.attach(ctx, t, pair.Acme, "Übersicht (報告).pdf")
	files.attach(ctx, t, pair.Globex, "Grüße & mehr.txt")
	files.waitForFiles(ctx, t)

	for _, site := range []string{pair.Globex, pair.Acme} { // the site whose agent uploads the file
		for _, stored := range []bool{false, true} {
			upload := proxies[site].interruptNext(stored)
			from := map[string]string{pair.Globex: pair.Acme, pair.Acme: pair.Globex}[site]
			files.attach(ctx, t, from, fmt.Sprintf("to %s, stored %t.bin", site, stored))
			select {
			case <-upload.reached:
			case <-ctx.Done():
				t.Fatalf("the agent of %s uploaded no file", site)
			}
			must(t, p.Processes[site].Kill())
			close(upload.killed)
			must(t, p.Run(site))
			files.waitForFiles(ctx, t)
		}
	}
	waitIdle(ctx, t, p)
	files.waitForFiles(ctx, t) // check again for late duplicates
}

// attachments tracks the files that users attach to one ticket on either side.
type attachments struct {
	p             *pair.Pair
	issue, ticket string
	attached      map[string][]byte
}

// attach attaches a random file that is larger than a connection's buffers.
func (d *attachments) attach(ctx context.Context, t *testing.T, site, name string) {
	t.Helper()
	var seed [32]byte
	copy(seed[:], name)
	content := make([]byte, 3<<20)
	_, _ = rand.NewChaCha8(seed).Read(content) // never fails
	d.attached[name] = content
	if site == pair.Acme {
		must(t, d.p.Redmine.Attach(ctx, d.p.Redmine.Human, d.issue, name, content))
	} else {
		must(t, d.p.RT.Attach(ctx, d.p.RT.Human, d.ticket, name, content, false))
	}
}

// waitForFiles waits until both sides have each attached file exactly once, and no others.
func (d *attachments) waitForFiles(ctx context.Context, t *testing.T) {
	t.Helper()
	want := describeFiles(d.attached)
	rig.Within(t, 90*time.Second, "the files", func() error {
		redmine, err := d.p.Redmine.Files(ctx, d.p.Redmine.Human, d.issue)
		must(t, err)
		rt, err := d.p.RT.Files(ctx, d.p.RT.Human, d.ticket)
		must(t, err)
		if internal := rt["internal.txt"]; len(internal) != 1 {
			t.Fatalf("request tracker has its internal file %d times", len(internal))
		}
		delete(rt, "internal.txt")
		atAcme, atGlobex := describeCopies(redmine), describeCopies(rt)
		if atAcme == want && atGlobex == want {
			return nil
		}
		err = fmt.Errorf("attached files:\n%s\nRedmine has:\n%s\nRequest Tracker has:\n%s", want, atAcme, atGlobex)
		if len(atAcme) > len(want) || len(atGlobex) > len(want) {
			t.Fatal(err)
		}
		return err
	})
}

func describeFiles(files map[string][]byte) string {
	all := map[string][][]byte{}
	for name, content := range files {
		all[name] = [][]byte{content}
	}
	return describeCopies(all)
}

// describeCopies returns one line for each copy of each file.
func describeCopies(files map[string][][]byte) string {
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		for _, content := range files[name] {
			fmt.Fprintf(&out, "%s: %d bytes, %x\n", name, len(content), sha256.Sum256(content))
		}
	}
	return out.String()
}

// uploadProxy forwards an agent's requests to its system. After interruptNext, it interrupts one
// upload.
type uploadProxy struct {
	*httptest.Server
	next atomic.Pointer[interruption]
}

// interruption blocks an upload halfway or, if stored is set, after the system has stored the file.
type interruption struct {
	stored          bool
	reached, killed chan struct{}
}

func (g *uploadProxy) interruptNext(stored bool) *interruption {
	h := &interruption{stored, make(chan struct{}), make(chan struct{})}
	g.next.Store(h)
	return h
}

func newUploadProxy(t *testing.T, system string) *uploadProxy {
	t.Helper()
	target, err := url.Parse(system)
	must(t, err)
	proxy := &httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }, // the agent was killed
	}
	g := &uploadProxy{}
	g.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := g.next.Load()
		if h == nil || !isUpload(r, h.stored) {
			proxy.ServeHTTP(w, r)
			return
		}
		g.next.Store(nil)
		if h.stored {
			proxy.ServeHTTP(httptest.NewRecorder(), r)
		} else if _, err := io.CopyN(io.Discard, r.Body, r.ContentLength/2); err != nil {
			t.Error(err)
		}
		close(h.reached)
		<-h.killed
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(g.Close)
	return g
}

// isUpload reports whether a request uploads a file or, if stored is set, attaches it to its
// ticket. In Redmine these are two requests.
func isUpload(r *http.Request, stored bool) bool {
	if stored && r.Method == http.MethodPut {
		b, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(b))
		return err == nil && bytes.Contains(b, []byte(`"uploads"`))
	}
	kind := r.Header.Get("Content-Type")
	return r.Method == http.MethodPost && (strings.HasPrefix(kind, "multipart/") || !stored && kind == "application/octet-stream")
}
