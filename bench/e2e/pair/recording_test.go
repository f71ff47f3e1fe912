//go:build servers && long

package pair_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/connectors/kit/recordingtest"
)

var keepRecordings = flag.String("recordings", "", "write the recordings of the agents to this absolute directory")

// The recordings that two agents make of real Redmine and Request Tracker replay without those servers. Neither
// they nor the debug logs have any of the planted secrets and personal details.
func TestRecordingReplaysAndLeaksNothing(t *testing.T) {
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), 0, 20*time.Minute)
	dir := *keepRecordings
	if dir == "" {
		dir = t.TempDir()
	}
	flags := []string{"--record-http", dir, "--log-level", "debug"}
	p.Flags = map[string][]string{pair.Acme: flags, pair.Globex: flags}
	planted := planter{p.Redmine.Service.Token, p.RT.Service.Token, p.Redmine.Service.Email, p.RT.Human.Email}
	issue := planted.fillRedmine(ctx, t, p)
	ticket := planted.fillRT(ctx, t, p)
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	must(t, p.WaitLinked(ctx, pair.Acme, 2))
	must(t, p.WaitLinked(ctx, pair.Globex, 2))
	must(t, p.Redmine.Edit(ctx, p.Redmine.Human, issue, map[string]any{"subject": "Refund for " + planted.add("Perpetua Oyelaran")}))
	must(t, p.RT.Edit(ctx, p.RT.Human, ticket, map[string]any{"Subject": "Visit of " + planted.add("Casimir Vondracek")}))
	waitIdle(ctx, t, p)
	must(t, p.Processes[pair.Acme].Stop(15*time.Second))
	must(t, p.Processes[pair.Globex].Stop(15*time.Second))
	must(t, p.Redmine.Close())
	must(t, p.RT.Close())
	hosts := planter{strings.TrimPrefix(p.Redmine.URL, "http://"), strings.TrimPrefix(p.RT.URL, "http://"), "127.0.0.1", "acme", "globex"}
	p.Redmine, p.RT = nil, nil

	if len(planted) < 50 {
		t.Fatalf("only %d values were planted", len(planted))
	}
	specs, err := all.Specs()
	must(t, err)
	for site, connector := range map[string]string{pair.Acme: "redmine", pair.Globex: "rt"} {
		path := filepath.Join(dir, connector+"-1.yaml")
		text, err := os.ReadFile(path)
		must(t, err)
		hosts.wantNoneIn(t, path, string(text))
		planted.wantNoneIn(t, path, string(text))
		planted.wantNoneIn(t, "the log of "+site, p.Processes[site].Log())
		if !strings.Contains(p.Processes[site].Log(), "HTTP request") {
			t.Errorf("the debug log of %s lists no requests", site)
		}
		results := recordingtest.Run(t, specs, path)
		wantOrdinaryCalls(t, results)
		t.Logf("%s: %d bytes, %d calls replayed, %d values planted", connector, len(text), len(results), len(planted))
	}
}

// wantOrdinaryCalls checks that the replay listed, wrote, and read a record with comments and files.
func wantOrdinaryCalls(t *testing.T, results []recordingtest.Result) {
	t.Helper()
	complete := func(r connectors.Record) bool { return len(r.Comments()) > 0 && len(r.Attachments()) > 0 }
	for _, method := range []string{recording.MethodChanges, recording.MethodRead, recording.MethodWrite} {
		if !slices.ContainsFunc(results, func(r recordingtest.Result) bool {
			return r.Call.Method == method && r.Errs[0] == nil && (method != recording.MethodRead || slices.ContainsFunc(r.Records, complete))
		}) {
			t.Errorf("no successful %s was replayed", method)
		}
	}
}

// planter collects the values that must not leak.
type planter []string

func (s *planter) add(value string) string {
	*s = append(*s, value)
	return value
}

func (s *planter) fillRedmine(ctx context.Context, t *testing.T, p *pair.Pair) (issue string) {
	r := p.Redmine
	members, err := r.Members(ctx)
	must(t, err)
	human, colleague := members[r.Human.Name], members[r.Colleague.Name]
	administer(ctx, t, p, http.MethodPut, fmt.Sprintf("/users/%d.json", human), "user", map[string]any{
		"login": s.add("zfairweather"), "firstname": s.add("Zenobia"), "lastname": s.add("Fairweather"), "mail": s.add("zenobia.f@hollowmere.org"),
	})
	administer(ctx, t, p, http.MethodPut, fmt.Sprintf("/users/%d.json", colleague), "user", map[string]any{
		"login": s.add("jmuellerl"), "firstname": s.add("Jürgen"), "lastname": s.add("Müller-Lüdenscheidt"), "mail": s.add("jml+tickets@brackwater.net"),
	})
	administer(ctx, t, p, http.MethodPut, "/projects/"+r.Project+".json", "project", map[string]any{
		"name": s.add("Operation Nightjar"), "description": "For " + s.add("Thistlewood Holdings"), "homepage": "https://" + s.add("wiki.corp.thistlewood.io"),
	})
	administer(ctx, t, p, http.MethodPost, "/projects/"+r.Project+"/issue_categories.json", "issue_category", map[string]any{"name": s.add("Layoffs")})
	description := strings.Join([]string{
		"Phone " + s.add("+49 171 5550123") + " or " + s.add("06 12 34 56 78"),
		"IBAN " + s.add("DE89370400440532013000") + ", card " + s.add("4111 1111 1111 1111") + ", SSN " + s.add("078-05-1120"),
		"Born " + s.add("1984-03-17") + ", lives at " + s.add("742 Evergreen Terrace") + ", " + s.add("Springfield"),
		"password=" + s.add(`Tr0ub4dor&3"x\`) + " " + s.add("AKIAIOSFODNN7EXAMPLE") + " " + s.add("ghp_16C7e42F292c6912E7710c838347Ae178B4a"),
		"Bearer " + s.add("eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJ6ZW5vYmlhIn0.dBjftJeZ4CVPmB92K27uhbUJU1p1r"),
		"postgres://" + s.add("payroll") + ":" + s.add("hunter2hunter2") + "@" + s.add("10.77.31.204") + "/db",
		"https://" + s.add("files.hollowmere.org") + "/" + s.add("4917155501239") + "?sig=" + s.add("Zm9vYmFyYmF6cXV4"),
		s.add("山田太郎") + " " + s.add("Иванова") + " <b>" + s.add("Ødegaard") + "</b>",
	}, "\n")
	issue, err = r.Create(ctx, r.Human, map[string]any{
		"subject": "Salary of " + s.add("Thaddeus Quillfeather"), "description": description, "assigned_to_id": colleague,
		"start_date": s.add("1971-06-28"), "estimated_hours": s.add("8642.75"),
	})
	must(t, err)
	must(t, r.Comment(ctx, r.Human, issue, s.add("90817263"), false))
	must(t, r.Comment(ctx, r.Human, issue, `{"`+s.add("ottoline@brackwater.net")+`": {"`+s.add("Ottoline")+`": `+s.add("73519")+`}}`, false))
	must(t, r.Comment(ctx, r.Human, issue, "Diagnosis: "+s.add("narcolepsy"), true))
	must(t, r.Attach(ctx, r.Human, issue, s.add("passport-X4729105")+".txt", []byte(s.add("-----BEGIN OPENSSH PRIVATE KEY-----"))))
	must(t, r.Attach(ctx, r.Human, issue, "export.json", []byte(`{"id": `+s.add("55443322")+`}`)))
	return issue
}

// fillRT plants values that the agent writes to Redmine.
func (s *planter) fillRT(ctx context.Context, t *testing.T, p *pair.Pair) (ticket string) {
	r := p.RT
	ticket, err := r.Create(ctx, r.Human, map[string]any{
		"Subject": "Dismissal of " + s.add("Bartholomew Ravensworth"), "ContentType": "text/plain",
		"Content": "PIN " + s.add("830614") + ", key " + s.add("sk_test_4eC39HqLyjWDarjtT1zdp7dc") + ", plate " + s.add("M-XQ 4071"),
	})
	must(t, err)
	must(t, r.Comment(ctx, r.Human, ticket, "Write to "+s.add("b.ravensworth@marrowgate.com"), false))
	must(t, r.Attach(ctx, r.Human, ticket, s.add("Kündigung Ravensworth")+".pdf", []byte("%PDF\xff"+s.add("severance of 250000")), false))
	return ticket
}

func administer(ctx context.Context, t *testing.T, p *pair.Pair, method, path, member string, fields map[string]any) {
	t.Helper()
	body, err := json.Marshal(map[string]any{member: fields})
	must(t, err)
	req, err := http.NewRequestWithContext(ctx, method, p.Redmine.URL+path, bytes.NewReader(body))
	must(t, err)
	req.Header = http.Header{"Content-Type": {"application/json"}, "X-Redmine-Api-Key": {p.Redmine.Admin.Token}}
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %s: %s", method, path, resp.Status, text)
	}
}

func (s *planter) wantNoneIn(t *testing.T, name, text string) {
	t.Helper()
	text = strings.ToLower(text)
	for _, value := range *s {
		for _, form := range encodings(value) {
			if i := strings.Index(text, strings.ToLower(form)); i >= 0 {
				t.Errorf("%s has %q as %q: %q", name, value, form, text[max(0, i-60):i+len(form)])
			}
		}
	}
}

// encodings returns a value, its longer words, and the forms that it has in URLs, JSON and base64.
func encodings(value string) []string {
	const minBytes = 7 // a shorter text may occur by chance
	quoted, _ := json.Marshal(value)
	forms := []string{
		url.QueryEscape(value), url.PathEscape(value), hex.EncodeToString([]byte(value)),
		strings.Trim(string(quoted), `"`), strings.Trim(strconv.QuoteToASCII(value), `"`),
	}
	if !strings.HasPrefix(value, "-----") { // whose words are ordinary ones
		forms = append(forms, strings.Fields(value)...)
	}
	for skip := range 3 { // base64 depends on the position in the encoded text
		part := []byte(value)[skip:]
		part = part[:len(part)/3*3]
		forms = append(forms, base64.StdEncoding.EncodeToString(part), base64.URLEncoding.EncodeToString(part))
	}
	return append(slices.DeleteFunc(forms, func(form string) bool { return len(form) < minBytes }), value)
}
