package conformance

import (
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func sampleLink(site, number string) connectors.Link {
	return connectors.Link{ID: site + "/jira", Label: site + " (jira)", Number: number, URL: "https://" + site + ".example/browse/" + number}
}

// trySetLink reports whether the system shows the link. The only error that it accepts
// is errors.ErrUnsupported with ClassInvalid.
func (c *check) trySetLink(key connectors.Key, link connectors.Link) bool {
	err := c.object.(connectors.Linker).SetLink(c.ctx, key, link)
	if errors.Is(err, errors.ErrUnsupported) {
		c.wantClass("SetLink of an unsupported link", err, connectors.ClassInvalid)
		return false
	}
	c.must("SetLink", err)
	return true
}

// setFirstLink ends the case if the object cannot show an ordinary link on a new record.
func (c *check) setFirstLink(key connectors.Key, link connectors.Link) {
	if !c.trySetLink(key, link) {
		c.skip("the object cannot show links with these settings")
	}
}

// wantLinks checks that the record shows exactly these links, in any order.
func (c *check) wantLinks(key connectors.Key, after string, want ...connectors.Link) {
	shown := c.Scope.Links(key)
	if len(shown) != len(want) {
		c.fatalf("after %s the record shows %d links, want %d: %q", after, len(shown), len(want), shown)
	}
	for _, link := range want {
		if !slices.ContainsFunc(shown, func(s simkit.Link) bool {
			return strings.Contains(s.Title, link.Number) && (s.URL == "" || s.URL == link.URL)
		}) {
			c.errorf("after %s the record shows %q, which lacks the number %q with its URL", after, shown, link.Number)
		}
	}
}

func testLinkNoSideEffects(c *check) {
	key := c.createRich()
	before := c.read(key)
	c.setFirstLink(key, sampleLink("globex", "OPS-12"))
	after := c.read(key)
	for name, v := range after.Fields {
		if f, known := c.schema[name]; known && !f.ReadOnly && !v.Equal(before.Fields[name]) {
			c.errorf("SetLink changed the writable field %s", name)
		}
	}
	for name := range c.caps.Collections {
		if !slices.EqualFunc(before.Children[name], after.Children[name], sameEntry) {
			c.errorf("SetLink changed the collection %s", name)
		}
	}
}

func testLinkReplaced(c *check) {
	key := c.create(nil)
	first, moved, second := sampleLink("globex", "OPS-12"), sampleLink("globex", "NET-7"), sampleLink("initech", "HELP-3")
	c.setFirstLink(key, first)
	c.restart(nil)
	for _, link := range []connectors.Link{first, moved} {
		if !c.trySetLink(key, link) {
			c.fatalf("SetLink reports ErrUnsupported for an ID that the record already shows")
		}
		c.wantLinks(key, "SetLink with the same ID", link)
	}
	want := []connectors.Link{moved}
	if c.trySetLink(key, second) {
		want = append(want, second)
	}
	c.wantLinks(key, "SetLink with another ID", want...)
}

func testLinkHostileText(c *check) {
	hostile, noURL := sampleLink("globex", "OPS-12"), sampleLink("globex", "OPS-12")
	hostile.Number, hostile.URL = `1" OR '1'='1 ^NQ <b>[x|y](z)</b> \ Ü`, `https://globex.example/a?b='1'&c=%22^d#e`
	noURL.URL = ""
	for _, link := range []connectors.Link{hostile, noURL, sampleLink("globex", strings.Repeat("9", 2000))} {
		key := c.create(nil)
		var want []connectors.Link
		if c.trySetLink(key, link) {
			link.Number = link.Number[:min(len(link.Number), 40)] // a system may shorten a long title
			want = append(want, link)
		}
		c.wantLinks(key, "SetLink with unusual text", want...)
	}
}

func testLinkScopeEnforced(c *check) {
	link := sampleLink("globex", "OPS-12")
	c.setFirstLink(c.create(nil), link)
	for _, key := range []connectors.Key{c.createOutside(), c.UnknownKey} {
		err := c.object.(connectors.Linker).SetLink(c.ctx, key, link)
		c.wantClass("SetLink on a record outside the scope", err, connectors.ClassNotFound)
	}
}

func testPairKey(c *check) {
	for _, correlation := range []string{"", c.newCorrelation()} {
		w := c.correlatedCreate()
		w.Correlation = correlation
		key := c.write(w).Key
		before := c.read(key)
		for _, digit := range []string{"1", "2", "2"} {
			pairKey := connectors.PairKeyPrefix + "aZ-_" + strings.Repeat(digit, 78)
			err := c.object.(connectors.PairKeyWriter).SetPairKey(c.ctx, key, pairKey)
			if errors.Is(err, errors.ErrUnsupported) {
				c.wantClass("SetPairKey without room", err, connectors.ClassInvalid)
				pairKey, err = "", nil
			}
			c.must("SetPairKey", err)
			after := c.read(key)
			if after.PairKey != pairKey || after.Correlation != before.Correlation || len(after.Comments()) != len(before.Comments()) {
				c.errorf("after SetPairKey, the record has the pair key %q, the correlation key %q and %d comments, want %q, %q and %d",
					after.PairKey, after.Correlation, len(after.Comments()), pairKey, before.Correlation, len(before.Comments()))
			}
		}
	}
}
