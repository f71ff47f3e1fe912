package conformance

import "github.com/entente-sync/entente/connectors"

var hasOutside = need{"only a test can provide Scope.Outside or Scope.Other", func(s *session) bool {
	return s.Scope.Outside != nil || s.Scope.Other != nil && s.sink != nil
}}

// openOther opens Scope.Other on the connection under test.
func (c *check) openOther() instance {
	cfg := *c.Scope.Other
	if cfg.Name == "" {
		cfg.Name = c.Scope.Object.Name + "-other"
	}
	other, err := openObject(c.ctx, c.conn, cfg)
	c.must("opening a second object on the connection", err)
	return other
}

// createIn adds a record to another object. It is not counted in the report.
func (c *check) createIn(other instance, fields values) connectors.Key {
	result := connectors.WriteOne(c.ctx, other.sink, createWrite(c.newRecord(fields)))
	c.must("create in Scope.Other", result.Err)
	return result.Key
}

func (c *check) createOutside() (key connectors.Key) {
	if c.Scope.Outside == nil {
		key = c.createIn(c.openOther(), nil)
	} else {
		var err error
		key, err = c.Scope.Outside(c.ctx)
		c.must("Scope.Outside", err)
	}
	if _, ok := c.created[key]; ok {
		c.skip("keys are local to a scope, so they cannot name a record outside it")
	}
	return key
}

func testScopeEnforced(c *check) {
	if c.source != nil {
		c.catchUp()
	}
	inside, key := c.userCreate(), c.createOutside()
	if c.source != nil {
		for method, found := range map[string]listing{
			"Changes": c.awaitAfter(c.cursor, inside),
			"Scan":    c.awaitScan(c.source, connectors.Query{KeysOnly: true}, inside),
		} {
			if _, ok := found[key]; ok {
				c.errorf("%s lists a record outside the scope", method)
			}
		}
		c.wantMissing("Read of a record outside the scope", key)
	}
	if c.sink == nil {
		return
	}
	ws := []connectors.Write{c.textUpdate(key)}
	for _, name := range c.collections(canAdd) {
		ws = append(ws, c.entryWrite(key, name, "outside"))
	}
	if c.caps.Deletes {
		ws = append(ws, deleteWrite(key))
	}
	for _, w := range ws {
		c.wantWriteError(w.Kind.String()+" of a record outside the scope", w, connectors.ClassNotFound)
	}
}

func testSeveralObjects(c *check) {
	cursor, other := c.catchUp(), c.openOther()
	myText, otherText := c.newText(), c.newText()
	mine, theirs := c.create(myText), c.createIn(other, otherText)
	c.wantText(mine, myText, "opening a second object")
	rec, err := other.readWhole(c.ctx, theirs)
	c.must("Read in Scope.Other", err)
	if !c.sameText(rec.Fields, otherText) {
		c.errorf("the second object reads a different text than it wrote")
	}
	c.awaitScan(other.source, connectors.Query{KeysOnly: true}, theirs)
	if rec, err := other.readWhole(c.ctx, mine); err == nil && c.sameText(rec.Fields, myText) {
		c.errorf("the second object reads a record of the first")
	}
	// Listing the changes of one object must not consume those of the other.
	changed := c.userCreate()
	c.pages("Changes of the second object", other.source.Changes, connectors.Query{})
	c.awaitAfter(cursor, changed)
}
