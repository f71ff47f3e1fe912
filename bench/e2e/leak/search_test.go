//go:build servers

package leak_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt/value"
)

// form is a way in which a token could show.
type form string

const (
	formPlain   form = "plain"
	formEncoded form = "hex or base64"
	formHash    form = "SHA-256"
	formUnkeyed form = "ID without a key"
	// formKeyed is an ID computed with the right key. The hub has it by design, so finding it proves
	// that the formula for formUnkeyed is right.
	formKeyed form = "ID with its key"
)

var forms = []form{formPlain, formEncoded, formHash, formUnkeyed, formKeyed}

// hit is one form of one token.
type hit struct {
	token *token
	form  form
}

// window is the length of the shortest pattern. A hash is searched by that many bytes, which finds
// it whole or truncated. The chance of a false match in a full run is below one in a million.
const window = 8

// matcher finds many patterns in one pass. It looks up each window of the text, first in a bitmap.
type matcher struct {
	filter   [1 << (filterBits - 6)]uint64
	patterns map[uint64][]pattern // by their first window
}

const filterBits = 24

type pattern struct {
	text []byte
	hit  hit
}

func newMatcher() *matcher { return &matcher{patterns: map[uint64][]pattern{}} }

func filterIndex(w uint64) uint64 { return w * 0x9e3779b97f4a7c15 >> (64 - filterBits) }

func (m *matcher) add(h hit, text []byte) {
	w := binary.LittleEndian.Uint64(text)
	i := filterIndex(w)
	m.filter[i/64] |= 1 << (i % 64)
	m.patterns[w] = append(m.patterns[w], pattern{text, h})
}

// search adds the patterns that occur in text to found.
func (m *matcher) search(text []byte, found map[hit]bool) {
	for ; len(text) >= window; text = text[1:] {
		w := binary.LittleEndian.Uint64(text)
		if i := filterIndex(w); m.filter[i/64]&(1<<(i%64)) == 0 {
			continue
		}
		for _, p := range m.patterns[w] {
			if bytes.HasPrefix(text, p.text) {
				found[p.hit] = true
			}
		}
	}
}

// addAllForms adds every form of a token.
func (m *matcher) addAllForms(t *token) {
	m.add(hit{t, formPlain}, []byte(t.text))
	m.addEncodings(hit{t, formEncoded}, []byte(t.text))
	addHash := func(f form, sum []byte) {
		m.add(hit{t, f}, sum[:window])
		m.addEncodings(hit{t, f}, sum[:12]) // base64 loses up to four bytes at the ends
	}
	for _, text := range slices.Compact([]string{t.text, t.value}) {
		addHash(formHash, sum([]byte(text)))
		addHash(formHash, sum(value.Text(text).Canonical()))
	}
	for _, id := range t.ids {
		addHash(formUnkeyed, sum(id.message))
		addHash(formUnkeyed, mac(nil, id.message)) // HMAC pads with zeros, so this is also the zero key
		addHash(formKeyed, mac(id.key[:], id.message))
	}
}

// addEncodings adds b in hexadecimal, and in base64 at each position in a group of three bytes.
func (m *matcher) addEncodings(h hit, b []byte) {
	texts := []string{hex.EncodeToString(b), strings.ToUpper(hex.EncodeToString(b))}
	for skip := range 3 {
		groups := b[skip:][:(len(b)-skip)/3*3]
		texts = append(texts, base64.StdEncoding.EncodeToString(groups), base64.URLEncoding.EncodeToString(groups))
	}
	for _, text := range slices.Compact(texts) {
		m.add(h, []byte(text))
	}
}

func sum(b []byte) []byte {
	s := sha256.Sum256(b)
	return s[:]
}

func mac(key, message []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(message)
	return h.Sum(nil)
}

// The forms that neither run of TestLeakSearch can show.
func TestLeakSearchFindsEveryForm(t *testing.T) {
	tok := new(tokens).add(nil, kindPerson, "%s@example.com")
	tok.ids = []keyedID{{[32]byte{1}, []byte("message")}}
	m := newMatcher()
	m.addAllForms(tok)
	for want, texts := range map[form][][]byte{
		formEncoded: {[]byte(tok.text)},
		formHash:    {sum([]byte(tok.text)), sum([]byte(tok.value))[:16]},
		formUnkeyed: {sum([]byte("message"))[:16], mac(make([]byte, 32), []byte("message"))[:16]},
	} {
		for _, b := range texts {
			leaks := [][]byte{hex.AppendEncode(nil, b)}
			for _, prefix := range []string{"", "a", "ab"} {
				leaks = append(leaks, base64.StdEncoding.AppendEncode(nil, append([]byte(prefix), b...)), base64.RawURLEncoding.AppendEncode(nil, append([]byte(prefix), b...)))
			}
			if want != formEncoded {
				leaks = append(leaks, b, b[:window])
			}
			for _, leak := range leaks {
				found := map[hit]bool{}
				m.search(append([]byte("before"), leak...), found)
				if len(found) != 1 || !found[hit{tok, want}] {
					t.Errorf("in %q: found %v, want the form %q", leak, found, want)
				}
			}
		}
	}
}
