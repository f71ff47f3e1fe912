package conformance

import "github.com/entente-sync/entente/connectors"

// readDeleted reads a deleted record and reports whether Record.Deleted is set.
func (c *check) readDeleted(key connectors.Key) bool {
	rec, err := c.tryRead(key)
	if err != nil {
		c.wantClass("Read of a deleted record", err, connectors.ClassNotFound)
	} else if !rec.Deleted {
		c.fatalf("a deleted record is read as if it existed")
	}
	return err == nil
}

func testDelete(c *check) {
	key := c.create(nil)
	c.write(deleteWrite(key))
	c.readDeleted(key)
	c.wantWriteError("the second delete of a record", deleteWrite(key), connectors.ClassNotFound)
}

func testUndeclaredDelete(c *check) {
	key := c.create(nil)
	c.wantWriteError("delete, although Deletes is not declared", deleteWrite(key), connectors.ClassInvalid)
	c.read(key)
}

func testDeleteEvidence(c *check) {
	_, keys := c.createListed(2)
	deleted, kept := keys[0], keys[1]
	cursor := c.cursor
	c.userEdit(kept, c.newText())
	c.userDelete(deleted)
	marked := c.readDeleted(deleted)
	found, ok := c.poll(connectors.Query{Cursor: cursor}, func(l listing) bool {
		item, listed := l[deleted]
		return listed && (marked || item.Deleted != nil)
	})
	if !ok {
		c.errorf("within %s, Changes listed neither a tombstone nor a record whose Read has Deleted set", c.listingTimeout())
	}
	if found[kept].Deleted != nil {
		c.errorf("Changes lists a tombstone for a record that exists")
	}
}

func testUndeclaredDeleteEvidence(c *check) {
	_, keys := c.createListed(1)
	c.userDelete(keys[0])
	created := c.userCreate()
	if created == keys[0] {
		c.fatalf("the system gave the deleted record's key to a new record; the agent notices that only by the creation time " +
			"or the key space (in the rest connector, the settings created and correlation)")
	}
	found := c.awaitAfter(c.cursor, created)
	if c.readDeleted(keys[0]) || found[keys[0]].Deleted != nil {
		c.errorf("a deletion is reported, but DeleteEvidence is not declared")
	}
}
