package scrub

import (
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func newScrubber(connector string) *Scrubber { return New(connector, func() string { return "admin" }) }

// private are the values in the documents below that must not be kept.
var private = []string{"zelda", "quux", "5550123", "1984", "98765", "p@$$", "admin", "yamada", "山田"}

func wantNothingPrivate(t *testing.T, text string) {
	t.Helper()
	for _, p := range private {
		if strings.Contains(strings.ToLower(text), p) {
			t.Errorf("%q was kept in %s", p, text)
		}
	}
}

func TestBodiesKeepNothingPrivate(t *testing.T) {
	const calendar = "BEGIN:VCALENDAR\r\nDTSTART:19840317T101500Z\r\nSUMMARY:Dinner with Zel\r\n da\r\nATTENDEE;CN=\"Quux: Z\":mailto:zelda@quux.org\r\nEND:VCALENDAR"
	for _, test := range []struct{ media, body string }{
		{"application/json", `{"zelda@quux.org":{"Zelda":1},"name":"\u005aelda 山田","phone":5550123,"salary":98765.5,"born":"1984-03-17"}`},
		{"application/json", `{"password":"p@$$","value":"admin","number":"4242424242421984","passport_id":5550123,"description":"call 5550123","quux_at":"1984-03-17T10:00:00Z"}`},
		{"application/json", `{"self":"https://zelda:p@$$@quux.org/5550123/zelda.pdf?quux=1984#zelda","value":"{\"name\":\"Zelda\"}"}`},
		{"application/json", `{"description":"see https://quux.org/a?id=5550123&total=98765","href":"https://quux.org/?key=1984"}`},
		{"application/json", `{"name":"Zelda`},
		{"application/x-www-form-urlencoded", "quux[zelda]=Zelda+Quux&jql=summary+~+%22Zelda%22+AND+x%3D555-5550123"},
		{"application/xml", `<quux xmlns="urn:quux" a="Zelda"><!-- Zelda --><![CDATA[Zelda]]><b>` + calendar + `</b></quux>`},
		{"application/xml", `<a>Zelda<b Zelda`},
		{"text/calendar", calendar},
		{"text/csv", "Name,Phone\nZelda,5550123\n"},
		{"text/html", "<html><body>Zelda</body></html>"},
		{"text/plain", "Zelda was here"},
		{"multipart/form-data; boundary=x", "--x\r\nContent-Disposition: form-data; filename=\"zelda.txt\"\r\n\r\nZelda\r\n--x--"},
		{"image/png", "\x89PNG\xffZelda"},
	} {
		for _, failure := range []bool{false, true} {
			wantNothingPrivate(t, newScrubber("jira").Body(test.media, []byte(test.body), failure))
		}
	}
}

func TestURLsAndHeadersKeepNothingPrivate(t *testing.T) {
	s := newScrubber("jira")
	u, _ := url.Parse("https://quux.atlassian.net/rest/api/3/issue/10001/zelda%40quux.org?username=zelda&token=p%40%24%24&maxResults=50")
	got := s.RequestURL(u)
	wantNothingPrivate(t, got)
	if !strings.Contains(got, "/rest/api/3/issue/10001/") || !strings.Contains(got, "maxResults=50") {
		t.Errorf("the structure of %s is lost", got)
	}
	header, _ := json.Marshal(s.Header(http.Header{
		"Authorization": {"Basic zelda"}, "Set-Cookie": {"a=zelda"}, "X-Quux": {"1"}, "X-Ausername": {"zelda"}, "Location": {"/zelda"},
		"Link": {`<https://quux.org/a?q=zelda>; rel="next"; title="Zelda"`}, "Content-Type": {"text/plain; name=zelda"}, "X-Ratelimit-Zelda": {"1"},
	}))
	wantNothingPrivate(t, string(header))
}

func TestStructureAndReferencesAreKept(t *testing.T) {
	const issue = `{"id":"10001","key":"QUUX-123","total":250,"fields":{"updated":"2026-11-17T00:56:30.159-0500","customfield_10010":null,` +
		`"creator":{"emailAddress":"Zelda@quux.org","accountType":"customer"},"description":"Ask zelda@quux.org about it",` +
		`"project":{"key":"QUUX"},"attachment":[{"id":10002,"mimeType":"image/png"}]}}`
	s := newScrubber("jira")
	got := string(s.json([]byte(issue), roleData))
	for _, want := range []string{
		`{"id":"10001","key":"` + s.Value("QUUX") + `-123","total":250,"fields":{"updated":"2026-11-17T00:56:30.159-0500","customfield_10010":null,`,
		`"accountType":"customer"`, `"project":{"key":"` + s.Value("QUUX") + `"}`, `[{"id":10002,"mimeType":"image/png"}]`,
		s.Value("Zelda@quux.org"), " " + strings.ToLower(s.Value("Zelda@quux.org")) + " ",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
	if s.Value("Zelda Quux") == newScrubber("jira").Value("Zelda Quux") {
		t.Error("two recordings have the same pseudonyms")
	}
	if words := strings.Fields(s.Value("quuxquux quuxquux")); words[0] == words[1] {
		t.Error("the words of a text can be counted")
	}
}

func TestDocumentInBase64IsScrubbedInside(t *testing.T) {
	encoded := newScrubber("servicenow").Value(base64.StdEncoding.EncodeToString([]byte(`{"result":[{"name":"Zelda"}]}`)))
	decoded, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || !strings.HasPrefix(string(decoded), `{"result":[{"name":"`) {
		t.Errorf("%s, %v", decoded, err)
	}
	wantNothingPrivate(t, string(decoded))
}

func TestMultistatusKeepsItsStructure(t *testing.T) {
	const body = `<d:multistatus xmlns:d="DAV:"><d:response><d:href>/zelda/a.ics</d:href><d:status>HTTP/1.1 404 Not Found</d:status></d:response></d:multistatus>`
	var got struct {
		XMLName xml.Name `xml:"DAV: multistatus"`
		Href    string   `xml:"response>href"`
		Status  string   `xml:"response>status"`
	}
	err := xml.Unmarshal([]byte(newScrubber("caldav").Body("text/xml", []byte(body), false)), &got)
	if err != nil || !strings.HasSuffix(got.Href, ".ics") || !strings.HasPrefix(got.Status, "HTTP/1.1 404 ") {
		t.Errorf("%+v, %v", got, err)
	}
}

// A panic would stop the agent, and JSON that changes its validity would replay differently.
func FuzzBody(f *testing.F) {
	for _, seed := range []string{
		`{"":[-0.0,1E+5,-12,0.012,"\"","'","a://","http://%","gid://a/","status://a/b@c/",{"[]":"/"}],"q":"'a' \"b\" é ½ ٣ 1.2.3 a@b http://[x"}`,
		`"text"`, `12`, `<a b="">`, "BEGIN:VCALENDAR\n:\nA;:\n;", "a=%zz&=&[]=1", "\xff{",
	} {
		f.Add([]byte(seed))
	}
	s := newScrubber("salesforce")
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, media := range []string{"text/xml", "text/calendar", "text/csv", "application/x-www-form-urlencoded", ""} {
			s.Body(media, body, true)
		}
		s.Message(string(body))
		s.Settings(body)
		if got := s.Body("application/json", body, false); json.Valid(body) && !json.Valid([]byte(got)) {
			t.Errorf("%q became invalid: %q", body, got)
		}
	})
}
