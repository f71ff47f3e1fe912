package conformance

import "github.com/entente-sync/entente/connectors"

func quietly(w connectors.Write) connectors.Write {
	w.Quiet = true
	return w
}

func testQuietWrite(c *check) {
	created, updated := c.newText(), c.newText()
	key := c.write(quietly(createWrite(c.newRecord(created)))).Key
	c.wantText(key, created, "a quiet create")
	c.write(quietly(updateWrite(key, updated)))
	c.wantText(key, updated, "a quiet update")
	for _, name := range c.collections(canAdd) {
		c.write(quietly(c.entryWrite(key, name, "quiet")))
		if entries := c.read(key).Children[name]; len(entries) != 1 || entries[0].Internal {
			c.errorf("%s: a quiet write must add one public entry, as any other does", name)
		}
	}
}

func testQuietNoNotifications(c *check) {
	write := func(w connectors.Write, declared bool) connectors.Key {
		before := c.Scope.Notifications()
		key := c.write(quietly(w)).Key
		if n := c.Scope.Notifications() - before; declared && n > 0 {
			c.errorf("a quiet %s %s sent %d notifications, although Quiet is declared", w.Kind, w.Collection, n)
		}
		return key
	}
	key := write(createWrite(c.newRecord(nil)), c.caps.Quiet)
	write(c.textUpdate(key), c.caps.Quiet)
	for _, name := range c.collections(canAdd) {
		write(c.entryWrite(key, name, "quiet"), c.caps.Collections[name].Quiet)
	}
}
