package console

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/html"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// page is one request and its measurements.
type page struct {
	name, note string
	url        string
	form       url.Values // nil for GET
	// want is a text that the response must contain, so that an empty result is not measured by mistake.
	want string

	export              bool
	bytes               int
	wall, cpu           []time.Duration
	firstWall, firstCPU time.Duration
}

// unlinkedPages returns the requests that no link leads to, because they come from forms.
func unlinkedPages(st state) []*page {
	middle, held := st.Records/2, st.firstHeld()
	get := func(path, note, want string) *page { return &page{name: path, url: path, note: note, want: want} }
	oldest := st.Created.Add(-auditPeriod).UTC().Format(time.DateOnly)
	return []*page{
		get(fmt.Sprintf("/records?q=OPS-%d", middle), "", title(middle)),
		get("/records?q=G-2", "the partner's number", winningTitle),
		get("/records?q=OPS-0", "no match", "OPS-0"),
		get("/records?q=checkout", "a word", "checkout"),
		get(fmt.Sprintf("/records/view?record=OPS-%d", held), "with a hold", title(held)),
		get("/records/view?record=G-2", "with a conflict", winningTitle),
		get(fmt.Sprintf("/records/view?record=%d&system=tracker", keyOffset+st.Records+1), "held by the brake", fmt.Sprint("OPS-", st.Records+1)),
		get("/inbox?all=1", "with what needs no action", "waiting"),
		get("/audit?by=nobody", "no match", "nobody"),
		{name: "/audit?to=*", url: "/audit?to=" + oldest, note: "the oldest day", want: "user0@acme.example"},
		{
			name: "POST /mappings/tracker", url: "/mappings/tracker", note: "preview of a draft", want: title(middle),
			form: url.Values{"source": {st.binding() + "# edited\n"}, "record": {fmt.Sprint("OPS-", middle)}},
		},
	}
}

// retryPage returns the request of the button that retries an item.
func retryPage(item *adminv1.InboxItem) *page {
	return &page{url: "/inbox/" + item.Id, form: url.Values{"do": {"retry"}}, want: "Retrying"}
}

// client is a signed-in administrator.
type client struct {
	*rig.Console
	agent *server
}

func signIn(agent *server) *client {
	link, err := agent.api.CreateLoginLink(agent.tb.Context(), &adminv1.CreateLoginLinkRequest{
		Role: adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN, User: "benchmark",
	})
	must(agent.tb, err)
	session, err := rig.SignIn(nil, link.Url)
	must(agent.tb, err)
	return &client{session, agent}
}

// response is a page's body, the time until its last byte, and the agent's CPU time meanwhile.
type response struct {
	body      []byte
	url       *url.URL // after redirects
	wall, cpu time.Duration
}

// fetch requests a page, and fails unless the status is 200 and the body contains p.want.
func (c *client) fetch(p *page) *response {
	tb := c.agent.tb
	method := http.MethodGet
	if p.form != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(tb.Context(), method, c.URL+p.url, strings.NewReader(p.form.Encode()))
	must(tb, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	before, err := rig.CPUTime(c.agent.PID())
	must(tb, err)
	began := time.Now()
	resp, err := c.Do(req)
	must(tb, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	must(tb, err)
	wall := time.Since(began)
	after, err := rig.CPUTime(c.agent.PID())
	must(tb, err)
	if resp.StatusCode != http.StatusOK || resp.Request.URL.Path == "/login" || !bytes.Contains(body, []byte(p.want)) {
		_, main, _ := strings.Cut(string(body), "<main")
		tb.Fatalf("%s %s: %s from %s, want 200 and the text %q:\n%.3000s", method, p.url, resp.Status, resp.Request.URL.Path, p.want, main)
	}
	p.export, p.bytes = strings.HasPrefix(resp.Header.Get("Content-Type"), "text/csv"), len(body)
	if !p.export && strings.HasSuffix(req.URL.Path, "/export") { // an export that is too large leads to a page
		p.export, p.note = true, "refused"
	}
	return &response{body, resp.Request.URL, wall, after - before}
}

// crawl returns the given pages, one page of each kind that links lead to from them or from the
// overview, and a deep page of each list.
func (c *client) crawl(extra []*page, depth int) []*page {
	pages := append([]*page{{name: "/", url: "/"}}, extra...)
	seen := map[string]bool{"/": true}
	var deep []*page
	for i := 0; i < len(pages); i++ {
		p := pages[i]
		resp := c.fetch(p)
		if p.export {
			continue
		}
		links, next := findLinks(resp)
		for _, link := range links {
			if kind := kindOf(link); !seen[kind] {
				seen[kind] = true
				pages = append(pages, &page{name: kind, url: link.RequestURI()})
			}
		}
		if next != nil {
			last := c.followPages(p, next, depth)
			deep = append(deep, last)
		}
	}
	pages = append(pages, deep...)
	slices.SortStableFunc(pages, func(a, b *page) int {
		return cmp.Compare(strings.TrimPrefix(a.name, "POST "), strings.TrimPrefix(b.name, "POST "))
	})
	return pages
}

// followPages returns page number depth of a list, or its last page. next is the second page.
func (c *client) followPages(first *page, next *url.URL, depth int) (last *page) {
	for n := 2; n <= depth && next != nil; n++ {
		last = &page{name: first.name, note: fmt.Sprint("page ", n), url: next.RequestURI()}
		resp := c.fetch(last)
		_, next = findLinks(resp)
	}
	return last
}

// findLinks returns the links to other pages of the console, and the link to a list's next page.
func findLinks(resp *response) (links []*url.URL, next *url.URL) {
	for tokens := html.NewTokenizer(bytes.NewReader(resp.body)); tokens.Next() != html.ErrorToken; {
		token := tokens.Token()
		if token.Data != "a" {
			continue
		}
		attrs := map[string]string{}
		for _, a := range token.Attr {
			attrs[a.Key] = a.Val
		}
		switch link, err := resp.url.Parse(attrs["href"]); {
		case err != nil, attrs["href"] == "", attrs["href"][0] == '#', link.Host != resp.url.Host:
		case attrs["rel"] == "next":
			next = link
		default:
			links = append(links, link)
		}
	}
	return links, next
}

// kindOf returns the same name for links that differ only in the record, value or field that they show.
// Each item of the inbox is a kind of its own, because their sizes differ.
func kindOf(link *url.URL) string {
	var params []string
	query := link.Query()
	for _, key := range lists.SortedKeys(query) {
		switch {
		case key == "back", key == "direction", key == "system", key == "pact": // there is one system and one pact
		case key == "tab":
			params = append(params, key+"="+query.Get(key))
		default:
			params = append(params, key+"=*")
		}
	}
	return strings.TrimSuffix(link.Path+"?"+strings.Join(params, "&"), "?")
}

// keyOffset is the difference between an issue's key in the simulator and the digits of its number.
const keyOffset = 10100
