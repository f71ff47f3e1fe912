//go:build servers && long

package requests

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// binary is the path of the entente program.
var binary string

// TestMain runs more tests at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	dir, err := os.MkdirTemp("", "requests")
	if err == nil {
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "entente")
		err = rig.InstallBinary(context.Background(), "../../..", binary)
	}
	if err == nil {
		err = flag.Set("test.parallel", "4")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// fields are the values of a ticket's form, named as in simkit.Tracker.
type fields = map[string]string

// setup is two companies with a ticket pact.
type setup struct {
	*testing.T
	acme, globex *site
	pact         []string // recipes for the pact
	extras       string   // of the pact, as for "pact init --with"
	recipeLines  int
}

// site is one company. Its methods act as a user of its system, and end the test on an error.
type site struct {
	*day.Company
	setup *setup
	name  string
	// initFlags are further flags of "config init".
	initFlags []string
	// binding and connection have the recipes for the binding, and for the connection in the agent's file.
	binding, connection []string
}

// forPairs runs test for each pair of systems, such as "zendesk-jira". The first is Acme's and the second Globex's.
// "redmine" and "rt" are real servers, and all others simulators. The test prepares the systems, chooses its
// recipes, and then calls start.
func forPairs(t *testing.T, test func(s *setup), pairs ...string) {
	t.Parallel()
	for _, pair := range pairs {
		t.Run(pair, func(t *testing.T) {
			t.Parallel()
			s := &setup{T: t}
			first, second, _ := strings.Cut(pair, "-")
			s.acme, s.globex = s.newSite("acme", first), s.newSite("globex", second)
			test(s)
		})
	}
}

func (s *setup) newSite(name, system string) *site {
	c := &site{setup: s, name: name}
	switch system {
	case "redmine":
		c.Company = day.RealRedmine(s.T)
	case "rt":
		c.Company = day.RealRT(s.T)
	default:
		c.Company = day.Simulate(s.T, system, false)
	}
	return c
}

func (s *setup) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// recipe returns a recipe of the page, and counts its lines.
func (s *setup) recipe(name string) string {
	s.Helper()
	text := recipes(s.T)[name]
	if text == "" {
		s.Fatalf("%s has no recipe %q", page, name)
	}
	if s.recipeLines += strings.Count(text, "\n"); s.recipeLines > recipeLinesMax {
		s.Fatalf("the request needs %d lines of YAML, want at most %d", s.recipeLines, recipeLinesMax)
	}
	return text
}

// addPactRecipe makes start add a recipe to the pact's file, before the bindings are generated.
func (s *setup) addPactRecipe(name string) { s.pact = append(s.pact, s.recipe(name)) }

// addRecipe makes start add a recipe to the site's binding. replace has pairs of old and new texts, for names
// that the test does not choose, such as that of a real project.
func (c *site) addRecipe(name string, replace ...string) {
	c.binding = append(c.binding, strings.NewReplacer(replace...).Replace(c.setup.recipe(name)))
}

// addConnectionRecipe is like addRecipe for the site's connection.
func (c *site) addConnectionRecipe(name string, replace ...string) {
	c.connection = append(c.connection, strings.NewReplacer(replace...).Replace(c.setup.recipe(name)))
}

// start runs a hub and both agents, and waits until they have synced the existing tickets.
func (s *setup) start() {
	s.Helper()
	hub := rig.StartHub(s.T, binary)
	for _, c := range []*site{s.acme, s.globex} {
		c.Join(s.T, hub, c.name)
		c.Agent.Entente("pact", "init", "ticket", "--members", "acme,globex", "--with="+s.extras)
		s.merge(filepath.Join(c.Agent.Dir, "ticket.yaml"), s.pact)
		args := append([]string{"config", "init", "--from", c.Connector, "--pact", "ticket.yaml", "--existing", "copy", "--yes"}, c.initFlags...)
		for key, value := range c.Scope {
			args = append(args, "--scope", key+"="+value)
		}
		c.Agent.Entente(args...)
		path, _ := c.Binding(s.T)
		s.merge(path, c.binding)
		if len(c.connection) == 0 {
			c.connection = []string{"{poll: 1s, idle_poll: 1s}"} // only so that the tests end sooner
		}
		s.merge(filepath.Join(c.Agent.Dir, "agent.yaml"), c.connection, "connections", c.Connector)
		c.Agent.Entente("config", "lint", "ticket.yaml", path)
		c.Agent.Entente("agent", "reload")
	}
	code := rig.InvitationCode(s.acme.Agent.Entente("sync", "invite", "globex", "--pact", "ticket.yaml", "--yes"))
	s.globex.Agent.Entente("sync", "accept", code, "--yes")
	s.settle()
}

// merge adds the keys of each recipe to the mapping at path in a file, as a reader of the page would.
func (s *setup) merge(file string, recipes []string, path ...string) {
	s.Helper()
	if len(recipes) == 0 {
		return
	}
	text, err := os.ReadFile(file)
	s.must(err)
	var doc yaml.Node
	s.must(yaml.Unmarshal(text, &doc))
	for _, recipe := range recipes {
		var parsed yaml.Node
		s.must(yaml.Unmarshal([]byte(recipe), &parsed))
		addition := parsed.Content[0]
		for _, key := range slices.Backward(path) {
			addition = &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: key}, addition}}
		}
		mergeNodes(doc.Content[0], addition)
	}
	text, err = yaml.Marshal(&doc)
	s.must(err)
	rig.WriteFile(s, file, string(text))
}

// mergeNodes merges two mappings key by key. Any other value replaces the old one.
func mergeNodes(old, addition *yaml.Node) {
	if old.Kind != yaml.MappingNode || addition.Kind != yaml.MappingNode {
		*old = *addition
		return
	}
	values := map[string]*yaml.Node{}
	for pair := range slices.Chunk(old.Content, 2) {
		values[pair[0].Value] = pair[1]
	}
	for pair := range slices.Chunk(addition.Content, 2) {
		if pair[0].Value == "fields" && values["field"] != nil { // a rule has only one of the two
			old.Content[slices.Index(old.Content, values["field"])-1].Value, values["fields"] = "fields", values["field"]
		}
		if value := values[pair[0].Value]; value != nil {
			mergeNodes(value, pair[1])
		} else {
			old.Content = append(old.Content, pair...)
		}
	}
}

// settle waits until both agents have polled twice without finding work. A test calls it before it checks that
// something did not happen.
func (s *setup) settle() {
	s.Helper()
	var watch rig.IdleWatch
	rig.Eventually(s, "idle agents", func() error {
		acme, err := s.acme.API.Status(s.Context())
		s.must(err)
		globex, err := s.globex.API.Status(s.Context())
		s.must(err)
		return watch.Check(time.Now(), 4*time.Second, acme, globex)
	})
}

// finish settles, and checks that nothing needs a person and that "entente verify" finds no difference.
func (s *setup) finish() {
	s.Helper()
	s.settle()
	for _, c := range []*site{s.acme, s.globex} {
		holds, err := c.API.Holds(s.Context(), nil)
		s.must(err)
		for _, h := range holds {
			if !h.GetQuiet() {
				s.Errorf("%s has the hold %s of the field %q: %s", c.name, h.GetCode(), h.GetField(), h.GetMessage())
			}
		}
		c.Agent.Entente("verify")
	}
}

// create returns the key of a new ticket.
func (c *site) create(f fields) connectors.Key {
	c.setup.Helper()
	f["description"] = cmp.Or(f["description"], "Please have a look.")
	key, err := c.System.Create(c.setup.Context(), f)
	c.setup.must(err)
	return key
}

func (c *site) edit(key connectors.Key, f fields) {
	c.setup.Helper()
	c.setup.must(c.System.Edit(c.setup.Context(), key, f))
}

// reply adds a public comment.
func (c *site) reply(key connectors.Key, text string) {
	c.setup.Helper()
	c.setup.must(c.System.Comment(c.setup.Context(), key, text, false))
}

// note adds an internal comment.
func (c *site) note(key connectors.Key, text string) {
	c.setup.Helper()
	c.setup.must(c.System.Comment(c.setup.Context(), key, text, true))
}

// find returns the tickets whose title contains title.
func (c *site) find(title string) []day.Ticket {
	c.setup.Helper()
	tickets, err := c.System.Tickets(c.setup.Context())
	c.setup.must(err)
	return slices.DeleteFunc(tickets, func(t day.Ticket) bool { return !strings.Contains(t.Fields["title"], title) })
}

// A condition is a test of a ticket.
type condition func(day.Ticket) bool

// await waits until exactly one ticket's title contains title and that ticket meets all conditions.
func (c *site) await(title string, conditions ...condition) (ticket day.Ticket) {
	c.setup.Helper()
	rig.Eventually(c.setup, fmt.Sprintf("%q at %s", title, c.name), func() error {
		time.Sleep(400 * time.Millisecond) // leave a real system time for its agent
		found := c.find(title)
		if len(found) != 1 {
			return fmt.Errorf("%d tickets", len(found))
		}
		ticket = found[0]
		if i := slices.IndexFunc(conditions, func(meets condition) bool { return !meets(ticket) }); i >= 0 {
			return fmt.Errorf("condition %d is not met by %+v", i+1, ticket.Ticket)
		}
		return nil
	})
	return ticket
}

// wantNone fails if a ticket's title contains title.
func (c *site) wantNone(title string) {
	c.setup.Helper()
	if found := c.find(title); len(found) > 0 {
		c.setup.Errorf("%s has %q as %s", c.name, title, found[0].Number)
	}
}

func hasField(name, value string) condition {
	return func(t day.Ticket) bool { return t.Fields[name] == value }
}

// hasReply requires exactly one comment that contains text, and that it is public.
func hasReply(text string) condition {
	return func(t day.Ticket) bool {
		return countComments(t, text, false) == 1 && countComments(t, text, true) == 0
	}
}

// hasNote requires exactly one comment that contains text, and that it is internal.
func hasNote(text string) condition {
	return func(t day.Ticket) bool {
		return countComments(t, text, true) == 1 && countComments(t, text, false) == 0
	}
}

// hasAnswer requires exactly one comment that shows a text of package wording, and requires that comment to be internal.
func hasAnswer(text string) condition {
	return func(t day.Ticket) bool {
		var internal []bool
		for _, c := range t.Comments {
			if rig.Shows(c.Text, text) {
				internal = append(internal, c.Internal)
			}
		}
		return len(internal) == 1 && internal[0]
	}
}

// lacksComment requires that no comment contains text.
func lacksComment(text string) condition {
	return func(t day.Ticket) bool { return countComments(t, text, true)+countComments(t, text, false) == 0 }
}

func countComments(t day.Ticket, text string, internal bool) (n int) {
	for _, c := range t.Comments {
		if c.Internal == internal && strings.Contains(c.Text, text) {
			n++
		}
	}
	return n
}
