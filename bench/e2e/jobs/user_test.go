package jobs

import (
	"net/url"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// user is the administrator of a company that runs "entente up".
type user struct {
	t       *testing.T
	agent   *rig.Server
	console *rig.Console
	// agents has the company's agent and those of its partners.
	agents rig.Agents
}

func newUser(t *testing.T) *user {
	t.Helper()
	t.Parallel()
	rig.DependOnProgram(t)
	u := &user{t: t, agent: rig.NewServer(t, binary, "agent")}
	u.signIn(u.agent.Up("--site", "acme"))
	u.agents.APIs = append(u.agents.APIs, u.agent.API())
	return u
}

func (u *user) signIn(output string) {
	u.t.Helper()
	console, err := rig.SignIn(nil, output)
	rig.Must(u.t, err)
	u.console = console
}

// restart stops Entente, starts it again, and signs in.
func (u *user) restart() {
	u.t.Helper()
	rig.Must(u.t, u.agent.Kill())
	u.signIn(u.agent.Up())
}

func (u *user) open(path string) *page {
	u.t.Helper()
	resp, err := u.console.Get(u.console.URL + path)
	return readPage(u.t, u.console, resp, err)
}

// connect starts a system, and connects it under a name.
func (u *user) connect(product, name string) *side {
	u.t.Helper()
	return connect(u.t, u.agent, product, name)
}

// begin opens the second step of a job. It chooses the systems, and a project wherever none is preselected.
func (u *user) begin(job string, sides ...*side) *page {
	u.t.Helper()
	query, slots := url.Values{"job": {job}}, []string{"a", "b"}
	for i, s := range sides {
		query.Set(slots[i], s.name)
	}
	p := u.open("/setup/connect?" + query.Encode())
	for i, s := range sides {
		for key, value := range s.scope {
			if name := slots[i] + "." + key; p.values(p.root).Get(name) == "" && p.isRequired(name) {
				p.set(name, value)
			}
		}
	}
	return p
}

// preview leaves the second step, and takes the emphasized answer to each question on the way. All systems are the company's own.
func preview(p *page) *page {
	p.t.Helper()
	if p = p.press("Show a preview"); p.options("owner") != nil {
		p = p.set("owner", "own").press("Show a preview")
	}
	if p.options("b.columns-of") != nil {
		p = p.set("b.key", "code").press("Show a preview")
	}
	for range 2 {
		if p.find("h1", "Before the preview") != nil {
			p = p.pressPrimary()
		}
	}
	if p.url.Path != "/setup/preview" {
		p.fail("there is no preview")
	}
	return p
}

// start presses the last button of a preview.
func start(p *page) *page {
	p.t.Helper()
	if p = p.press("Start "); p.url.Path == "/setup/preview" {
		p.fail("the sync has not started")
	}
	return p
}

// settle waits until the agents have handled what people did.
func (u *user) settle() {
	u.t.Helper()
	u.agents.AwaitIdle(u.t)
}
