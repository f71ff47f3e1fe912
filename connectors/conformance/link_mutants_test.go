package conformance_test

import (
	"context"
	"errors"
	"html"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// linkCall is one call of SetLink. save is the correct implementation.
type linkCall struct {
	ctx    context.Context
	object inner
	key    connectors.Key
	link   connectors.Link
	save   func(connectors.Link) error
}

type linkProxy struct {
	*proxy
	links map[connectors.Key]map[string]connectors.Link
	set   func(linkCall) error
}

func (p linkProxy) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	return p.set(linkCall{ctx, p.inner, key, link, func(link connectors.Link) error {
		if _, err := connectors.ReadOne(ctx, p.inner, key, connectors.Selection{}); err != nil {
			return err
		}
		if p.links[key] == nil {
			p.links[key] = map[string]connectors.Link{}
		}
		p.links[key][link.ID] = link
		return nil
	}})
}

// onSetLink makes the object a Linker whose SetLink calls set.
func onSetLink(set func(linkCall) error) mutation {
	return func(d *conformance.Driver) {
		links := map[connectors.Key]map[string]connectors.Link{}
		d.Scope.Links = func(key connectors.Key) (shown []simkit.Link) {
			for _, link := range links[key] {
				shown = append(shown, simkit.Link{Title: link.Title(), URL: link.URL})
			}
			return shown
		}
		onConnection(func(c *proxyConn) {
			c.object = func(cfg connectors.ObjectConfig) (connectors.Object, error) {
				o, err := c.Connection.Object(cfg)
				if err != nil {
					return nil, err
				}
				return linkProxy{newProxy(o.(inner)), links, set}, nil
			}
		})(d)
	}
}

func onLink(change func(*connectors.Link)) mutation {
	return onSetLink(func(c linkCall) error {
		change(&c.link)
		return c.save(c.link)
	})
}

// forgetfulPairKeys is a PairKeyWriter that stores nothing.
type forgetfulPairKeys struct{ *proxy }

func (forgetfulPairKeys) SetPairKey(context.Context, connectors.Key, string) error { return nil }

func pairKeyMutants() []mutant {
	return []mutant{
		{"pair-key", "stores nothing", onConnection(func(c *proxyConn) {
			c.object = func(cfg connectors.ObjectConfig) (connectors.Object, error) {
				o, err := c.Connection.Object(cfg)
				if err != nil {
					return nil, err
				}
				return forgetfulPairKeys{newProxy(o.(inner))}, nil
			}
		})},
	}
}

func linkMutants() []mutant {
	writes := func(w write) mutation {
		return onSetLink(func(c linkCall) error {
			w.Key = c.key
			return connectors.WriteOne(c.ctx, c.object, w).Err
		})
	}
	return []mutant{
		{"link-no-side-effects", "writes a field", writes(write{Kind: connectors.WriteUpdate, Fields: map[string]value.Value{"description": value.Text("link")}})},
		{"link-no-side-effects", "adds a comment", writes(write{Kind: connectors.WriteAddEntry, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "link"}})},
		{"link-no-side-effects", "unsupported without a class", onSetLink(func(linkCall) error { return errors.ErrUnsupported })},
		{"link-replaced", "identifies a link by its URL", onLink(func(l *connectors.Link) { l.ID = l.URL })},
		{"link-replaced", "overwrites another link", onLink(func(l *connectors.Link) { l.ID = "" })},
		{"link-hostile-text", "escapes plain text", onLink(func(l *connectors.Link) { l.Number = html.EscapeString(l.Number) })},
		{"link-scope-enforced", "links any record", onSetLink(func(linkCall) error { return nil })},
	}
}

func TestCorrectLinker(t *testing.T) {
	for _, m := range linkMutants() {
		d := memoryDriver()
		onLink(func(*connectors.Link) {})(&d)
		if result, err := conformance.RunCase(t.Context(), d, m.caughtBy); err != nil || result.Status != conformance.Passed {
			t.Errorf("got %+v, %v; want a pass", result, err)
		}
	}
}
