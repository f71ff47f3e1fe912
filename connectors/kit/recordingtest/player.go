package recordingtest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"

	"gopkg.in/dnaeon/go-vcr.v4/pkg/cassette"
)

const tokenURL = "https://token.example/token" //nolint:gosec // not a credential

// player is a transport that answers from a cassette. Requests cannot be matched exactly: they have times and
// checksums of text that was replaced, and a connector's caches expire at other moments than they did. It
// therefore picks the most similar request with the same path, and prefers those of the current call.
type player struct {
	interactions []*cassette.Interaction
	words        []map[string]bool // of each request

	mu         sync.Mutex
	start, end int // the interactions of the current call
	used       map[int]bool
}

func newPlayer(tape *cassette.Cassette) *player {
	p := &player{interactions: tape.Interactions, used: map[int]bool{}}
	for _, x := range tape.Interactions {
		p.words = append(p.words, wordsOf(x.Request.URL, x.Request.Body))
	}
	return p
}

// seek starts the call whose n interactions begin at start.
func (p *player) seek(start, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.start, p.end = start, min(start+n, len(p.interactions))
}

// RoundTrip implements http.RoundTripper.
func (p *player) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body) // it is in memory
		req.Body.Close()
	}
	x := p.match(req, wordsOf(req.URL.String(), string(body)))
	switch {
	case x == nil:
		return nil, fmt.Errorf("the recording has no response to %s %s", req.Method, req.URL.Path)
	case x.Response.Code == 0:
		return nil, errors.New("the recorded request got no response")
	}
	resp, err := x.GetHTTPResponse()
	if err != nil {
		return nil, err
	}
	if resp.Request, resp.Header = req, resp.Header.Clone(); resp.Header == nil {
		resp.Header = http.Header{}
	}
	return resp, nil
}

func (p *player) match(req *http.Request, words map[string]bool) *cassette.Interaction {
	if req.URL.String() == tokenURL {
		return &cassette.Interaction{Response: cassette.Response{
			Code: http.StatusOK, Headers: http.Header{"Content-Type": {"application/json"}}, Body: `{"access_token":"replay-token"}`,
		}}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	best, bestScore := -1, 0.0
	for i := range p.interactions {
		if score := p.score(i, req, words); score > bestScore {
			best, bestScore = i, score
		}
	}
	if best < 0 {
		return nil
	}
	p.used[best] = true
	return p.interactions[best]
}

// score rates interaction i as the answer to a request. It is 0 if the interaction does not qualify.
func (p *player) score(i int, req *http.Request, words map[string]bool) float64 {
	const samePath, sameCall, perStep = 2, 0.3, 1e-7
	recorded := p.interactions[i].Request
	u, err := url.Parse(recorded.URL)
	if err != nil || recorded.Method != req.Method {
		return 0
	}
	score := similarity(words, p.words[i])
	pending := i >= p.start && i < p.end && !p.used[i]
	switch {
	case u.Path == req.URL.Path:
		score += samePath
	case !pending || strings.Count(u.Path, "/") != strings.Count(req.URL.Path, "/"): // a segment may be a checksum
		return 0
	}
	if pending {
		return score + sameCall - perStep*float64(i-p.start)
	}
	if i >= p.end { // the past is a better guess than the future
		return score - sameCall/2 - perStep*float64(i-p.end)
	}
	return score - perStep*float64(p.end-i)
}

var word = regexp.MustCompile(`[A-Za-z_]\w*`)

func wordsOf(target, body string) map[string]bool {
	words := map[string]bool{}
	for _, text := range []string{target, body} {
		if plain, err := url.QueryUnescape(text); err == nil {
			text = plain
		}
		for _, w := range word.FindAllString(text, -1) {
			words[w] = true
		}
	}
	return words
}

// similarity returns the share of the words that a and b have in common. a is not empty.
func similarity(a, b map[string]bool) float64 {
	common := 0
	for w := range a {
		if b[w] {
			common++
		}
	}
	return float64(common) / float64(len(a)+len(b)-common)
}
