//go:build unix

package page

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// Poll is the poll interval of the agents that a page starts.
const Poll = 300 * time.Millisecond

// Hooks maps the names of a page's markers to the functions that run in their place.
type Hooks map[string]func()

// Page is one run of a page. Its methods fail the test on any error.
type Page struct {
	// Root is the absolute path of the repository.
	Root string
	// Env has further variables for all commands, as NAME=VALUE.
	Env []string
	// Terminals has the terminals that were used so far, by lowercase name.
	Terminals map[string]*Terminal

	tb        testing.TB
	name, bin string
	text      string
	ports     map[string]string // free ports by documented port
	values    map[string]string // by placeholder
	tokens    map[string]string // by site
	output    string
}

var loopbackPort = regexp.MustCompile(`(?:127\.0\.0\.1|localhost):(\d{4})\b`)

// New prepares to run the page at a path relative to the repository, such as "docs/quickstart.md".
func New(tb testing.TB, name string) *Page {
	tb.Helper()
	p := &Page{
		Root: rig.Root(tb), tb: tb, bin: filepath.Dir(rig.Binary(tb)), Terminals: map[string]*Terminal{},
		ports: map[string]string{}, values: map[string]string{}, tokens: map[string]string{},
	}
	p.Next(name)
	return p
}

// Next selects another page for Run, which continues with the terminals, processes, ports and
// placeholders of the previous ones.
func (p *Page) Next(name string) {
	p.tb.Helper()
	p.name, p.text = name, rig.ReadFile(p.tb, p.Root, name)
	for _, m := range loopbackPort.FindAllStringSubmatch(p.text, -1) {
		if p.ports[m[1]] == "" {
			p.ports[m[1]] = rig.FreePort(p.tb)
		}
	}
}

// EndBefore makes Run stop before a line of the page, such as a heading. It is for a page whose last
// steps need tools that only another test has.
func (p *Page) EndBefore(line string) {
	p.tb.Helper()
	before, _, found := strings.Cut(p.text, "\n"+line+"\n")
	if !found {
		p.tb.Fatalf("%s has no line %q", p.name, line)
	}
	p.text = before
}

// Run runs the steps of the page in order. The page must name each of the hooks, and no other.
func (p *Page) Run(hooks Hooks) {
	p.tb.Helper()
	steps, err := parse(p.text)
	if err != nil {
		p.tb.Fatalf("%s: %v", p.name, err)
	}
	unused := maps.Clone(hooks)
	for _, s := range steps {
		switch {
		case s.verb == "run":
			err = p.runBlock(s)
		case s.verb != "hook":
			err = p.changeFile(s)
		case hooks[s.name] == nil:
			err = fmt.Errorf("the test has no hook %q", s.name)
		default:
			hooks[s.name]()
			delete(unused, s.name)
		}
		if err != nil {
			p.tb.Fatalf("%s:%d: %v", p.name, s.line, err)
		}
	}
	for name := range unused {
		p.tb.Errorf("%s has no marker for the hook %q", p.name, name)
	}
}

// Address returns the 127.0.0.1:PORT that replaces a port of the page.
func (p *Page) Address(port string) string {
	p.tb.Helper()
	if p.ports[port] == "" {
		p.tb.Fatalf("%s has no port %s", p.name, port)
	}
	return "127.0.0.1:" + p.ports[port]
}

// Set replaces a placeholder with value in the later commands, files and expected outputs. It is
// replaced only where it is not part of a longer word.
func (p *Page) Set(placeholder, value string) { p.values[placeholder] = value }

// Find returns the last group of the first match of pattern in the output of the latest block of commands,
// or without groups the match.
func (p *Page) Find(pattern string) string {
	p.tb.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(p.output)
	if m == nil {
		p.tb.Fatalf("no %s in:\n%s", pattern, p.output)
	}
	return m[len(m)-1]
}

// Await calls check until it returns nil, and fails the test with its last error after [rig.Timeout].
func (p *Page) Await(check func() error) {
	p.tb.Helper()
	p.must(eventually(check))
}

func eventually(check func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), rig.Timeout)
	defer cancel()
	return rig.Await(ctx, check)
}

func (p *Page) must(err error) {
	p.tb.Helper()
	if err != nil {
		p.tb.Fatal(err)
	}
}

// expand replaces the ports and then the placeholders, whose values may contain any digits.
func (p *Page) expand(text string, except ...string) string {
	for _, values := range []map[string]string{p.ports, p.values} {
		for name, value := range values {
			if !slices.Contains(except, name) {
				text = regexp.MustCompile(`\b`+regexp.QuoteMeta(name)+`\b`).ReplaceAllLiteralString(text, value)
			}
		}
	}
	return text
}

func (p *Page) changeFile(s step) error {
	terminal, file, _ := strings.Cut(s.name, "/")
	t, text := p.Terminal(terminal), p.expand(s.body)
	switch s.verb {
	case "append":
		text = t.Read(file) + text
	case "edit":
		var err error
		if text, err = applyDiff(t.Read(file), text); err != nil {
			return err
		}
	}
	t.Write(file, text)
	return nil
}

var (
	question    = regexp.MustCompile(`(?m)^.*\[y/N\] y\n`)
	longRunning = regexp.MustCompile(`&$|^entente ((hub|agent) run|dev|up)\b`)
	siteFlag    = regexp.MustCompile(`--site (\S+)`)
	token       = regexp.MustCompile(`entente-agent-1\.\S+`)
)

func (p *Page) runBlock(s step) error {
	t, commands := p.Terminal(s.name), splitCommands(s.body)
	t.Commands = append(t.Commands, commands...)
	if question.MatchString(s.want) {
		commands[len(commands)-1] += " --yes"
	}
	want := question.ReplaceAllString(s.want, "")
	if own := p.tokens[s.name]; own != "" {
		p.Set("TOKEN", own)
		delete(p.tokens, s.name) // a token works once
	}
	attempt := func() error {
		p.output = ""
		var started *Process
		for i, command := range commands {
			if longRunning.MatchString(command) && !s.fails {
				started = t.Start(strings.TrimSuffix(command, "&"))
			} else if err := p.runCommand(t, command, s.fails && i == len(commands)-1); err != nil {
				return err
			}
		}
		check := func() error {
			output := p.output
			if started != nil {
				output += started.Output()
			}
			hashes, err := match(output, p.expand(want, "CODE", "TOKEN")) // in an output, these are column headings
			if err != nil {
				return fmt.Errorf("%w:\n%s", err, output)
			}
			maps.Copy(p.values, hashes)
			return nil
		}
		if started != nil {
			return eventually(check)
		}
		return check()
	}
	defer func() { p.tb.Logf("%s:\n%s%s", s.name, s.body, p.output) }()
	if s.retry {
		return eventually(attempt)
	}
	return attempt()
}

// runCommand runs one command of the page, and remembers the token or code that it prints.
func (p *Page) runCommand(t *Terminal, command string, fails bool) error {
	var output string
	var err error
	if fails {
		if output, err = t.Try(command); err == nil {
			return errors.New(command + " succeeded, but should fail:\n" + output)
		}
	} else if output, err = t.run(command); err != nil {
		return err
	}
	p.output += output
	if value := token.FindString(output); value != "" {
		p.Set("TOKEN", value)
		if site := siteFlag.FindStringSubmatch(command); site != nil {
			p.tokens[site[1]] = value
		}
	}
	if value := rig.InvitationCode(output); value != "" {
		p.Set("CODE", value)
	}
	return nil
}
