//go:build servers

package leak_test

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// system is an in-memory system. As a connector, it shows the agent tokens in place of its short keys
// and ticket numbers.
type system struct {
	*memory.System
	inner memory.LinkConnector
	site  *site
	// numbered adds a number and a URL to each record.
	numbered bool

	mu    sync.Mutex
	names map[connectors.Key]recordNames // by the key in System
}

type recordNames struct{ key, number, url *token }

func newSystem(s *site, numbered bool, schema ...connectors.FieldSchema) *system {
	m := memory.New(memory.Config{Now: time.Now, Schema: schema, LinkSlots: 1, EntryCorrelation: true})
	return &system{System: m, inner: memory.LinkConnector{Connector: m.Connector()}, site: s, numbered: numbered, names: map[connectors.Key]recordNames{}}
}

func (s *system) namesOf(key connectors.Key) recordNames {
	s.mu.Lock()
	defer s.mu.Unlock()
	names, ok := s.names[key]
	if !ok {
		names.key = s.site.token(kindLocalKey, "%s."+string(key))
		if s.numbered {
			names.number, names.url = s.site.token(kindNumber, "T-%s"), s.site.token(kindURL, "https://desk.example.com/%s")
		}
		s.names[key] = names
	}
	return names
}

// outerKey returns the key that the agent sees.
func (s *system) outerKey(key connectors.Key) connectors.Key {
	if key == "" {
		return ""
	}
	return connectors.Key(s.namesOf(key).key.value)
}

func innerKey(key connectors.Key) connectors.Key {
	_, inner, _ := strings.Cut(string(key), ".")
	return connectors.Key(inner)
}

func (s *system) outerPage(page connectors.Page, err error) (connectors.Page, error) {
	for i := range page.Items {
		page.Items[i].Key = s.outerKey(page.Items[i].Key)
	}
	return page, err
}

func (s *system) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return s.outerPage(s.inner.Scan(ctx, q))
}

func (s *system) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return s.outerPage(s.inner.Changes(ctx, q))
}

func (s *system) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	keys = slices.Clone(keys)
	for i := range keys {
		keys[i] = innerKey(keys[i])
	}
	results := s.inner.Read(ctx, keys, sel)
	for i := range results {
		if results[i].Err != nil {
			continue
		}
		r, names := &results[i].Record, s.namesOf(keys[i])
		r.Key = connectors.Key(names.key.value)
		if s.numbered {
			r.Number, r.URL = names.number.value, names.url.value
		}
	}
	return results
}

func (s *system) Write(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	writes = slices.Clone(writes)
	for i := range writes {
		writes[i].Key = innerKey(writes[i].Key)
	}
	results := s.inner.Write(ctx, writes)
	for i := range results {
		results[i].Key = s.outerKey(results[i].Key)
	}
	return results
}

func (s *system) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	keys, err := s.inner.Find(ctx, correlation)
	for i := range keys {
		keys[i] = s.outerKey(keys[i])
	}
	return keys, err
}

func (s *system) Download(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	return s.inner.Download(ctx, innerKey(key), attachment)
}

func (s *system) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	return s.inner.SetLink(ctx, innerKey(key), link)
}

// appendContent appends everything that the system's users can read.
func (s *system) appendContent(b []byte) []byte {
	for _, key := range s.Keys() {
		r, _ := s.Get(key)
		for _, v := range r.Fields {
			b = v.Append(b)
		}
		for _, entries := range r.Children {
			for _, e := range entries {
				b = appendStrings(b, e.Body, e.Name)
			}
		}
		for _, e := range r.Attachments() {
			b = append(b, s.Content(key, e.Key)...)
		}
		for _, link := range s.Links(key) {
			b = appendStrings(b, link.Number, link.URL)
		}
	}
	return b
}
