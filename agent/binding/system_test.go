package binding_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// bindTo binds fields to a system with one field, named x, and with comments.
func bindTo(t *testing.T, fields string, x connectors.FieldSchema, comments connectors.CollectionCapabilities) *binding.Binding {
	t.Helper()
	p, findings := pactfile.Load("p.yaml", []byte(`{apiVersion: entente/v1, kind: Pact, metadata: {name: ops, version: 1}, members: [a, b], record: ticket,
		fields: {title: {type: text}, description: {type: richtext}, due: {type: date}, comments: {type: collection<comment>}}}`))
	if p == nil {
		t.Fatal(findings)
	}
	b, findings := binding.Load("b.yaml", []byte("{apiVersion: entente/v1, kind: Binding, metadata: {name: b}, pact: ops, system: {name: desk}, fields: {"+fields+"}}"), p)
	if b == nil {
		t.Fatal(findings)
	}
	x.Name = "x"
	return b.ForSystem(connectors.Schema{Fields: []connectors.FieldSchema{x}},
		connectors.Capabilities{Collections: map[connectors.Collection]connectors.CollectionCapabilities{connectors.Comments: comments}})
}

func bindField(t *testing.T, fields string, x connectors.FieldSchema) *binding.Binding {
	t.Helper()
	return bindTo(t, fields, x, connectors.CollectionCapabilities{})
}

func byAuthor(name string) wording.Author {
	return wording.Author{Name: name, Side: wording.Company("a")}
}

func recordWith(v value.Value) map[string]value.Value { return map[string]value.Value{"x": v} }

func richText(format connectors.TextFormat) connectors.FieldSchema {
	return connectors.FieldSchema{Kind: connectors.FieldRichText, Format: format}
}

func TestFieldFormatComesFromTheSystem(t *testing.T) {
	const plain = "if a<b and <eth0> is down"
	literal, _ := markup.Read(markup.Plain, plain)
	html := connectors.Formatted("<p>it <b>smokes</b></p>", connectors.FormatHTML)
	for name, c := range map[string]struct {
		fields string
		schema connectors.FieldSchema
		local  value.Value
		want   string
	}{
		"declared":            {"description: x", richText(connectors.FormatTextile), value.Text("it *smokes*"), "it **smokes**"},
		"text field":          {"description: x", connectors.FieldSchema{Kind: connectors.FieldText}, value.Text(plain), literal},
		"format of the value": {"description: x", richText(connectors.FormatPlain), html, "it **smokes**"},
		"override":            {"description: {field: x, format: wiki}", richText(connectors.FormatPlain), value.Text("it *smokes*"), "it **smokes**"},
		"HTML as text":        {"title: x", richText(connectors.FormatHTML), value.Text("<p>a &lt; b</p>"), "a < b"},
		"value as text":       {"title: x", richText(connectors.FormatPlain), html, "it smokes"},
		"in an expression":    {`title: {field: x, read: it.value, write: it}`, richText(connectors.FormatPlain), html, "it smokes"},
	} {
		b := bindField(t, c.fields, c.schema)
		f := b.Fields()[0]
		got, p := b.Get(f, shadow.TupleFrom(recordWith(c.local)))
		if p != nil || got.AsText() != c.want {
			t.Errorf("%s: Get = %v, %v; want %q", name, got, p, c.want)
		}
		writes, _ := b.Put(f, got, nil)
		if again, _ := b.Get(f, writes); c.local.Kind() == value.KindText && !again.Equal(got) {
			t.Errorf("%s: Put = %v, which reads as %v", name, writes, again)
		}
	}
}

func TestCommentFormatBelongsToEachEntry(t *testing.T) {
	rule := bindTo(t, "comments: comments", connectors.FieldSchema{}, connectors.CollectionCapabilities{Format: connectors.FormatPlain}).CollectionRules()[0]
	for format, c := range map[connectors.TextFormat][2]string{
		connectors.FormatHTML:  {"<p>it <b>smokes</b></p>", "it smokes"},
		connectors.FormatPlain: {"if a<b and <eth0> is down", "if a<b and <eth0> is down"},
	} {
		if got := rule.Body(byAuthor("Ann"), rule.Text(c[0], format)); got != "Ann (A): "+c[1] {
			t.Errorf("%s: got %q", format, got)
		}
	}
}

// Text from another site must not become a mention, a ticket reference or a macro in this system.
func TestCommentAndBylineAreInert(t *testing.T) {
	for format, live := range map[connectors.TextFormat][]string{
		connectors.FormatTextile:  {"@ada", "#30", "{{toc", "[[Plan"},
		connectors.FormatMarkdown: {"@ada", "#30", "{{toc", "[[Plan"},
		connectors.FormatWiki:     {" [~ada", "OPS-12"},
	} {
		const text = "see @ada #30 {{toc}} [[Plan]] [~ada] OPS-12"
		rule := bindTo(t, "comments: comments", connectors.FieldSchema{}, connectors.CollectionCapabilities{Format: format}).CollectionRules()[0]
		for _, source := range []connectors.TextFormat{connectors.FormatPlain, format} {
			body := rule.Body(byAuthor(text), rule.Text(text, source))
			for _, reference := range live {
				if strings.Contains(body, reference) {
					t.Errorf("%s to %s: %s is live in %q", source, format, reference, body)
				}
			}
		}
	}
}

func TestBylineHasAuthorAndTime(t *testing.T) {
	author := byAuthor("Ann")
	author.At, author.Late = time.Date(2026, 3, 1, 23, 5, 0, 0, time.UTC), true
	for fields, want := range map[string]string{
		"comments: comments": "Ann (A, 1 Mar 2026, 23:05 UTC): hi",
		"comments: {field: comments, time_zone: Europe/Berlin}":                 "Ann (A, 2 Mar 2026, 00:05 CET): hi",
		`comments: {field: comments, byline: 'it.time + " " + it.author.name'}`: "2026-03-01 23:05 UTC Ann\n\nhi",
	} {
		if got := bindField(t, fields, connectors.FieldSchema{}).CollectionRules()[0].Body(author, "hi"); got != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

func TestDateInATimeField(t *testing.T) {
	b := bindField(t, "due: {field: x, time_zone: Asia/Tokyo}", connectors.FieldSchema{Kind: connectors.FieldTime})
	date := value.Date(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC))
	if got, p := b.Get("due", shadow.TupleFrom(recordWith(value.Time(time.Date(2026, 3, 1, 15, 0, 0, 0, time.UTC))))); p != nil || !got.Equal(date) {
		t.Errorf("Get = %v, %v", got, p)
	}
	if got, p := b.Put("due", date, nil); p != nil || !got.Get("x").Equal(value.Time(time.Date(2026, 3, 2, 3, 0, 0, 0, time.UTC))) {
		t.Errorf("Put = %v, %v", got, p)
	}
}

func TestDateIsTakenInTheZoneOfTheSystem(t *testing.T) {
	date := value.Date(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC))
	for _, c := range []struct{ rule, zone, read, written string }{
		{"x", "Asia/Tokyo", "2026-03-01T15:00:00Z", "2026-03-02T03:00:00Z"},
		{"x", "US/Pacific", "2026-03-03T07:59:59Z", "2026-03-02T20:00:00Z"},
		{"x", "Pacific/Auckland", "2026-03-01T11:00:00Z", "2026-03-01T23:00:00Z"},
		{"{field: x, time_zone: UTC}", "Asia/Tokyo", "2026-03-02T23:00:00Z", "2026-03-02T12:00:00Z"},
		{"x", "", "2026-03-02T00:00:00Z", "2026-03-02T10:10:00Z"},
		{"x", "Osaka", "2026-03-02T10:10:00Z", "2026-03-02T10:10:00Z"},
	} {
		x := connectors.FieldSchema{Name: "x", Kind: connectors.FieldTime}
		before := bindField(t, "due: "+c.rule, x)
		b := before.ForSystem(connectors.Schema{Fields: []connectors.FieldSchema{x}, Zone: c.zone}, connectors.Capabilities{})
		at, _ := time.Parse(time.RFC3339, c.read)
		local := recordWith(value.Time(at))
		if got, p := b.Get("due", shadow.TupleFrom(local)); p != nil || !got.Equal(date) || !writesNothing(b, "due", date, local) {
			t.Errorf("%+v: Get = %v, %v", c, got, p)
		}
		if got, p := b.Put("due", date, nil); p != nil || got.Get("x").AsTime().UTC().Format(time.RFC3339) != c.written {
			t.Errorf("%+v: Put = %v, %v", c, got, p)
		}
		if model.RuleDigests(b) != model.RuleDigests(before) {
			t.Errorf("%+v: the zone counts as a changed rule, so existing dates would be sent again", c)
		}
	}
}

func TestDateWaitsForAnUnknownZone(t *testing.T) {
	b := bindField(t, "due: x", connectors.FieldSchema{Kind: connectors.FieldTime})
	midnightInBerlin := time.Date(2026, 3, 2, 0, 0, 0, 0, time.FixedZone("", 3600))
	if got, p := b.Get("due", shadow.TupleFrom(recordWith(value.Time(midnightInBerlin)))); p == nil || p.Code != mapping.CodeTimeZone {
		t.Errorf("a time: got %v, %v", got, p)
	}
	midnightInFiji := time.Date(2026, 3, 2, 0, 0, 0, 0, time.FixedZone("", 12*3600))
	if got, p := b.Get("due", shadow.TupleFrom(recordWith(value.Time(midnightInFiji)))); p == nil || p.Code != mapping.CodeTimeZone {
		t.Errorf("noon in UTC: got %v, %v", got, p)
	}
	written, _ := b.Put("due", value.Date(midnightInBerlin), nil)
	if got, p := b.Get("due", written); p != nil || !got.Equal(value.Date(midnightInBerlin)) {
		t.Errorf("a date that was written: got %v, %v", got, p)
	}
	wall := literal.WallTime(midnightInBerlin, midnightInBerlin.Location())
	if got, p := b.Get("due", shadow.TupleFrom(recordWith(wall))); p != nil || !got.Equal(value.Date(midnightInBerlin)) {
		t.Errorf("a column without a zone: got %v, %v", got, p)
	}
}

func TestShortenedRichTextKeepsItsEndAfterAnEdit(t *testing.T) {
	full, _ := markup.Canonical("The **printer** smokes.\n\n" + strings.Repeat("Größe and [a link](https://e.org/x) here.\n\n", 60) + "The *end*.")
	for _, format := range markup.Formats() {
		schema := richText(connectors.TextFormat(format))
		schema.MaxLength = 900
		b := bindTo(t, "description: x, comments: comments", schema, connectors.CollectionCapabilities{Format: schema.Format, MaxLength: 900})
		before, p := b.Put("description", value.Text(full), nil)
		if n := markup.Length(format, before.Get("x").AsText()); p != nil || n > 900 || n < 450 {
			t.Fatalf("%s: Put wrote %d characters, %v", format, n, p)
		}
		if !writesNothing(b, "description", value.Text(full), before.Map()) {
			t.Errorf("%s: the shortened text would be written again", format)
		}
		after := recordWith(value.Text(strings.Replace(before.Get("x").AsText(), "smokes", "burns", 1)))
		if got, p := b.Merge("description", value.Text(full), before, shadow.TupleFrom(after)); p != nil || got.AsText() != strings.Replace(full, "smokes", "burns", 1) {
			t.Errorf("%s: Merge = %v, %v", format, got, p)
		}
		body := b.CollectionRules()[0].Body(byAuthor("Ann"), full)
		if text := b.CollectionRules()[0].Text(body, ""); markup.Length(format, body) > 900 || !strings.Contains(text, "smokes") || !strings.Contains(text, "shortened") {
			t.Errorf("%s: Body = %q", format, body)
		}
	}
}

func TestEditOfATruncatedText(t *testing.T) {
	const (
		stored = "The printer on the third floor smokes whenever some"
		full   = stored + "body prints in color"
	)
	b := bindField(t, "title: x", connectors.FieldSchema{Kind: connectors.FieldText})
	for name, c := range map[string]struct{ full, before, after, want string }{
		"first word": {full, stored, "Our" + stored[3:], "Our" + full[3:]},
		"cut again":  {full, stored, ("URGENT: " + stored)[:len(stored)], "URGENT: " + full},
		"last words": {full, stored, "The printer on the third floor burns", "The printer on the third floor burns somebody prints in color"},
		"replaced":   {full, stored, "Buy a new printer", "Buy a new printer"},
		"cleared":    {full, stored, "", ""},
		"ellipsis":   {full, stored + "...", "Our" + stored[3:] + "...", "Our" + full[3:]},
		"notice":     {full, stored + " [cut]", "Our" + stored[3:] + " [cut]", "Our" + full[3:]},
		"not cut":    {stored, stored, stored[:30], stored[:30]},
		"rewritten":  {full, stored[:38] + "a lot", "Our" + stored[3:38] + "a lot", "Our" + stored[3:38] + "a lot"},
		"no spaces":  {strings.Repeat("漢", 60) + "終", strings.Repeat("漢", 50), "急" + strings.Repeat("漢", 50), "急" + strings.Repeat("漢", 60) + "終"},
	} {
		got, p := b.Merge("title", value.Text(c.full), shadow.TupleFrom(recordWith(value.Text(c.before))), shadow.TupleFrom(recordWith(value.Text(c.after))))
		if p != nil || got.AsText() != c.want {
			t.Errorf("%s: got %v, %v; want %q", name, got, p, c.want)
		}
	}
}

func TestLimitInBytes(t *testing.T) {
	b := bindField(t, "title: x", connectors.FieldSchema{Kind: connectors.FieldText, MaxBytes: 200})
	if got, p := b.Put("title", value.Text(strings.Repeat("漢", 70)), nil); p != nil || got.Get("x").AsText() != strings.Repeat("漢", 66) {
		t.Errorf("Put = %v, %v", got, p)
	}
}

func TestCommentLimitInBytes(t *testing.T) {
	caps := connectors.CollectionCapabilities{Format: connectors.FormatPlain, MaxLength: 4000, MaxBytes: 4000}
	b := bindTo(t, "description: x, comments: comments", richText(caps.Format), caps)
	body := b.CollectionRules()[0].Body(byAuthor("Анна"), strings.Repeat("я", 2500))
	if len(body) > 4000 || len(body) < 3900 || !strings.Contains(body, "Анна") || !strings.HasSuffix(body, "(shortened)") {
		t.Errorf("Body has %d bytes: %q", len(body), body)
	}
}

func TestInsertionPushesTheEndOverTheLimit(t *testing.T) {
	const title = "The printer on the third floor smokes"
	b := bindField(t, "title: x", connectors.FieldSchema{Kind: connectors.FieldText, MaxLength: 40})
	for after, want := range map[string]string{
		("URGENT: " + title)[:40]: "URGENT: " + title,
		"Our" + title[3:] + " 24": "Our" + title[3:] + " 24",
		"URGENT: " + title[:30]:   "URGENT: " + title[:30], // there was room for more
	} {
		if got, p := b.Merge("title", value.Text(title), shadow.TupleFrom(recordWith(value.Text(title))), shadow.TupleFrom(recordWith(value.Text(after)))); p != nil || got.AsText() != want {
			t.Errorf("got %v, %v; want %q", got, p, want)
		}
	}
}
