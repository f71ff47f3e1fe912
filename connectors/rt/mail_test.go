//go:build servers && long

package rt

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/crdt/value"
)

// TestMailServer sends e-mail through RT's mail gateway. The subtests share a server.
func TestMailServer(t *testing.T) {
	t.Parallel()
	s := realtest.RT(t)
	q := openQueue(t, serverEnv(s), s.Queue)
	t.Run("every part arrives", func(t *testing.T) { testMailParts(t, s, q) })
	t.Run("description", func(t *testing.T) { testDescription(t, s, q) })
	t.Run("due and requestor", func(t *testing.T) { testDueAndRequestor(t, s, q) })
	t.Run("more parts than a page", func(t *testing.T) { testLongThread(t, s, q) })
}

func plainPart(text string) string { return "Content-Type: text/plain; charset=utf-8\n\n" + text }
func htmlPart(text string) string  { return "Content-Type: text/html; charset=utf-8\n\n" + text }

func multipart(subtype string, parts ...string) string {
	body := strings.Join(parts, "")
	boundary := fmt.Sprintf("%s-%d-", subtype, len(body))
	return "Content-Type: multipart/" + subtype + "; boundary=\"" + boundary + "\"\n\n--" + boundary + "\n" +
		strings.Join(parts, "\n--"+boundary+"\n") + "\n--" + boundary + "--\n"
}

func sendMail(t *testing.T, s *realtest.RTServer, ticket connectors.Key, entity string) connectors.Key {
	t.Helper()
	id, err := s.Mail(t.Context(), string(ticket), "From: "+s.Human.Email+"\nSubject: mail\nMIME-Version: 1.0\n"+entity)
	must(t, err)
	return connectors.Key(id)
}

func testMailParts(t *testing.T, s *realtest.RTServer, q *queue) {
	const (
		png   = "Content-Transfer-Encoding: base64\nContent-ID: <logo@x>\nContent-Disposition: inline\n\niVBORw0KGgo="
		image = "Content-Type: image/png\n" + png
	)
	for name, c := range map[string]struct {
		entity, want string
		files        int
	}{
		"plain":       {plainPart("if a<b and <eth0> is down"), "if a<b and <eth0> is down", 0},
		"HTML":        {htmlPart("<p>it <b>smokes</b></p>"), "it smokes", 0},
		"mixed":       {multipart("mixed", plainPart("before"), image, plainPart("after")), "before\n\nafter", 1},
		"alternative": {multipart("alternative", plainPart("needs HTML"), htmlPart("<p>once</p>")), "once", 0},
		"empty HTML":  {multipart("alternative", plainPart("once"), htmlPart("<html><body> </body></html>")), "once", 0},
		"related": {
			multipart("alternative", plainPart("see"), multipart("related", htmlPart(`<p>see <img src="cid:logo@x"></p>`), "Content-Type: image/png; name=\"logo.png\"\n"+png)),
			"see", 1,
		},
		"nested": {
			multipart("mixed", multipart("alternative", plainPart("one"), multipart("mixed", htmlPart("<html><body>one</body></html>"), image, htmlPart("<i>two</i>"))), plainPart("a<b")),
			"one\n\ntwo\n\na<b", 1,
		},
		"forwarded": {
			multipart("mixed", plainPart("FYI"),
				"Content-Type: message/rfc822\nContent-Disposition: attachment; filename=old.eml\n\nFrom: jo@example.com\nSubject: =?ISO-8859-1?Q?Gr=FC=DFe?=\nMIME-Version: 1.0\n"+
					multipart("mixed", plainPart("inner"), image), plainPart("bye")),
			"FYI\n\n---------- Forwarded message ----------\nFrom: jo@example.com\nSubject: Grüße\n\ninner\n\nbye", 1,
		},
		"charsets": {
			multipart("mixed", "Content-Type: text/plain; charset=iso-8859-1\nContent-Transfer-Encoding: quoted-printable\n\nGr=FC=DFe",
				"Content-Type: text/plain; charset=shift_jis\nContent-Transfer-Encoding: base64\n\nk/qWew==",
				"Content-Type: text/plain; charset=koi8-r\nContent-Transfer-Encoding: quoted-printable\n\n=C4=C1"),
			"Grüße\n\n日本\n\nда", 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			key := sendMail(t, s, "", c.entity)
			sendMail(t, s, key, c.entity)
			rec := read(t, q, key)
			if len(rec.Comments()) != 1 || len(rec.Attachments()) != 2*c.files {
				t.Fatalf("comments %+v, attachments %+v", rec.Comments(), rec.Attachments())
			}
			first := body{text: rec.Fields["Content"].AsText(), format: connectors.FormatPlain}
			if text, format, ok := connectors.SplitFormatted(rec.Fields["Content"]); ok {
				first = body{text: text, format: format}
			}
			for _, b := range []body{first, {text: rec.Comments()[0].Body, format: rec.Comments()[0].Format}} {
				markdown, err := markup.Read(markup.Format(b.format), b.text)
				must(t, err)
				got, err := markup.Write(markup.Plain, markdown, "")
				must(t, err)
				if name == "related" {
					got, _, _ = strings.Cut(got, " ")
					if !strings.Contains(b.text, `src="logo.png"`) {
						t.Errorf("the image does not name its attachment: %q", b.text)
					}
				}
				if got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			}
			for _, f := range rec.Attachments() {
				r, err := q.Download(t.Context(), key, f.Key)
				must(t, err)
				content, err := io.ReadAll(r)
				must(t, err)
				must(t, r.Close())
				if string(content) != "\x89PNG\r\n\x1a\n" || f.Bytes != 8 || !strings.HasSuffix(f.Name, ".png") {
					t.Errorf("attachment %+v has content %q", f, content)
				}
			}
		})
	}
}

// wantChange writes a field and checks its value and its last change.
func wantChange(t *testing.T, q *queue, key connectors.Key, field string, v value.Value) {
	t.Helper()
	before := read(t, q, key)
	must(t, connectors.WriteOne(t.Context(), q, connectors.Write{Kind: connectors.WriteUpdate, Key: key, IfRevision: before.Revision, Fields: fields{field: v}}).Err)
	rec := read(t, q, key)
	changes := rec.History[len(before.History):]
	if !rec.Fields[field].Equal(v) || len(changes) != 1 || !changes[0].Actor.Self || !changes[0].New.Equal(v) || !changes[0].Old.Equal(before.Fields[field]) {
		t.Errorf("%s = %v with changes %+v, want %v", field, rec.Fields[field], changes, v)
	}
}

func testDescription(t *testing.T, s *realtest.RTServer, q *queue) {
	created := create(t, q, fields{"Subject": value.Text("x"), "Content": value.Text("größer\nthan <eth0>"), "Status": value.Text("resolved")})
	must(t, created.Err)
	if got := read(t, q, created.Key).Fields["Content"].AsText(); got != "größer\nthan <eth0>" {
		t.Errorf("created with %q", got)
	}
	for _, key := range []connectors.Key{created.Key, sendMail(t, s, "", htmlPart("<b>first</b>"))} {
		stale := read(t, q, key).Revision
		for _, v := range []value.Value{value.Text("größer\n\nsecond"), value.Null(), value.Text("0")} {
			wantChange(t, q, key, "Content", v)
		}
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, IfRevision: stale, Fields: fields{"Content": value.Text("late")}}
		wantError(t, connectors.WriteOne(t.Context(), q, w).Err, connectors.ClassConflict, "")
		if rec := read(t, q, key); len(rec.Comments()) != 0 || rec.Fields["Content"].AsText() != "0" {
			t.Errorf("comments %+v, description %v", rec.Comments(), rec.Fields["Content"])
		}
	}
}

func testDueAndRequestor(t *testing.T, s *realtest.RTServer, q *queue) {
	due := time.Date(2027, 3, 1, 12, 30, 0, 0, time.UTC)
	created := create(t, q, fields{"Subject": value.Text("x"), "Due": value.Time(due), "Requestor": value.Text("zoe@example.com")})
	must(t, created.Err)
	key := created.Key
	if got := read(t, q, key).Fields; !got["Due"].Equal(value.Time(due)) || got["Requestor"].AsText() != "zoe@example.com" {
		t.Errorf("created with %v", got)
	}
	for _, v := range []value.Value{value.Time(due.AddDate(0, 4, 0)), value.Null(), value.Time(due)} {
		wantChange(t, q, key, "Due", v)
	}
	for _, v := range []value.Value{value.Text(s.Human.Email), value.Null(), value.Text("new@example.com")} {
		wantChange(t, q, key, "Requestor", v)
	}
	wantError(t, update(t, q, key, fields{"Requestor": value.Text("1")}).Err, connectors.ClassInvalid, "Requestor")
	must(t, s.Edit(t.Context(), s.Human, string(key), map[string]any{"Requestor": []string{"new@example.com", "al@example.com"}}))
	if got := read(t, q, key).Fields["Requestor"].AsText(); got != "new@example.com" {
		t.Errorf("the first of two requestors is %q", got)
	}
	wantError(t, update(t, q, key, fields{"Requestor": value.Null()}).Err, connectors.ClassInvalid, "Requestor")
}

// The autoreply to the requestor has parts that the account may not see.
func testLongThread(t *testing.T, s *realtest.RTServer, q *queue) {
	key := sendMail(t, s, "", plainPart("first"))
	sendMail(t, s, key, multipart("mixed", slices.Repeat([]string{plainPart("part")}, pageSize+1)...))
	sendMail(t, s, key, plainPart("last"))
	if c := read(t, q, key).Children[connectors.Comments]; len(c) != 2 || strings.Count(c[0].Body, "part") != pageSize+1 || strings.TrimSpace(c[1].Body) != "last" {
		t.Errorf("comments = %+v", c)
	}
}
