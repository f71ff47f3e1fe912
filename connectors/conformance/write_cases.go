package conformance

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// wantText fails the case unless the record has the Text that was written.
func (c *check) wantText(key connectors.Key, written values, what string) {
	got, want := c.read(key).Fields[c.Fields.Text], written[c.Fields.Text]
	if !got.Equal(want) && (!c.normalizes(c.Fields.Text) || !strings.EqualFold(strings.TrimSpace(got.AsText()), want.AsText())) {
		c.errorf("after %s, %q is %s, want %s", what, c.Fields.Text, got, want)
	}
}

func testReadOwnWrite(c *check) {
	first, second := c.newText(), c.newText()
	key := c.create(first)
	c.wantText(key, first, "a create")
	if result := c.write(updateWrite(key, second)); result.Key != key {
		c.errorf("Receipt.Key is %q after an update of %q", result.Key, key)
	}
	c.wantText(key, second, "an update")
}

func testOnlyNamedFields(c *check) {
	f := c.Fields
	text := c.newText()
	key := c.create(values{f.Text: text[f.Text], f.Enum: value.Text(f.EnumValues[0])})
	wantEnum := func(want, what string) {
		if got := c.read(key).Fields[f.Enum]; got.AsText() != want {
			c.errorf("after %s, %q is %s, want %q", what, f.Enum, got, want)
		}
	}
	wantEnum(f.EnumValues[0], "a create")
	c.update(key, textValue(f.Enum, f.EnumValues[1]))
	c.wantText(key, text, "an update of "+f.Enum)
	c.update(key, c.newText())
	wantEnum(f.EnumValues[1], "an update of each field")
}

func testUpdateIdempotent(c *check) {
	key, fields := c.create(nil), c.newText()
	c.update(key, fields)
	once := c.read(key)
	c.update(key, fields)
	twice := c.read(key)
	if !c.sameText(once.Fields, twice.Fields) {
		c.errorf("repeating an update changed the content")
	}
	if len(once.Comments()) != len(twice.Comments()) || len(once.History) != len(twice.History) {
		c.errorf("an update that changed nothing added a comment or a history entry")
	}
}

func testWriteBatch(c *check) {
	ws := []connectors.Write{
		createWrite(c.newRecord(nil)),
		c.textUpdate(c.UnknownKey),
		c.textUpdate(c.create(nil)),
		updateWrite(c.create(nil), c.invalidFields()),
		createWrite(c.newRecord(nil)),
	}
	want := []connectors.Class{"", connectors.ClassNotFound, "", connectors.ClassInvalid, ""}
	for i, result := range c.writeAll(c.sink, ws...) {
		if want[i] != "" {
			c.wantClass("a bad write in a batch", result.Err, want[i])
			continue
		}
		c.must("a good write in a batch with bad ones", result.Err)
		c.wantText(result.Key, ws[i].Fields, "a batch")
	}
	c.writeAll(c.sink)
}

// invalidFields returns values that the system must reject. An unknown enum value
// is preferred, because the connector may have to send it to find out.
func (s *session) invalidFields() values {
	if s.Fields.Enum != "" {
		return textValue(s.Fields.Enum, canary)
	}
	return textValue(unknownField, canary)
}

func testWriteRecord(c *check) {
	key := c.createRich()
	narrow := c.textUpdate(key)
	narrow.Select = c.narrowSelection()
	create := c.correlatedCreate()
	ws := []connectors.Write{create, c.textUpdate(key), narrow}
	if c.commentCaps.Add {
		ws = append(ws, c.entryWrite(key, connectors.Comments, "another comment"))
	}
	returned := false
	for _, w := range ws {
		result := c.write(w)
		if result.Record == nil {
			continue
		}
		returned = true
		if part := difference(*result.Record, c.expectedUnder(c.read(result.Key), w.Select), w.Select); part != "" {
			c.errorf("%s with the selection %+v: WriteResult.Record differs from a Read in %s", w.Kind, w.Select, part)
		}
	}
	if !returned {
		c.skip("writes do not return records")
	}
}

func testWriteRevision(c *check) {
	key := c.create(nil)
	result := c.write(c.textUpdate(key))
	if want := c.read(key).Revision; result.Revision == "" || result.Revision != want {
		c.errorf("Receipt.Revision is %q, but the next Read has the revision %q", result.Revision, want)
	}
}

func testUndeclaredWriteRevision(c *check) {
	if result := c.write(c.textUpdate(c.create(nil))); result.Revision != "" {
		c.errorf("Receipt.Revision is %q; declare WriteRevision if the response proves it, or leave it empty", result.Revision)
	}
}

// staleUpdate returns an update whose IfRevision precedes a user's edit, and the
// record after that edit.
func (c *check) staleUpdate() (connectors.Write, connectors.Record) {
	key := c.create(nil)
	w := c.textUpdate(key)
	w.IfRevision = c.read(key).Revision
	c.userEdit(key, c.newText())
	return w, c.read(key)
}

func testConditional(c *check) {
	w, current := c.staleUpdate()
	c.wantWriteError("update with a stale IfRevision", w, connectors.ClassConflict)
	c.wantText(w.Key, current.Fields, "a conflict")
	w.IfRevision = current.Revision
	c.must("update with the current IfRevision", c.tryWrite(w))
}

func testUndeclaredConditional(c *check) {
	w, _ := c.staleUpdate()
	if connectors.ClassOf(c.tryWrite(w)) == connectors.ClassConflict {
		c.errorf("a stale IfRevision is rejected; declare Conditional if the system checks it, or remove the connector's own check, which is a race")
	}
}

func (c *check) createCorrelated() (connectors.Key, string) {
	w := c.correlatedCreate()
	return c.write(w).Key, w.Correlation
}

// awaitFind calls Find until it returns something or MaxStaleness has passed.
func (c *check) awaitFind(correlation string) (keys []connectors.Key) {
	c.eventually(c.caps.MaxStaleness, func() bool {
		var err error
		keys, err = c.object.(connectors.Finder).Find(c.ctx, correlation)
		c.must("Find", err)
		return len(keys) > 0
	})
	return keys
}

func testFindCreated(c *check) {
	key, correlation := c.createCorrelated()
	if keys := c.awaitFind(correlation); !slices.Equal(keys, []connectors.Key{key}) {
		c.fatalf("Find returned %v within MaxStaleness (%s), want [%s]", keys, c.caps.MaxStaleness, key)
	}
	if c.source != nil && c.read(key).Correlation != correlation {
		c.errorf("Record.Correlation differs from the Write.Correlation of the create")
	}
}

func testFindExact(c *check) {
	_, correlation := c.createCorrelated()
	c.awaitFind(correlation)
	for _, similar := range []string{correlation[:16], correlation[:31] + "x", strings.ToUpper(correlation), "%", "*", "' OR '1'='1", ""} {
		keys, err := c.object.(connectors.Finder).Find(c.ctx, similar)
		if err != nil && connectors.ClassOf(err) != connectors.ClassInvalid {
			c.errorf("Find(%q) failed: %v", similar, err)
		}
		if len(keys) > 0 {
			c.errorf("Find(%q) returned %v; it must compare whole keys literally", similar, keys)
		}
	}
}

func testIdempotentCreate(c *check) {
	w := c.correlatedCreate()
	key := c.write(w).Key
	c.object.(connectors.Sink).Write(c.ctx, []connectors.Write{w}) // may succeed or fail
	if keys := c.awaitFind(w.Correlation); !slices.Equal(keys, []connectors.Key{key}) {
		c.errorf("two creates with one correlation key made the records %v, want only %s", keys, key)
	}
}

func testUndeclaredCorrelation(c *check) {
	_, correlation := c.createCorrelated()
	if keys, err := c.object.(connectors.Finder).Find(c.ctx, correlation); err == nil && len(keys) > 0 {
		c.errorf("Find works, but Correlation is not declared")
	}
}

// testCreateInAnyStatus creates a record with each value of Enum and of a field named
// "status". A system may refuse or ignore some values, but a refusal must name the field.
func testCreateInAnyStatus(c *check) {
	const maxValues = 8
	for _, name := range slices.Compact([]string{c.Fields.Enum, "status"}) {
		choices := c.schema[name].Values
		if c.schema[name].ReadOnly {
			continue
		}
		if len(choices) == 0 && name == c.Fields.Enum {
			choices = c.Fields.EnumValues[:]
		}
		for _, choice := range choices[max(0, len(choices)-maxValues):] { // closed statuses come last
			w := createWrite(c.newRecord(textValue(name, choice)))
			err := c.tryWrite(w)
			if err == nil || connectors.ClassOf(err) == connectors.ClassAmbiguous && c.caps.Correlation {
				continue // the record exists, or the agent looks it up
			}
			if got := c.wantError("create with "+name+" "+choice, err, connectors.ClassInvalid).Field; got != name {
				c.errorf("a create with %s %q was rejected with Error.Field %q, want %q", name, choice, got, name)
			}
		}
	}
}

func testUnknownEnumValue(c *check) {
	f := c.Fields
	key := c.create(nil)
	before, text := c.read(key), c.newText()
	err := c.tryWrite(updateWrite(key, values{f.Enum: value.Text(canary), f.Text: text[f.Text]}))
	if got := c.wantError("update with an unknown enum value", err, connectors.ClassInvalid).Field; got != f.Enum {
		c.errorf("Error.Field is %q, want %q", got, f.Enum)
	}
	c.update(key, text) // the agent continues with the other fields
	c.wantText(key, text, "writing the valid part of a rejected update")
	if n := len(changesOf(c.read(key), f.Text)) - len(changesOf(before, f.Text)); n > 1 {
		c.errorf("Record.History has %d changes of a field that changed once", n)
	}
}

const unknownField = "no_such_field_4711"

func testUnknownField(c *check) {
	err := c.tryWrite(updateWrite(c.create(nil), textValue(unknownField, canary)))
	if got := c.wantError("update of an unknown field", err, connectors.ClassInvalid).Field; got != unknownField {
		c.errorf("Error.Field is %q, want %q", got, unknownField)
	}
}

func testDryRun(c *check) {
	runner := c.object.(connectors.DryRunner)
	key := c.create(nil)
	before, cursor, dryRunText := c.read(key), c.catchUp(), c.newText()
	for _, w := range []connectors.Write{createWrite(c.newRecord(dryRunText)), updateWrite(key, dryRunText)} {
		c.must("the dry run of a valid "+w.Kind.String(), runner.DryRun(c.ctx, w))
	}
	invalid := c.invalidFields()
	err := c.wantError("dry run of an invalid update", runner.DryRun(c.ctx, updateWrite(key, invalid)), connectors.ClassInvalid)
	if _, ok := invalid[err.Field]; !ok {
		c.errorf("dry run of an invalid update: Error.Field is %q, which is not the invalid field", err.Field)
	}
	c.wantText(key, before.Fields, "a dry run")
	for key := range c.awaitAfter(cursor, c.userCreate()) {
		if _, known := c.created[key]; known {
			continue
		}
		if rec, err := c.tryRead(key); err == nil && c.sameText(rec.Fields, dryRunText) {
			c.errorf("a dry run created the record %s", key)
		}
	}
}
