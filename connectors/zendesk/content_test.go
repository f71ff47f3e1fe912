package zendesk

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

func (s *site) download(key connectors.Key, file connectors.Entry) string {
	s.t.Helper()
	body, err := s.Download(s.t.Context(), key, file.Key)
	must(s.t, err)
	defer body.Close()
	content, err := io.ReadAll(body)
	must(s.t, err)
	return string(content)
}

func TestChatIsReadAsPublicConversation(t *testing.T) {
	for _, publicTranscript := range []bool{false, true} {
		s := newSite(t, -1)
		var key connectors.Key
		s.person(func(a *zendesksim.Account) (err error) {
			key, err = a.StartChat()
			return errors.Join(err, a.Chat(key, zendesksim.Customer, "My card <4111> fails"))
		})
		before := s.read(key)
		s.advance(time.Second)
		s.person(func(a *zendesksim.Account) error { return a.Note(key, "Known fraud") })
		s.advance(time.Second)
		s.person(func(a *zendesksim.Account) error {
			return errors.Join(a.Chat(key, zendesksim.Alice, "Send a screenshot"), a.ChatFile(key, zendesksim.Customer, "error.png", []byte("pixels")),
				a.EndChat(key, publicTranscript), a.Chat(key, zendesksim.Customer, "Any news?"), a.Redact(key, "4111"))
		})

		rec := s.read(key)
		if before.Restricted || rec.Restricted || rec.Revision == before.Revision {
			t.Errorf("restricted: %t and %t, revisions: %s and %s", before.Restricted, rec.Restricted, before.Revision, rec.Revision)
		}
		wantFields(t, rec, texts(fieldDescription, "<p>My card &lt;▇▇▇▇&gt; fails</p>"))
		var got []string
		for _, c := range rec.Comments() {
			got = append(got, fmt.Sprint(c.Internal, " ", strings.TrimSpace(htmlTag.ReplaceAllString(c.Body, ""))))
			if c.Author.Name == "" {
				t.Errorf("%s has no author", c.Body)
			}
		}
		if want := []string{"false Hi there. How can I help you today?", "true Known fraud", "false Send a screenshot", "false Any news?"}; !slices.Equal(got, want) {
			t.Errorf("the comments are %q, want %q", got, want)
		}
		if files := rec.Attachments(); len(files) != 1 || files[0].Internal || s.download(key, files[0]) != "pixels" {
			t.Errorf("the files are %+v", files)
		}
	}
}

func TestPastedImagesAreFiles(t *testing.T) {
	s := newSite(t, -1)
	key, other := s.mustCreate(texts(fieldSubject, "Printer")), s.mustCreate(texts(fieldSubject, "Payroll"))
	var secret string
	s.person(func(a *zendesksim.Account) error {
		var errs [4]error
		_, errs[0] = a.Paste(key, s.env.URL, "Public", true, []byte("public"))
		_, errs[1] = a.Paste(key, s.env.URL, "Note", false, []byte("internal"))
		_, errs[2] = a.Paste(key, "https://help.acme.test", "Another brand", true, []byte("brand"))
		secret, errs[3] = a.Paste(other, s.env.URL, "Salaries", true, []byte("secret"))
		return errors.Join(errs[:]...)
	})
	must(t, s.comment(key, `<p>Look <img src="`+secret+`"></p>`))

	var got []string
	rec := s.read(key)
	for i, f := range rec.Attachments() {
		got = append(got, fmt.Sprint(f.Internal, " ", s.download(key, f)))
		if c := rec.Comments()[i]; f.Comment != c.Key || !strings.Contains(c.Body, f.URL) || !strings.HasSuffix(f.Name, ".png") {
			t.Errorf("the file %+v does not belong to %+v", f, c)
		}
	}
	if want := []string{"false public", "true internal", "false brand"}; !slices.Equal(got, want) {
		t.Errorf("the files are %q, want %q", got, want)
	}
	_, err := s.Download(t.Context(), key, s.read(other).Children[connectors.Attachments][0].Key)
	_ = wantError(t, err, connectors.ClassNotFound, "", "")
}

func TestCommentShowsItsOwnPicture(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "Slow"))
	for _, pixels := range []string{"first", "second"} {
		must(t, s.write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{
			Body: `<p>An index is missing: <img src="shot.png" alt="shot.png"></p>`, Internal: true,
			Files: []connectors.EntryInput{{Name: "shot.png", Media: "image/png", Bytes: int64(len(pixels)), Content: strings.NewReader(pixels)}},
		}}).Err)
	}
	rec := s.read(key)
	if len(rec.Comments()) != 2 || len(rec.Attachments()) != 2 {
		t.Fatalf("%d comments and %d files, want 2 of each", len(rec.Comments()), len(rec.Attachments()))
	}
	for i, file := range rec.Attachments() {
		if c := rec.Comments()[i]; file.Comment != c.Key || !strings.Contains(c.Body, `<img src="`+file.URL+`"`) {
			t.Errorf("the comment %s does not show %s", c.Body, file.URL)
		}
	}
	if notes := fmt.Sprint(s.tickets()); strings.Contains(notes, "Attached") {
		t.Errorf("a file has a comment of its own: %s", notes)
	}
}

func TestFileWithMalwareIsNotDownloaded(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "Invoice"))
	s.person(func(a *zendesksim.Account) error {
		return a.AttachFile(key, simkit.File{Name: "invoice.doc", Content: []byte(zendesksim.Malware)})
	})
	_, err := s.Download(t.Context(), key, s.read(key).Children[connectors.Attachments][0].Key)
	_ = wantError(t, err, connectors.ClassInvalid, string(connectors.Attachments), "malware")
}
